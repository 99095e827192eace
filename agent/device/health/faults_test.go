package health

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

var (
	heat    = Told{Code: workload.FaultOverheated, Text: "97 °C", Remedy: workload.RemedyCool, Boot: "b1"}
	halt    = Told{Code: "xid-62", Text: "halt", Remedy: workload.RemedyReset, Boot: "b1"}
	badRows = Told{Code: "xid-64", Text: "rows", Remedy: workload.RemedyService, Boot: "b1"}
	cool    = Looked{Boot: "b1", CanReset: true, CanTest: true, Cool: true}
)

func stages(s State) (list []string) {
	for _, c := range s.conditions() {
		list = append(list, c.Code+" "+string(c.Health))
	}
	return list
}

func TestEachFaultGetsItsOwnRemedy(t *testing.T) {
	reset, passed := ResetDone{OK: true}, TestDone{OK: true}
	another := Told{Code: "xid-95", Remedy: workload.RemedyReset, Boot: "b1"}
	for name, c := range map[string]struct {
		events []Event
		asked  []Effect
		want   []string
	}{
		"an Xid while it cools":      {[]Event{heat, halt, idle, reset, passed}, []Effect{DoReset, DoTest}, []string{"overheated quarantined", "xid-62 probation"}},
		"heat while a reset waits":   {[]Event{halt, heat, idle, reset, passed, cool, cool}, []Effect{DoReset, DoTest}, []string{"xid-62 probation", "overheated probation"}},
		"an Xid during the test":     {[]Event{halt, idle, reset, another, passed, idle}, []Effect{DoReset, DoTest, DoReset}, []string{"xid-95 quarantined", "xid-62 probation"}},
		"a release before the reset": {[]Event{badRows, halt, Released{CanTest: true}, idle}, []Effect{DoReset}, []string{"xid-62 quarantined", "xid-64 quarantined"}},
	} {
		s, asked := walk(State{}, c.events...)
		expect.Equal(t, name, []any{asked, stages(s)}, []any{c.asked, c.want})
	}
}

func TestWarningsEndOneByOneAndAreBounded(t *testing.T) {
	var s State
	for n := range maxWarnings + 2 {
		s, _ = Step(s, Told{Code: fmt.Sprint("xid-90", n), Remedy: workload.RemedyWarn}, start.Add(time.Duration(n)*time.Hour))
	}
	expect.Equal(t, "warnings, and the oldest", []any{len(s.Faults), s.Faults[0].Code}, []any{maxWarnings, "xid-902"})
	s, _ = Step(s, idle, start.Add(WarnFor+8*time.Hour))
	expect.Equal(t, "a day later", stages(s), []string{"xid-909 degraded"})
	s, _ = Step(s, Released{}, start.Add(WarnFor+8*time.Hour))
	expect.Equal(t, "after a release", s.Fit(), true)
}

// A device is usable only if it has been reset after each fatal Xid, and has cooled after each stop for heat.
func TestNoOrderOfEventsLosesARemedy(t *testing.T) {
	events := []Event{heat, halt, Told{Code: "xid-95", Remedy: workload.RemedyReset, Boot: "b1"}, Told{Code: "xid-92", Remedy: workload.RemedyWarn},
		idle, cool, cool, Freed{}, ResetDone{OK: true}, ResetDone{Wait: true}, TestDone{OK: true}}
	rapid.Check(t, func(t *rapid.T) {
		var s State
		var needsReset, needsCooling bool
		now := start
		for _, e := range rapid.SliceOfN(rapid.SampledFrom(events), 1, 50).Draw(t, "events") {
			now = now.Add(time.Minute)
			told, _ := e.(Told)
			repeats := slices.ContainsFunc(s.Faults, func(f Fault) bool { return f.Code == told.Code && isTreated(f) })
			needsReset = (needsReset || (told.Remedy == workload.RemedyReset && !repeats)) && (e != ResetDone{OK: true} || s.Phase != Resetting)
			needsCooling = (needsCooling || told == heat) && e != cool
			if s, _ = Step(s, e, now); s.conditions().Health().Usable() && (needsReset || needsCooling) {
				t.Fatalf("got the usable %+v, want a reset (%t) or cooling (%t) first", s, needsReset, needsCooling)
			}
		}
	})
}

