package state

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

func link(s *workload.Spec) {
	s.Run.Script, s.Run.Env = "#!/bin/sh\ntrain", map[string]string{slurm.VarSignal: "B:SIGUSR1@60"}
	s.Limits.Time, s.Limits.Attempts = 10*time.Minute, 1
}

// from makes a job's newest attempt submit a similar job.
func (c *cluster) from(job workload.JobID, edit ...func(*workload.Spec)) Result {
	c.t.Helper()
	j := c.s.Jobs.At(job)
	a, _ := j.Current()
	for _, f := range edit {
		f(&j.Spec)
	}
	return c.try(Command{Actor: "ann", Submit: &JobSubmitted{Spec: j.Spec, From: workload.AttemptID{Job: job, Attempt: a.Number}}})
}

func (c *cluster) gone(job workload.JobID) {
	c.t.Helper()
	c.report(c.event(EventStopped, "n1/0", c.rank(job), exit(0)))
}

func waitsFor(job workload.JobID, on string) func(*workload.Spec) {
	return func(s *workload.Spec) { s.After = []workload.After{{Job: job.String(), On: on}} }
}

func TestASuccessorTakesThePlaceOfARequeue(t *testing.T) {
	evaluation := func(s *workload.Spec) { s.Name, s.Run.Script, s.Run.Env = "eval", "#!/bin/sh\neval", nil }
	for name, tt := range map[string]struct {
		play func(c *cluster, job workload.JobID) workload.JobID
		want workload.Phase
	}{
		"while it saves": {func(c *cluster, job workload.JobID) workload.JobID { c.stop(job); return c.from(job).Job }, workload.Cancelled},
		"that waits for its success": {func(c *cluster, job workload.JobID) workload.JobID {
			c.stop(job)
			return c.from(job, waitsFor(job, workload.OnSuccess)).Job
		}, workload.Cancelled},
		"on the signal before its time limit": {func(c *cluster, job workload.JobID) workload.JobID {
			c.pass(9 * 60_000)
			defer c.stop(job)
			return c.from(job).Job
		}, workload.Cancelled},
		"a job like it, long before": {func(c *cluster, job workload.JobID) workload.JobID { defer c.stop(job); return c.from(job).Job }, workload.Queued},
		"an evaluation":              {func(c *cluster, job workload.JobID) workload.JobID { c.stop(job); return c.from(job, evaluation).Job }, workload.Queued},
	} {
		t.Run(name, func(t *testing.T) {
			c := newest(t, "n1")
			job := c.submit("train", 1, link)
			report := c.submit("report", 1, waitsFor(job, workload.OnSuccess))
			c.run(job, "n1/0")
			next := tt.play(c, job)
			c.gone(job)
			c.expect(job, tt.want, workload.Preempted)
			if p := c.s.Jobs.At(next).Phase; p != workload.Queued {
				t.Errorf("the job that it submitted is %s", p)
			}
			waitsOn := map[workload.Phase]workload.JobID{workload.Cancelled: next, workload.Queued: job}[tt.want]
			if r := c.s.Jobs.At(report); r.Phase != workload.Waiting || r.Spec.After[0].Job != waitsOn.String() {
				t.Errorf("the report is %s, after %v; want it to wait for %d", r.Phase, r.Spec.After, waitsOn)
			}
		})
	}
}

func TestASuccessorWaitsUntilItsElderHasLeft(t *testing.T) {
	c := newest(t, "n1")
	job := c.submit("train", 1, link)
	c.run(job, "n1/0")
	c.steer(JobSteered{Job: job, Requeue: true, Hold: true})
	next := c.from(job).Job
	if p := c.s.Jobs.At(next).Phase; p != workload.Waiting {
		t.Errorf("beside a job that still saves it is %s", p)
	}
	c.gone(job)
	if p := c.s.Jobs.At(next).Phase; p != workload.Held {
		t.Errorf("in the place of a job that is held it is %s", p)
	}
}

func TestNoSuccessorComesTooLate(t *testing.T) {
	c := newest(t, "n1")
	cancelled, requeued := c.submit("a", 1, link), c.submit("b", 1, link)
	c.run(cancelled, "n1/0")
	c.do(Command{Cancel: &JobCancelled{Job: cancelled}})
	if r := c.from(cancelled); !strings.Contains(r.Error, "was cancelled") {
		t.Errorf("the successor of a cancelled job: %+v", r)
	}
	if r := c.steer(JobSteered{Job: cancelled, Requeue: true, Key: "k"}); r.Error == "" {
		t.Error("a cancelled job has requeued itself")
	}
	c.gone(cancelled)
	c.run(requeued, "n1/0")
	c.stop(requeued)
	c.gone(requeued)
	if r := c.from(requeued); !strings.Contains(r.Error, "queued again") {
		t.Errorf("the successor of a job that is queued again: %+v", r)
	}
}

