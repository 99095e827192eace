// Package datacmd has the verbs of `sluice data`.
package datacmd

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/proto/sluicev1"
)

// Command returns the command `sluice data`.
func Command(a *command.App) *cobra.Command {
	return a.WithClientFlags(command.Noun("data", "Upload, list and delete the data sets that jobs read",
		uploadCommand(a), saveCommand(a), downloadCommand(a), listCommand(a), deleteCommand(a)))
}

// pinnedName is the form that --data takes.
func pinnedName(s *sluicev1.DataSet) string {
	return cli.Clean(strings.TrimSuffix(s.GetName()+"@"+s.GetVersion(), "@"))
}
