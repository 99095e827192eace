package minerapi

import (
	"io"
	"sync"
)

// Lines serialises the log lines that a miner writes from several goroutines.
type Lines struct {
	mu sync.Mutex
	w  io.Writer
}

// NewLines writes to w; nil discards.
func NewLines(w io.Writer) *Lines {
	if w == nil {
		w = io.Discard
	}
	return &Lines{w: w}
}

func (l *Lines) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.w.Write(line)
}
