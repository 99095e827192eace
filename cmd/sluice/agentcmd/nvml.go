package agentcmd

import (
	"fmt"
	"os"

	"github.com/sluice-project/sluice/agent/device/nvml"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
)

// RunNVMLHelper is the main function of the child process that calls NVIDIA's library for an agent, and
// returns its exit code. The agent kills that process when a call hangs.
func RunNVMLHelper(args []string) int {
	if err := nvml.Helper(args, os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "nvml-helper:", err)
		return cli.ExitFailed
	}
	return 0
}
