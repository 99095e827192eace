package state

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// newGang returns a cluster with a running job on n1 and n2 that has a checkpoint directory.
func newGang(t *testing.T) (*cluster, workload.JobID) {
	c := newCluster(t)
	c.do(Command{Raise: &SchemaRaised{To: SchemaVersion}})
	c.register("n1", 1)
	c.register("n2", 1)
	job := c.submit("a", 2, func(s *workload.Spec) { s.Checkpoint.Dir = "ckpt" })
	c.run(job, "n1/0", "n2/0")
	return c, job
}

func (c *cluster) savePart(job workload.JobID, node workload.NodeID, step int64, part, parts int) {
	c.t.Helper()
	a, _ := c.s.Jobs.At(job).Current()
	save := Save{Node: node, Step: step, Path: "a", At: c.at, Parts: parts, Held: []int{part}}
	c.do(Command{Saved: &CheckpointsSaved{Saves: []JobSave{{Job: job, Attempt: a.Number, Save: save}}}})
}

// requeued stops a gang. Each node tells how its part has ended.
func (c *cluster) requeued(job workload.JobID, first, second *Told) {
	c.t.Helper()
	c.do(Command{Steer: &JobSteered{Job: job, Requeue: true}})
	c.report(c.event(EventStopped, "n2/0", c.rank(job), func(e *WorkloadEvent) { e.Code, e.Told = 75, second }))
	c.report(c.event(EventStopped, "n1/0", c.rank(job), func(e *WorkloadEvent) { e.Code, e.Told = 75, first }))
}

func TestACheckpointCountsWithAllItsParts(t *testing.T) {
	c, job := newGang(t)
	for _, tt := range []struct {
		node       workload.NodeID
		step, want int64
		part       int
	}{{"n1", 10, 0, 0}, {"n2", 10, 10, 1}, {"n2", 20, 10, 1}, {"n1", 20, 20, 0}} {
		c.savePart(job, tt.node, tt.step, tt.part, 2)
		if got, _ := c.acknowledged(job); got != tt.want {
			t.Errorf("after step %d on %s: got step %d, want %d", tt.step, tt.node, got, tt.want)
		}
	}
}

func TestOnlyNodesThatSaveTellWhatIsLost(t *testing.T) {
	const ran = 600_000
	for name, tt := range map[string]struct {
		parts int
		want  int64
	}{"undeclared": {0, 0}, "whole": {1, 0}, "one part of two": {2, 2 * ran}} {
		c, job := newGang(t)
		c.pass(ran)
		c.requeued(job, &Told{Save: &Save{Step: 9, Path: "a", At: c.at, Parts: tt.parts, Held: []int{0}}}, &Told{Lost: ran})
		if got := c.s.Jobs.At(job).Lost.DeviceMillis; got != tt.want {
			t.Errorf("%s: got %d ms lost, want %d", name, got, tt.want)
		}
	}
}

func TestAJobIsHeldBeforeItGoesOnWithoutItsCheckpoint(t *testing.T) {
	c, job := newGang(t)
	c.pass(60_000)
	c.requeued(job, &Told{Save: &Save{Step: 9, Path: "a", At: c.at, Parts: 1, Held: []int{0}}}, nil)
	refuse := func(cause string) Job {
		c.start(job, "n1/0", "n2/0")
		c.report(c.event(EventStartFailed, "n2/0", c.rank(job), func(e *WorkloadEvent) { e.Cause = cause }))
		return c.s.Jobs.At(job)
	}
	for _, tt := range []struct {
		cause string
		want  workload.Code
	}{{workload.CauseCheckpointCopy, workload.CodeCheckpointCopy}, {workload.CauseCheckpointCopy, workload.CodeCheckpointCopy}, {workload.CauseCheckpointMissing, workload.CodeCheckpointMissing}} {
		j := refuse(tt.cause)
		if _, _, saved := j.Checkpoint(); j.Phase != workload.Held || j.Reason.Code != tt.want || j.Failures != 0 || !saved {
			t.Fatalf("got %s, %s, %d failures, checkpoint %v; want it held for %s", j.Phase, j.Reason.Code, j.Failures, saved, tt.want)
		}
		c.do(Command{Steer: &JobSteered{Job: job, Release: true}})
	}
	j := refuse(workload.CauseCheckpointMissing)
	if _, _, saved := j.Checkpoint(); j.Phase != workload.Queued || saved || j.Lost.DeviceMillis != 120_000 {
		t.Errorf("got %s, checkpoint %v, lost %+v; want it queued without one, and two minutes lost", j.Phase, saved, j.Lost)
	}
}

func TestACheckpointOutlastsTheRecordOfItsAttempt(t *testing.T) {
	c, job := newGang(t)
	c.savePart(job, "n1", 9, 0, 1)
	for range AttemptsKept + 2 {
		c.requeued(job, nil, nil)
		c.run(job, "n1/0", "n2/0")
	}
	if got := c.s.Jobs.At(job).Resume(); got == nil || got.Step != 9 {
		t.Errorf("got %+v, want step 9", got)
	}
}

