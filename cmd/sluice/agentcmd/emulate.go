package agentcmd

import (
	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/command"
)

// agentEmulateCommand returns the commands that emulate hardware for testing drivers.
func agentEmulateCommand(a *command.App) *cobra.Command {
	return command.Noun("emulate", "Emulate mining hardware on this machine", emulateMinerCommand(a), emulateChipCommand(a))
}
