package feed

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/workload"
)

func TestAnInputThatEndedTheServerStaysUnread(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "reading")
	// start reads an input in a new process, and reports whether its reader was called.
	start := func(size int64, reader func()) (called bool, err error) {
		defer func() { _ = recover() }()
		p := &Poller{Marks: OpenMarks(dir), kept: map[string]kept{}}
		_, err = p.keep(tabular.Options{}, 1, size, func() (tabular.Series, error) {
			called = true
			reader()
			return tabular.Series{}, nil
		})
		return called, err
	}
	wantRead := func(what string, size int64) {
		t.Helper()
		if called, err := start(size, func() {}); !called || err != nil {
			t.Fatalf("%s: got read %t and %v, want it read", what, called, err)
		}
	}
	wantRead("a new input", markedBytes)
	wantRead("an input that was read to its end", markedBytes)

	_, _ = start(markedBytes, func() { panic("the server ends") })
	for range 2 {
		if called, err := start(markedBytes, func() {}); called || workload.KindOf(err) != workload.Unavailable {
			t.Fatalf("got read %t and %v, want it unread and unavailable", called, err)
		}
	}
	wantRead("another input", markedBytes+1)

	marks, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil || len(marks) != 1 {
		t.Fatalf("got the marks %v (%v), want one", marks, err)
	}
	if err := os.Chtimes(marks[0], time.Time{}, time.Now().Add(-suspectFor)); err != nil {
		t.Fatal(err)
	}
	wantRead("the suspect, later", markedBytes)
}
