package health

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestEachWaitOfTheLadderEndsOnTime(t *testing.T) {
	busy := cool
	busy.Busy = true
	reset := ResetDone{OK: true}
	for name, c := range map[string]struct {
		from State
		look Looked
		wait time.Duration
		want Phase
	}{
		"cooling":              {after(heat), cool, CoolFor, Probation},
		"a probation":          {after(halt, idle, reset, TestDone{OK: true}), idle, ProbationFor, Fit},
		"a reset that hangs":   {after(halt, idle), idle, StuckAfter, Serviced},
		"a test that hangs":    {after(halt, idle, reset), idle, StuckAfter, Serviced},
		"a busy neighbour":     {after(halt, idle, ResetDone{Wait: true}), idle, time.Minute, Resetting},
		"a failed reset":       {after(halt, idle, ResetDone{}), idle, 2 * time.Minute, Resetting},
		"service":              {after(badRows), idle, RetryAfter, Testing},
		"cooling while in use": {after(heat), busy, CoolFor, Cooling},
		"service while in use": {after(badRows), busy, RetryAfter, Serviced},
	} {
		early, _ := Step(c.from, c.look, c.from.Since.Add(c.wait)-1)
		due, _ := Step(c.from, c.look, c.from.Since.Add(c.wait))
		expect.Equal(t, name+": phases just before and at its end", []Phase{early.Phase, due.Phase}, []Phase{c.from.Phase, c.want})
	}
}

func TestAQuarantineSaysWhatHappensNext(t *testing.T) {
	const service = "look at the device, or reboot when the node is empty"
	for want, s := range map[string]State{
		"halt; it is reset once nothing uses it":           after(halt),
		"halt; its reset is blocked: in use":               after(halt, idle, ResetDone{Wait: true, Text: "in use"}),
		"halt; resetting":                                  after(halt, idle),
		"halt; its driver cannot reset it; " + service:     after(halt, Looked{Boot: "b1"}),
		"halt; it fails its test: wrong sum; " + service:   after(halt, idle, ResetDone{OK: true}, TestDone{Text: "wrong sum"}),
		"halt; it proves itself by mining":                 after(halt, idle, ResetDone{OK: true}, TestDone{OK: true}),
		"rows; " + service:                                 after(badRows),
		"97 °C; it was stopped on the spot and cools down": after(heat, heat),
		"97 °C; it was cut off 3 times within a day; check its cooling; it rests for " + workload.FormatSpan(CoolingTime(MaxCuts)): {
			Phase: Cooling, Faults: after(heat).Faults, Cuts: make([]workload.Instant, MaxCuts)},
	} {
		expect.Equal(t, "message", s.conditions()[0].Message, want)
		expect.Equal(t, want+": out of service", s.Quarantines(), s.Phase != Probation)
	}
	expect.Equal(t, "a warning is out of service", after(Told{Code: "xid-92", Remedy: workload.RemedyWarn}).Quarantines(), false)
}

func TestAResetIsGivenUpAfterItsLastTry(t *testing.T) {
	s := after(halt, idle)
	for tries, want := range map[int]Phase{maxTries - 2: Draining, maxTries - 1: Serviced} {
		s.Tries = tries
		got, _ := Step(s, ResetDone{Text: "no answer"}, start)
		expect.Equal(t, fmt.Sprint("phase after ", tries, " earlier tries"), got.Phase, want)
		if want == Serviced {
			expect.Equal(t, "blocker and tries", []any{got.Blocker, got.Tries}, []any{"the reset failed: no answer", 0})
		}
	}
}

func TestWhatLeavesARunningResetAlone(t *testing.T) {
	held := Told{Code: workload.FaultMemoryHeld, Remedy: workload.RemedyReset, Boot: "b1"}
	for _, e := range []Event{Freed{}, Released{CanTest: true}, TestDone{}, halt, heat} {
		s, effect := Step(after(held, idle), e, start)
		expect.Equal(t, fmt.Sprintf("after %T", e), []any{s.Phase, effect, s.Has(held.Code)}, []any{Resetting, DoNothing, true})
	}
	expect.Equal(t, "after a fault that needs service", after(held, idle, badRows).Phase, Serviced)
}

func TestOnlyItsOwnCureEndsAFault(t *testing.T) {
	told := func(code string, remedy workload.Remedy) Told { return Told{Code: code, Remedy: remedy} }
	warning, unkillable := told("xid-92", workload.RemedyWarn), told(workload.FaultUnkillable, workload.RemedyReset)
	for name, c := range map[string]struct {
		state State
		want  []string
	}{
		"a healed warning":          {after(warning, told("xid-63", workload.RemedyWarn), Healed{Code: "xid-63"}), []string{"xid-92 degraded"}},
		"a fatal fault cannot heal": {after(halt, Healed{Code: halt.Code}), []string{"xid-62 quarantined"}},
		"a process has ended":       {after(unkillable, warning, Freed{}), []string{"xid-92 degraded"}},
		"memory is free again":      {after(told(workload.FaultMemoryHeld, workload.RemedyReset), halt, Freed{}), []string{"xid-62 quarantined"}},
		"a warning becomes fatal":   {after(warning, told(warning.Code, workload.RemedyReset), warning), []string{"xid-92 quarantined"}},
		"a remedy of miners":        {after(told(workload.FaultHung, workload.RemedyRestart)), nil},
	} {
		expect.Equal(t, name, stages(c.state), c.want)
	}
}

