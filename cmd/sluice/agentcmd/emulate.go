package agentcmd

import (
	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/command"
)

// agentEmulate is hardware to try drivers on that is not there.
func agentEmulate(a *command.App) *cobra.Command {
	return command.Noun("emulate", "Play hardware that is not there, on this machine", emulateMiner(a), emulateChip(a))
}
