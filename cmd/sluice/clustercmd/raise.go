package clustercmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/parts/doctor"
	"github.com/sluice-project/sluice/workload/display"
)

func clusterRaiseCommand(a *command.App) *cobra.Command {
	var yes, without bool
	cmd := &cobra.Command{
		Use:   "raise",
		Short: "End an upgrade: enable the new version's features, with no way back to the old version",
		Long: "End an upgrade, and enable the features of the new version. Before this command,\n" +
			"servers can return to the old version one by one. Afterwards the only way back is\n" +
			"to restore a backup.\n\n" +
			"The command is refused while a server is older or unreachable. It is also refused\n" +
			"while the newest backup lacks the last change to policy, tokens, secrets, servers\n" +
			"or books. There is no hurry: all older features work without it.",
		Args: command.Arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			m, err := a.Members(cmd.Context())
			if err != nil {
				return err
			}
			c, err := a.ConfirmAndConnect(cmd.Context(), yes || m.GetCommandsReady() <= m.GetCommands(), fmt.Sprintf("Use commands of version %d? The program before cannot come back then.", m.GetCommandsReady()))
			if err != nil {
				return err
			}
			defer c.Close()
			r, err := c.RaiseCommands(cmd.Context(), &sluicev1.RaiseCommandsRequest{WithoutBackup: without})
			if err != nil {
				return err
			}
			warnOfOldAgents(cmd.Context(), a, c, m)
			return output.ShowOne(&a.Printer, r, func(r *sluicev1.RaiseCommandsResponse) string { return fmt.Sprint(r.GetTo()) }, func(r *sluicev1.RaiseCommandsResponse) {
				if r.GetFrom() == r.GetTo() {
					fmt.Fprintf(a.Out, "the cluster uses version %d of the commands already, the newest that its servers read\n", r.GetTo())
					return
				}
				fmt.Fprintf(a.Out, "the cluster uses version %d of the commands, after %d\n", r.GetTo(), r.GetFrom())
				if r.GetBackupMs() > 0 {
					fmt.Fprintf(a.Out, "the way back is the backup of %s, restored with the program before\n", a.Time(r.GetBackupMs()))
				}
			})
		},
	}
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	cmd.Flags().BoolVar(&without, "without-backup", false, "raise even without an up-to-date backup")
	return cmd
}

func warnOfOldAgents(ctx context.Context, a *command.App, c *client.Client, m *sluicev1.GetMembersResponse) {
	nodes, err := c.ListNodes(ctx, &sluicev1.ListNodesRequest{})
	if err != nil || len(m.GetMembers()) == 0 { // The raise has succeeded, and doctor says the same.
		return
	}
	if old := doctor.OldAgents(nodes.GetNodes(), m.GetMembers()[0].GetVersion()); len(old) > 0 {
		a.Warn("warning: upgrade these agents, which get only the jobs that their version can run: %s", cli.Clean(display.FirstFew(old)))
	}
}
