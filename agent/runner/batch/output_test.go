package batch

import (
	"bytes"
	"os/exec"
	"sync"
	"syscall"
	"testing"
	"time"
)

// Nothing that a process wrote is lost because somebody reads slowly, and nothing that
// it leaves running holds up its end.
func TestOutputArrivesWhole(t *testing.T) {
	cmd := exec.Command("sh", "-c", "seq 1 20000; echo last >&2; sleep 60 &")
	var mu sync.Mutex
	var got bytes.Buffer
	out, err := newPipes(cmd, true, func(_ int, data []byte) {
		time.Sleep(drainTimeout / 3)
		mu.Lock()
		defer mu.Unlock()
		got.Write(data)
	})
	if err != nil {
		t.Fatal(err)
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	out.closeWriteEnds()
	defer syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // what it has left
	if err := cmd.Wait(); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	out.finish()
	if took := time.Since(began); took > soon {
		t.Errorf("the end waits %s for what runs on", took)
	}
	mu.Lock()
	defer mu.Unlock()
	if lines := bytes.Count(got.Bytes(), []byte("\n")); lines != 20001 || !bytes.HasSuffix(got.Bytes(), []byte("\n20000\nlast\n")) {
		t.Errorf("%d lines have come, the last of them %q", lines, got.Bytes()[max(got.Len()-20, 0):])
	}
}