func TestARepeatedWarningLastsADayFromItsLastTime(t *testing.T) {
	s, _ := walk(State{}, Told{Code: "xid-92", Text: "first", Remedy: workload.RemedyWarn}, Told{Code: "xid-92", Text: "second", Remedy: workload.RemedyWarn})
	end := start.Add(time.Minute + WarnFor)
	s, _ = Step(s, idle, end-1)
	expect.Equal(t, "just before its end", s.conditions(), workload.Conditions{{Code: "xid-92", Message: "second", Health: workload.Degraded, Since: start}})
	s, _ = Step(s, idle, end)
	expect.Equal(t, "fit at its end", s.Fit(), true)
}

func TestEveryFieldOfAStateCounts(t *testing.T) {
	once := []workload.Instant{start}
	for _, s := range []State{{Faults: []Fault{{}}}, {Resets: once}, {Cuts: once}, {Retries: 1}} {
		expect.Equal(t, fmt.Sprintf("%+v is fit, or like a new state", s), s.Fit() || s.Same(State{}), false)
	}
	for _, s := range []State{{Phase: Cooling}, {Since: 1}, {Next: 1}, {Tries: 1}, {Blocker: "in use"}} {
		expect.Equal(t, fmt.Sprintf("%+v is like a new state, and like itself", s), []bool{s.Same(State{}), s.Same(s)}, []bool{false, true})
	}
}

func TestADayOfWorkClearsADevicesRecord(t *testing.T) {
	s := State{Since: start, Resets: []workload.Instant{start}, Cuts: []workload.Instant{start}, Retries: 1}
	early, _ := Step(s, idle, start.Add(24*time.Hour)-1)
	expect.Equal(t, "just within the day", early, s)
	late, _ := Step(s, idle, start.Add(24*time.Hour))
	expect.Equal(t, "fit after it", late.Fit(), true)
}

func TestAStepKeepsExactlyTheCountsThatItsNextWaitNeeds(t *testing.T) {
	const then = workload.Instant(1000)
	const now = workload.Instant(2000)
	type faults = []Fault
	waiting := Fault{Code: "xid-62", Text: "first", Remedy: workload.RemedyReset, Since: then, Boot: "old"}
	with := func(edit func(*Fault)) faults {
		f := waiting
		edit(&f)
		return faults{f}
	}
	treated := with(func(f *Fault) { f.Stage = Treated })
	cured := with(func(f *Fault) { f.Stage = Cured })
	for name, c := range map[string]struct {
		from  State
		event Event
		want  State
	}{
		"a reset that must wait": {State{Phase: Resetting, Faults: faults{waiting}, Tries: 5}, ResetDone{Wait: true, Text: "busy"},
			State{Phase: Draining, Since: now, Faults: faults{waiting}, Tries: 6, Next: now.Add(time.Minute), Blocker: "busy"}},
		"a reset that succeeds": {State{Phase: Resetting, Faults: faults{waiting}, Tries: 1}, ResetDone{OK: true},
			State{Phase: Testing, Since: now, Faults: treated, Resets: []workload.Instant{now}}},
		"a release after a failed reset": {
			State{Phase: Draining, Faults: faults{waiting}, Tries: 1, Next: now, Blocker: "busy", Resets: []workload.Instant{then}, Retries: 1}, Released{},
			State{Phase: Probation, Since: now, Faults: cured}},
		"a release during a reset": {State{Phase: Resetting, Faults: faults{waiting}, Tries: 1}, Released{},
			State{Phase: Resetting, Faults: faults{waiting}, Tries: 1}},
		"a reboot": {State{Phase: Serviced, Since: then, Faults: faults{waiting}}, Looked{Boot: "new", CanTest: true},
			State{Phase: Testing, Since: now, Faults: with(func(f *Fault) { *f = treated[0]; f.Boot = "new" })}},
		"a repetition": {State{Phase: Draining, Faults: faults{waiting}}, Told{Code: "xid-62", Text: "again", Remedy: workload.RemedyReset},
			State{Phase: Draining, Faults: faults{waiting}}},
		"a repetition after the reset": {State{Phase: Testing, Faults: treated}, Told{Code: "xid-62", Text: "again", Remedy: workload.RemedyReset},
			State{Phase: Testing, Faults: treated}},
		"a stronger remedy": {State{Phase: Draining, Faults: faults{waiting}}, Told{Code: "xid-62", Text: "first", Remedy: workload.RemedyService, Boot: "old"},
			State{Phase: Serviced, Since: now, Faults: with(func(f *Fault) { f.Remedy = workload.RemedyService })}},
	} {
		before := slices.Clone(c.from.Faults)
		got, _ := Step(c.from, c.event, now)
		expect.Equal(t, name, got, c.want)
		expect.Equal(t, name+": the caller's faults", c.from.Faults, before)
	}
}
