//go:build real

package real

import (
	"bytes"
	"context"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/sandbox"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload/slurm"
)

// timeout bounds every wait. It is generous, because a test shall not judge the machine.
var timeout = 10 * time.Minute

func init() { flag.DurationVar(&timeout, "wait", timeout, "how long a test waits for one thing") }

// home is the directory of one test. Every process that runs in it ends with the test.
type home struct {
	t    testing.TB
	dir  string
	work string   // Commands run here.
	bins []string // They make up PATH.
	env  []string // Every command gets it, and a test may add to it.
}

// newHome makes a home whose PATH has sluice, its Slurm tools and the named environments.
func newHome(t testing.TB, environments ...string) *home {
	t.Helper()
	dir, err := os.MkdirTemp(filepath.Dir(binary), "t")
	check(t, err)
	h := &home{t: failureRecorder{t}, dir: dir, work: filepath.Join(dir, "work")}
	t.Cleanup(h.close)
	for _, name := range []string{"bin", "logs", "tmp", "work"} {
		check(t, os.Mkdir(h.path(name), 0o755))
	}
	check(t, os.Link(binary, h.path("bin", "sluice")))
	for _, tool := range slurm.Tools {
		check(t, os.Symlink("sluice", h.path("bin", tool)))
	}
	h.bins = []string{h.path("bin")}
	for _, name := range environments {
		h.bins = append(h.bins, environment(t, name))
	}
	h.bins = append(h.bins, "/usr/local/bin", "/usr/bin", "/bin")
	h.env = []string{
		"PATH=" + strings.Join(h.bins, ":"), "HOME=" + dir, "TMPDIR=" + h.path("tmp"), "TZ=UTC",
		// The programs stay on this machine, and take one processor each.
		"HF_HUB_OFFLINE=1", "HF_HUB_DISABLE_TELEMETRY=1", "GLOO_SOCKET_IFNAME=lo", "OMP_NUM_THREADS=1",
	}
	return h
}

func (h *home) close() {
	sandbox.EndAll(h.dir)
	if h.t.Failed() {
		logs, _ := filepath.Glob(h.path("logs", "*"))
		for _, file := range logs {
			text, _ := os.ReadFile(file)
			h.t.Logf("---- %s\n%s", filepath.Base(file), text[max(len(text)-2000, 0):])
		}
	}
	check(h.t, os.RemoveAll(h.dir))
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (h *home) path(elem ...string) string { return filepath.Join(h.dir, filepath.Join(elem...)) }

// write makes a file in the working directory and returns its path.
func (h *home) write(name, text string) string {
	h.t.Helper()
	file := filepath.Join(h.work, name)
	check(h.t, os.MkdirAll(filepath.Dir(file), 0o755))
	check(h.t, os.WriteFile(file, []byte(text), 0o644))
	return file
}

// command prepares a program from the home's PATH.
func (h *home) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	for _, bin := range h.bins {
		if found, err := exec.LookPath(filepath.Join(bin, program)); err == nil {
			program = found
			break
		}
	}
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env, cmd.Dir, cmd.WaitDelay = h.env, h.work, 10*time.Second
	return cmd
}

// try runs a program to its end, and returns both of its outputs and how it ended.
func (h *home) try(program string, args ...string) (stdout, stderr string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	cmd := h.command(ctx, program, args...)
	var out, errOut bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errOut
	err = cmd.Run()
	return strings.TrimSpace(out.String()), errOut.String(), err
}

// run runs a program that has to succeed, and returns its standard output.
func (h *home) run(program string, args ...string) string {
	h.t.Helper()
	stdout, stderr, err := h.try(program, args...)
	if err != nil {
		h.t.Fatalf("%s\n%s\n%s %s: %v", stdout, stderr, program, strings.Join(args, " "), err)
	}
	return stdout
}

// process is a program in the background.
type process struct {
	*exec.Cmd
	log  string        // This file takes both outputs.
	done chan struct{} // It is closed when the program has ended.
}

// start runs a program in the background. A failed test shows the end of its log.
func (h *home) start(name, program string, args ...string) *process {
	h.t.Helper()
	p := &process{h.command(context.Background(), program, args...), h.path("logs", name), make(chan struct{})}
	log, err := os.OpenFile(p.log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	check(h.t, err)
	defer log.Close()
	p.Stdout, p.Stderr = log, log
	// Linux shares the processors out by session, and a server must not miss its heartbeats.
	p.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	check(h.t, p.Start())
	go func() {
		p.Wait()
		close(p.done)
	}()
	return p
}

// until waits for a condition. The condition's text says what it sees so far.
func (h *home) until(what string, reached func() (bool, string)) {
	h.t.Helper()
	wait.Until(h.t, what, reached, wait.Within(timeout), wait.Backoff(500*time.Millisecond))
}

// succeeds repeats a program until it succeeds.
func (h *home) succeeds(what, program string, args ...string) {
	h.t.Helper()
	h.until(what, func() (bool, string) {
		_, stderr, err := h.try(program, args...)
		return err == nil, stderr
	})
}
