package jobcmd

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
)

// changeEach changes several jobs, and goes on after one is refused. The exit code is that of the first refusal. Any
// other error, such as a lost connection, ends it at once.
func changeEach(a *command.App, ids []string, change func(id string) error) error {
	var refused []string
	code := cli.ExitOK
	for _, id := range ids {
		err := change(id)
		if err == nil {
			continue
		}
		if len(ids) == 1 || !command.IsRefusal(err) {
			return err
		}
		a.PrintError(err)
		refused, code = append(refused, id), cmp.Or(code, cli.CodeOf(err))
	}
	if len(refused) == 0 {
		return nil
	}
	return &cli.Exit{Code: code, Err: fmt.Errorf("%d of %d jobs did not change: %s", len(refused), len(ids), strings.Join(refused, ", "))}
}
