package clustercmd

import (
	"os"

	"golang.org/x/sys/unix"
)

// disableEcho stops a terminal from showing what is typed. The returned function restores it.
func disableEcho(f *os.File) (undo func()) {
	old, err := unix.IoctlGetTermios(int(f.Fd()), unix.TCGETS)
	if err != nil {
		return func() {}
	}
	quiet := *old
	quiet.Lflag &^= unix.ECHO
	_ = unix.IoctlSetTermios(int(f.Fd()), unix.TCSETS, &quiet)
	return func() { _ = unix.IoctlSetTermios(int(f.Fd()), unix.TCSETS, old) }
}
