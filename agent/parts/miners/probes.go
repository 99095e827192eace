package miners

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sluice-project/sluice/agent/mining/stratum"
	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

const (
	// probeEvery is the time between two probes of what fails, or may fail.
	probeEvery = 10 * time.Second
	// quietAfter is how long a pool may accept no share before it is probed. A pool that answers
	// is probed no more often than that.
	quietAfter = 30 * time.Second
	// probeLinger is how long a pool is still probed after its last order. A miner that exits
	// without its pool may lose the order before the leader knows the cause.
	probeLinger = time.Minute
)

// prober checks the pools that the node mines for, and the choices that the leader avoids. With its
// results the leader tells a dead pool from a broken miner, and sees a cause go away.
type prober struct {
	targets  map[probeKey]*probeTarget
	accepted map[workload.DeviceID]int64
	logins   []*loginTrial
	// reported holds the results that the server of reportedTo has.
	reported   []workload.ProbeResult
	reportedTo *part.Session
}

type probeKey struct {
	pool  workload.PoolName
	miner string
}

// probeTarget is one pool or program. Its times are of CLOCK_BOOTTIME.
type probeTarget struct {
	workload.Probe
	wanted  time.Duration // A plan last named the target at this time.
	probed  time.Duration // The latest probe began at this time.
	shared  time.Duration // The pool last accepted a share at this time.
	running bool
	// left is how often the pool is probed while a miner has left its first endpoint; 0 while none has.
	left   time.Duration
	result *workload.ProbeResult
}

// want notes that the plan names a target. Other endpoints or another program void its result. During a
// trial a plan names two addresses of a pool, of which the first counts.
func (p *prober) want(probe workload.Probe, now time.Duration) *probeTarget {
	key := probeKey{probe.Pool, probe.Miner}
	t := p.targets[key]
	if t == nil || (t.wanted != now && (t.Program != probe.Program || !slices.Equal(t.Endpoints, probe.Endpoints))) {
		t = &probeTarget{Probe: probe}
		p.targets[key] = t
	}
	t.wanted = now
	return t
}

// due returns the targets that need a probe now.
func (p *prober) due(plan *workload.NodePlan, samples []workload.Sample, now time.Duration) []*probeTarget {
	if p.targets == nil {
		p.targets, p.accepted = map[probeKey]*probeTarget{}, map[workload.DeviceID]int64{}
	}
	suspect := map[*probeTarget]bool{}
	for _, probe := range plan.Probes {
		suspect[p.want(probe, now)] = true
	}
	pools := map[workload.DeviceID]*probeTarget{}
	for _, a := range plan.Assignments {
		if a.Mine != nil && a.Barred == "" {
			pools[a.Device] = p.want(workload.Probe{Pool: a.Mine.Pool, Endpoints: a.Mine.Endpoints}, now)
		}
	}
	for _, s := range samples {
		if t := pools[s.Device]; t != nil {
			if s.NoPool || s.Hashrate <= 0 || (s.Sim && s.ProcessHashrate <= 0) {
				suspect[t] = true
			} else if s.Accepted > max(p.accepted[s.Device], 0) {
				t.shared = now
			}
		}
		p.accepted[s.Device] = s.Accepted
	}
	var due []*probeTarget
	for key, t := range p.targets { // Each target stands alone, so order does not matter.
		pause := quietAfter
		switch {
		case now-t.wanted > probeLinger:
			delete(p.targets, key)
			continue
		case t.result == nil:
			pause = 0
		case suspect[t] || t.result.Error != "":
			pause = min(probeEvery, cmp.Or(t.left, probeEvery))
		case t.left > 0:
			pause = t.left
		case now-t.shared < quietAfter:
			continue
		}
		if !t.running && now-t.probed >= pause {
			t.running, t.probed = true, now
			due = append(due, t)
		}
	}
	return due
}

