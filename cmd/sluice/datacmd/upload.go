package datacmd

import (
	"fmt"
	"io"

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
		Short: "Store a folder as the newest version of a data set",
		Long: "Store a folder as the newest version of a data set. The command sends only what\n" +
			"the store lacks, so repeat it after a change or a break. Jobs that are already\n" +
			"submitted keep their version. Older versions stay until their place is needed.\n" +
			"A single file in place of FOLDER makes a set with that file.",
		Example: "  sluice data upload images ./images",
		Args:    command.Arguments("NAME", "FOLDER"),
		RunE: a.Connected(func(cmd *cobra.Command, args []string, c *client.Client) error {
			list := &sluicev1.ListDataSetsRequest{Tenant: tenant}
			before, err := c.Data().ListDataSets(cmd.Context(), list)
			if err != nil {
				return err
			}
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
			if old := set.GetReplaces(); old != "" {
				fmt.Fprintf(a.Err, "it replaces %s for new jobs\n", cli.Clean(set.GetName()+"@"+old))
			}
			if after, err := c.Data().ListDataSets(cmd.Context(), list); err == nil { // The upload has succeeded either way.
				reportDeleted(a.Err, before.GetSets(), after.GetSets())
			}
			return err
		}),
	}
	cmd.Flags().StringVar(&tenant, "tenant", "", "the tenant whose jobs read it; default: your only one")
	return cmd
}

// reportDeleted names the versions that went during an upload. Any server may have needed their place.
func reportDeleted(to io.Writer, before, after []*sluicev1.DataSet) {
	key := func(s *sluicev1.DataSet) string { return s.GetTenant() + "/" + pinnedName(s) }
	left := map[string]bool{}
	for _, s := range after {
		left[key(s)] = true
	}
	for _, s := range before {
		if s.GetVersion() != "" && !left[key(s)] {
			fmt.Fprintf(to, "the store no longer keeps %s of tenant %s\n", pinnedName(s), cli.Clean(s.GetTenant()))
		}
	}
}
