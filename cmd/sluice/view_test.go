package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
)

func fakeEnv(t *testing.T, mode string) (*fakeServer, func(string) string) {
	t.Helper()
	f, err := startFake(mode)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(f.stop)
	ca := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(ca, f.ca, 0o600); err != nil {
		t.Fatal(err)
	}
	values := map[string]string{"SLUICE_ADDR": f.addr, "SLUICE_CACERT": ca, "SLUICE_TOKEN": adminToken}
	return f, func(name string) string { return values[name] }
}

// TestWatchJSONLines: --watch -o json prints a line for each item that is new
// or changed after each change that a server tells of, and ends with 130.
func TestWatchJSONLines(t *testing.T) {
	f, env := fakeEnv(t, "")
	r, w := io.Pipe()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	code := make(chan int, 1)
	go func() {
		a := &command.App{In: strings.NewReader(""), Now: time.Now, Printer: output.Printer{Out: w, Err: io.Discard, Env: env}}
		code <- execute(ctx, a, []string{"job", "list", "--watch", "-o", "json"})
		w.Close()
	}()
	lines := bufio.NewScanner(r)
	next := func() string {
		t.Helper()
		if !lines.Scan() {
			t.Fatalf("output ended: %v", lines.Err())
		}
		return lines.Text()
	}
	for _, id := range []string{"17", "18", "20"} {
		if got := next(); !strings.HasPrefix(got, `{"id":"`+id+`",`) {
			t.Fatalf("got %s, want job %s", got, id)
		}
	}
	f.mu.Lock()
	f.jobs[4].Width = 2
	f.mu.Unlock()
	f.changes <- struct{}{}
	if got := next(); !strings.HasPrefix(got, `{"id":"18",`) || !strings.Contains(got, `"width":2,`) {
		t.Fatalf("got %s, want only job 18 with its new width", got)
	}
	cancel()
	go io.Copy(io.Discard, r)
	if got := <-code; got != cli.ExitInterrupted {
		t.Errorf("exit code %d, want %d", got, cli.ExitInterrupted)
	}
}

// TestInterruptSignal interrupts the real program.
func TestInterruptSignal(t *testing.T) {
	_, env := fakeEnv(t, "")
	cmd := exec.Command("sluice", "gpu", "list", "--watch", "-o", "jsonl")
	cmd.Env = os.Environ()
	for _, name := range []string{"SLUICE_ADDR", "SLUICE_CACERT", "SLUICE_TOKEN"} {
		cmd.Env = append(cmd.Env, name+"="+env(name))
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	go io.Copy(io.Discard, out)
	err = cmd.Wait()
	if failed, ok := errors.AsType[*exec.ExitError](err); !ok || failed.ExitCode() != cli.ExitInterrupted {
		t.Errorf("ended with %v, want exit code %d", err, cli.ExitInterrupted)
	}
}

// TestFailover: a server that has no leader is left for one that has.
func TestFailover(t *testing.T) {
	lost, _ := fakeEnv(t, "leaderless")
	good, env := fakeEnv(t, "")
	ca := filepath.Join(t.TempDir(), "both.pem")
	if err := os.WriteFile(ca, append(bytes.Clone(lost.ca), good.ca...), 0o600); err != nil {
		t.Fatal(err)
	}
	var out, errOut strings.Builder
	a := &command.App{In: strings.NewReader(""), Now: time.Now, Printer: output.Printer{Out: &out, Err: &errOut, Env: env}}
	code := execute(t.Context(), a, []string{"node", "list", "-o", "name", "--addr", lost.addr + "," + good.addr, "--cacert", ca})
	if code != 0 || out.String() != "n07\nedge-1\n" {
		t.Errorf("code %d, out %q, err %q", code, out.String(), errOut.String())
	}
}

func TestEarlyVerbsSkipEverything(t *testing.T) {
	early["test-shim"] = func(args []string) int { return len(args) + 40 }
	defer delete(early, "test-shim")
	if got := run([]string{"sluice", "test-shim", "--not", "-our-flags"}, nil, nil, nil); got != 42 {
		t.Errorf("got %d, want 42", got)
	}
}

// TestWatchOutlivesAServer: a watch goes on when its server stops and another
// takes over.
func TestWatchOutlivesAServer(t *testing.T) {
	first, _ := fakeEnv(t, "")
	second, env := fakeEnv(t, "")
	second.jobs[4].Width = 3
	ca := filepath.Join(t.TempDir(), "both.pem")
	if err := os.WriteFile(ca, append(bytes.Clone(first.ca), second.ca...), 0o600); err != nil {
		t.Fatal(err)
	}
	r, w := io.Pipe()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	code := make(chan int, 1)
	go func() {
		a := &command.App{In: strings.NewReader(""), Now: time.Now, Printer: output.Printer{Out: w, Err: io.Discard, Env: env}}
		code <- execute(ctx, a, []string{"job", "list", "-w", "-o", "jsonl", "--addr", first.addr + "," + second.addr, "--cacert", ca})
		w.Close()
	}()
	lines := bufio.NewScanner(r)
	for range 3 {
		if !lines.Scan() {
			t.Fatal("no first list")
		}
	}
	first.stop()
	if !lines.Scan() || !strings.Contains(lines.Text(), `"width":3,`) {
		t.Fatalf("got %q from the second server", lines.Text())
	}
	cancel()
	go io.Copy(io.Discard, r)
	if got := <-code; got != cli.ExitInterrupted {
		t.Errorf("exit code %d", got)
	}
}
