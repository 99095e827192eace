package leader

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/scaling"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// hungAfter is how long a replica that has served may be unready before a successor starts. Its node has seen three
	// checks fail before that.
	hungAfter = 5 * time.Second
	// blockedAfter is how long a replica waits for GPUs before another makes room. The GPUs of a hung one are free
	// to take, so its successor waits for blockedByHungAfter only.
	blockedAfter       = 20 * time.Second
	blockedByHungAfter = 2 * time.Second
	// roomTimeout is how long a canary may wait for the GPUs that were freed for it, or that no replica can free.
	roomTimeout = 2 * time.Minute
	// maxCanaryExits ends a trial. The first exit may be the node's fault.
	maxCanaryExits = 2
)

// stageClock says since when each replica has been in its stage, by the steady clock. A new leader starts from zero.
type stageClock map[workload.JobID]stageEntry

type stageEntry struct {
	stage   scaling.Stage
	attempt int
	since   time.Duration
	// keptUntil is when a hung replica may follow the one that went before it.
	keptUntil time.Duration
	// arrivalsBefore holds, for a ready canary, the arrivals that each other replica had without it.
	arrivalsBefore map[workload.AttemptID]uint32
}

func (c stageClock) prune(v *state.View) {
	maps.DeleteFunc(c, func(id workload.JobID, _ stageEntry) bool { return !v.Jobs.Has(id) || v.Jobs.Ref(id).Phase.Final() })
}

// observe notes a replica's stage, and returns for how long it has lasted.
func (c stageClock) observe(id workload.JobID, stage scaling.Stage, attempt int, now Now) time.Duration {
	if e, known := c[id]; !known || e.stage != stage || e.attempt != attempt {
		c[id] = stageEntry{stage: stage, attempt: attempt, since: now.Steady}
	}
	return now.Steady - c[id].since
}

// describe converts a service's live replicas for the scaling rule.
func (c stageClock) describe(v *state.View, svc state.Service, reports ServiceReports, now Now) (replicas []scaling.Replica) {
	for _, j := range v.Replicas(svc) {
		if !j.Phase.Final() {
			r := describeReplica(v, svc, j, reports, now)
			r.Stage = c.stageOf(v, svc, j, reports, now)
			replicas = append(replicas, r)
		}
	}
	c.limitHung(v, svc, replicas, reports, now)
	timeout, freeing := blockedAfter, stopping(v, svc)
	if slices.ContainsFunc(replicas, func(r scaling.Replica) bool { return r.Stage == scaling.Hung }) {
		timeout = blockedByHungAfter
	}
	waitsForRoom := func(r scaling.Replica) bool { return r.Stage == scaling.Waiting && lacksRoom(v.Jobs.Ref(r.ID).Reason) }
	full := slices.ContainsFunc(replicas, waitsForRoom)
	for i, r := range replicas {
		behind := v.Jobs.Ref(r.ID).Reason.Code == workload.CodeQueue // No round weighs it, so it shares the cause of those ahead.
		switch {
		case r.Stage != scaling.Waiting:
		case freeing: // The wait begins again once those GPUs are free.
			delete(c, r.ID)
		case now.Steady-c[r.ID].since >= timeout && (waitsForRoom(r) || behind && full):
			replicas[i].Stage = scaling.Blocked
		}
	}
	markFreesTooLittle(v, replicas, now)
	return replicas
}

// describeReplica returns all but a replica's stage.
func describeReplica(v *state.View, svc state.Service, j state.Job, reports ServiceReports, now Now) scaling.Replica {
	status, heard := replicaStatus(j, reports)
	revision := j.Spec.Replica.Revision
	r := scaling.Replica{ID: j.ID, Load: status.Load, Canary: revision > svc.Serving().Number}
	r.Outdated = revision != svc.Revision && (r.Canary || svc.Stable == nil) // No other update goes on beside a trial.
	a, _ := j.Current()
	if a.Phase == workload.Running && (!heard || status.Load < 0) {
		r.Load = workload.MaxLoad
	}
	failsToOpen := a.Readiness.Startup == 0 && status.Load < 0 && status.Note != "" // Any other new loan may have adopted work.
	r.Busy = j.Spec.Lending() != nil && a.Phase == workload.Running && r.Load > 0 && !failsToOpen
	if j.Phase == workload.Active && a.Phase != workload.Stopping {
		// A loan that starts on foreign processes adopts them.
		r.Busy = r.Busy || (j.Spec.Lending() != nil && a.Phase != workload.Running && v.Devices.At(a.Devices[0]).Foreign != "")
		mustLeave := v.Nodes.At(a.Devices[0].Node()).Drained() || v.Relocating(&j, now.Real) != nil
		// A guest's work cannot move, so a successor would only idle beside a busy loan.
		r.Leaving = mustLeave && !r.Busy
		r.Outdated = r.Outdated && !r.Busy
		r.Frozen = v.Devices.Ref(a.Devices[0]).Frozen(v.Policy, now.Market)
	}
	return r
}

