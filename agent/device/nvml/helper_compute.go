//go:build cgo && linux

package nvml

import (
	"errors"
	"fmt"
	"io"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/nvml/compute"
)

// runTestProgram is the program that TestProgram names. It returns the exit code.
func runTestProgram(out io.Writer) int {
	n, err := compute.Run()
	if err == nil {
		fmt.Fprintf(out, "a CUDA kernel computed %d values correctly\n", n)
		return 0
	}
	fmt.Fprintln(out, err)
	if errors.Is(err, compute.ErrNoLibrary) {
		return device.ExitNoLibrary
	}
	return 1
}