func (c *cluster) change(job workload.JobID, edit func(*workload.Spec)) Result {
	c.t.Helper()
	j := c.s.Jobs.At(job)
	spec := j.WholeSpec()
	edit(&spec)
	return c.try(Command{Changed: &JobChanged{Job: job, Over: j.Changes, Spec: spec}})
}

func TestAJobThatLeavesTakesChangesForItsNextStart(t *testing.T) {
	c := newest(t, "n1")
	job, other := c.submit("daily", 1, link), c.submit("other", 1)
	c.run(job, "n1/0")
	tomorrow := func(s *workload.Spec) { s.NotBefore, s.Gang.GPUs = c.at.Add(24*time.Hour), 2 }
	if r := c.change(job, tomorrow); r.Error == "" {
		t.Error("a job that runs got another gang")
	}
	c.steer(JobSteered{Job: job, Requeue: true})
	if got := c.s.Jobs.At(job).NotBefore; got != c.at.Add(requeuePause) {
		t.Errorf("it may start %s after the requeue", got.Sub(c.at))
	}
	for _, edit := range []func(*workload.Spec){tomorrow, waitsFor(other, workload.OnEnd)} {
		if r := c.change(job, edit); r.Error != "" {
			t.Fatal(r.Error)
		}
	}
	c.gone(job)
	if j := c.s.Jobs.At(job); j.Phase != workload.Waiting || j.NotBefore != c.at.Add(24*time.Hour) {
		t.Errorf("it is %s until %s", j.Phase, j.NotBefore.Sub(c.at))
	}
}

func TestAScriptIsRequeuedAtAndAfterItsEnd(t *testing.T) {
	c := newest(t, "n1")
	job := c.submit("a", 1, link)
	late := func() {
		a, _ := c.s.Jobs.At(job).Current()
		c.do(Command{Plan: &Plan{Stops: []Stop{{Job: job, Attempt: a.Number, Reason: workload.Why(workload.CodeTimeLimit)}}}})
	}
	c.run(job, "n1/0")
	late()
	c.steer(JobSteered{Job: job, Requeue: true})
	c.gone(job)
	c.expect(job, workload.Queued, workload.Preempted)
	c.run(job, "n1/0")
	late()
	c.gone(job)
	c.expect(job, workload.Failed, workload.Exited)
	c.steer(JobSteered{Job: job, Requeue: true, Key: "new"})
	if j := c.s.Jobs.At(job); j.Phase != workload.Queued || j.Ended != 0 || j.Key != "new" || len(c.s.Finished) != 0 {
		t.Errorf("%+v; finished: %v", j, c.s.Finished)
	}
}

func TestASuspensionDoesNotCountAsRunTime(t *testing.T) {
	c := newest(t, "n1")
	job := c.submit("a", 1)
	if r := c.steer(JobSteered{Job: job, Suspend: true}); r.Error == "" {
		t.Error("a job that waits was suspended")
	}
	c.run(job, "n1/0")
	for _, s := range []JobSteered{{Suspend: true}, {Suspend: true}, {Resume: true}, {Suspend: true}, {Requeue: true}} {
		c.pass(1000)
		s.Job = job
		if c.steer(s).Error != "" {
			t.Fatalf("%+v is refused", s)
		}
	}
	c.gone(job)
	if a, _ := c.s.Jobs.At(job).Current(); a.Ran != 2000 || a.Paused != 3000 || a.Suspended != 0 {
		t.Errorf("it ran for %d ms and stood still for %d", a.Ran, a.Paused)
	}
}

