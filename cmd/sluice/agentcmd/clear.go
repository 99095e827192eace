package agentcmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/agent"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/workload/display"
)

// agentClearCommand returns the command that a service manager calls before shutdown. The
// manager's own signals would reach a job before it has saved a checkpoint.
func agentClearCommand(a *command.App) *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use: "clear", Short: "End the workloads that a stopped agent has left on this node", Args: cobra.NoArgs,
		Long: "End the workloads that a stopped agent has left on this node, and wait for them.\n" +
			"Each job is asked to save and gets its own grace period. The next agent reports\n" +
			"the jobs, and they return to the queue. `systemctl stop sluice-workloads` and a\n" +
			"shutdown run this command.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := command.FlagsFromEnvironment(a, cmd); err != nil {
				return err
			}
			n, err := agent.Clear(cmd.Context(), dir)
			if err == nil {
				fmt.Fprintf(a.Out, "%s ended\n", display.Count(int64(n), "workload"))
			}
			return err
		},
	}
	addDataDirFlag(cmd, &dir)
	return cmd
}

const defaultAgentDir = "/var/lib/sluice/agent"

func addDataDirFlag(cmd *cobra.Command, dir *string) {
	cmd.Flags().StringVar(dir, "data-dir", defaultAgentDir, "data directory")
}
