package agent

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// discoverEvery is how often drivers are asked for new and lost devices.
const discoverEvery = 30 * time.Second

func (a *Agent) discoverLoop(ctx context.Context) {
	ticker := time.NewTicker(positiveOr(a.config.Maintenance.DiscoverEvery, discoverEvery))
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		case <-a.fresh:
		}
		status := a.devices.Discover(ctx)
		a.call(ctx, func() { a.rediscovered(status) })
	}
}

// requestDiscovery triggers device discovery without waiting for its next round.
func (a *Agent) requestDiscovery() {
	select {
	case a.fresh <- struct{}{}:
	default: // Discovery is already requested.
	}
}

// judged says once what each driver's trouble is.
func (a *Agent) judged(status []device.DriverStatus) {
	if len(a.devices.Devices()) >= runner.ManyDevices {
		runner.ReduceGC()
	}
	if device.Waking(status) {
		time.AfterFunc(device.WakePoll, a.requestDiscovery)
	}
	a.health.drivers = slices.Clone(a.health.isolation)
	for i, s := range status {
		if c, ok := a.config.Drivers[i].(device.UnusableReporter); ok {
			s.Unusable, s.Fault = c.Unusable()
		}
		a.health.drivers = append(a.health.drivers, s.Report())
		text := ""
		if s.Err != nil {
			text = s.Err.Error()
		}
		if last, known := a.drivers[s.Driver]; known && last == text {
			continue
		}
		a.drivers[s.Driver] = text
		if s.Err != nil {
			a.config.Log.Warn("driver", "driver", s.Driver, "error", s.Err)
		} else {
			a.config.Log.Info("driver", "driver", s.Driver, "devices", s.Devices)
		}
	}
}

// IsolationStatus reports what a node can set workloads apart by, in the form of a driver's status.
func IsolationStatus(a shim.Available, accounts bool) workload.DriverStatus {
	a.OwnUID = a.OwnUID && accounts
	s := workload.DriverStatus{Driver: device.IsolationDriver, State: workload.DriverOK, Text: a.String()}
	s.Isolation = workload.Isolation{OwnAccounts: a.OwnUID, PIDNamespace: a.PIDs, MountNamespace: a.Mounts, TenantNetwork: a.TenantNetwork}
	if !a.PIDs || !a.Mounts || !a.Seccomp || a.Contain == shim.ContainGroup && !a.PIDs {
		s.State = workload.DriverPartial
		s.Next = "run the agent as root, or where user namespaces and cgroups may be made, as the packaged unit does"
		if a.Note != "" {
			s.Text += " (" + strings.TrimSpace(a.Note) + ")"
		}
	}
	return s
}

// tellIsolation waits until it is known what isolation works here.
func (a *Agent) tellIsolation(ctx context.Context) {
	select {
	case <-a.runner.Surveyed():
	case <-ctx.Done():
		return
	}
	a.call(ctx, func() {
		a.health.isolation = []workload.DriverStatus{IsolationStatus(a.runner.Available(), a.config.OwnAccounts)}
		a.health.drivers = append(slices.Clone(a.health.isolation), a.health.drivers...)
		a.config.Log.Info("isolation", "works", a.runner.Available().String())
		a.tellDevices()
	})
}
