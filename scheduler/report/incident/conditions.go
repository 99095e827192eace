package incident

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/nextstep"
	"github.com/sluice-project/sluice/workload"
)

// fault is one condition of a device, in the words of its incident. faultKey says which faults make one incident.
type fault struct {
	condition workload.DeviceCondition

	kind  Kind
	code  string
	cause string
	text  string
	next  string
	step  nextstep.Step
	cost  workload.Rate // or one of those below

	harmless bool
	lossOnly bool // See Incident.LossOnly.

	// loses is set once cost holds a loss of revenue, and not the energy of a device that should rest.
	loses bool
	key   string
	// explainedBy names the condition in whose place this one raises no incident. It is empty if it raises one.
	explainedBy string
}

// These costs stand for the device's loss.
const (
	idle   workload.Rate = -2
	unpaid workload.Rate = -3 // It earns nothing, whatever the books say.
)

// newFault returns a fault with the kind and the advice of its row.
func newFault(d *state.Device, c workload.DeviceCondition) fault {
	rule := c.Rule()
	return fault{condition: c, kind: Kind(rule.Incident), next: rule.Advice, cost: idle, step: nextstep.ExplainDevice.On(string(d.ID))}
}

// faultsOf returns all that is wrong with a device: the conditions that its node reports, and those that the leader sees.
func (l *list) faultsOf(d *state.Device) []fault {
	faults := l.observedFaults(d)
	for _, c := range d.OpenConditions() {
		if f := l.reportedFault(d, c); l.concernsPeople(d, f) {
			faults = append(faults, f)
		}
	}
	var all workload.Conditions // Only what people get to see may explain something else.
	for _, f := range faults {
		all = all.With(f.condition)
	}
	raised := faults[:0]
	for _, f := range faults {
		f.key = l.faultKey(faultyDevice{d, f})
		f.explainedBy = l.explanation(d, all, f.condition)
		_, open := l.View.Incident(f.key)
		switch symptom := f.condition.Rule().Symptom; {
		case !isHeard(d) && f.kind != Offline:
			if !open || f.kind == Probation {
				continue
			}
			// Ending the incident would tell people that the device has recovered.
			f.text = "It went offline before this had ended: " + f.condition.Rule().Summary
			f.next = "bring it back, or check the device"
			f.cost = 0
		case symptom != 0 && open: // The graver fault that has followed does not end it.
			f.explainedBy = ""
		case symptom != 0 && hasGone(symptom, d, l.sampleOf(*d)): // It has outlasted the graver fault that reported it.
			continue
		}
		raised = append(raised, f)
	}
	return raised
}

func isHeard(d *state.Device) bool {
	return d.Use.Kind != workload.Unknown && d.Use.Kind != workload.Offline
}

// concernsPeople reports whether a node's condition is a fault at this moment.
func (l *list) concernsPeople(d *state.Device, f fault) bool {
	switch f.condition.Code {
	case workload.FaultPayout:
		return d.Use.Kind != workload.Training
	case workload.FaultPoolDown: // The node keeps it until the device has worked for a minute, so it alone opens no incident.
		_, open := l.View.Incident(l.faultKey(faultyDevice{d, f}))
		return open || !l.View.Has(state.FeatureFailover) || l.hasNoPool(*d) || l.stallsWithoutOutage(d, f.condition)
	}
	return f.condition.Rule().Incident != ""
}

// stallsWithoutOutage reports whether a machine has stopped with all others of its pool, and the leader will not call
// that an outage. The leader does so within the machine's time for a start, for the pools that Sluice sets.
func (l *list) stallsWithoutOutage(d *state.Device, c workload.DeviceCondition) bool {
	stalls := d.Use.Kind == workload.Mining && l.sampleOf(*d).Verdict == workload.VerdictNothing && !d.HasCondition(workload.FaultHung)
	return stalls && (d.KeepsPools(l.View.Policy) || c.Since <= l.wallTime(l.Now-l.startTimeout(*d)))
}

// explanation returns the summary of what explains a condition, or "".
func (l *list) explanation(d *state.Device, all workload.Conditions, c workload.DeviceCondition) string {
	if all.Has(workload.FaultMissing) && c.Code != workload.FaultMissing {
		return workload.RuleOf(workload.FaultMissing).Summary
	}
	if c.Code == workload.FaultUndone && d.Payees != nil && d.Payees.Undone != nil {
		return workload.RuleOf(workload.FaultPayout).Summary
	}
	if c.Code == workload.FaultPoolDown && d.Slots == workload.BlankSlots && d.AwaitsAdoption() {
		return kindSummaries[UnknownAccount]
	}
	if cause, explained := all.CauseOf(c); explained {
		return cause.Rule().Summary
	}
	if slices.ContainsFunc(d.Avoids, func(a market.Avoid) bool { return l.outageExplains(d, a, c) }) {
		return kindSummaries[PoolDown]
	}
	return ""
}

