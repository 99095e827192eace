package reconcile

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// runJob starts an attempt under an epoch, and lets it exit with 0.
func (st *story) runJob(job workload.JobID, attempt int, epoch workload.Epoch) {
	id := effectsOf[Start](st.apply(st.plan(plan(uint64(epoch), train(job, attempt, epoch, 0)...))))[0].Run.ID
	st.apply(Started{Run: id, PID: 10})
	st.apply(Exited{Run: id, Cause: CauseSelf})
}

func TestTheLastRunOfEachJobOutlastsTheAgent(t *testing.T) {
	st := begin(t)
	expect.Equal(t, "the record's start without a plan", st.s.RunsFrom, 0)
	st.runJob(7, 1, 5)
	st.runJob(7, 2, 6)
	st.s = New(node, st.s.Durable, st.s.Plan)
	st.apply(Restarted{Boot: "b2"})
	st.apply(st.plan(plan(9, train(8, 1, 9, 0)...)))
	runs := st.s.JobRuns(st.now.Wall)
	if len(runs) != 2 || runs[0].Attempt != 2 || runs[0].End.Cause != CauseSelf || runs[1].Job != 8 || runs[1].End != nil {
		t.Errorf("got %+v, want the ended attempt 2 of job 7, and the live job 8", runs)
	}
	expect.Equal(t, "the record's start", st.s.RunsFrom, 6)
}

func TestTheRecordOfRunsSaysWhatItHasDropped(t *testing.T) {
	st := begin(t)
	const first, extra = 5, 3
	for i := range maxEndedRuns + extra {
		st.runJob(workload.JobID(i+1), 1, workload.Epoch(first+i))
	}
	expect.Equal(t, "runs", len(st.s.EndedRuns), maxEndedRuns)
	expect.Equal(t, "the record's start", st.s.RunsFrom, first+extra)

	st.now.Wall = st.now.Wall.Add(2 * maxEndedRunAge)
	st.runJob(5000, 1, 5000)
	expect.Equal(t, "runs after two months", len(st.s.EndedRuns), 1)
	expect.Equal(t, "the record's start after two months", st.s.RunsFrom, first+extra+maxEndedRuns)
}

func TestTheRecordOfAStoppedRun(t *testing.T) {
	ids := []workload.AttemptID{{Job: 7, Attempt: 1}}
	for name, c := range map[string]struct {
		ending, timedOut []workload.AttemptID
		script, cause    string
		code             int
		stop             workload.Code
	}{
		"preempted too late":   {cause: CauseSelf},
		"failed during a stop": {code: 1, cause: CauseOrder},
		"a requeued script":    {script: "#!/bin/sh", cause: CauseOrder},
		"cancelled":            {ending: ids, cause: CauseSelf, stop: workload.CodeCancelled},
		"at its time limit":    {ending: ids, timedOut: ids, cause: CauseSelf, stop: workload.CodeTimeLimit},
	} {
		a := train(7, 1, 5, 0)[0]
		a.Train.Spec.Run.Script = c.script
		st, id := runningUnder(t, a)
		p := plan(6, parked(0, 6))
		p.Ending = c.ending
		p.TimedOut = c.timedOut
		st.apply(st.plan(p))
		st.apply(Exited{Run: id, Cause: CauseSelf, Code: c.code})
		expect.Equal(t, name+": cause", st.s.EndedRuns[0].End.Cause, c.cause)
		expect.Equal(t, name+": stop", st.s.EndedRuns[0].Stop, c.stop)
	}
}

func TestTheRecordOfARunHasItsTimesAndNoUsage(t *testing.T) {
	a := train(7, 2, 5, 0)[0]
	a.Train.Failures = 1
	st, id := runningUnder(t, a)
	want := JobRun{Job: 7, Attempt: 2, Epoch: 5, Gang: a.Train.Devices, Failures: 1, Started: st.s.Runs[id].StartedAt}
	st.now.Wall = st.now.Wall.Add(time.Hour)
	withoutPlan := st.s
	withoutPlan.Plan = nil
	expect.Equal(t, "while it runs", withoutPlan.JobRuns(st.now.Wall), []JobRun{want})
	st.apply(Exited{Run: id, Cause: CauseSelf, Code: 3, Warning: "slow disk", Used: &workload.Usage{}})
	end := st.s.EndedRuns[0].End
	want.End = &Report{Kind: end.Kind, Device: a.Device, Epoch: 5, At: end.At, Cause: CauseSelf, ExitCode: 3}
	expect.Equal(t, "after its end", st.s.JobRuns(st.now.Wall), []JobRun{want})
	expect.Equal(t, "it has lasted an hour", end.At.Sub(want.Started) >= time.Hour, true)
}

func TestNeitherAMinerNorAReplicaEntersTheRecordOfRuns(t *testing.T) {
	replica := train(7, 1, 5, 0)[0]
	replica.Train.Spec.Replica = &workload.Replica{}
	for _, a := range []workload.Assignment{mine(0, 5), replica} {
		st, id := runningUnder(t, a)
		expect.Equal(t, "live runs", st.s.JobRuns(st.now.Wall), nil)
		st.apply(Exited{Run: id, Cause: CauseSelf})
		expect.Equal(t, "ended runs", st.s.EndedRuns, nil)
	}
}

func TestTheRecordOfRunsIsBoundedByAgeAndDevices(t *testing.T) {
	const half = maxEndedRunDevices / 2
	for name, c := range map[string]struct {
		gangs []int
		age   time.Duration
		kept  int
	}{
		"at both bounds":      {[]int{half, half}, maxEndedRunAge, 2},
		"too old":             {[]int{1, 1}, maxEndedRunAge + time.Millisecond, 1},
		"one device too many": {[]int{1, half, half}, 0, 2},
		"one large gang":      {[]int{maxEndedRunDevices + 1}, 0, 1},
	} {
		s := step{now: Now{Wall: workload.Instant(0).Add(c.age)}}
		for _, size := range c.gangs {
			s.EndedRuns = append(s.EndedRuns, JobRun{Gang: make([]workload.DeviceID, size), End: &Report{}})
		}
		s.dropOldRuns()
		expect.Equal(t, name, len(s.EndedRuns), c.kept)
	}
}
