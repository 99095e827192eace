//go:build linux

package shim

import (
	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/workload/cuda"
)

// numberGPUs names the GPUs in a workload's environment by index if this process can open no other GPU.
func (s Spec) numberGPUs(env []string) []string {
	if !s.NumberGPUs {
		return env
	}
	for _, node := range s.Foreign {
		if err := unix.Access(node, unix.R_OK|unix.W_OK); err != unix.EPERM && err != unix.EACCES {
			return env
		}
	}
	return cuda.Number(env)
}