func TestAReleasedAgentsRecordOpens(t *testing.T) {
	for record, want := range map[string][]string{
		`{"phase": "draining", "code": "xid-62", "warning": "xid-92", "warned": 1800000000000}`: {"xid-62 quarantined", "xid-92 degraded"},
		`{"phase": "service", "code": "hot", "cuts": [1, 2, 3]}`:                                {"overheated quarantined"},
		`{"phase": "probation", "code": "hot"}`:                                                 {"overheated probation"},
		`{"resets": [1]}`:                                                                       nil,
	} {
		var s State
		expect.NoError(t, json.Unmarshal([]byte(record), &s))
		expect.Equal(t, record, stages(s), want)
	}
	var s State
	expect.NoError(t, json.Unmarshal([]byte(`{"phase": "service", "code": "xid-79", "boot": "b0"}`), &s))
	_, effect := Step(s, idle, 1)
	expect.Equal(t, "after a reboot", effect, DoTest)

	var hot State
	expect.NoError(t, json.Unmarshal([]byte(`{"phase": "service", "code": "hot", "text": "97 °C", "blocker": "cut off 3 times"}`), &hot))
	expect.Equal(t, "phase, blocker and text after stops for heat", []any{hot.Phase, hot.Blocker, hot.Faults[0].Text}, []any{Cooling, "", "97 °C"})
}

func TestARepairGoesOnFromAReleasedAgentsRecord(t *testing.T) {
	for phase, c := range map[Phase]struct {
		events []Event
		asked  []Effect
		want   string
	}{
		Draining:  {[]Event{idle}, []Effect{DoReset}, "xid-62 quarantined"},
		Testing:   {[]Event{TestDone{OK: true}, idle}, nil, "xid-62 probation"},
		Probation: {[]Event{idle}, nil, "xid-62 probation"},
		Serviced:  {[]Event{idle}, nil, "xid-62 quarantined"},
	} {
		var s State
		record := fmt.Sprintf(`{"phase": %q, "since": %d, "code": "xid-62", "boot": "b1"}`, phase, start)
		expect.NoError(t, json.Unmarshal([]byte(record), &s))
		s, asked := walk(s, c.events...)
		expect.Equal(t, string(phase), []any{asked, stages(s)}, []any{c.asked, []string{c.want}})
	}
}

func TestAReleasedAgentReadsTheStrongestFaultAndTheWarning(t *testing.T) {
	type record struct {
		Phase            Phase
		Code, Text, Note string
		Warned           workload.Instant
	}
	reset := ResetDone{OK: true}
	for name, c := range map[string]struct {
		events []Event
		want   record
	}{
		"service before a reset": {[]Event{halt, badRows}, record{Phase: Serviced, Code: "xid-64", Text: "rows"}},
		"a test before cooling":  {[]Event{heat, halt, idle, reset}, record{Phase: Testing, Code: "xid-62", Text: "halt"}},
		"heat by its old name":   {[]Event{heat}, record{Phase: Cooling, Code: workload.FaultHot, Text: "97 °C"}},
		"a probation":            {[]Event{halt, idle, reset, TestDone{OK: true}}, record{Phase: Probation, Code: "xid-62", Text: "halt"}},
	} {
		s, _ := walk(State{}, c.events...)
		c.want.Note = "many errors"
		c.want.Warned = start.Add(time.Hour)
		s, _ = Step(s, Told{Code: "xid-92", Text: c.want.Note, Remedy: workload.RemedyWarn}, c.want.Warned)
		data, err := json.Marshal(s)
		expect.NoError(t, err)
		var got record
		expect.NoError(t, json.Unmarshal(data, &got))
		expect.Equal(t, name, got, c.want)
	}
}

func TestTheRecordKeepsAllFaultsAndServesADowngrade(t *testing.T) {
	s, _ := walk(State{}, heat, halt, Told{Code: "xid-92", Remedy: workload.RemedyWarn})
	data, err := json.Marshal(s)
	expect.NoError(t, err)
	var again State
	var released struct{ Phase, Code, Boot, Warning string }
	expect.NoError(t, json.Unmarshal(data, &again))
	expect.NoError(t, json.Unmarshal(data, &released))
	expect.Equal(t, "the state", again, s)
	expect.Equal(t, "what a released agent reads", fmt.Sprint(released), "{draining xid-62 b1 xid-92}")
}
