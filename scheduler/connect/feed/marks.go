package feed

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/sluice-project/sluice/workload"
)

const (
	// markedBytes is the size from which an input is marked. Smaller ones are read too quickly to matter.
	markedBytes = 256 << 10
	// suspectFor is how long an input stays unread. The server may have ended for another reason.
	suspectFor = time.Hour
)

// Marks keeps an input that has ended a server from ending it again. A file marks each large input while the
// server reads it, so a mark that exists at the start names a suspect. A nil Marks suspects nothing.
type Marks struct {
	dir      string
	suspects map[string]time.Time // It holds when each was being read, by the name of its mark.
}

// OpenMarks reads the marks that an earlier process has left in a directory, which need not exist.
func OpenMarks(dir string) *Marks {
	m := &Marks{dir: dir, suspects: map[string]time.Time{}}
	entries, _ := os.ReadDir(dir) // Without the directory there are no marks.
	for _, e := range entries {
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) < suspectFor {
			m.suspects[e.Name()] = info.ModTime()
		} else {
			_ = os.Remove(filepath.Join(dir, e.Name())) // The next start tries again.
		}
	}
	return m
}

// mark notes that an input is being read, and refuses a suspect. Source and size identify the input. The caller
// must not defer unmark, because a panic has to leave the mark.
func (m *Marks) mark(source string, size int64) (unmark func(), err error) {
	if m == nil || size < markedBytes {
		return func() {}, nil
	}
	name := fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, size, " ", source)))
	if at, found := m.suspects[name]; found && time.Since(at) < suspectFor {
		return nil, workload.Errorf(workload.Unavailable, "the server exited while reading this source (%d KiB); the next try is at %s", size>>10, at.Add(suspectFor).UTC().Format(time.RFC3339)).
			Hint("try the source with sluice feed check; the server reads it at once when its size or its keys change")
	}
	file := filepath.Join(m.dir, name)
	if os.MkdirAll(m.dir, 0o700) == nil {
		_ = os.WriteFile(file, nil, 0o600) // A full disk must not stop the prices.
	}
	return func() { _ = os.Remove(file) }, nil
}
