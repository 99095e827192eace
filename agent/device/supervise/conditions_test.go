package supervise

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/health"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

func TestWhichSampleDisprovesAFault(t *testing.T) {
	works := watch{finding: finding{works: true}}
	with := func(edit func(*watch)) watch {
		w := works
		edit(&w)
		return w
	}
	counted := func(last mining.Stats) watch {
		return with(func(w *watch) { w.start.shares = shares{last: last, accepted: last.Accepted} })
	}
	hung, turning := watch{finding: finding{code: workload.FaultHung}}, workload.Sample{FanRPM: 3000}
	for name, c := range map[string]struct {
		code string
		w    watch
		in   Input
		want bool
	}{
		"a fan, by work":              {workload.FaultFan, works, Input{}, true},
		"a fan that turns in a hang":  {workload.FaultFan, hung, Input{Sample: turning}, true},
		"a fan that turns in a sleep": {workload.FaultFan, watch{}, Input{Sample: turning}, false},
		"a fan without a speed":       {workload.FaultFan, hung, Input{}, false},
		"another fan stands":          {workload.FaultFan, hung, Input{Sample: workload.Sample{FanRPM: 3000, FanFault: "fan 2"}}, false},
		"the firmware keeps its stop": {workload.FaultFan, hung, Input{Sample: turning, Outside: workload.Outside{Stop: workload.Finding{Code: "fan"}}},
			false},
		"a board, by work":             {workload.FaultBoard, works, Input{}, true},
		"a board, in a sleep":          {workload.FaultBoard, watch{}, Input{}, false},
		"a board, during a start":      {workload.FaultBoard, with(func(w *watch) { w.output.verdict = workload.VerdictStarting }), Input{}, false},
		"a board that is still faulty": {workload.FaultBoard, works, Input{Sample: workload.Sample{BoardFault: "board 3"}}, false},
		"a low rate, by any work":      {workload.FaultLow, works, Input{}, false},
		"a low rate, by a good one":    {workload.FaultLow, with(func(w *watch) { w.output.good = true }), Input{}, true},
		"a low rate, by shares alone":  {workload.FaultLow, with(func(w *watch) { w.finding.good = true }), Input{}, true},
		"a low rate, without work":     {workload.FaultLow, watch{output: finding{good: true}}, Input{}, false},
		"rejects, by a restart":        {workload.FaultRejected, counted(mining.Stats{}), Input{}, false},
		"rejects, without counters":    {workload.FaultRejected, counted(mining.Stats{Accepted: -1}), Input{}, true},
		"rejects, by at most a fifth":  {workload.FaultRejected, counted(mining.Stats{Accepted: 8, Rejected: 2}), Input{}, true},
		"stale shares, by more":        {workload.FaultStale, counted(mining.Stats{Accepted: 7, Stale: 2}), Input{}, false},
		"stale shares, without work":   {workload.FaultStale, watch{start: start{shares: shares{last: mining.Stats{Accepted: -1}}}}, Input{}, false},
	} {
		expect.Equal(t, name, c.w.disproves(c.code, &c.in), c.want)
	}
}

func TestWhichFaultsEndWithoutEvidence(t *testing.T) {
	mining := watch{order: workload.Assignment{Mine: &workload.MineOrder{}}}
	gpu, asic := workload.Device{Kind: workload.GPU}, workload.Device{Kind: workload.ASIC}
	noPool, blank := watch{finding: finding{code: workload.FaultPoolDown}}, workload.Device{Slots: workload.BlankSlots}
	for name, c := range map[string]struct {
		code string
		w    watch
		in   Input
		age  time.Duration
		want bool
	}{
		"a pool that is not needed":    {workload.FaultPoolDown, watch{}, Input{}, 0, true},
		"a pool that is needed":        {workload.FaultPoolDown, mining, Input{}, 0, false},
		"a reading of 0":               {workload.FaultNoReading, watch{finding: finding{code: workload.FaultHung}}, Input{}, 0, true},
		"a miner's first reading":      {workload.FaultNoReading, watch{}, Input{Sample: workload.Sample{Hashrate: 1}}, 0, false},
		"a machine without a rate":     {workload.FaultNoReading, watch{start: start{machine: true}}, Input{Device: blank}, 0, false},
		"an answer without pools":      {workload.FaultNoReading, noPool, Input{Device: blank}, 0, true},
		"a pool that is down":          {workload.FaultNoReading, noPool, Input{}, 0, false},
		"a board without pools":        {workload.FaultBoard, noPool, Input{Device: blank}, 0, false},
		"a GPU that no longer mines":   {workload.FaultHung, watch{}, Input{Device: gpu}, health.WarnFor, true},
		"the same, within the day":     {workload.FaultHung, watch{}, Input{Device: gpu}, health.WarnFor - time.Millisecond, false},
		"a GPU that should still mine": {workload.FaultHung, watch{start: start{active: true}}, Input{Device: gpu}, health.WarnFor, false},
		"a GPU's heat":                 {workload.FaultHotCore, watch{}, Input{Device: gpu}, health.WarnFor, false},
		"an ASIC that sleeps":          {workload.FaultHung, watch{}, Input{Device: asic}, health.WarnFor, false},
	} {
		now := reconcile.Now{Wall: workload.Instant(0).Add(c.age)}
		expect.Equal(t, name, new(Supervisor).hasEnded(&c.w, &c.in, Fault{Code: c.code}, false, now), c.want)
		expect.Equal(t, name+", while the sample shows it", new(Supervisor).hasEnded(&c.w, &c.in, Fault{Code: c.code}, true, now), false)
	}
}

func TestAStalledFanOutlastsASleepAndEndsAfterAMinuteOfWork(t *testing.T) {
	n := asic().play(10 * time.Minute)
	stalled := func() bool { return n.Describe(n.devices[0]).Conditions.Has(workload.FaultFanStalled) }
	n.Dirty = false
	n.step(func(in *Input) { in.Device.SetCondition(workload.FaultFanStalled, "fan 2") })
	expect.Equal(t, "to be saved", n.Dirty, true)
	n.parked = true
	n.play(10 * time.Minute)
	expect.Equal(t, "after a sleep", stalled(), true)
	n.parked = false
	n.until(func() bool { return n.sample.Verdict == workload.VerdictDelivers })
	n.play(healedAfter - tick)
	expect.Equal(t, "within the minute", stalled(), true)
	n.play(tick)
	expect.Equal(t, "after it", stalled(), false)
}

func TestAFirmwaresStopForHeatGoesOntoTheLadder(t *testing.T) {
	n := asic().play(10 * time.Minute)
	n.until(func() bool { return n.cut }, zeroRate, func(in *Input) { in.Outside.Stop = workload.Finding{Code: workload.FaultHot, Text: "too hot"} })
	expect.Equal(t, "it cools, and has a fault of its own", []bool{n.memory.Ladder["n/0"].Cools(), len(n.memory.Faults) > 0}, []bool{true, false})
}
