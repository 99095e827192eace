package batch

import (
	"runtime"
	"strconv"
	"syscall"
)

// withUmask starts a process under an octal umask without changing this process's own. Only the starting
// thread gets the new mask, and it exits afterwards.
func withUmask(mask string, start func() error) error {
	n, err := strconv.ParseUint(mask, 8, 9)
	if err != nil {
		return start() // No mask is given.
	}
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		if err := syscall.Unshare(syscall.CLONE_FS); err == nil {
			syscall.Umask(int(n))
		}
		done <- start()
	}()
	return <-done
}
