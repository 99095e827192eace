package datacmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/sluicev1"
)

func takeOverCommand(a *command.App) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "take-over",
		Short: "Let a restored cluster clean up the bucket's earlier prefixes",
		Long: "Let a restored cluster clean up the bucket's earlier prefixes. It then deletes\n" +
			"every object there that it does not need, after three days at most. Never run\n" +
			"this in a rehearsal, because it would destroy the data of your real cluster.",
		Example: "  sluice data take-over",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			const question = "This destroys the data of any other cluster that uses the earlier prefixes, such as the backup's original. Go on?"
			c, err := a.ConfirmAndConnect(cmd.Context(), yes, question)
			if err != nil {
				return err
			}
			r, err := c.Data().TakeOverStore(cmd.Context(), &sluicev1.TakeOverStoreRequest{})
			if err != nil {
				return err
			}
			prefixes := func(r *sluicev1.TakeOverStoreResponse) string { return cli.Clean(strings.Join(r.GetPrefixes(), " ")) }
			return output.ShowOne(&a.Printer, r, prefixes, func(r *sluicev1.TakeOverStoreResponse) {
				fmt.Fprintln(a.Out, "the cluster now cleans up these prefixes of the bucket:", prefixes(r))
			})
		},
	}
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "skip the confirmation prompt")
	return cmd
}