// outageExplains reports whether the outage of a pool explains a condition. It explains none that is older than itself,
// and none that began at the device's next pool.
func (l *list) outageExplains(d *state.Device, a market.Avoid, c workload.DeviceCondition) bool {
	causes, stays := c.Rule().Causes, a.Pool != "" && d.Assigned.Kind == workload.Mining && (a.Pool == d.PayingPool() || waits(*d, a))
	switch {
	case a.Pool == "", !stays && a.Phase == market.Recovered, !l.suffersFrom(d, a):
		return false
	case stays && slices.Contains(causes, workload.PoolOutage):
		return true
	case !slices.Contains(causes, workload.EarlierPoolOutage):
		return false
	case c.Since == 0: // An older agent gives no time.
		return stays || !c.Stops()
	}
	began := a.At
	if logged, open := l.View.Incident(key(PoolDown, string(a.Pool))); open {
		began = min(began, l.wallTime(logged.Since))
	}
	// A pool that still answers is blamed only after its devices have failed for some time.
	detection := l.startTimeout(*d) / l.marketSpan(1)
	earliest := began - detection
	if a.Cause == market.PoolUnreachable {
		earliest = began
	}
	return c.Since >= earliest && (stays || c.Since <= a.At+detection)
}

// wallTime turns a time of the market clock into one of the real clock.
func (l *list) wallTime(at workload.Instant) workload.Instant {
	return l.Wall - (l.Now-at)/l.marketSpan(1)
}

// stageTexts begin the sentence of a condition whose row has no text.
var stageTexts = map[workload.Health]string{
	workload.InQuarantine: "In quarantine after a fault",
	workload.Failing:      "It fails",
	workload.OnProbation:  "Mining on probation after a fault",
	workload.Degraded:     "It works, but not as it should",
}

// reportedFault words a condition that a device's node has reported.
func (l *list) reportedFault(d *state.Device, c workload.DeviceCondition) fault {
	rule, f := c.Rule(), newFault(d, c)
	f.code = string(workload.CodeUnhealthy)
	f.cause = workload.ReleasedCode(c.Code)
	lead := rule.Text
	if lead == "" || c.Health == workload.OnProbation {
		lead = stageTexts[c.Health]
	}
	f.text = withDetail(lead, messageOf(c))
	switch {
	case c.Health == workload.OnProbation:
		f.kind = Probation
		f.next = "nothing: this ends after half an hour of good mining"
	case c.Health == workload.InQuarantine:
		f.kind = Quarantined
		f.next, f.step = quarantineNext(d, c)
	case c.Health == workload.Failing:
		f.kind = Failing
	case rule.Symptom != 0:
		l.describeSymptom(d, &f)
	case rule.Slows:
		l.priceSlowness(*d, &f)
	case c.Code == workload.FaultFan:
		f.step = nextstep.ReleaseDevice.On(string(d.ID))
	case f.kind == Payout:
		f.code = "PAYOUT"
		f.step = nextstep.ListChanges.On("")
	case f.kind == Foreign, f.kind == DoesNotObey:
		describeOutsideChange(d, &f)
	}
	showsHeat := c.Code == workload.FaultThermal || (c.Code == workload.FaultOverheated && c.Health == workload.InQuarantine)
	if cooling := coolingText(d, l.sampleOf(*d)); showsHeat && cooling != "" {
		f.text += "; now " + cooling
	}
	return f
}

// messageOf returns a condition's message as one line, or else its code.
func messageOf(c workload.DeviceCondition) string {
	if message := strings.Join(strings.Fields(c.Message), " "); message != "" {
		return message
	}
	return workload.ReleasedCode(c.Code)
}

// QuarantineSteps lists what a person can do about the conditions that keep a device in quarantine.
func QuarantineSteps(d *state.Device) (steps []nextstep.Step) {
	for _, c := range d.OpenConditions() {
		advice, step := quarantineNext(d, c)
		if step.Action != nextstep.ReleaseDevice {
			step = nextstep.Step{}
		}
		if step = step.Saying("%s", advice); c.Health == workload.InQuarantine && !slices.Contains(steps, step) {
			steps = append(steps, step)
		}
	}
	return steps
}

func quarantineNext(d *state.Device, c workload.DeviceCondition) (advice string, step nextstep.Step) {
	if rule := c.Rule(); rule.Remedy == workload.RemedyCool {
		return rule.Advice, nextstep.ExplainDevice.On(string(d.ID))
	}
	return "repair it, then release it", nextstep.ReleaseDevice.On(string(d.ID))
}

// describeOutsideChange completes the fault of a machine that follows somebody else's order.
func describeOutsideChange(d *state.Device, f *fault) {
	f.code = string(workload.CodeForeign)
	if f.condition.Code == workload.FaultContested && d.Payees != nil && len(d.Payees.Slots) > 0 {
		f.text += fmt.Sprintf("; it is set to pay the account %q", d.Payees.Slots[0].Account)
	}
	switch {
	case d.Watched():
		f.kind = Foreign
		f.harmless = true
		f.next = "nothing, or wake it in its web interface"
	case f.condition.Code != workload.FaultUndone:
		f.step = nextstep.ReleaseDevice.On(string(d.ID))
	}
	if f.harmless || d.Assigned.Kind == workload.Parked { // It would earn nothing anyway.
		f.cost = 0
	}
}
