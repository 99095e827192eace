package agent

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pace"
)

// Maintenance holds a site's health check and maintenance commands. Each is a line for sh; an empty one is not
// run.
type Maintenance struct {
	// Check runs before a job starts, after one has failed, after maintenance, and periodically. The node
	// starts no job while it fails.
	Check string
	// Update and Reboot run on the empty node when a drain orders them.
	Update, Reboot string

	CheckLimit    time.Duration // Check fails if it takes longer. The default is 1 min.
	CheckEvery    time.Duration // A failing check repeats this often (default 30 s), a passing one a tenth as often.
	TestFor       time.Duration // GPUs have this long to pass their test after maintenance. The default is 3 min.
	DiscoverEvery time.Duration // Device discovery repeats this often. The default is 30 s.
	// Boot stands in for the kernel's boot id, in tests.
	Boot workload.BootID
}

// maintenanceState holds the loop's state of the node's health checks and maintenance.
type maintenanceState struct {
	checks map[string]workload.DriverStatus
	site   device.Probe
	// testing is set while a test after maintenance runs; testingSince is when the first one began.
	testing      bool
	testingSince time.Duration
}

// maintenanceLoop advances a maintenance and repeats the node's checks.
func (a *Agent) maintenanceLoop(ctx context.Context) {
	a.wg.Go(func() { a.checkLoop(ctx) })
	for range pace.Every(ctx, a.config.SampleEvery) {
		a.call(ctx, a.advanceMaintenance)
	}
}

func (a *Agent) checkLoop(ctx context.Context) {
	ticker := time.NewTicker(positiveOr(a.config.Maintenance.CheckEvery, 30*time.Second))
	defer ticker.Stop()
	for round := 0; ; round++ {
		if round%10 == 0 || a.checkFails(ctx) {
			_ = a.checkSite("periodic") // checkSite reports its result to the loop.
			a.recordCheck(workload.CheckCDI, a.devices.CheckFiles())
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
		fails <- a.maintenance.checks[workload.CheckSite].BlocksJobs() || a.maintenance.checks[workload.CheckCDI].State != ""
	})
	select {
	case f := <-fails:
		return f
	case <-ctx.Done():
		return false
	}
}

// checkDisk fails if the data directory is not writable: no job could start or keep its log.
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
		err = workload.Errorf(workload.Unavailable, "%s is not writable: %w", a.config.DataDir, err).Hint("make room on its disk, or repair it")
	}
	a.recordCheck(workload.CheckDisk, err)
	return err
}

// checkSite runs the site's health check and passes it the occasion in SLUICE_CHECK.
func (a *Agent) checkSite(occasion string) error {
	if a.config.Maintenance.Check == "" {
		return nil
	}
	return a.maintenance.site.Do(func() error {
		limit := positiveOr(a.config.Maintenance.CheckLimit, time.Minute)
		ctx, cancel := context.WithTimeout(a.ctx, limit)
		defer cancel()
		var said tailBuffer
		cmd := exec.CommandContext(ctx, "/bin/sh", "-c", a.config.Maintenance.Check)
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
			err = workload.Errorf(workload.Unavailable, "%w", err).Hint("fix the cause; the node starts jobs again once the check passes")
		}
		a.recordCheck(workload.CheckSite, err)
		return err
	})
}

// siteEnv returns the agent's environment without its own settings, which include a token.
func (a *Agent) siteEnv() []string {
	env := slices.DeleteFunc(os.Environ(), func(kv string) bool {
		return strings.HasPrefix(kv, "SLUICE_") || strings.HasPrefix(kv, "NOTIFY_SOCKET=")
	})
	return append(env, "SLUICE_NODE="+string(a.config.Node))
}

// tailBuffer keeps the end of what is written to it.
type tailBuffer []byte

func (b *tailBuffer) Write(p []byte) (int, error) {
	*b = append(*b, p...)
	*b = (*b)[max(len(*b)-4096, 0):]
	return len(p), nil
}

// lastLines formats the last two lines of a command's output as the suffix of a message.
func lastLines(output []byte) string {
	lines := bytes.Split(bytes.TrimSpace(output), []byte("\n"))
	if text := workload.OneLine(string(bytes.Join(lines[max(len(lines)-2, 0):], []byte(" "))), 300); text != "" {
		return ": " + text
	}
	return ""
}

// recordCheck records the result of a check in the loop. The first message of a failure is kept until the
// check passes, because each change becomes an entry of the log.
func (a *Agent) recordCheck(name string, err error) {
	s := workload.DriverStatus{Driver: name, State: workload.DriverOK}
	if err != nil {
		s.State, s.Text, s.Next = workload.DriverFailed, err.Error(), workload.NextOf(err)
	}
	a.call(a.ctx, func() {
		old, known := a.maintenance.checks[name]
		switch {
		case old.State == s.State || (!known && err == nil && name != workload.CheckSite):
			return
		case err == nil && name != workload.CheckSite:
			delete(a.maintenance.checks, name)
		case a.maintenance.checks == nil:
			a.maintenance.checks = map[string]workload.DriverStatus{name: s}
		default:
			a.maintenance.checks[name] = s
		}
		a.config.Log.Info("check", "name", name, "state", string(s.State), "text", s.Text)
		a.tellDevices()
	})
}

// maintenanceFile returns the path of a maintenance file, such as the log of the last update.
func (a *Agent) maintenanceFile(name string) string { return filepath.Join(a.config.DataDir, name) }

// diagnose returns the fault that the drivers, the disk check or the site's check find. It must not be
// called from the loop.
func (a *Agent) diagnose(ctx context.Context, devices []workload.DeviceID, occasion string) error {
	if err := a.devices.Examine(ctx, devices); err != nil {
		a.requestDiscovery()
		return err
	}
	if err := a.checkDisk(); err != nil {
		return err
	}
	return a.checkSite(occasion)
}
