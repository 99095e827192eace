package state

import (
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Failure records mining that ended without an order, or failed to start. Its times use the real clock.
type Failure struct {
	workload.Quit
	Kind   EventKind         `json:"kind"` // It is EventExited or EventStartFailed.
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
	// Again is when mining restarted, or 0 if it has not.
	Again workload.Instant `json:"again,omitempty"`
	// Reordered says that the device has had a new order to mine since the failure.
	Reordered bool `json:"reordered,omitempty"`
}

// minerRecoveryMillis is how many milliseconds a miner must run before its failures are forgotten. A node clears its
// own count after the same time. A miner that crashes every few minutes starts well each time.
const minerRecoveryMillis = 30 * 60_000

// refusalRecoveryMillis replaces minerRecoveryMillis for a device that refused an order, as a refusal comes at once.
const refusalRecoveryMillis = 2 * 60_000

// refusedLogin reports whether the device has refused the login. The receiver may be nil.
func (f *Failure) refusedLogin() bool { return f != nil && f.Refused == workload.LoginRefused }

// recovered reports whether mining has run long enough since the failure to forget it.
func (f *Failure) recovered(wall workload.Instant) bool {
	span := workload.Instant(minerRecoveryMillis)
	if f.Refused != "" {
		span = refusalRecoveryMillis
	}
	return f.Again != 0 && wall-f.Again >= span
}

// hasFailureDetails reports whether an event has failure details that older servers cannot read.
func (c *WorkloadsReported) hasFailureDetails() bool {
	return slices.ContainsFunc(c.Events, func(e WorkloadEvent) bool { return e.Quit != nil })
}

// recordStart records that mining has started. If the node reports failure details, a start alone clears no
// failure: a miner with a wrong flag starts every time. A grant that keeps the process is also reported
// as a start.
func (d *Device) recordStart(wall workload.Instant) {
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

// recordNewOrder records that a failed device gets another try.
func (d *Device) recordNewOrder() {
	if d.Failed != nil {
		f := *d.Failed
		f.Reordered = true
		d.Failed = &f
	}
}

// recordEnd records the end of a workload other than a job. An end by order or by lease is no failure, and
// neither is the end of an earlier order's workload.
func (d *Device) recordEnd(e WorkloadEvent, wall workload.Instant) {
	if d.Failed != nil && d.Failed.recovered(wall) {
		d.clearFailures()
	}
	if e.Kind == EventExited && e.Quit != nil && e.Epoch == d.Epoch && d.Assigned.Kind == workload.Mining {
		d.recordFailure(e, wall)
	}
}

// recordFailure counts a failure and stores its details.
func (d *Device) recordFailure(e WorkloadEvent, wall workload.Instant) {
	if e.Quit == nil {
		d.Failures++
		return
	}
	f := &Failure{Quit: *e.Quit, Kind: e.Kind, Option: d.Assigned.Option, Pool: d.Work.Pool, At: wall, Code: e.Code, Cause: e.Cause, Note: e.Note}
	if f.Pool != "" {
		f.Coin, f.Trial = d.Work.Coin, d.Intent() == IntentTrial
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

// clearFailures clears the device's mining failures.
func (d *Device) clearFailures() {
	if d.Failed != nil {
		d.Failures, d.Failed = 0, nil
	}
}

// Failing returns the failure that keeps a device from mining, or did so recently. It returns nil if
// there is none, or if a person has parked the device.
func (d Device) Failing(wall workload.Instant) *Failure {
	switch {
	case d.Failed == nil || d.Use.Kind == workload.Unknown || d.Use.Kind == workload.Offline || d.Failed.recovered(wall):
		return nil
	case d.Assigned.Kind == workload.Mining, d.Assigned.Kind == workload.Parked && d.Reason.Code == workload.CodeStartFailed:
		return d.Failed
	case d.parkedBroken(wall):
		return d.Failed
	}
	return nil
}

// steadyRunMillis is how many milliseconds a miner with a correct command line runs at least.
const steadyRunMillis = 60_000

// parkedBroken reports whether a plan has parked a device whose miner never ran well. Parking repairs
// nothing, and the failure may be the reason for it.
func (d Device) parkedBroken(wall workload.Instant) bool {
	f := d.Failed
	return d.Assigned.Kind == workload.Parked && d.Reason.Code != workload.CodeOverride && wall-f.At < minerRecoveryMillis &&
		(d.Failures > 1 || (f.Kind == EventExited && f.Again == 0 && f.Ran < steadyRunMillis))
}

// NeedsAttention reports whether a failure needs a person's attention: it has repeated, a retry would not
// help, or no retry will come.
func (d Device) NeedsAttention(wall workload.Instant) bool {
	f := d.Failing(wall)
	return f != nil && (d.Failures > 1 || f.Refused != "" || d.parkedBroken(wall))
}

// Reason describes the n-th failure in a row.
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
	figures := []workload.Figure{workload.FigInARow.Of(int64(n))}
	if f.Kind == EventExited {
		figures = append(figures, workload.FigExitCode.Of(int64(f.Code)))
	}
	if f.Said != "" {
		figures = append(figures, workload.FigLastWords.Of(f.Said))
	} else if f.Note != "" {
		figures = append(figures, workload.FigBecause.Of(f.Note))
	}
	return workload.Why(code, figures...)
}

// hasUsage reports whether an event carries a job's resource usage.
func (c *WorkloadsReported) hasUsage() bool {
	return slices.ContainsFunc(c.Events, func(e WorkloadEvent) bool { return e.Used != nil })
}
