package maintenance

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

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pace"
)

// The node checks itself before a job starts and after a job has failed. A fault that it finds is reported
// as the cause, and costs the job no attempt.

// Commands holds a site's health check and maintenance commands. Each is a line for sh; an empty one is not
// run.
type Commands struct {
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

// Run advances a maintenance and repeats the node's checks.
func (mt *Manager) Run(ctx context.Context) {
	mt.Go(func() { mt.checkLoop(ctx) })
	for range pace.Every(ctx, mt.SampleEvery) {
		mt.Call(ctx, mt.Advance)
	}
}

func (mt *Manager) checkLoop(ctx context.Context) {
	ticker := time.NewTicker(part.PositiveOr(mt.config.Commands.CheckEvery, 30*time.Second))
	defer ticker.Stop()
	for round := 0; ; round++ {
		if round%10 == 0 || mt.checkFails(ctx) {
			_ = mt.checkSite("periodic") // checkSite reports its result to the loop.
			mt.recordCheck(workload.CheckCDI, mt.Devices.CheckFiles())
		}
		_ = mt.CheckDisk()
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

func (mt *Manager) checkFails(ctx context.Context) bool {
	fails, _ := part.Read(ctx, mt.Loop, func() bool {
		return mt.checks[workload.CheckSite].BlocksJobs() || mt.checks[workload.CheckCDI].State != ""
	})
	return fails
}

// CheckDisk fails if the data directory is not writable: no job could start or keep its log.
func (mt *Manager) CheckDisk() error {
	f, err := os.CreateTemp(mt.DataDir, ".probe")
	if err == nil {
		_, err = f.Write(make([]byte, 64<<10))
		err = errors.Join(err, f.Close())
		os.Remove(f.Name())
	}
	if err != nil {
		if path, is := errors.AsType[*os.PathError](err); is {
			err = path.Err
		}
		err = workload.Errorf(workload.Unavailable, "%s is not writable: %w", mt.DataDir, err).Hint("make room on its disk, or repair it")
	}
	mt.recordCheck(workload.CheckDisk, err)
	return err
}

// checkSite runs the site's health check and passes it the occasion in SLUICE_CHECK.
func (mt *Manager) checkSite(occasion string) error {
	if mt.config.Commands.Check == "" {
		return nil
	}
	return mt.site.Do(func() error {
		limit := part.PositiveOr(mt.config.Commands.CheckLimit, time.Minute)
		ctx, cancel := context.WithTimeout(mt.Context(), limit)
		defer cancel()
		var said tailBuffer
		cmd := exec.CommandContext(ctx, "/bin/sh", "-c", mt.config.Commands.Check)
		cmd.Env, cmd.Dir, cmd.Stdout, cmd.Stderr = append(mt.siteEnv(), "SLUICE_CHECK="+occasion), "/", &said, &said
		cmd.SysProcAttr, cmd.WaitDelay = &syscall.SysProcAttr{Setpgid: true}, time.Second
		cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
		err := cmd.Run()
		switch {
		case mt.Context().Err() != nil:
			return mt.Context().Err()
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
		mt.recordCheck(workload.CheckSite, err)
		return err
	})
}

// siteEnv returns the agent's environment without its own settings, which include a token.
func (mt *Manager) siteEnv() []string {
	env := slices.DeleteFunc(os.Environ(), func(kv string) bool {
		return strings.HasPrefix(kv, "SLUICE_") || strings.HasPrefix(kv, "NOTIFY_SOCKET=")
	})
	return append(env, "SLUICE_NODE="+string(mt.Name))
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
func (mt *Manager) recordCheck(name string, err error) {
	s := workload.DriverStatus{Driver: name, State: workload.DriverOK}
	if err != nil {
		s.State, s.Text, s.Next = workload.DriverFailed, err.Error(), workload.NextOf(err)
	}
	mt.Call(mt.Context(), func() {
		old, known := mt.checks[name]
		switch {
		case old.State == s.State || (!known && err == nil && name != workload.CheckSite):
			return
		case err == nil && name != workload.CheckSite:
			delete(mt.checks, name)
		case mt.checks == nil:
			mt.checks = map[string]workload.DriverStatus{name: s}
		default:
			mt.checks[name] = s
		}
		mt.Log.Info("check", "name", name, "state", string(s.State), "text", s.Text)
		mt.Inventory.Report()
	})
}

// maintenanceFile returns the path of a maintenance file, such as the log of the last update.
func (mt *Manager) maintenanceFile(name string) string { return filepath.Join(mt.DataDir, name) }

// diagnose returns the fault that the drivers, the disk check or the site's check find. It must not be
// called from the loop.
func (mt *Manager) diagnose(ctx context.Context, devices []workload.DeviceID, occasion string) error {
	if err := mt.Devices.Examine(ctx, devices); err != nil {
		mt.Inventory.RequestDiscovery()
		return err
	}
	if err := mt.CheckDisk(); err != nil {
		return err
	}
	return mt.checkSite(occasion)
}

// CheckNode returns an error if a job must not start on this node now.
func (mt *Manager) CheckNode(s *part.Start) error {
	if err := mt.diagnose(s.Ctx, s.Run.Devices, "start"); err != nil {
		return part.NodeFault(err)
	}
	return nil
}

// DiagnoseCrash checks the node after a job's crash, because the job notices a lost GPU before the agent does.
func (mt *Manager) DiagnoseCrash(e *part.End) {
	if !part.Crashed(e.Run, e.Exit) {
		return
	}
	e.Await = func() {
		if fault := mt.diagnose(mt.Context(), e.Run.Devices, "failure"); fault != nil {
			e.BlameNode(fault.Error())
		}
	}
}

// Statuses lists the node's checks as if they were drivers.
func (mt *Manager) Statuses() (list []workload.DriverStatus) {
	for _, name := range slices.Sorted(maps.Keys(mt.checks)) {
		list = append(list, mt.checks[name])
	}
	return list
}
