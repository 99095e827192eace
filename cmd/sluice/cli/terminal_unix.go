//go:build unix

package cli

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

func enableSequences(*os.File) {}

// WatchSize calls check whenever the terminal's size may have changed, until ctx ends.
func WatchSize(ctx context.Context, check func()) {
	changed := make(chan os.Signal, 1)
	signal.Notify(changed, syscall.SIGWINCH)
	defer signal.Stop(changed)
	for {
		check() // The first call covers a change before Notify.
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}
