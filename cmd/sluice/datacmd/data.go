// Package datacmd has the verbs of `sluice data`.
package datacmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/proto/sluicev1"
)

// Command returns the command `sluice data`.
func Command(a *command.App) *cobra.Command {
	return a.WithClientFlags(command.Noun("data", "Upload, list and delete the datasets that jobs read",
		uploadCommand(a), saveCommand(a), downloadCommand(a), listCommand(a), deleteCommand(a), undeleteCommand(a), verifyCommand(a),
		takeOverCommand(a)))
}

// pinnedName is the form that --data takes.
func pinnedName(s *sluicev1.DataSet) string {
	return cli.Clean(strings.TrimSuffix(s.GetName()+"@"+s.GetVersion(), "@"))
}

// reportReplaced names the versions that a new one has displaced.
func reportReplaced(a *command.App, s *sluicev1.DataSet) {
	if old := s.GetReplaces(); old != "" {
		fmt.Fprintf(a.Err, "it replaces %s for new jobs\n", cli.Clean(s.GetName()+"@"+old))
	}
	for _, name := range s.GetEvicted() {
		fmt.Fprintf(a.Err, "the store no longer keeps %s of tenant %s: the share or the limit of versions needed its place\n",
			cli.Clean(name), cli.Clean(s.GetTenant()))
	}
}
