package front

import (
	"context"
	"io"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/proto/client"
)

// Process is a process that is nothing but one call of a tool; it returns its exit code.
func Process(version string, pin func(context.Context, string) (string, error), name string, args []string) int {
	w := World{Pin: pin, In: os.Stdin, Out: os.Stdout, Err: os.Stderr, InTTY: IsTerminal(os.Stdin), Env: os.Getenv, Now: time.Now, Version: version}
	w.Connect = sync.OnceValues(func() (*client.Client, error) {
		var terminal io.Writer
		if IsTerminal(os.Stderr) {
			terminal = os.Stderr
		}
		return Remote{Timeout: DefaultTimeout}.Dial(os.Getenv, version, terminal)
	})
	return Run(context.Background(), w, name, args)
}

// IsTerminal reports whether a stream is a terminal. A character device alone
// would not do: /dev/null is one.
func IsTerminal(stream any) bool {
	f, ok := stream.(interface{ Fd() uintptr })
	if !ok {
		return false
	}
	_, err := unix.IoctlGetWinsize(int(f.Fd()), unix.TIOCGWINSZ)
	return err == nil
}
