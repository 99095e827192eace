package state

import (
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Failure is mining on a device that ended without being told to, or never began.
// Times are of the real clock.
type Failure struct {
	workload.Quit
	Kind   EventKind         `json:"kind"` // EventExited or EventStartFailed
	Option workload.OptionID `json:"option"`
	At     workload.Instant  `json:"at"`
	Code   int               `json:"code,omitempty"`
	Cause  string            `json:"cause,omitempty"`
	Note   string            `json:"note,omitempty"`
	// Pool and Coin are those of the order that failed. They are empty before version 12.
	Pool workload.PoolName `json:"pool,omitempty"`
	Coin workload.CoinName `json:"coin,omitempty"`
	// Trial says that the miner was being measured.
	Trial bool `json:"trial,omitempty"`
	// Again is since when mining runs again; 0 = it does not.
	Again workload.Instant `json:"again,omitempty"`
}

// healed is how long a miner must have run for its failures to be forgotten: as long as
// a node needs to clear its own account of them. One that crashes each few minutes starts
// well each time.
const healed = 30 * 60_000

// accepted is the same for a device that refused to be steered: it says so at once.
const accepted = 2 * 60_000

// over reports whether mining has run well since for long enough.
func (f *Failure) over(wall workload.Instant) bool {
	span := workload.Instant(healed)
	if f.Refused != "" {
		span = accepted
	}
	return f.Again != 0 && wall-f.Again >= span
}

// tellsQuit reports whether some event says more of a failure than older servers read.
func (c *WorkloadsReported) tellsQuit() bool {
	return slices.ContainsFunc(c.Events, func(e WorkloadEvent) bool { return e.Quit != nil })
}

// begins notes that mining has started. That alone forgives nothing where the node tells
// how mining ends: a miner with a wrong flag starts each time. A grant that keeps the
// process is reported as a start too.
func (d *Device) begins(wall workload.Instant) {
	if d.Failed == nil {
		d.Failures = 0
		return
	}
	if d.Failed.Again == 0 {
		f := *d.Failed
		f.Again = wall
		d.Failed = &f
	}
}

// ends notes how a workload ended that was not a job's. An end by order or lease is no
// failure, and neither is one of an earlier order.
func (d *Device) ends(e WorkloadEvent, wall workload.Instant) {
	if d.Failed != nil && d.Failed.over(wall) {
		d.forgive()
	}
	if e.Kind == EventExited && e.Quit != nil && e.Epoch == d.Epoch && d.Assigned.Kind == workload.Mining {
		d.fails(e, wall)
	}
}

// fails counts a failure and keeps what is known of it.
func (d *Device) fails(e WorkloadEvent, wall workload.Instant) {
	if e.Quit == nil {
		d.Failures++
		return
	}
	f := &Failure{Quit: *e.Quit, Kind: e.Kind, Option: d.Assigned.Option, Pool: d.Work.Pool, At: wall, Code: e.Code, Cause: e.Cause, Note: e.Note}
	if f.Pool != "" {
		f.Coin, f.Trial = d.Work.Coin, d.Reason.Code == workload.CodeMeasuring
		if d.explains(f) {
			return
		}
		if last := d.Failed; last != nil && (last.Miner != f.Miner || last.Coin != f.Coin) {
			d.Failures = 0
		}
	}
	d.Failures++
	d.Failed = f
}

// forgive forgets the failures of mining.
func (d *Device) forgive() {
	if d.Failed != nil {
		d.Failures, d.Failed = 0, nil
	}
}

// Failing is what keeps a device from mining as it is ordered to, or did until a moment
// ago: nil where nothing does, or where a person has parked it.
func (d Device) Failing(wall workload.Instant) *Failure {
	switch {
	case d.Failed == nil || d.Use.Kind == workload.Unknown || d.Use.Kind == workload.Offline || d.Failed.over(wall):
		return nil
	case d.Assigned.Kind == workload.Mining, d.Assigned.Kind == workload.Parked && d.Reason.Code == workload.CodeStartFailed:
		return d.Failed
	case d.parkedBroken(wall):
		return d.Failed
	}
	return nil
}

// steadyRun is how long a miner runs whose command line is right.
const steadyRun = 60_000

// parkedBroken reports whether a plan has parked a device whose miner never got to run well.
// Parking mends nothing, and the failure may be the very reason for it.
func (d Device) parkedBroken(wall workload.Instant) bool {
	f := d.Failed
	return d.Assigned.Kind == workload.Parked && d.Reason.Code != workload.CodeOverride && wall-f.At < healed &&
		(d.Failures > 1 || (f.Kind == EventExited && f.Again == 0 && f.Ran < steadyRun))
}

// Looping reports whether a failure is worth a person's look: it is not the first in a
// row, another try changes nothing, or none will come.
func (d Device) Looping(wall workload.Instant) bool {
	f := d.Failing(wall)
	return f != nil && (d.Failures > 1 || f.Refused != "" || d.parkedBroken(wall))
}

// Reason names a failure, the n-th in a row, with what is known of it.
func (f *Failure) Reason(n int) workload.Reason {
	var code workload.Code
	switch {
	case f.Kind == EventStartFailed:
		code = workload.CodeStartFailed
	case f.Refused == workload.LoginRefused:
		code = workload.CodeLoginRefused
	case f.Refused != "":
		code = workload.CodeOrderRefused
	case f.Cause == causeOOM:
		code = workload.CodeOOM
	case n > 1:
		code = workload.CodeCrashLoop
	default:
		code = workload.CodeExit
	}
	figures := []workload.Figure{workload.Count("in a row", int64(n))}
	if f.Kind == EventExited {
		figures = append(figures, workload.Count("exit code", int64(f.Code)))
	}
	if f.Said != "" {
		figures = append(figures, workload.Name("last words", f.Said))
	} else if f.Note != "" {
		figures = append(figures, workload.Name("because", f.Note))
	}
	return workload.Why(code, figures...)
}

// tellsUsed reports whether some event says what a job used.
func (c *WorkloadsReported) tellsUsed() bool {
	return slices.ContainsFunc(c.Events, func(e WorkloadEvent) bool { return e.Used != nil })
}
