package faultsim

import (
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/explain"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/workload"
)

// alarmTimeout is how long a plain fault may last without an incident, and an incident without its fault.
const alarmTimeout = time.Minute

// checkIncidents compares the incidents that people see with what is really wrong.
func (w *world) checkIncidents() {
	open := w.leader.operator.Incidents(asAdmin)
	for _, i := range open {
		w.cover["incident: "+string(i.Kind)] = 1
		if w.wakesForOneMachine(i) {
			w.doubt(ruleFalseAlarm, i.Key+" is critical", alarmTimeout, "says %q, want a warning", i.Text)
		}
		if !w.hasCause(i) {
			w.doubt(ruleFalseAlarm, i.Key, alarmTimeout, "says %q, want no incident", i.Text)
		}
	}
	w.checkTroubles(open)
	w.checkDrainedNodes(open)
	expect := func(r rule, subject, fault string, timeout time.Duration, tells func(incident.Incident) bool) {
		if !slices.ContainsFunc(open, tells) {
			w.doubt(r, subject+" "+fault, timeout, "and got no incident") // Each fault has its own timeout.
		}
	}
	for _, m := range w.machines() {
		if fault, timeout := m.loss(); fault != "" {
			expect(ruleAlarm, string(m.device.ID), fault, timeout, func(i incident.Incident) bool {
				return i.Node == m.n.id || i.Document.Kind == config.KindPool || i.Document.Kind == config.KindMiner
			})
		}
	}
	for _, n := range w.nodes {
		if n.inTouch() && n.freeBelow(60) {
			expect(ruleAlarm, string(n.id), "is short of disk", alarmTimeout, func(i incident.Incident) bool {
				return i.Kind == incident.DiskPressure && i.Node == n.id
			})
		}
	}
	for _, file := range sorted(w.lostFeeds) {
		if name := w.lostFeeds[file]; w.state.Policy.Feed(name).Sources[0].File == file {
			expect(ruleAlarm, "feed "+name, "has lost its file", alarmTimeout, func(i incident.Incident) bool { return i.Document.Name == name })
		}
	}
	if m := w.sites[0].meter; m != nil && m.silent {
		expect(ruleAlarm, "the meter", "is silent", alarmTimeout, func(i incident.Incident) bool { return i.Document.Kind == config.KindSignal })
	}
	for _, name := range w.unenforcedBans() {
		expect(ruleAlarm, "ban "+name, "may cover a site without a territory", alarmTimeout, func(i incident.Incident) bool {
			return i.Kind == incident.BanUnenforced && i.Document.Name == name
		})
	}
	if b := w.budget; b != nil && b.nearlySpent(b.minPaid[w.month()]*(1-booksError)) {
		expect(ruleAlarm, "tenant "+string(b.tenant), "has nearly spent its budget", alarmTimeout, func(i incident.Incident) bool { return i.Kind == incident.BudgetLow })
	}
	for _, s := range w.services {
		if _, exists := w.recordOf(s); exists && len(w.serving(s))+w.firstLoads(s) < s.min && !w.recent(nodeFault, judgeEvery) {
			expect(ruleOutage, s.name, "is below its minimum", progressTimeout, func(i incident.Incident) bool {
				return i.Kind == incident.ServiceDown && strings.Contains(i.What, s.name)
			})
		}
	}
}

// checkTroubles compares the list of devices with the incidents that name them.
func (w *world) checkTroubles(open []incident.Incident) {
	list, err := w.leader.operator.ListGpus(asAdmin, &sluicev1.ListGpusRequest{})
	if err != nil {
		w.fail(ruleAlarm, "the devices cannot be listed: %v", err)
	}
	for _, g := range list.GetGpus() {
		worst := ""
		if at := slices.IndexFunc(open, func(i incident.Incident) bool {
			return !i.Harmless && slices.Contains(slices.Concat(i.Devices, i.Scattered), workload.DeviceID(g.GetId()))
		}); at >= 0 {
			worst = open[at].Key
		}
		if g.GetIncident() != worst || (g.GetTrouble() == "") != (worst == "") {
			w.doubt(ruleAlarm, g.GetId()+" in the list", 0, "has the trouble %q of %q, want that of %q", g.GetTrouble(), g.GetIncident(), worst)
		}
	}
}

// wakesForOneMachine reports whether an incident is critical for the only machine that does not answer, though it may mine.
func (w *world) wakesForOneMachine(i incident.Incident) bool {
	if i.Cause != string(workload.NoAnswer) || i.Severity() != incident.SeverityCritical {
		return false
	}
	silent := slices.DeleteFunc(slices.Clone(w.machines()), func(m *machine) bool { return m.record().Defies.Cause != workload.NoAnswer })
	return len(silent) == 1 && silent[0].record().Assigned.Kind == workload.Mining
}

// unenforcedBans names the bans for a territory, as long as some site does not say where it lies.
func (w *world) unenforcedBans() (names []string) {
	unplaced := false
	for d := range w.state.Policy.OfKind(config.KindSite) {
		unplaced = unplaced || d.Site.Territory == ""
	}
	for d := range w.state.Policy.OfKind(config.KindCalendar) {
		if unplaced && d.Calendar.Territory != "" && len(d.Calendar.Forbids) > 0 {
			names = append(names, d.Name)
		}
	}
	return names
}

