package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Phase of one device on the ladder:
//
//	Fit -> Draining -> Resetting -> Testing -> Probation -> Fit
//	 |        \------------\-----------\----> Serviced (a person, a reboot, or time) -> Testing
//	 '-> Cooling (too hot) ------------------> Probation, or Serviced when it happens again and again
type Phase string

const (
	Fit       Phase = ""
	Draining  Phase = "draining"  // quarantined; waits until nothing uses the device
	Resetting Phase = "resetting" // a reset is under way
	Testing   Phase = "testing"
	Cooling   Phase = "cooling"   // cut off for heat, at once
	Probation Phase = "probation" // may mine, not train
	Serviced  Phase = "service"   // waits for a person, a reboot or its next try
)

// State is one device's place on the ladder. The zero State is a fit device.
// It is kept on disk: a restarted agent must not take a quarantine for health.
type State struct {
	Phase Phase            `json:"phase,omitempty"`
	Code  string           `json:"code,omitempty"`
	Text  string           `json:"text,omitempty"`
	Since workload.Instant `json:"since,omitempty"` // of Phase; real clock of the node
	Boot  workload.BootID  `json:"boot,omitempty"`  // under which the fault came
	// Next is before when nothing is tried again.
	Next    workload.Instant `json:"next,omitempty"`
	Tries   int              `json:"tries,omitempty"`   // resets that did not come about, in a row
	Blocker string           `json:"blocker,omitempty"` // It says why the last of them did not.
	// Resets of the last day: a device that needs them often is broken.
	Resets []workload.Instant `json:"resets,omitempty"`
	// Cuts of the last day, for heat.
	Cuts []workload.Instant `json:"cuts,omitempty"`
	// Retries counts how often time alone has ended the phase Serviced. A day without a fault resets it.
	Retries int `json:"retries,omitempty"`
	// Warning is a fault that only warns; it fades after WarnFor.
	Warning string           `json:"warning,omitempty"`
	Warned  workload.Instant `json:"warned,omitempty"`
	Note    string           `json:"note,omitempty"` // of the warning
}

const (
	// ProbationFor is how long a device proves itself.
	ProbationFor = 30 * time.Minute
	// WarnFor is how long a warning stays.
	WarnFor = 24 * time.Hour
	// MaxResets is how many resets a device gets within a day.
	MaxResets = 2
	// MaxCuts is how often a device may be cut off within a day before a person
	// is asked; CoolFor is how long it rests at least.
	MaxCuts = 3
	CoolFor = 5 * time.Minute
	// RetryAfter is how long a device waits for a person until it is first tested again.
	RetryAfter = time.Hour
	// maxCooling bounds the growth of CoolFor, and maxDoublings that of RetryAfter.
	maxCooling   = 2 * time.Hour
	maxDoublings = 5
	// maxTries is how often a reset may not come about before a person is asked.
	maxTries = 5
	// StuckAfter is how long a reset or a test may take before it counts as
	// failed; it also recovers what a restarted agent had under way.
	StuckAfter = 5 * time.Minute
)

// Event is what happens to a device: Told, Healed, Freed, Released, Looked, ResetDone
// or TestDone.
type Event interface{ event() }

// Told is a fault.
type Told struct {
	Code   string // such as "xid-79"
	Text   string
	Action Action
	Boot   workload.BootID
}

// Looked is the regular look at the device.
type Looked struct {
	Busy bool // a workload of ours or a foreign process uses it
	Boot workload.BootID
	// CanReset and CanTest: the driver offers them.
	CanReset, CanTest bool
	Cool              bool // well below its limit, or without a reading
}

// ResetDone answers DoReset. Wait: nothing was wrong but the moment, as when a
// neighbour on the same link is at work.
type ResetDone struct {
	OK, Wait bool
	Text     string
}

// TestDone answers DoTest.
type TestDone struct {
	OK   bool
	Text string
}

// Healed takes a warning back.
type Healed struct{ Code string }

// These faults are ones of occupancy, and say nothing of the hardware.
const (
	CodeMemoryHeld = "memory-held"
	CodeUnkillable = "unkillable"
)

func isOccupancy(code string) bool { return code == CodeMemoryHeld || code == CodeUnkillable }

// Freed says that no ended process holds the device any more. It ends a fault of occupancy, without a probation.
type Freed struct{}

// Released is a person's word that a device was looked after which is in service,
// cools down, could not be reset, or is on probation.
type Released struct{ CanTest bool }

func (Told) event()      {}
func (Healed) event()    {}
func (Freed) event()     {}
func (Released) event()  {}
func (Looked) event()    {}
func (ResetDone) event() {}
func (TestDone) event()  {}

// Effect is what the agent is to do for one device.
type Effect string

