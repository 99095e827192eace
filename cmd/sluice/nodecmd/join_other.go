//go:build !linux

package nodecmd

import (
	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/command"
)

func nodeJoinCommand(*command.App) *cobra.Command { return command.LinuxOnly("join") }
