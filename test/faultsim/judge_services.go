package faultsim

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// replaceTimeout covers the start of a successor, and the loading of its model.
const replaceTimeout = 45*time.Second + loadingTime

// readyLag is how long after a replica's start the leader has heard that it is ready.
const readyLag = loadingTime + 5*time.Second

func (w *world) recordOf(s *service) (state.Service, bool) {
	svc, exists := w.state.Services[workload.ServiceOf("default", s.name)]
	return svc, exists
}

// checkServices holds each service's replicas against its demand. A replica that waits is judged as a job.
func (w *world) checkServices() {
	for _, s := range w.services {
		svc, exists := w.recordOf(s)
		serving := len(w.serving(s))
		if !exists || serving >= s.needed() {
			continue
		}
		waiting, dead := w.missingReplicas(svc)
		switch {
		case waiting > 0:
		case dead > 0 && !s.lends: // A guest decides what becomes of its work.
			w.doubt(ruleReplaces, s.name, replaceTimeout, "has %d dead replicas and %d that serve, want %d that serve or wait", dead, serving, s.needed())
		case dead == 0 && !w.recent(nodeFault, judgeEvery):
			w.doubt(ruleServes, s.name, progressTimeout, "has %d replicas, want %d", serving, s.needed())
		}
	}
}

// missingReplicas counts the replicas that wait for GPUs or their model, and those that hang or have lost their node.
func (w *world) missingReplicas(svc state.Service) (waiting, dead int) {
	for _, id := range svc.Replicas {
		j := w.state.Jobs.At(id)
		a, _ := j.Current()
		if j.Phase == workload.Queued || j.Phase == workload.Active && a.Phase == workload.Reserved {
			waiting++
			continue
		}
		for _, m := range w.machines() {
			switch {
			case j.Phase != workload.Active || m.device.ID != a.Devices[0]:
			case m.trains() && (m.proc.seemsToLoad() || m.proc.seemsToWork()):
				waiting++
			case m.n.off || m.trains() && m.proc.hung != 0:
				dead++
			}
		}
	}
	return waiting, dead
}

// seemsToLoad reports whether a replica hung or broke before an agent saw it ready. Nobody can tell that from a large
// model, until the start's timeout.
func (p *proc) seemsToLoad() bool {
	return (p.hung != 0 || p.broken()) && !p.engine.monitor.Served() && p.n.w.now-p.began < workload.DefaultStartTimeout
}

// canaryLacksRoom reports whether no node can take the canary of a failed trial. A cap counts only if the canary waits
// for power, as the judge cannot tell how much room a meter's cap leaves.
func (w *world) canaryLacksRoom(c state.ServiceScaled) bool {
	svc := w.state.Services[c.Service]
	spec := svc.Spec.ReplicaSpec(svc.Revision)
	id, _ := c.Reason.Value(workload.FigJob)
	canary := w.state.Jobs.At(workload.JobID(id))
	waitsForPower := canary.Phase == workload.Queued && (canary.Reason.Code == workload.CodeCap || canary.Reason.Code == workload.CodePrice)
	return !slices.ContainsFunc(w.roomFor(spec), func(n *node) bool {
		return !waitsForPower || !w.lacksPower(n, float64(spec.Gang.GPUs)*n.machines[0].train)
	})
}

// checkUpdate judges a command that stops replicas. A service may fall below its minimum only to free GPUs that
// the successor lacks and can take.
func (w *world) checkUpdate(c state.ServiceScaled) {
	svc := w.state.Services[c.Service]
	hasNoNode := c.Result == state.TrialFailed && w.canaryLacksRoom(c)
	w.seen.lackedRoom = w.seen.lackedRoom || c.MakesRoom || hasNoNode
	if c.Result == state.TrialPassed && c.Over == svc.Index && svc.Spec.Job.Run.Command[0] == brokenProgram {
		w.fail(ruleUpdate, "revision %d of %s passes its trial, although it is broken", svc.Revision, c.Service)
	}
	for _, s := range w.services {
		svc, _ := w.recordOf(s)
		before := w.serving(s)
		after := slices.DeleteFunc(slices.Clone(before), func(p *proc) bool {
			knownToServe := p.n.inTouch() && w.now-p.began >= readyLag
			return knownToServe && slices.Contains(c.Stop, p.run.Train.Job)
		})
		if svc.Spec.ID() != c.Service || len(after) == len(before) || len(after) >= s.min {
			continue
		}
		// The leader learns of a fault a moment after it has struck.
		unaware := w.recent(nodeFault, alarmTimeout) || w.recent(processFault, alarmTimeout) || w.recent(updateFault, progressTimeout)
		if w.frozen != 0 && w.now-w.seen.frozenAt > notice && c.MakesRoom || !c.MakesRoom && !unaware {
			w.fail(ruleUpdate, "the leader stops replica %v of %s, which leaves %d; want %d", c.Stop, s.name, len(after), s.min)
		}
	}
}
