package cli

import (
	"context"
	"os"
	"time"

	"golang.org/x/sys/windows"

	"github.com/sluice-project/sluice/workload/pace"
)

// enableSequences makes a console obey control sequences, which it prints as text by default.
func enableSequences(f *os.File) {
	console := windows.Handle(f.Fd())
	var mode uint32
	if windows.GetConsoleMode(console, &mode) == nil {
		windows.SetConsoleMode(console, mode|windows.ENABLE_PROCESSED_OUTPUT|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING)
	}
}

// WatchSize calls check whenever the terminal's size may have changed, until ctx ends. It polls,
// because Windows sends no signal.
func WatchSize(ctx context.Context, check func()) {
	for pace.Sleep(ctx, 250*time.Millisecond) {
		check()
	}
}
