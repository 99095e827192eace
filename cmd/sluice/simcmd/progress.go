package simcmd

import (
	"fmt"
	"strings"
	"sync"

	"github.com/sluice-project/sluice/cmd/sluice/command"
)

// progressBar draws a simulation's progress on standard error, if that is a terminal, so scripts never see it.
type progressBar struct {
	a           *command.App
	mu          sync.Mutex
	done, total int64
}

func (b *progressBar) advance() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.done++
	if percent := b.done * 100 / b.total; b.a.ErrTTY && (b.done == 1 || percent != (b.done-1)*100/b.total) {
		fmt.Fprintf(b.a.Err, "\r[%-25s] %3d %%", strings.Repeat("#", int(percent/4)), percent)
	}
}

func (b *progressBar) erase() {
	if b.a.ErrTTY {
		fmt.Fprintf(b.a.Err, "\r%34s\r", "")
	}
}
