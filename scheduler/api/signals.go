package api

import (
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/workload"
)

// lastSignal is the highest number of a signal.
const lastSignal = 64

// parseSignal reads TERM, SIGTERM, sigterm or 15.
func parseSignal(text string) (syscall.Signal, error) {
	if n, err := strconv.Atoi(text); err == nil && n > 0 && n <= lastSignal {
		return syscall.Signal(n), nil
	}
	if sig := unix.SignalNum("SIG" + strings.TrimPrefix(strings.ToUpper(text), "SIG")); sig != 0 {
		return sig, nil
	}
	return 0, workload.Errorf(workload.Invalid, "signal: %q is not a known signal", text).Hint("for example, TERM, USR1 or 10")
}