func TestAnEndedJobContinuesFromItsCheckpoint(t *testing.T) {
	c, job := newGang(t)
	c.savePart(job, "n1", 9, 0, 1)
	c.do(Command{Cancel: &JobCancelled{Job: job}})
	c.ended(job, EventStopped, 75, nil)
	c.do(Command{Steer: &JobSteered{Job: job, Requeue: true, Ended: true}})
	c.run(job, "n1/0", "n2/0")
	if j := c.s.Jobs.At(job); j.Resume().Step != 9 || j.Renewed != 1 {
		t.Errorf("got %+v and a time limit from attempt %d, want step 9 and attempt 2", j.Resume(), j.Renewed+1)
	}
}

func TestAJobIsBoundUnlessAllItsNodesSavedNothing(t *testing.T) {
	for name, tt := range map[string]struct {
		first, second bool
		want          int
	}{"both empty": {true, true, 0}, "one empty": {false, true, 2}, "older agents": {false, false, 2}} {
		c, job := newGang(t)
		c.do(Command{Steer: &JobSteered{Job: job, Requeue: true}})
		for range 2 { // Each device of a node reports the same end.
			c.report(c.event(EventStopped, "n2/0", c.rank(job), func(e *WorkloadEvent) { e.SavedNothing = tt.second }))
		}
		c.report(c.event(EventStopped, "n1/0", c.rank(job), func(e *WorkloadEvent) { e.SavedNothing = tt.first }))
		if got := c.s.Jobs.At(job).SavedOn(); len(got) != tt.want {
			t.Errorf("%s: got the nodes %v, want %d", name, got, tt.want)
		}
	}
}

func TestAMovedJobForgetsTheNodesThatItLeft(t *testing.T) {
	c, job := newGang(t)
	c.register("n3", 1)
	c.savePart(job, "n1", 9, 0, 1)
	c.requeued(job, nil, nil)
	c.run(job, "n2/0", "n3/0")
	c.do(Command{Steer: &JobSteered{Job: job, Requeue: true}})
	c.ended(job, EventStopped, 75, nil)
	if got, want := c.s.Jobs.At(job).SavedOn(), []workload.NodeID{"n2", "n3"}; !slices.Equal(got, want) {
		t.Errorf("got the nodes %v, want %v", got, want)
	}
}

func TestACheckpointNeedsAsManyNodesAsTheLast(t *testing.T) {
	attempt := func(nodes, saves int) Attempt {
		return Attempt{Devices: []workload.DeviceID{"a/0", "b/0", "c/0"}[:nodes], Saves: make([]Save, saves)}
	}
	declared, partial := attempt(2, 1), attempt(2, 2)
	declared.Complete, partial.Saves[0].Parts = &Save{}, 3
	for name, tc := range map[string]struct {
		first, second Attempt
		want          int
	}{
		"a whole smaller gang":  {attempt(3, 3), attempt(2, 2), 2},
		"part of a larger gang": {attempt(2, 2), attempt(3, 2), 1},
		"fewer than before":     {attempt(3, 2), attempt(3, 1), 1},
		"one node as before":    {attempt(1, 1), attempt(2, 1), 2},
		"all declared parts":    {attempt(2, 2), declared, 2},
		"some declared parts":   {attempt(2, 2), partial, 1},
	} {
		tc.first.Number, tc.second.Number = 1, 2
		got, _ := Job{Attempts: []Attempt{tc.first, tc.second}}.CheckpointAttempt()
		expect.Equal(t, name, got.Number, tc.want)
	}
	expect.Equal(t, "one saver is sharded", Job{Attempts: []Attempt{attempt(2, 1)}}.Sharded(), false)
}

func TestAGangIsToldItsCheckpointAndOneNodeItsMinimum(t *testing.T) {
	alone := Attempt{Devices: onA, Saves: []Save{{Path: "p"}}}
	gang := Attempt{Devices: onAB, Saves: []Save{{Path: "p"}, {}}}
	for name, tc := range map[string]struct {
		dir           string
		job           Job
		resume, saved bool
	}{
		"one node":               {"d", Job{Attempts: []Attempt{alone, alone}}, false, true},
		"no checkpoint yet":      {"d", Job{Attempts: []Attempt{alone}}, false, false},
		"no files":               {"d", Job{Attempts: []Attempt{{Devices: onA, Saves: []Save{{}}}, alone}}, false, false},
		"a gang":                 {"d", Job{Attempts: []Attempt{gang, gang}}, true, false},
		"once a gang":            {"d", Job{Origin: &gang, Attempts: []Attempt{alone, alone}}, true, false},
		"never a gang":           {"d", Job{Origin: &alone, Attempts: []Attempt{alone, alone}}, false, true},
		"a seeded first attempt": {"d", Job{Origin: &gang, Attempts: []Attempt{gang}}, false, true},
		"no directory":           {"", Job{Attempts: []Attempt{gang, gang}}, false, false},
	} {
		tc.job.Spec.Checkpoint.Dir = tc.dir
		expect.Equal(t, name+": resume", tc.job.Resume() != nil, tc.resume)
		expect.Equal(t, name+": saved", tc.job.Saved() != nil, tc.saved)
	}
}

func TestTheOriginIsTheAttemptThatAStartDrops(t *testing.T) {
	c := founded(t)
	j := c.job(c.submit("j", 1))
	for i := range AttemptsKept {
		j.Attempts = append(j.Attempts, Attempt{Number: i + 1, Phase: workload.Preempted, Devices: onA, Saves: []Save{{}}})
	}
	c.s.putJob(j)
	c.start(j.ID, "a/0")
	expect.Equal(t, "origin", c.job(j.ID).Origin, &j.Attempts[0])
}
