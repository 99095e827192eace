package agentcmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/agent/guest"
	"github.com/sluice-project/sluice/agent/offline"
	"github.com/sluice-project/sluice/cmd/sluice/command"
)

// agentGiveBackCommand returns the command that leaves a node to its guest, also while no server answers.
func agentGiveBackCommand(a *command.App) *cobra.Command {
	var dir string
	var undo bool
	cmd := &cobra.Command{
		Use: "give-back", Short: "Give this node's GPUs back to Kubernetes or Slurm", Args: cobra.NoArgs,
		Long: "Give this node's GPUs back to Kubernetes or Slurm. Sluice ends its miners and\n" +
			"jobs on them, each within its grace period, and lets that scheduler use the\n" +
			"node. Its own work continues. Sluice then leaves the GPUs alone until --undo,\n" +
			"even under a power cap. The command needs no server. If the agent is stopped, it\n" +
			"ends all of the node's workloads.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := command.FlagsFromEnvironment(a, cmd); err != nil {
				return err
			}
			if undo {
				return undoGiveBack(a, dir)
			}
			kind, node, err := offline.GiveBack(cmd.Context(), dir)
			if err != nil {
				return err
			}
			fmt.Fprintf(a.Out, "The node is open to %s. To let Sluice use it again: sluice agent give-back --undo\n", kind)
			if node.Unavailable != "" {
				fmt.Fprintf(a.Out, "It gets no work yet, because %s.\n", node.Unavailable)
			}
			return nil
		},
	}
	addDataDirFlag(cmd, &dir)
	cmd.Flags().BoolVar(&undo, "undo", false, "let Sluice use and lend the GPUs again")
	return cmd
}

func undoGiveBack(a *command.App, dir string) error {
	if _, _, err := guest.LastConfig(dir); err != nil {
		return err
	}
	if err := guest.UndoGiveBack(dir); err != nil {
		return err
	}
	fmt.Fprintln(a.Out, "Sluice may use the node again. The guest's running work goes on.")
	return nil
}
