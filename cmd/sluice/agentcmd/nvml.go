package agentcmd

import (
	"fmt"
	"os"

	"github.com/sluice-project/sluice/agent/device/nvml"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
)

// RunNVMLHelper calls NVIDIA's library on behalf of an agent, which kills it
// when a call hangs.
func RunNVMLHelper(args []string) int {
	if err := nvml.Helper(args, os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "nvml-helper:", err)
		return cli.ExitFailed
	}
	return 0
}
