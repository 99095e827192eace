package datacmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

func uploadCommand(a *command.App) *cobra.Command {
	var tenant string
	cmd := &cobra.Command{
		Use:   "upload NAME FOLDER",
		Short: "Store a folder as the newest version of a dataset",
		Long: "Store a folder as the newest version of a dataset. The command sends only what\n" +
			"the data store lacks, so you can run it again after a change or an interruption.\n" +
			"Jobs that are already submitted keep their version. Older versions are kept as\n" +
			"long as they fit into the tenant's quota, up to 100 versions. FOLDER may also be\n" +
			"a single file.",
		Example: "  sluice data upload images ./images",
		Args:    command.Arguments("NAME", "FOLDER"),
		RunE: a.Connected(func(cmd *cobra.Command, args []string, c *client.Client) error {
			var sent int64
			progress := a.Progress("uploading %s", args[0])
			upload := client.DataUpload{Name: args[0], Folder: args[1], Tenant: tenant}
			upload.Progress = func(done, sentSoFar, total int64) {
				sent = sentSoFar
				progress.Set(done, total)
			}
			upload.Follows = func(links int, first string) {
				fmt.Fprintf(a.Err, "following %s out of the folder, such as %s\n", display.Count(links, "link"), cli.Clean(first))
			}
			set, err := c.UploadData(cmd.Context(), upload)
			progress.Stop()
			if err != nil {
				return err
			}
			err = output.ShowOne(&a.Printer, set, pinnedName, func(s *sluicev1.DataSet) {
				fmt.Fprintf(a.Out, "%s is stored: %s, %s sent\n", pinnedName(s), workload.FormatBytes(s.GetBytes()), workload.FormatBytes(sent))
			})
			reportReplaced(a, set)
			return err
		}),
	}
	cmd.Flags().StringVar(&tenant, "tenant", "", "the tenant whose jobs read the dataset; default: your only one")
	return cmd
}