// stageOf returns a replica's stage, short of Blocked. A loan is never lost: its guest may work on unheard.
func (c stageClock) stageOf(v *state.View, svc state.Service, j state.Job, reports ServiceReports, now Now) scaling.Stage {
	a, _ := j.Current()
	stage, serves := scaling.Waiting, j.Spec.Serving() != nil
	switch holds := j.Phase == workload.Active && a.Phase != workload.Stopping; {
	case v.Ready(j):
		stage = scaling.Ready
	case j.Phase == workload.Active && serves && v.Nodes.At(a.Devices[0].Node()).Silent:
		stage = scaling.Silent
	case holds:
		stage = scaling.Starting
	case a.Phase == workload.Exited && now.Real < j.NotBefore:
		stage = scaling.Failing
	}
	lasts, timeout := c.observe(j.ID, stage, a.Number, now), hungAfter
	if !hasServed(j, reports) {
		timeout = cmp.Or(svc.Spec.Replicas.StartTimeout, workload.DefaultStartTimeout)
	}
	if stage == scaling.Starting && serves && a.Phase == workload.Running && a.Suspended == 0 && lasts >= timeout {
		return scaling.Hung
	}
	return stage
}

// lacksRoom reports whether the stop of another replica could end a job's wait.
func lacksRoom(why workload.Reason) bool {
	switch why.Code {
	case workload.CodeNoFit, workload.CodePrice, workload.CodeIntegrality, workload.CodeHeld, workload.CodeReserved,
		workload.CodeQuota, workload.CodeCap, workload.CodePeak, workload.CodeTarget, workload.CodeBudget,
		workload.CodeFloor, workload.CodeOffer, workload.CodeEnergyQuota, workload.CodeNodeResources:
		return true
	}
	return false
}

// checkCanary returns the result of a service's trial and its reason, or "" while the trial goes on.
func (c stageClock) checkCanary(v *state.View, svc state.Service, replicas []scaling.Replica,
	reports ServiceReports, now Now) (state.TrialResult, workload.Reason) {
	i := slices.IndexFunc(replicas, func(r scaling.Replica) bool { return r.Canary && !r.Outdated })
	if i < 0 || !svc.OnTrial() {
		return "", workload.Reason{}
	}
	r, revision := replicas[i], workload.FigRevision.Of(int64(svc.Revision))
	lasts, exits := now.Steady-c[r.ID].since, v.Jobs.Ref(r.ID).Failures
	minReady := cmp.Or(svc.Spec.Replicas.MinReady, workload.DefaultMinReady)
	var fault string
	var proven bool
	if r.Stage == scaling.Ready {
		others := c.observeTraffic(v, svc, r.ID, reports)
		if lasts >= minReady {
			proven, fault = checkProgress(v, svc, v.Jobs.At(r.ID), reports, others, lasts-minReady)
		}
	}
	switch {
	case proven:
		return state.TrialPassed, workload.Why(workload.CodeUpdate, revision, workload.FigReadyFor.Of(minReady))
	case fault != "":
	case exits >= maxCanaryExits:
		fault = fmt.Sprintf("which exited %d times", exits)
	case r.Stage == scaling.Blocked && v.KeepsFailing(v.Jobs.Ref(r.ID)): // No replica that serves must make room for it.
		fault = "which failed and then found no free GPUs"
	case r.Stage == scaling.Hung:
		fault = faultOf(r)
		if status, _ := replicaStatus(v.Jobs.At(r.ID), reports); status.Unproven && status.Load > 0 {
			fault = noProgress
		}
	case r.Stage == scaling.Blocked && (svc.MadeRoom || noStopHelps(replicas)) && lasts >= roomTimeout:
		fault = "which got no GPUs"
	default:
		return "", workload.Reason{}
	}
	return state.TrialFailed, workload.Why(workload.CodeUpdateFailed, revision, workload.FigJob.Of(int64(r.ID)), workload.FigFault.Of(fault))
}