const (
	DoNothing Effect = ""
	DoReset   Effect = "reset"
	DoTest    Effect = "test"
)

// Step is the ladder. It never asks for more than the one device: a fault that
// only a reboot can cure is reported, and a person chooses the time.
func Step(s State, e Event, now workload.Instant) (State, Effect) {
	switch e := e.(type) {
	case Told:
		return s.told(e, now), DoNothing
	case Looked:
		return s.looked(e, now)
	case Healed:
		if s.Warning == e.Code {
			s.Warning, s.Note = "", ""
		}
		return s, DoNothing
	case Freed:
		if isOccupancy(s.Code) && s.Phase != Resetting && s.Phase != Testing {
			s = s.recovered(now)
		}
		return s, DoNothing
	case Released:
		if s.Phase == Probation {
			return s.recovered(now), DoNothing
		}
		// A reset that has failed once waits for minutes before the next, and who
		// has seen to the device need not. Before the first one it may be in use.
		if again := s.Phase == Draining && s.Tries > 0; s.Phase != Serviced && s.Phase != Cooling && !again {
			return s, DoNothing // it leads itself back, or is well
		}
		s.Resets, s.Cuts, s.Retries = nil, nil, 0 // a person has seen to the cause
		if !e.CanTest {
			return s.to(Probation, now), DoNothing
		}
		return s.to(Testing, now), DoTest
	case ResetDone:
		if s.Phase != Resetting {
			return s, DoNothing
		}
		s.Blocker = e.Text
		switch {
		case e.OK:
			s.Resets = append(s.recent(now), now)
			s.Tries = 0
			return s.to(Testing, now), DoTest
		case e.Wait && s.Tries < 1<<10:
			s = s.to(Draining, now)
			s.Tries++
			s.Next = now.Add(time.Minute)
			return s, DoNothing
		case s.Tries+1 < maxTries:
			s = s.to(Draining, now)
			s.Tries++
			s.Next = now.Add(time.Minute << s.Tries)
			return s, DoNothing
		}
		return s.service(now, "the reset failed: "+e.Text), DoNothing
	case TestDone:
		if s.Phase != Testing {
			return s, DoNothing
		}
		if !e.OK && s.Retries > 0 { // Its text must not grow with each try.
			return s.to(Serviced, now), DoNothing
		}
		if !e.OK {
			return s.service(now, "it fails its test: "+e.Text), DoNothing
		}
		return s.to(Probation, now), DoNothing
	}
	return s, DoNothing
}

func (s State) told(e Told, now workload.Instant) State {
	switch e.Action {
	case Warn:
		s.Warning, s.Warned, s.Note = e.Code, now, e.Text
	case Cut:
		if s.Phase != Fit && s.Phase != Probation {
			return s // on its way through a repair, which ends in a test
		}
		s.Cuts = append(within(s.Cuts, now), now)
		s.Code, s.Text, s.Boot = e.Code, e.Text, e.Boot
		if len(s.Cuts) >= MaxCuts {
			return s.service(now, fmt.Sprintf("it was cut off %d times within a day", len(s.Cuts)))
		}
		s = s.to(Cooling, now)
	case Reset, Service:
		graver := isOccupancy(s.Code) && !isOccupancy(e.Code) // Freed must not end a fault of the hardware.
		if s.Phase == Serviced && !graver {
			return s // worse it cannot get; the first cause is the one to read
		}
		fresh := graver || s.Phase == Fit || s.Phase == Probation // a test under way decides by itself
		if fresh || e.Action == Service {
			s.Code, s.Text, s.Boot = e.Code, e.Text, e.Boot
		}
		switch {
		case e.Action == Service:
			s = s.to(Serviced, now)
		case fresh:
			s = s.to(Draining, now)
			s.Tries, s.Next, s.Blocker = 0, 0, ""
		}
	}
	return s
}

