package slurmcmd

import (
	"os"
	"testing"
	"time"
)

// ssh leaves a pipe open that never gives anything: srun may not wait for its end.
func TestAnOpenPipeKeepsNobodyWaiting(t *testing.T) {
	t.Parallel()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if waitReadable(r, 10*time.Millisecond) {
		t.Error("a silent pipe counts as one with input")
	}
	w.Close()
	if !waitReadable(r, time.Minute) {
		t.Error("a pipe that has ended counts as silent")
	}
}
