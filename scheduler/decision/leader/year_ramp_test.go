package leader_test

import (
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/decision/nodeplan"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/config/configtest"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// The same year at a site with jobs, miners and ramps. Its nodes run the agent's reconciler second by
// second, and the oracle reads the draw from the processes that they start and stop.

const rampedPolicy = `kind: Site
name: ramped
zone: UTC
tariff: flat
sharedPaths: [/shared]
power:
  cap: 30kW
  ramp: 5kW/min
  halls: [{name: east, ramp: 2kW/min}, {name: west}, {name: tank}]
  transformers: [{name: t1, feeds: [east, west], ramp: 3kW/min}]
---
kind: Calendar
name: shedding-ramped
site: ramped
reduce: {to: 600W}
window: {days: mon, hours: ["10:00-11:00", "11:02-12:00"]}
---
kind: Calendar
name: ban-ramped
site: ramped
forbids: [mine]
window: {days: sat, hours: "06:00-07:00"}
`

// The second call begins while gangs still wait after the first.
func rampedCall(at time.Time) bool {
	m := at.Hour()*60 + at.Minute()
	return at.Weekday() == time.Monday && ((m >= 600 && m < 660) || (m >= 662 && m < 720))
}

func rampedBan(at time.Time) bool { return at.Weekday() == time.Saturday && at.Hour() == 6 }

const (
	trainWatts, gpuMineWatts = 300, 200
	backWithin               = 25 * minute
)

// The gang of eight spans two nodes, and exceeds the ramp of its hall.
var rampedGangs = []int{8, 4, 2, 1, 1}

var rampedNodes = []struct {
	id    workload.NodeID
	hall  workload.HallName
	kind  workload.DeviceKind
	model workload.ModelName
	n     int
}{{"e1", "east", workload.GPU, "g1", 4}, {"e2", "east", workload.GPU, "g1", 4}, {"e3", "east", workload.GPU, "g1", 4},
	{"w1", "west", workload.GPU, "g1", 4}, {"w2", "west", workload.GPU, "g1", 3}, {"t1", "tank", workload.ASIC, "a1", 2}}

var rampedLimits = []struct {
	halls []workload.HallName
	watts int64
}{{[]workload.HallName{"east"}, 2000}, {[]workload.HallName{"east", "west"}, 3000}, {[]workload.HallName{"east", "west", "tank"}, 5000}}

// started is a step of the draw; a stop is negative.
type started struct {
	at    workload.Instant
	hall  workload.HallName
	watts int64
	job   workload.JobID
}

type ramped struct {
	t      *testing.T
	s      *state.State
	warm   *solve.Warm
	quotes []market.Observation

	jobs    []workload.JobID
	nodes   []reconcile.State
	told    []uint64
	runs    map[workload.NodeID]map[reconcile.RunID]int64 // watts above rest
	starts  []started                                     // of the last minute
	allowed workload.Instant                              // since when no call or ban holds
	moving  bool

	outside, untrue, steep, gangs, waited int
}

func newRamped(t *testing.T, from workload.Instant) *ramped {
	r := &ramped{t: t, s: state.New(), runs: map[workload.NodeID]map[reconcile.RunID]int64{}, allowed: from}
	docs, err := config.Parse("year", []byte(configtest.Market+"---\n"+rampedPolicy))
	if err != nil {
		t.Fatal(err)
	}
	r.apply(from, state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	r.apply(from, state.Command{Policy: &state.PolicyChanged{Revision: 1, Documents: config.NewSet(docs...)}})
	btc, _ := market.ConvertQuote("btc", "0.048", "USD/TH/day", "USD", 0, "")
	kas, _ := market.ConvertQuote("kas", "0.6", "USD/GH/day", "USD", 0, "")
	r.quotes = []market.Observation{btc, kas}
	for _, n := range rampedNodes {
		node := state.NodeRegistered{Node: n.id, Site: "ramped", Hall: n.hall, Address: string(n.id) + ":7"}
		for i := range n.n {
			node.Devices = append(node.Devices, workload.Device{ID: workload.NewDeviceID(n.id, i), Kind: n.kind, Model: n.model, Sim: true, Health: workload.Healthy})
		}
		r.apply(from, state.Command{Node: &node})
		r.nodes, r.told, r.runs[n.id] = append(r.nodes, reconcile.New(n.id, reconcile.Durable{}, nil)), append(r.told, 0), map[reconcile.RunID]int64{}
	}
	return r
}

// renew replaces the jobs, as happens each month.
func (r *ramped) renew(at workload.Instant) {
	for _, id := range r.jobs {
		r.apply(at, state.Command{Cancel: &state.JobCancelled{Job: id}})
	}
	r.jobs, r.allowed = nil, at
	for _, gpus := range rampedGangs {
		spec := workload.Spec{Name: "j", Gang: workload.Gang{GPUs: gpus}, Run: workload.Run{Command: []string{"x"}}}.Default()
		spec.Value.Bid, spec.Checkpoint.Dir = 2_000_000, "/shared/{job}"
		r.jobs = append(r.jobs, r.apply(at, state.Command{Actor: "ann", Submit: &state.JobSubmitted{Spec: spec}}).Job)
	}
}

func (r *ramped) apply(at workload.Instant, c state.Command) state.Result {
	c.At, c.Wall = at, at
	result := r.s.Apply(r.s.Index+1, c)
	if result.Error != "" || len(result.Refused) > 0 {
		r.t.Fatalf("refused: %+v", result)
	}
	return result
}

func (r *ramped) round(now workload.Instant) {
	r.quotes[0].At, r.quotes[1].At = now, now
	if cmd, some := leader.Quotes(r.s.View(), r.quotes, now); some {
		r.apply(now, cmd)
	}
	round, warm, err := leader.Decide(r.s.View(), r.warm, leader.Now{Market: now, Real: now})
	r.warm = warm
	if err != nil {
		r.t.Fatal(err)
	}
	if plan, some := round.Plan(); some {
		r.apply(now, state.Command{Plan: &plan})
	}
}

// play has the leader decide at each midnight, where a window begins or ends, a minute later, and
// every third minute while devices are on their way.
func (r *ramped) play(from, until workload.Instant) {
	for at := from; at < until; at += minute {
		now, before := at.Time().UTC(), (at - minute).Time().UTC()
		if rampedCall(before) || rampedBan(before) {
			r.allowed = at
		}
		if now.Month() != before.Month() {
			r.renew(at)
		}
		if at%(perDay*minute) == 0 || rampedCall(now) != rampedCall(before) || rampedBan(now) != rampedBan(before) ||
			at == r.allowed+minute || (r.moving && at/minute%3 == 0) {
			r.round(at)
			r.moving = true
		}
		for second := at; r.moving && second < at+minute; second += 1000 {
			r.second(second)
			r.judgeSecond(second)
			r.moving = r.unsettled()
		}
		r.judgeMinute(at)
	}
}

func (r *ramped) judgeMinute(at workload.Instant) {
	var watts int64
	for _, n := range rampedNodes {
		watts += int64(n.n) * restWatts
		for _, w := range r.runs[n.id] {
			watts += w
		}
	}
	switch t := at.Time().UTC(); {
	case rampedCall(t) && watts > 600, rampedBan(t) && len(r.runs["t1"]) > 0:
		r.fail(&r.outside, at, "draws %d W in a call or a ban", watts)
	case !rampedCall(t) && !rampedBan(t) && at > r.allowed+backWithin && watts != 16*trainWatts+3*gpuMineWatts+2*mineWatts:
		r.fail(&r.outside, at, "draws %d W: a job or a miner has not come back", watts)
	}
}

func (r *ramped) fail(count *int, at workload.Instant, format string, args ...any) {
	*count++
	if r.outside+r.untrue+r.steep <= 10 {
		r.t.Errorf("ramped at %s: "+format, append([]any{at.Time().UTC().Format("Mon 01-02 15:04:05")}, args...)...)
	}
}

func (r *ramped) unsettled() bool {
	for i, n := range rampedNodes {
		node := r.s.Nodes.At(n.id)
		if node.Touched > r.told[i] || slices.ContainsFunc(node.Devices, func(id workload.DeviceID) bool { return !r.s.Devices.Ref(id).Settled() }) {
			return true
		}
	}
	return false
}

// second is what the leader and the nodes do in one. A node gets a plan only when the log says so.
func (r *ramped) second(now workload.Instant) {
	v := r.s.View()
	for _, c := range leader.RampStarts(v, leader.Now{Market: now, Real: now}) {
		r.apply(now, c)
		v = r.s.View()
	}
	ahead, boot := nodeplan.NewOutlook(v, now), time.Duration(now)*time.Millisecond
	for i, n := range rampedNodes {
		events := []reconcile.Event{reconcile.HeartbeatAcked{SentAt: boot}}
		if node := v.Nodes.At(n.id); node.Touched > r.told[i] {
			r.told[i] = v.Index
			events[0] = reconcile.PlanReceived{Plan: new(nodeplan.For(v, ahead, "c", n.id, now)), Heard: boot}
		} else if !slices.ContainsFunc(node.Devices, r.nodes[i].Waiting) {
			continue
		}
		var reports []state.WorkloadEvent
		for ; len(events) > 0; events = events[1:] {
			var effects []reconcile.Effect
			r.nodes[i], effects = reconcile.Step(r.nodes[i], events[0], reconcile.Now{Wall: now, Real: now, Market: now, Boot: boot, Speed: 1})
			for _, e := range effects {
				switch e := e.(type) {
				case reconcile.Start:
					job, _ := e.Run.Attempt()
					watts := int64(len(e.Run.Devices)) * (choose[int64](job != 0, trainWatts, choose[int64](n.kind == workload.ASIC, mineWatts, gpuMineWatts)) - restWatts)
					r.runs[n.id][e.Run.ID], r.starts = watts, append(r.starts, started{now, n.hall, watts, job})
					events = append(events, reconcile.Started{Run: e.Run.ID, PID: 7})
				case reconcile.Stop:
					r.starts = append(r.starts, started{at: now, hall: n.hall, watts: -r.runs[n.id][e.Run]})
					delete(r.runs[n.id], e.Run)
					events = append(events, reconcile.Exited{Run: e.Run, Cause: reconcile.CauseOrder})
				case reconcile.Emit:
					p := e.Report
					reports = append(reports, state.WorkloadEvent{Seq: p.Seq, Kind: state.EventKind(p.Kind), Device: p.Device, Epoch: p.Epoch, Job: p.Job, Attempt: p.Attempt, Cause: p.Cause, Saved: true})
				}
			}
		}
		if reports != nil {
			r.apply(now, state.Command{Events: &state.WorkloadsReported{Node: n.id, Events: reports}})
		}
	}
}

// judgeSecond holds the rise since each moment of the last minute against each ramp. One gang or machine alone may exceed it.
func (r *ramped) judgeSecond(now workload.Instant) {
	r.starts = slices.DeleteFunc(r.starts, func(s started) bool { return s.at <= now-minute })
	for _, limit := range rampedLimits {
		var rise int64
		var newest started
		alone := true
		for _, s := range slices.Backward(r.starts) {
			if !slices.Contains(limit.halls, s.hall) {
				continue
			}
			rise += s.watts
			if newest.at == 0 {
				newest = s
			} else if s.watts > 0 {
				alone = alone && s.job != 0 && s.job == newest.job && s.at == newest.at
			}
			if rise > limit.watts && newest.at == now && alone {
				r.gangs++
			} else if rise > limit.watts && newest.at == now {
				r.fail(&r.steep, now, "%v rose by %d W in a minute: %+v", limit.halls, rise, r.starts)
				break
			}
		}
	}
	for id, j := range r.s.Jobs.All() {
		a, _ := j.Current()
		waits := j.Phase == workload.Active && a.Phase == workload.Reserved && !slices.Contains(a.Freed, false)
		if waits != (j.Reason.Code == workload.CodeRamp) {
			r.fail(&r.untrue, now, "job %d is %s: %s", id, a.Phase, j.Reason.Sentence("USD"))
		} else if waits {
			r.waited++
			if j.Reason.Figures[0].Text != choose(r.s.Devices.At(a.Devices[0]).Hall == "east", "hall east", "transformer t1") {
				r.fail(&r.untrue, now, "job %d on %s %s", id, a.Devices[0], j.Reason.Sentence("USD"))
			}
		}
	}
}

func TestAYearUnderRamps(t *testing.T) {
	from, until := utc(1, 1, 0), utc(13, 1, 0)
	if testing.Short() || raced {
		until = utc(2, 8, 0)
	}
	r := newRamped(t, workload.Instant(from)*minute)
	r.play(workload.Instant(from)*minute, workload.Instant(until)*minute)
	t.Logf("%d days: %d minutes outside a bound, %d rises too steep, %d false reasons; jobs waited %d s, and %d gangs or machines above a ramp started alone",
		(until-from)/perDay, r.outside, r.steep, r.untrue, r.waited, r.gangs)
	if r.waited == 0 || r.gangs == 0 {
		t.Error("no ramp held a gang back")
	}
}