func TestTheStrongerIndexGoesFirst(t *testing.T) {
	c := newest(t, "n1")
	first := c.do(Command{Submit: &JobSubmitted{Indices: []int32{0, 1, 2, 3, 4},
		Spec: workload.Spec{Name: "sweep", Gang: workload.Gang{GPUs: 1}, Group: &workload.Group{Parallel: 1}, Run: workload.Run{Command: []string{"true"}}}}}).Job
	c.change(first+1, func(s *workload.Spec) { s.Value.Priority = workload.Low })
	c.change(first+4, func(s *workload.Spec) { s.Value.Priority = workload.High })
	order := ""
	for range 5 {
		going := c.s.Groups.At(first).Going[0]
		index := c.s.Jobs.At(going).Task.Index
		if id, err := c.s.FindJob(first.String() + "_" + index); err != nil || id != going {
			t.Errorf("index %s is job %d, %v; want %d", index, id, err, going)
		}
		order += index
		c.do(Command{Cancel: &JobCancelled{Job: going}})
	}
	if order != "04231" {
		t.Errorf("the indices go in the order %s", order)
	}
	for _, text := range []string{first.String() + "_5", first.String() + "_", "99_0", first.String() + "_[0-1]"} {
		if id, err := c.s.FindJob(text); err == nil {
			t.Errorf("%s is job %d", text, id)
		}
	}
}