func (s State) looked(e Looked, now workload.Instant) (State, Effect) {
	if s.Warning != "" && now.Sub(s.Warned) >= WarnFor {
		s.Warning, s.Note = "", ""
	}
	if s.Phase == Fit {
		s.Resets, s.Cuts = s.recent(now), within(s.Cuts, now)
		if now.Sub(s.Since) >= 24*time.Hour {
			s.Retries = 0
		}
		return s, DoNothing
	}
	if s.Cools() { // a reboot does not cool
		if e.Cool && !e.Busy && now.Sub(s.Since) >= CoolingTime(len(s.Cuts)) {
			return s.to(Probation, now), DoNothing
		}
		return s, DoNothing
	}
	rebooted := e.Boot != s.Boot && s.Phase != Probation
	retry := s.Phase == Serviced && !e.Busy && now.Sub(s.Since) >= RetryAfter<<min(s.Retries, maxDoublings)
	if retry {
		s.Retries++
	}
	switch {
	case rebooted, retry: // A reboot resets every device there is.
		s.Boot = e.Boot
		if !e.CanTest {
			return s.to(Probation, now), DoNothing
		}
		return s.to(Testing, now), DoTest
	case s.Phase == Draining && !e.Busy && now >= s.Next:
		switch {
		case !e.CanReset:
			return s.service(now, "its driver cannot reset it"), DoNothing
		case len(s.recent(now)) >= MaxResets:
			return s.service(now, fmt.Sprintf("it was reset %d times within a day", MaxResets)), DoNothing
		}
		return s.to(Resetting, now), DoReset
	case (s.Phase == Resetting || s.Phase == Testing) && now.Sub(s.Since) >= StuckAfter:
		return s.service(now, fmt.Sprintf("%s took more than %s", s.Phase, StuckAfter)), DoNothing
	case s.Phase == Probation && now.Sub(s.Since) >= ProbationFor:
		return s.recovered(now), DoNothing
	}
	return s, DoNothing
}

// recovered returns a fit device that remembers its last day.
func (s State) recovered(now workload.Instant) State {
	fit := State{Resets: s.recent(now), Cuts: within(s.Cuts, now), Retries: s.Retries, Warning: s.Warning, Warned: s.Warned, Note: s.Note}
	return fit.to(Fit, now)
}

// Cools reports whether the device is stopped for heat.
func (s State) Cools() bool {
	return s.Phase == Cooling || (s.Phase == Serviced && s.Code == workload.FaultHot)
}

// CoolingTime is how long a device rests after so many stops for heat. It grows in equal steps, as a doubled
// rest would outlast a hot afternoon by hours.
func CoolingTime(stops int) time.Duration {
	return min(CoolFor*time.Duration(max(stops, 1)), maxCooling)
}

func (s State) to(p Phase, now workload.Instant) State {
	s.Phase, s.Since = p, now
	return s
}

func (s State) service(now workload.Instant, why string) State {
	if s.Text != "" {
		why = s.Text + "; " + why
	}
	s.Text = why
	return s.to(Serviced, now)
}

func (s State) recent(now workload.Instant) []workload.Instant { return within(s.Resets, now) }

// within keeps what happened within a day.
func within(list []workload.Instant, now workload.Instant) []workload.Instant {
	var kept []workload.Instant
	for _, at := range list {
		if now.Sub(at) < 24*time.Hour {
			kept = append(kept, at)
		}
	}
	return kept
}

// Verdict is what the scheduler is told of a device: the worse of what its
// driver says of it now and of its place on the ladder.
func (s State) Verdict(driver workload.Health, driverCode, driverNote string) (workload.Health, string, string) {
	switch s.Phase {
	case Draining:
		if s.Blocker != "" {
			return workload.InQuarantine, s.Code, s.Text + "; its reset is blocked: " + s.Blocker
		}
		return workload.InQuarantine, s.Code, s.Text + "; it is reset once nothing uses it"
	case Resetting, Testing:
		return workload.InQuarantine, s.Code, s.Text + "; " + string(s.Phase)
	case Cooling:
		return workload.InQuarantine, s.Code, s.Text + "; it was stopped on the spot and cools down"
	case Serviced:
		if s.Cools() {
			return workload.InQuarantine, s.Code, s.Text + "; check its cooling; it rests for " + workload.FormatSpan(CoolingTime(len(s.Cuts)))
		}
		return workload.InQuarantine, s.Code, s.Text + "; look at the device, or reboot when the node is empty"
	}
	if !driver.Usable() {
		return driver, driverCode, driverNote
	}
	if s.Phase == Probation {
		return workload.OnProbation, s.Code, s.Text + "; it proves itself by mining"
	}
	if driver == workload.Healthy && s.Warning != "" {
		return workload.Degraded, s.Warning, s.Note
	}
	return driver, driverCode, driverNote
}

// Fit reports whether nothing is remembered of the device.
func (s State) Fit() bool {
	return s.Phase == Fit && s.Warning == "" && len(s.Resets) == 0 && len(s.Cuts) == 0 && s.Retries == 0
}

// Same reports whether two states are equal.
func (s State) Same(t State) bool {
	if !slices.Equal(s.Resets, t.Resets) || !slices.Equal(s.Cuts, t.Cuts) {
		return false
	}
	return s.Phase == t.Phase && s.Code == t.Code && s.Text == t.Text && s.Since == t.Since && s.Boot == t.Boot && s.Next == t.Next &&
		s.Tries == t.Tries && s.Blocker == t.Blocker && s.Retries == t.Retries && s.Warning == t.Warning && s.Warned == t.Warned && s.Note == t.Note
}
