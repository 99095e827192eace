package incident

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Trouble is what the incidents say of one device. A device is in trouble exactly if an incident names it that is
// not harmless.
type Trouble struct {
	// Key and Severity are those of its worst incident, and Summary is that incident's text in a few words.
	Key, Severity, Summary string
	// Loss is what the device loses by all its incidents. It counts only if HasLoss is set, and may be Unpriced.
	Loss    workload.Rate
	HasLoss bool
}

// Troubles returns the devices that are in trouble by the incidents of List. It reads only the facts about devices.
func Troubles(f Facts) map[workload.DeviceID]Trouble {
	l := newList(f)
	l.findDeviceIncidents()
	l.sort()
	troubles, losses := map[workload.DeviceID]Trouble{}, LossesIn(l.found)
	for _, i := range l.found {
		if i.Harmless {
			continue
		}
		for _, id := range slices.Concat(i.Devices, i.Scattered) {
			if _, hasWorse := troubles[id]; hasWorse {
				continue
			}
			t := Trouble{Key: i.Key, Severity: i.Severity(), Summary: l.summary(&i, l.View.Devices.Ref(id))}
			t.Loss, t.HasLoss = losses[id]
			troubles[id] = t
		}
	}
	return troubles
}

// kindSummaries hold the summaries that are the same for all devices.
var kindSummaries = map[Kind]string{
	NotHeard:       "offline",
	Fenced:         "offline: its node is powered off",
	Offline:        "offline: its node no longer lists it",
	FanStopped:     "fan stopped",
	RejectedShares: "rejected shares",
	UnknownAccount: "not adopted: it has an unknown account",
	UnknownModel:   "no profile, or no work for its model",
	PoolDown:       "its pool is down",
	MinerMissing:   "its miner is not installed",
	CrashLoop:      "its miner keeps failing",
	Stuck:          "stuck while switching",
	Driver:         "its driver fails",
	FailsJobs:      "its node fails jobs",
	Maintenance:    "its node's maintenance has failed or is overdue",
}

// summary says in a few words what an incident means for one device. The device's owner reads it too, so it names
// no other device and no cost.
func (l *list) summary(i *Incident, d *state.Device) string {
	failed := d.Failing(l.Wall)
	note := strings.Join(strings.Fields(d.Note), " ")
	switch {
	case i.Kind == Hot:
		return heatSummary(d, l.sampleOf(*d))
	case failed != nil && (i.Kind == CrashLoop || i.Kind == LoginRefused || i.Kind == RefusesOrders):
		return FailureText(*d, failed)
	case i.Kind == PoolDown && slices.ContainsFunc(d.Avoids, func(a market.Avoid) bool { return retries(d, a) }):
		return "tries its pool again after an outage"
	case kindSummaries[i.Kind] != "":
		return kindSummaries[i.Kind]
	case i.Kind == Payout && d.Payees.FirstWrong() >= 0:
		return "wrong account: " + d.Payees.Slots[d.Payees.FirstWrong()].Account
	case d.Defies.Cause == workload.NoAnswer:
		return "offline"
	case i.Kind == DoesNotObey && l.Seen(*d) != "" && d.Defies.Cause != "":
		return l.Seen(*d) + ": " + d.Defies.Cause.Text()
	case i.Kind == DoesNotObey && l.Seen(*d) != "":
		return l.Seen(*d)
	case i.Kind == Foreign && !ChangedByOthers(*d):
		return "used by " + d.Foreign + ", not ours"
	case d.Code == workload.FaultFan && note != "":
		return note
	}
	return withDetail(healthSummary(d, l.sampleOf(*d)), cmp.Or(note, d.Code))
}

func healthSummary(d *state.Device, s workload.Sample) string {
	switch {
	case d.Use.Kind != workload.Mining:
	case s.Verdict == workload.VerdictLow && s.Shortfall.Usual > 0:
		return "below its usual " + workload.FormatHashrate(s.Shortfall.Usual)
	case s.Verdict.Faulty():
		return cmp.Or(verdictSummaries[s.Verdict], string(s.Verdict))
	}
	return string(d.Health)
}

var verdictSummaries = map[workload.Verdict]string{
	workload.VerdictLow:     "low rate",
	workload.VerdictNothing: "delivers nothing",
	workload.VerdictNoPool:  "no pool",
	workload.VerdictUnknown: "no reading",
}