func TestAGangResumesFromItsLastWholeCheckpoint(t *testing.T) {
	attempt := func(number int, steps ...int64) Attempt {
		a := Attempt{Number: number, Epoch: workload.Epoch(10 * number), Devices: []workload.DeviceID{"n1/0", "n2/0", "n3/0"}}
		for rank, step := range steps {
			a.Saves = append(a.Saves, Save{Node: a.Devices[rank].Node(), Step: step, Path: "a"})
		}
		return a
	}
	for want, attempts := range map[string][]Attempt{
		`{"epoch":10,"step":30,"savers":[0,1,2],"nodes":["n1","n2","n3"],"first":10}`: {attempt(1, 40, 30, 30), attempt(2, 50), attempt(3, 60, 60), attempt(4)},
		`{"epoch":20,"step":50,"savers":[0],"nodes":["n1"],"first":10}`:               {attempt(1, 40), attempt(2, 50), attempt(3, 60)},
		`{"first":10}`: {attempt(1), attempt(2)},
		`null`:         {attempt(7), attempt(8)}, // the attempts that saved are forgotten
	} {
		j := Job{Spec: workload.Spec{Checkpoint: workload.Checkpoint{Dir: "ckpt"}}, Attempts: attempts}
		if got := asJSON(t, j.Resume()); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// BenchmarkLargeArray submits 10,000 indices, of which four may run at once.
func BenchmarkLargeArray(b *testing.B) {
	submit := JobSubmitted{Spec: workload.Spec{Name: "sweep", Gang: workload.Gang{GPUs: 1}, Group: &workload.Group{Parallel: 4}, Run: workload.Run{Command: []string{"true"}}}}
	for i := range int32(10_000) {
		submit.Indices = append(submit.Indices, i)
	}
	for b.Loop() {
		s := New()
		s.Apply(1, Command{Raise: &SchemaRaised{To: SchemaVersion}})
		s.Apply(2, Command{Node: registration("n1", 4)})
		if r := s.Apply(3, Command{Submit: &submit}); r.Error != "" || len(s.Groups.At(r.Job).Behind) != 9996 {
			b.Fatal(r)
		}
	}
}

func TestWhenALateSuccessorIsRefused(t *testing.T) {
	over, live := Attempt{Number: 1, Phase: workload.Exited}, Attempt{Number: 2, Phase: workload.Running}
	continued := workload.Why(workload.CodeContinued)
	for name, tc := range map[string]struct {
		job  Job
		at   workload.Instant
		want string
	}{
		"cancelled an hour ago": {Job{Phase: workload.Cancelled, Attempts: []Attempt{over}}, oneHour, "was cancelled"},
		"cancelled long ago":    {Job{Phase: workload.Cancelled, Attempts: []Attempt{over}}, oneHour + 1, ""},
		"continued":             {Job{Phase: workload.Cancelled, Reason: continued, Attempts: []Attempt{over}}, 1, "successor already"},
		"ran again":             {Job{Phase: workload.Failed, Attempts: []Attempt{over, live}}, 1, "queued again"},
		"succeeded":             {Job{Phase: workload.Succeeded, Attempts: []Attempt{over}}, 1, ""},
		"an unknown attempt":    {Job{Phase: workload.Cancelled}, 1, ""},
	} {
		s := New()
		s.At = tc.at
		s.Jobs.Put(1, tc.job)
		_, _, err := s.predecessor(workload.AttemptID{Job: 1, Attempt: 1}, tc.job.Spec)
		if (err == nil) != (tc.want == "") || (err != nil && !strings.Contains(err.Text, tc.want)) {
			t.Errorf("%s: got %v, want %q", name, err, tc.want)
		}
	}
}

func TestEveryAlternativeOfASuccessorWaitsForItsElder(t *testing.T) {
	own := []workload.After{{Job: "1"}, {Job: "2"}, {Job: "3", Way: 1}}
	expect.Equal(t, "added", afterEndOf(own, 9)[3:], []workload.After{{Job: "9", On: workload.OnEnd}, {Job: "9", On: workload.OnEnd, Way: 1}})
}

func TestASuccessorCountsAsSignalledNearTheLimitOrWithoutContact(t *testing.T) {
	const signal = 9*oneMinute - 15_000 // The limit is 10 minutes, the lead one, and the slack 15 s.
	silence, unwatched := Command{Silent: &NodesSilent{Nodes: []workload.NodeID{"a"}}}, Command{Unwatched: &FleetUnwatched{}}
	nothing := Command{Noted: &DeedNoted{}}
	for name, tc := range map[string]struct {
		version int
		edit    func(*workload.Spec)
		ran     int64
		then    Command
		want    bool
	}{
		"early":            {Version12, link, signal - 1, nothing, false},
		"at the signal":    {Version12, link, signal, nothing, true},
		"without a signal": {Version12, func(s *workload.Spec) { s.Run.Env = nil }, 10 * oneMinute, nothing, false},
		"without a limit":  {Version12, func(s *workload.Spec) { s.Limits.Time = 0 }, signal, nothing, false},
		"a silent node":    {Version11, link, 0, silence, true},
		"no leader":        {Version12, link, 0, unwatched, true},
	} {
		t.Run(name, func(t *testing.T) {
			c := upgraded(t, tc.version)
			job := c.running(onA, link, tc.edit)
			c.pass(tc.ran)
			c.do(tc.then)
			c.from(job)
			expect.Equal(t, "signalled", c.newest(job).Saving, tc.want)
		})
	}
}

func TestASuccessorReplacesAnAttemptThatItsNodeStopped(t *testing.T) {
	s := New()
	s.Wall = 16_000
	s.putJob(Job{ID: 1, Phase: workload.Queued})
	s.putJob(Job{ID: 2, Phase: workload.Cancelled})
	s.putJob(Job{ID: 3, Phase: workload.Cancelled, Reason: workload.Why(workload.CodeContinued)})
	for name, tc := range map[string]struct {
		code   workload.Code
		course Course
		want   bool
	}{
		"cut":                   {workload.CodeCut, Course{Successor: 1, Handed: 1000}, true},
		"lost":                  {workload.CodeLost, Course{Successor: 1, Handed: 1000}, true},
		"submitted too early":   {workload.CodeCut, Course{Successor: 1, Handed: 999}, false},
		"preempted":             {workload.CodePreempted, Course{Successor: 1, Handed: 1000}, false},
		"a cancelled successor": {workload.CodeCut, Course{Successor: 2, Saving: true}, false},
		"a continued successor": {workload.CodeCut, Course{Successor: 3, Saving: true}, true},
		"a forgotten successor": {workload.CodeCut, Course{Successor: 4, Saving: true}, false},
	} {
		expect.Equal(t, name, s.continued(Attempt{Reason: workload.Why(tc.code), Course: tc.course}), tc.want)
	}
}

func TestOnlyDependenciesOnTheEndPassToASuccessor(t *testing.T) {
	s := New()
	list := func(first workload.After) []workload.After {
		return []workload.After{first, {Job: "1", On: workload.OnStart}, {Job: "1", Whole: true}, {Job: "8"}}
	}
	spec := workload.Spec{After: list(workload.After{Job: "1"})}
	s.putJob(Job{ID: 2, Phase: workload.Held, Spec: spec})
	s.putJob(Job{ID: 3, Phase: workload.Waiting, Spec: spec})
	s.putJob(Job{ID: 4, Phase: workload.Cancelled, Spec: spec})
	s.putJob(Job{ID: 9, Phase: workload.Waiting, Spec: workload.Spec{After: []workload.After{{Job: "3"}}}})
	s.transferToSuccessor(Job{ID: 1}, 9)
	expect.Equal(t, "a held job", s.Jobs.At(2).Spec.After, list(workload.After{Job: "9"}))
	expect.Equal(t, "a job that the successor needs", s.Jobs.At(3).Spec.After, list(workload.After{Job: "1", On: workload.OnEnd}))
	expect.Equal(t, "an ended job", s.Jobs.At(4).Spec.After, list(workload.After{Job: "1"}))
	expect.Equal(t, "changes of an unrelated job", s.Jobs.At(9).Changes, 0)
}
