package incident

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Trouble is what the incidents say of one device. A device is in trouble exactly if an incident names it that is
// not harmless.
type Trouble struct {
	// Key and Severity are those of its worst incident, and Summary is that incident's text in a few words. They are
	// empty for a device that is not in trouble.
	Key, Severity, Summary string
	// Loss is what the device loses by all its incidents. It counts only if HasLoss is set, and may be Unpriced.
	Loss    workload.Rate
	HasLoss bool
	// Conditions lists all that is wrong with it, in the order of their incidents.
	Conditions []Condition
}

// Condition is one thing that is wrong with a device. The device's owner reads its Summary and Cause too.
type Condition struct {
	Code, Summary, Text, Next string
	Since                     workload.Instant // real clock; 0 if unknown
	// Key and Severity are those of its incident. Without one, Cause may name what explains it.
	Key, Severity, Cause string
	// Retries says that Sluice waits to try again, and that a release ends the wait.
	Retries bool
}

// Troubles returns what the incidents of List say of each device. It reads only the facts about devices.
func Troubles(f Facts) map[workload.DeviceID]Trouble {
	l := newList(f)
	l.findDeviceIncidents()
	l.found = WithLogState(l.found, f.View)
	l.sort()
	troubles, losses := map[workload.DeviceID]Trouble{}, LossesIn(l.found)
	for n := range l.found {
		i := &l.found[n]
		for _, id := range slices.Concat(i.Devices, i.Scattered) {
			t, d := troubles[id], l.View.Devices.Ref(id)
			if t.Key == "" && !i.Harmless {
				t.Key = i.Key
				t.Severity = i.Severity()
				t.Summary = l.summary(i, d)
				t.Loss, t.HasLoss = losses[id]
			}
			t.Conditions = append(t.Conditions, l.conditionsIn(i, d)...)
			troubles[id] = t
		}
	}
	for _, d := range l.faulty {
		t := troubles[d.ID]
		for _, f := range l.faults[d.ID] {
			if f.explainedBy != "" {
				t.Conditions = append(t.Conditions, f.asCondition())
			}
		}
		troubles[d.ID] = t
	}
	return troubles
}

func (f fault) asCondition() Condition {
	rule := f.condition.Rule()
	waits := f.condition.Health == workload.InQuarantine || (f.condition.Health == workload.Degraded && rule.Remedy.Waits())
	return Condition{Code: f.condition.Code, Summary: f.headline(), Text: f.text, Next: f.next, Since: f.condition.Since, Cause: f.explainedBy,
		Retries: waits && f.explainedBy == ""}
}

// headline names a fault in a few words.
func (f fault) headline() string {
	summary := f.condition.Rule().Summary
	switch {
	case f.kind == Probation:
		return "on probation"
	case f.kind == Quarantined && f.condition.Code != workload.FaultOverheated:
		return summary + ", in quarantine"
	}
	return summary
}

// conditionsIn returns a device's conditions that an incident reports.
func (l *list) conditionsIn(i *Incident, d *state.Device) (found []Condition) {
	for _, f := range l.faults[d.ID] {
		if f.key == i.Key && f.explainedBy == "" {
			found = append(found, f.asCondition())
		}
	}
	if found == nil { // The incident is about the device's pool, miner, account or node.
		avoids := i.Kind == PoolDown || i.Kind == MinerMissing || i.Kind == CrashLoop
		found = []Condition{{Code: string(i.Kind), Summary: cmp.Or(kindSummaries[i.Kind], l.summary(i, d)), Text: cmp.Or(i.Shares[d.ID].Text, i.Text),
			Next: i.Next, Retries: avoids && d.Health.Usable()}}
	}
	for n := range found {
		found[n].Key = i.Key
		found[n].Severity = i.Severity()
		if found[n].Since == 0 && i.Since != 0 {
			found[n].Since = l.wallTime(i.Since)
		}
	}
	return found
}

// kindSummaries hold the summaries of the incidents that come from no condition of a device.
var kindSummaries = map[Kind]string{
	NotHeard:       "offline",
	Fenced:         "offline: its node is powered off",
	UnknownAccount: "its pool account needs a decision",
	PoolDown:       "its pool is down",
	MinerMissing:   "its miner is not installed",
	CrashLoop:      "its miner keeps failing",
	Driver:         "its driver fails",
	FailsJobs:      "its node fails jobs",
	Maintenance:    "its node's maintenance has failed or is overdue",
}

// summary says in a few words what an incident means for one device. The device's owner reads it too, so it names
// no other device and no cost.
func (l *list) summary(i *Incident, d *state.Device) string {
	faults := l.faults[d.ID]
	at := slices.IndexFunc(faults, func(f fault) bool { return f.key == i.Key })
	switch failed := d.Failing(l.Wall); {
	case failed != nil && (i.Kind == CrashLoop || i.Kind == LoginRefused || i.Kind == RefusesOrders):
		return FailureText(*d, failed)
	case i.Kind == Payout && d.Payees.FirstWrong() >= 0:
		return "wrong account: " + d.Payees.Slots[d.Payees.FirstWrong()].Account
	case at >= 0:
		return l.faultSummary(d, faults[at])
	case i.Kind == PoolDown && slices.ContainsFunc(d.Avoids, func(a market.Avoid) bool { return retries(d, a) }):
		return "tries its pool again after an outage"
	}
	return cmp.Or(kindSummaries[i.Kind], i.Kind.InWords())
}

func (l *list) faultSummary(d *state.Device, f fault) string {
	c, s := f.condition, l.sampleOf(*d)
	switch {
	case f.kind == Hot:
		return heatSummary(d, s)
	case c.Code == workload.FaultDisobeys || c.Code == workload.FaultDeviates || c.Code == workload.FaultOthersWork:
		return withDetail(l.Seen(*d), d.Defies.Cause.Text())
	case c.Code == workload.FaultForeign:
		return "used by " + d.Foreign + ", not ours"
	case c.Message == "":
		return f.headline()
	case c.Code == workload.FaultFan:
		return messageOf(c)
	case c.Health != workload.Degraded:
		return withDetail(string(c.Health), messageOf(c))
	}
	return withDetail(c.Rule().Summary, messageOf(c))
}
