package agent

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/runner/oci"
	"github.com/sluice-project/sluice/workload"
)

// Care is how a site looks after a node. Each command is a line for sh; an empty one is not run.
type Care struct {
	// Check runs before a job starts, after one has failed, after maintenance, and now and then.
	// The node starts no job while it fails.
	Check string
	// Update and Reboot run on the empty node where a drain orders them.
	Update, Reboot string

	CheckLimit    time.Duration // after which Check has failed; default 1 min
	CheckEvery    time.Duration // of a check that fails; default 30 s. One that passes runs a tenth as often
	TestFor       time.Duration // how long GPUs have to pass their test after maintenance; default 3 min
	DiscoverEvery time.Duration // of the search for devices; default 30 s
	// Boot stands in for the kernel's boot id, in tests.
	Boot workload.BootID
}

// care is what the loop knows of the node as a whole.
type care struct {
	checks map[string]workload.DriverStatus
	site   device.Probe
	// testing is set while a test after maintenance runs; tested is when the first one began.
	testing bool
	tested  time.Duration
}

// careLoop moves a maintenance on, and repeats the node's checks.
func (a *Agent) careLoop(ctx context.Context) {
	a.wg.Go(func() { a.checkLoop(ctx) })
	ticker := time.NewTicker(a.config.SampleEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			a.call(ctx, a.serve)
		}
	}
}

func (a *Agent) checkLoop(ctx context.Context) {
	ticker := time.NewTicker(positiveOr(a.config.Care.CheckEvery, 30*time.Second))
	defer ticker.Stop()
	for round := 0; ; round++ {
		if round%10 == 0 || a.checkFails(ctx) {
			_ = a.checkSite("periodic") // the loop is told
			a.checked(workload.CheckCDI, oci.Host{}.Stale())
		}
		_ = a.checkDisk()
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

func (a *Agent) checkFails(ctx context.Context) bool {
	fails := make(chan bool, 1)
	a.call(ctx, func() {
		fails <- a.care.checks[workload.CheckSite].Stops() || a.care.checks[workload.CheckCDI].State != ""
	})
	select {
	case f := <-fails:
		return f
	case <-ctx.Done():
		return false
	}
}

// checkDisk fails where the data directory takes no file: no job could start or keep its log.
func (a *Agent) checkDisk() error {
	f, err := os.CreateTemp(a.config.DataDir, ".probe")
	if err == nil {
		_, err = f.Write(make([]byte, 64<<10))
		err = errors.Join(err, f.Close())
		os.Remove(f.Name())
	}
	if err != nil {
		if path, is := errors.AsType[*os.PathError](err); is {
			err = path.Err
		}
		err = workload.Errorf(workload.Unavailable, "%s takes no writes: %w", a.config.DataDir, err).Hint("make room on its disk, or repair it")
	}
	a.checked(workload.CheckDisk, err)
	return err
}

// checkSite runs the site's health check. It is told the occasion in SLUICE_CHECK.
func (a *Agent) checkSite(occasion string) error {
	if a.config.Care.Check == "" {
		return nil
	}
	return a.care.site.Do(func() error {
		limit := positiveOr(a.config.Care.CheckLimit, time.Minute)
		ctx, cancel := context.WithTimeout(a.ctx, limit)
		defer cancel()
		var said lastBytes
		cmd := exec.CommandContext(ctx, "/bin/sh", "-c", a.config.Care.Check)
		cmd.Env, cmd.Dir, cmd.Stdout, cmd.Stderr = append(a.siteEnv(), "SLUICE_CHECK="+occasion), "/", &said, &said
		cmd.SysProcAttr, cmd.WaitDelay = &syscall.SysProcAttr{Setpgid: true}, time.Second
		cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
		err := cmd.Run()
		switch {
		case a.ctx.Err() != nil:
			return a.ctx.Err()
		case err == nil || errors.Is(err, exec.ErrWaitDelay):
			err = nil
		case ctx.Err() != nil:
			err = fmt.Errorf("the health check took more than %s", limit)
		default:
			err = fmt.Errorf("the health check ended with %w%s", err, lastLines(said))
		}
		if err != nil {
			err = workload.Errorf(workload.Unavailable, "%w", err).Hint("fix that; the node starts jobs again once the check passes")
		}
		a.checked(workload.CheckSite, err)
		return err
	})
}

// siteEnv is the agent's environment without its own settings, among which is a token.
func (a *Agent) siteEnv() []string {
	env := slices.DeleteFunc(os.Environ(), func(kv string) bool {
		return strings.HasPrefix(kv, "SLUICE_") || strings.HasPrefix(kv, "NOTIFY_SOCKET=")
	})
	return append(env, "SLUICE_NODE="+string(a.config.Node))
}

// lastBytes keeps the end of what is written to it.
type lastBytes []byte

func (b *lastBytes) Write(p []byte) (int, error) {
	*b = append(*b, p...)
	*b = (*b)[max(len(*b)-4096, 0):]
	return len(p), nil
}

// lastLines are the last two lines of a command's output, to follow a sentence about it.
func lastLines(output []byte) string {
	lines := bytes.Split(bytes.TrimSpace(output), []byte("\n"))
	if text := workload.OneLine(string(bytes.Join(lines[max(len(lines)-2, 0):], []byte(" "))), 300); text != "" {
		return ": " + text
	}
	return ""
}

// checked has the loop note the result of a check. The first words of a failure stand until
// the check passes: each change is an entry of the log.
func (a *Agent) checked(name string, err error) {
	s := workload.DriverStatus{Driver: name, State: workload.DriverOK}
	if err != nil {
		s.State, s.Text, s.Next = workload.DriverFailed, err.Error(), workload.NextOf(err)
	}
	a.call(a.ctx, func() {
		old, known := a.care.checks[name]
		switch {
		case old.State == s.State || (!known && err == nil && name != workload.CheckSite):
			return
		case err == nil && name != workload.CheckSite:
			delete(a.care.checks, name)
		case a.care.checks == nil:
			a.care.checks = map[string]workload.DriverStatus{name: s}
		default:
			a.care.checks[name] = s
		}
		a.config.Log.Info("check", "name", name, "state", string(s.State), "text", s.Text)
		a.tellDevices()
	})
}

// statuses are those of the drivers and of the node's checks.
func (a *Agent) statuses() []workload.DriverStatus {
	list := slices.Clone(a.health.drivers)
	for _, name := range slices.Sorted(maps.Keys(a.care.checks)) {
		list = append(list, a.care.checks[name])
	}
	return list
}

// careFile is a file of the maintenance, such as the log of the last update.
func (a *Agent) careFile(name string) string { return filepath.Join(a.config.DataDir, name) }