// firstLoads counts the replicas that seem to load in their first attempt. They need no incident before their startTimeout.
func (w *world) firstLoads(s *service) (count int) {
	for _, n := range w.nodes {
		for _, p := range n.procs {
			if p.live && p.service() == s && p.seemsToLoad() && len(w.state.Jobs.At(p.run.Train.Job).Attempts) == 1 {
				count++
			}
		}
	}
	return count
}

// loss describes a machine's unintended loss of work, and says how long Sluice may take to notice it.
func (m *machine) loss() (fault string, timeout time.Duration) {
	d := m.record()
	switch {
	case d.ID == "" || m.n.drained() || (m.n.owner != nil && m.n.owner.left > 0):
	case !m.n.inTouch():
		return "is out of touch", alarmTimeout
	case m.device.Health != workload.Healthy:
		return "is " + string(m.device.Health), alarmTimeout
	case m.starves():
		return "gets no work", valueIf(m.kind == workload.ASIC, 8*time.Minute, 3*time.Minute) // An ASIC gets twice its warm-up.
	case !m.busy() && m.n.w.frozen == 0 && slices.Contains([]workload.Code{workload.CodePoolDown, workload.CodeMinerMissing, workload.CodeCrashLoop}, d.Reason.Code):
		return "rests for " + string(d.Reason.Code), 3 * time.Minute
	}
	return "", 0
}

// hasCause reports whether something has happened that can explain an incident.
func (w *world) hasCause(i incident.Incident) bool {
	if i.Site == "depot" {
		return true // See spareNode.
	}
	switch i.Kind {
	case incident.PoolDown:
		return w.recent(poolFault, retryTime)
	case incident.PoolUnproven: // Whatever stops a canary fails its trial.
		return w.recent(poolFault, w.now) || w.recent(processFault, w.now) || w.recent(deviceFault, w.now)
	case incident.CrashLoop:
		return w.recent(processFault, retryTime) || slices.ContainsFunc(w.machines(), (*machine).restartedLately)
	case incident.MinerMissing, incident.FailsJobs:
		return w.recent(processFault, retryTime)
	case incident.NotHeard, incident.Fenced, incident.OrderUnheard, incident.Stuck, incident.Maintenance:
		return w.recent(nodeFault, judgeEvery)
	case incident.DoesNotObey: // A miner warms up again once its pool is back.
		return w.recent(deviceFault, judgeEvery) || w.recent(poolFault, progressTimeout) && slices.ContainsFunc(w.machines(), (*machine).warming)
	case incident.Failing, incident.Quarantined:
		return w.recent(deviceFault, judgeEvery)
	case incident.DiskPressure:
		return slices.ContainsFunc(w.nodes, func(n *node) bool { return n.id == i.Node && n.freeBelow(70) })
	case incident.Foreign:
		return w.recent(renterWork, judgeEvery)
	case incident.NodeCloned:
		return w.recent(cloneFault, 2*state.CloneLogEvery)
	case incident.OverCap:
		return w.atCap() || w.sites[0].meter != nil || w.recent(nodeFault, judgeEvery) || w.recent(deviceFault, judgeEvery)
	case incident.FeedLate, incident.FeedUnreadable:
		return len(w.lostFeeds) > 0 || w.sites[0].meter != nil && w.sites[0].meter.silent
	case incident.ServiceDown:
		return slices.ContainsFunc(w.services, func(s *service) bool { return len(w.serving(s)) < s.min }) || w.recent(nodeFault, judgeEvery)
	case incident.UpdateFailed: // A canary may also hang, fail to start, or lose its GPUs to a cap or a job.
		return w.recent(updateFault, w.now) || w.recent(processFault, w.now) || w.seen.lackedRoom
	case incident.BanUnenforced:
		return slices.Contains(w.unenforcedBans(), i.Document.Name)
	case incident.GPUsHeld:
		return w.hasLongReservedJob()
	case incident.TenantOutbid:
		return w.hasOutbidJob(workload.TenantName(i.Document.Name))
	case incident.BudgetLow:
		return w.budget != nil && w.budget.nearlySpent(w.budget.maxPaid[w.month()]*(1+booksError))
	case incident.TargetMissed:
		return w.target != nil || slices.ContainsFunc(w.nodes, func(n *node) bool { return w.under(floorLimit, n) })
	}
	return false
}

// hasOutbidJob reports whether a tenant has a job that has long been queued, while a GPU mines.
func (w *world) hasOutbidJob(tenant workload.TenantName) bool {
	gpuMines := slices.ContainsFunc(w.machines(), func(m *machine) bool {
		return m.kind == workload.GPU && m.record().Assigned.Kind == workload.Mining
	})
	for _, j := range w.state.Jobs.Refs() { // Any one decides, so the order does not matter.
		if gpuMines && j.Spec.Tenant == tenant && j.Phase == workload.Queued && w.wall().Sub(j.Submitted) >= explain.OutbidAfter {
			return true
		}
	}
	return false
}

// restartedLately reports whether a miner that has failed has yet to run for as long as the manual asks. A ramp or a
// price may have delayed its restart.
func (m *machine) restartedLately() bool {
	f := m.record().Failed
	return f != nil && f.Again != 0 && m.n.w.wall().Sub(f.Again) < retryTime
}