// results lists the latest result of each target, pools first.
func (p *prober) results() []workload.ProbeResult {
	var results []workload.ProbeResult
	for t := range maps.Values(p.targets) {
		if t.result != nil {
			results = append(results, *t.result)
		}
	}
	slices.SortFunc(results, func(a, b workload.ProbeResult) int {
		return cmp.Or(cmp.Compare(a.Miner, b.Miner), cmp.Compare(a.Pool, b.Pool))
	})
	for _, t := range p.logins {
		results = append(results, t.result())
	}
	return results
}

// StartProbes begins the probes that are due. During a ban the node connects to no pool.
func (mm *Manager) StartProbes(samples []workload.Sample) {
	p := &mm.probes
	state := mm.State()
	if state.Expired(mm.Clocks()) {
		return
	}
	if state.Banned(mm.Clocks(), 0) {
		clear(p.targets)
		p.logins = nil
	} else {
		mm.tryLogins(samples)
		p.markLeft(state.Runs, min(time.Minute, mm.config.ReturnAfter/4))
		for _, t := range p.due(state.Plan, samples, mm.Boottime()) {
			mm.Go(func() {
				result, errs := runProbe(mm.Context(), t.Probe)
				mm.Call(mm.Context(), func() {
					t.running, t.result = false, &result
					for i, err := range errs {
						mm.Supervisor.Probed(t.Endpoints[i], err == nil)
					}
					p.report(mm)
				})
			})
		}
	}
	p.report(mm)
}

// markLeft has pools probed whose first endpoint a miner has left. The maps' order does not matter.
func (p *prober) markLeft(runs map[reconcile.RunID]reconcile.Run, every time.Duration) {
	for _, t := range p.targets {
		t.left = 0
	}
	for _, run := range runs {
		if run.Mine == nil || run.Pool%max(len(run.Mine.Endpoints), 1) == 0 {
			continue
		}
		if t := p.targets[probeKey{pool: run.Mine.Pool}]; t != nil {
			t.left = every
		}
	}
}

// report sends the results if the server does not have them.
func (p *prober) report(mm *Manager) {
	if !mm.Leader.Up() {
		return
	}
	if p.reportedTo != mm.Leader.Session() {
		p.reportedTo, p.reported = mm.Leader.Session(), nil
	}
	if results := p.results(); !slices.Equal(results, p.reported) {
		p.reported = results
		mm.Leader.Report(&pb.Report{Probes: wire.ProbesToProto(results)})
	}
}

// runProbe looks for a program, or connects to all endpoints of a pool. One that answers is enough.
// It also returns the error of each endpoint.
func runProbe(ctx context.Context, probe workload.Probe) (workload.ProbeResult, []error) {
	result := workload.ProbeResult{Pool: probe.Pool, Miner: probe.Miner}
	if probe.Miner != "" {
		if err := FindProgram(probe.Program); err != nil {
			result.Error = err.Error()
		}
		return result, nil
	}
	errs := make([]error, len(probe.Endpoints))
	var wg sync.WaitGroup
	for i, endpoint := range probe.Endpoints {
		wg.Go(func() { errs[i] = stratum.ProbeEndpoint(ctx, endpoint) })
	}
	wg.Wait()
	if len(errs) > 0 && !slices.Contains(errs, nil) {
		result.Error = errs[0].Error()
	}
	return result, errs
}

// fromFirstReachable drops the endpoints before the first that answers, for a run that no supervisor moves on.
func fromFirstReachable(ctx context.Context, endpoints []string) []string {
	if len(endpoints) < 2 {
		return endpoints
	}
	_, errs := runProbe(ctx, workload.Probe{Endpoints: endpoints})
	return endpoints[max(slices.Index(errs, nil), 0):]
}

// FindProgram returns an error if a miner's program is not installed.
func FindProgram(program string) error {
	if program == "sluice" || strings.Contains(program, "{") {
		return nil // The agent runs itself, and only a start fills in placeholders.
	}
	return runner.FindProgram(program)
}

// ProgramOf returns the program of an order, or Sluice's own if the order has no command.
func ProgramOf(order *workload.MineOrder) string {
	if order == nil || len(order.Command) == 0 {
		return "sluice"
	}
	return order.Command[0]
}
