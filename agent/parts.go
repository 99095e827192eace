package agent

import (
	"context"

	"github.com/sluice-project/sluice/agent/device/supervise"
	"github.com/sluice-project/sluice/agent/device/vacancy"
	"github.com/sluice-project/sluice/agent/parts/access"
	"github.com/sluice-project/sluice/agent/parts/files"
	"github.com/sluice-project/sluice/agent/parts/inventory"
	"github.com/sluice-project/sluice/agent/parts/maintenance"
	"github.com/sluice-project/sluice/agent/parts/miners"
	"github.com/sluice-project/sluice/agent/parts/occupancy"
	"github.com/sluice-project/sluice/agent/parts/payouts"
	"github.com/sluice-project/sluice/agent/parts/progress"
	"github.com/sluice-project/sluice/agent/parts/session"
	"github.com/sluice-project/sluice/agent/parts/supervision"
	"github.com/sluice-project/sluice/agent/parts/telemetry"
	"github.com/sluice-project/sluice/agent/parts/tuning"
	"github.com/sluice-project/sluice/agent/parts/workers"
	"github.com/sluice-project/sluice/proto/wire"
)

// parts know each other only by the interfaces in their Needs. DESIGN.md has a table of them.
type parts struct {
	session     *session.Client
	inventory   *inventory.Reporter
	telemetry   *telemetry.Sampler
	supervision *supervision.Manager
	maintenance *maintenance.Manager
	occupancy   *occupancy.Tracker
	workers     *workers.Pool
	miners      *miners.Manager
	payouts     *payouts.Guard
	files       *files.Manager
	progress    *progress.Reporter
	access      *access.Server
	tuning      *tuning.Tuner

	supervisor *supervise.Supervisor
}

func (a *Agent) newParts(secretsKey wire.SecretsKey) {
	c := &a.config
	rules := supervise.Rules{HotGPU: c.HotGPU, HotASIC: c.HotASIC, Settle: c.Settle, ReturnAfter: c.ReturnAfter}
	a.supervisor = supervise.New(rules, &a.record.DeviceMemory)
	a.session = session.New(a.node, session.Config{Dialer: c.Dialer(), Heartbeat: c.Heartbeat, Silence: c.Silence,
		Trusts: c.Trusts, Jitter: c.Jitter, SessionChanged: c.SessionChanged})
	a.inventory = inventory.New(a.node, inventory.Config{DiscoverEvery: c.Maintenance.DiscoverEvery})
	a.telemetry = telemetry.New(a.node, telemetry.Config{ReportEvery: c.ReportEvery, NodePower: c.NodePower, Work: &a.record.Work})
	a.supervision = supervision.New(a.node, supervision.Config{Supervisor: a.supervisor, Memory: &a.record.DeviceMemory})
	a.maintenance = maintenance.New(a.node, maintenance.Config{Commands: c.Maintenance, SelfPath: c.SelfPath, Progress: &a.record.Service})
	a.occupancy = occupancy.New(a.node, occupancy.Config{Guest: c.Guest, Rule: vacancy.Rule{Ignored: c.IgnorePrograms},
		CleanupTimeout: c.CleanupTimeout, VacateLimit: c.VacateLimit, YieldLinger: c.YieldLinger, Stuck: a.record.Stuck})
	a.workers = workers.New(a.node, workers.Config{SelfPath: c.SelfPath, StartPath: c.StartPath, Interface: c.Interface, SecretsKey: secretsKey})
	a.miners = miners.New(a.node, miners.Config{PollMiners: c.PollMiners, LookEvery: c.LookEvery, ReturnAfter: c.ReturnAfter})
	a.payouts = payouts.New(a.node, payouts.Config{CheckPayouts: c.CheckPayouts, Stored: &a.record.Stored})
	a.files = files.New(a.node, files.Config{Silence: c.Silence})
	a.progress = progress.New(a.node)
	a.access = access.New(a.node, access.Config{KeepLogs: c.KeepLogs})
	a.tuning = tuning.Open(c.SettingsDir(), a.node.Devices, c.Log)
}

func (a *Agent) connectParts() {
	a.session.Needs = session.Needs{Controller: a.controller, Flush: a.flushEvents, Hello: a.hello,
		FillHeartbeat: a.fillHeartbeat, Receive: a.receive, Ended: a.sessionEnded}
	a.inventory.Needs = inventory.Needs{Leader: a.session, Maintenance: a.maintenance, Occupancy: a.occupancy, Payouts: a.payouts,
		Telemetry: a.telemetry, Supervisor: a.supervisor, Discovered: a.rediscovered}
	a.telemetry.Needs = telemetry.Needs{Leader: a.session, Inventory: a.inventory, Occupancy: a.occupancy, Sampled: a.takeSamples}
	a.supervision.Needs = supervision.Needs{Inventory: a.inventory, Miners: a.miners, Occupancy: a.occupancy,
		Telemetry: a.telemetry, Workers: a.workers}
	a.maintenance.Needs = maintenance.Needs{Leader: a.session, Inventory: a.inventory, Occupancy: a.occupancy}
	a.occupancy.Needs = occupancy.Needs{Leader: a.session, Inventory: a.inventory, Maintenance: a.maintenance,
		Supervision: a.supervision, Telemetry: a.telemetry, Workers: a.workers}
	a.workers.Needs = workers.Needs{Inventory: a.inventory, Occupancy: a.occupancy, Telemetry: a.telemetry, Tuning: a.tuning,
		Start: a.start, StartFailed: a.startFailedEvent, Queue: a.queueEvent}
	a.miners.Needs = miners.Needs{Leader: a.session, Payouts: a.payouts, Supervision: a.supervision, Workers: a.workers,
		Supervisor: a.supervisor}
	a.payouts.Needs = payouts.Needs{Inventory: a.inventory, Miners: a.miners, Workers: a.workers}
	a.files.Needs = files.Needs{Leader: a.session, Maintenance: a.maintenance, Workers: a.workers}
	a.progress.Needs = progress.Needs{Leader: a.session, Files: a.files, Occupancy: a.occupancy}
	a.access.Needs = access.Needs{Files: a.files, Supervisor: a.supervisor}
	a.tuning.Loop = a.loop
}

// goroutines lists the parts' work beside the loop.
func (a *Agent) goroutines() []func(context.Context) {
	return []func(context.Context){
		a.session.Run,
		a.telemetry.SampleLoop, a.telemetry.MeterLoop,
		a.miners.PollLoop,
		a.progress.Run,
		a.files.FileWatchLoop, a.files.ExpiryLoop, a.files.PruneLoop, a.files.TransferLoop,
		a.inventory.DiscoverLoop, a.inventory.ReportIsolation,
		a.maintenance.Run,
		a.fillNode,
		a.supervision.WatchDrivers,
	}
}
