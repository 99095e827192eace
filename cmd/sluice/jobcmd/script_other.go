//go:build !linux

package jobcmd

import (
	"context"

	"github.com/sluice-project/sluice/cmd/sluice/command"
)

// submitScript refuses a batch script, which takes its submitter's folder, account and variables to the nodes.
func submitScript(_ context.Context, _ *command.App, file string, _ []byte, _ []string, _ submitOptions) error {
	return command.NeedsLinux("the batch script " + file)
}
