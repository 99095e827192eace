package leader

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/scaling"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// runningJob is a view in which the first attempt of job 1 runs on n/0.
func runningJob(t *testing.T, spec workload.Spec, documents ...string) (*state.View, *state.Job, *state.Attempt) {
	v := currentView(t, documents...)
	devices := []workload.DeviceID{"n/0"}
	v.Nodes.Put("n", state.Node{ID: "n", Devices: devices})
	v.Devices.Put("n/0", state.Device{Site: "s"})
	attempts := []state.Attempt{{Number: 1, Phase: workload.Running, Devices: devices}}
	v.Jobs.Put(1, state.Job{ID: 1, Phase: workload.Active, Spec: spec, Attempts: attempts})
	return v, v.Jobs.Ref(1), &attempts[0]
}

func TestWhenALoanIsBusyOrLeavesADrainedNode(t *testing.T) {
	type status = workload.ReplicaStatus
	for name, c := range map[string]struct {
		phase                 workload.AttemptPhase
		status                status
		startup               workload.Instant
		foreign               string
		serves, busy, leaving bool
	}{
		"empty":                   {phase: workload.Running, foreign: "x", leaving: true},
		"at work":                 {phase: workload.Running, status: status{Load: 1, Note: "x"}, busy: true},
		"no load yet":             {phase: workload.Running, status: status{Load: -1}, busy: true},
		"fails to open":           {phase: workload.Running, status: status{Load: -1, Note: "x"}, leaving: true},
		"fails after it opened":   {phase: workload.Running, status: status{Load: -1, Note: "x"}, startup: 1, busy: true},
		"starts":                  {phase: workload.Reserved, leaving: true},
		"adopts work":             {phase: workload.Reserved, foreign: "x", busy: true},
		"stops":                   {phase: workload.Stopping, foreign: "x"},
		"a server at work":        {phase: workload.Running, status: status{Load: 1}, serves: true, leaving: true},
		"a server adopts nothing": {phase: workload.Reserved, foreign: "x", serves: true, leaving: true},
	} {
		v, j, a := runningJob(t, slurmService.ReplicaSpec(1))
		if c.serves {
			j.Spec.Replica = &workload.Replica{Serve: &workload.Serve{}}
		}
		a.Phase, a.Readiness.Startup = c.phase, c.startup
		v.Nodes.Ref("n").Drain, v.Devices.Ref("n/0").Foreign = &state.Drain{Step: "drained"}, c.foreign
		r := describeReplica(v, state.Service{}, *j, oneLoan{status: c.status}, at(0))
		expect.Equal(t, name+": busy and leaving", [2]bool{r.Busy, r.Leaving}, [2]bool{c.busy, c.leaving})
	}
}

func TestOnlyCanariesAreOutdatedDuringATrial(t *testing.T) {
	for _, c := range []struct {
		revision int
		stable   *state.Revision
		want     scaling.Replica
	}{
		{4, nil, scaling.Replica{ID: 1}},
		{3, nil, scaling.Replica{ID: 1, Outdated: true}},
		{4, &state.Revision{Number: 2}, scaling.Replica{ID: 1, Canary: true}},
		{3, &state.Revision{Number: 2}, scaling.Replica{ID: 1, Canary: true, Outdated: true}},
		{1, &state.Revision{Number: 2}, scaling.Replica{ID: 1}},
	} {
		v, j, _ := runningJob(t, slurmService.ReplicaSpec(c.revision))
		got := describeReplica(v, state.Service{Revision: 4, Stable: c.stable}, *j, oneLoan{}, at(0))
		expect.Equal(t, fmt.Sprint("revision ", c.revision), got, c.want)
	}
}

func TestAReplicaIsFrozenWithItsDevices(t *testing.T) {
	for keys, want := range map[string]bool{
		`freeze: true, scope: {site: s}`:             true,
		`freeze: true, scope: {site: other}`:         false,
		`freeze: true, from: "2030-01-01T00:00:00Z"`: false,
		`use: park, scope: {site: s}`:                false,
	} {
		v, j, _ := runningJob(t, slurmService.ReplicaSpec(1), `{kind: Override, name: o, reason: r, `+keys+`}`)
		expect.Equal(t, keys, describeReplica(v, state.Service{}, *j, oneLoan{}, at(0)).Frozen, want)
	}
}

func TestWhenAReplicaThatHasServedIsLost(t *testing.T) {
	var v *state.View
	var j *state.Job
	var a *state.Attempt
	for name, c := range map[string]struct {
		change func()
		want   scaling.Stage
	}{
		"unready":       {func() {}, scaling.Hung},
		"ready again":   {func() { a.Readiness.Ready = true }, scaling.Ready},
		"restarted":     {func() { a.Number++ }, scaling.Starting},
		"suspended":     {func() { a.Suspended = 1 }, scaling.Starting},
		"not started":   {func() { a.Phase = workload.Reserved }, scaling.Starting},
		"silent":        {func() { v.Nodes.Ref("n").Silent = true }, scaling.Silent},
		"a silent loan": {func() { v.Nodes.Ref("n").Silent, j.Spec = true, slurmService.ReplicaSpec(1) }, scaling.Starting},
		"queued again":  {func() { v.Nodes.Ref("n").Silent, j.Phase, j.NotBefore = true, workload.Queued, noon+1 }, scaling.Waiting},
	} {
		v, j, a = runningJob(t, workload.Spec{Replica: &workload.Replica{Serve: &workload.Serve{}}})
		a.Readiness.Startup = 1
		clock := stageClock{}
		clock.stageOf(v, state.Service{}, *j, replicaLoads{}, at(0))
		c.change()
		expect.Equal(t, name, clock.stageOf(v, state.Service{}, *j, replicaLoads{}, at(hungAfter)), c.want)
	}
}

