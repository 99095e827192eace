// Package feedcmd implements `sluice feed`, which checks price feeds.
package feedcmd

import (
	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/command"
)

// Command returns the command `sluice feed`.
func Command(a *command.App) *cobra.Command {
	return command.Noun("feed", "Check how prices and other series are read", feedCheckCommand(a))
}
