package simcmd

import (
	"fmt"
	"strings"
	"sync"

	"github.com/sluice-project/sluice/cmd/sluice/command"
)

// progressBar shows progress only on a terminal, so that scripts get nothing but the answer.
type progressBar struct {
	a         *command.App
	mu        sync.Mutex
	done, all int64
}

func (b *progressBar) step() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.done++
	if percent := b.done * 100 / b.all; b.a.ErrTTY && (b.done == 1 || percent != (b.done-1)*100/b.all) {
		fmt.Fprintf(b.a.Err, "\r[%-25s] %3d %%", strings.Repeat("#", int(percent/4)), percent)
	}
}

func (b *progressBar) end() {
	if b.a.ErrTTY {
		fmt.Fprintf(b.a.Err, "\r%34s\r", "")
	}
}