func TestAReplicaThatServedWithoutALeaderIsNotTakenForOneThatLoads(t *testing.T) {
	for name, c := range map[string]struct {
		status workload.ReplicaStatus
		want   scaling.Stage
	}{
		"it loads":                 {workload.ReplicaStatus{}, scaling.Starting},
		"it has just become ready": {workload.ReplicaStatus{Served: true, Ready: true}, scaling.Starting},
		"it has served and hangs":  {workload.ReplicaStatus{Served: true}, scaling.Hung},
	} {
		v, j, _ := runningJob(t, workload.Spec{Replica: &workload.Replica{Serve: &workload.Serve{}}})
		clock, reports := stageClock{}, replicaStatuses{byJob: map[workload.JobID]workload.ReplicaStatus{j.ID: c.status}}
		clock.stageOf(v, state.Service{}, *j, reports, at(0))
		expect.Equal(t, name, clock.stageOf(v, state.Service{}, *j, reports, at(hungAfter)), c.want)
	}
}

func TestTheSuccessorOfAHungReplicaIsBlockedSooner(t *testing.T) {
	v, j, a := runningJob(t, workload.Spec{Replica: &workload.Replica{Serve: &workload.Serve{}}})
	a.Readiness.Startup = 1
	v.Jobs.Put(2, state.Job{ID: 2, Phase: workload.Queued, Spec: j.Spec, Reason: workload.Why(workload.CodeNoFit)})
	clock, svc := stageClock{}, state.Service{Replicas: []workload.JobID{1, 2}}
	clock.describe(v, svc, oneLoan{}, at(0))
	expect.Equal(t, "stage", clock.describe(v, svc, oneLoan{}, at(hungAfter))[1].Stage, scaling.Blocked)
}

func TestHowACanaryEndsItsTrial(t *testing.T) {
	revision := workload.FigRevision.Of(2)
	failed := func(fault string) workload.Reason {
		return workload.Why(workload.CodeUpdateFailed, revision, workload.FigJob.Of(1), workload.FigFault.Of(fault))
	}
	const minReady = workload.DefaultMinReady
	passed := workload.Why(workload.CodeUpdate, revision, workload.FigReadyFor.Of(minReady))
	for name, c := range map[string]struct {
		stage    scaling.Stage
		lasts    time.Duration
		exits    int
		madeRoom bool
		result   state.TrialResult
		why      workload.Reason
	}{
		"ready for long":     {scaling.Ready, minReady, 0, false, state.TrialPassed, passed},
		"two exits":          {scaling.Failing, 0, 2, false, state.TrialFailed, failed("which exited 2 times")},
		"hung":               {scaling.Hung, 0, 0, false, state.TrialFailed, failed("which is not ready")},
		"no GPUs":            {scaling.Blocked, roomTimeout, 0, true, state.TrialFailed, failed("which got no GPUs")},
		"just ready":         {stage: scaling.Ready, lasts: minReady - 1, exits: 1},
		"no room was made":   {stage: scaling.Blocked, lasts: time.Hour},
		"room was just made": {stage: scaling.Blocked, madeRoom: true},
		"loading":            {stage: scaling.Starting, lasts: time.Hour, madeRoom: true},
	} {
		v, j, _ := runningJob(t, workload.Spec{})
		j.Failures = c.exits
		svc := state.Service{Revision: 2, Stable: &state.Revision{Number: 1}, MadeRoom: c.madeRoom}
		replicas := []scaling.Replica{{ID: 8}, {ID: 9, Canary: true, Outdated: true}, {ID: 1, Canary: true, Stage: c.stage}}
		result, why := stageClock{}.checkCanary(v, svc, replicas, oneLoan{}, at(c.lasts))
		expect.Equal(t, name, result, c.result)
		expect.Equal(t, name+": reason", why, c.why)
		svc.Failed = failed("earlier")
		result, _ = stageClock{}.checkCanary(v, svc, replicas, oneLoan{}, at(c.lasts))
		expect.Equal(t, name+": after the trial", result, "")
	}
}

func TestACanaryThatFailedAndFindsNoGPUsEndsItsTrialAtOnce(t *testing.T) {
	v, j, _ := runningJob(t, workload.Spec{Replica: &workload.Replica{Revision: 2, Serve: &workload.Serve{}}})
	j.Phase = workload.Queued
	j.Failures = 1
	svc := state.Service{Revision: 2, Stable: &state.Revision{Number: 1}}
	result, why := stageClock{}.checkCanary(v, svc, []scaling.Replica{{ID: 1, Canary: true, Stage: scaling.Blocked}}, oneLoan{}, at(0))
	expect.Equal(t, "the result and its fault", []any{result, why.Text(workload.FigFault)},
		[]any{state.TrialFailed, "which failed and then found no free GPUs"})
}
