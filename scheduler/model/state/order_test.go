package state

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

func newest(t *testing.T, nodes ...string) *cluster {
	c := newCluster(t)
	c.do(Command{Raise: &SchemaRaised{To: SchemaVersion}})
	for _, n := range nodes {
		c.register(n, 4)
	}
	return c
}

func (c *cluster) exits(job workload.JobID, device workload.DeviceID, code int) {
	c.t.Helper()
	c.report(c.event(EventExited, device, c.rank(job), exit(code)))
}

// phases returns the phases of jobs, one letter each.
func (c *cluster) phases(ids ...workload.JobID) string {
	var b strings.Builder
	for _, id := range ids {
		j := c.s.Jobs.At(id)
		switch {
		case j.Reason.Code == workload.CodeGroup:
			b.WriteByte('g')
		case j.Reason.Code == workload.CodeNever:
			b.WriteByte('n')
		default:
			b.WriteByte(string(j.Phase)[0])
		}
	}
	return b.String()
}

// Slow and held members of a group do not keep the other members waiting.
func TestGroupRunsSoManyAtOnce(t *testing.T) {
	c := newest(t, "n1")
	var ids []workload.JobID
	for i := range 6 {
		ids = append(ids, c.submit("a", 1, func(s *workload.Spec) {
			s.Group = &workload.Group{Parallel: 2}
			if i > 0 {
				s.Group.First = ids[0].String()
			}
		}))
	}
	want := func(when, phases string) {
		t.Helper()
		if got := c.phases(ids...); got != phases {
			t.Fatalf("%s: %s, want %s", when, got, phases)
		}
	}
	want("submitted", "qqgggg")
	c.try(Command{Actor: "ann", Steer: &JobSteered{Job: ids[2], Hold: true}})
	want("one behind is held", "qqhggg")
	c.run(ids[0], "n1/0")
	c.run(ids[1], "n1/1")
	c.exits(ids[1], "n1/1", 0)
	want("one ends, another is slow", "ashqgg")
	c.try(Command{Actor: "ann", Steer: &JobSteered{Job: ids[3], Hold: true}})
	want("the next is held", "ashhqg")
	c.try(Command{Actor: "ann", Steer: &JobSteered{Job: ids[2], Release: true}})
	want("one is released", "asghqg")
	j := c.s.Jobs.At(ids[5])
	spec := j.Spec
	spec.Group = &workload.Group{First: spec.Group.First, Parallel: 4}
	c.do(Command{Changed: &JobChanged{Job: j.ID, Spec: spec}})
	want("four at once", "asqhqq")
	j = c.s.Jobs.At(ids[0])
	spec = j.Spec
	spec.Group = &workload.Group{First: spec.Group.First, Parallel: 1}
	c.do(Command{Changed: &JobChanged{Job: j.ID, Spec: spec, Over: j.Changes}})
	want("one at once", "asghgg")
	c.do(Command{Cancel: &JobCancelled{Job: ids[0]}})
	want("the slow one is cancelled and still saves", "csghgg")
	c.exits(ids[0], "n1/0", 0)
	want("it has gone", "csqhgg")
}

// TestConditions plays each kind of wait against each end of the other job.
func TestConditions(t *testing.T) {
	type ends = map[string]string // by what becomes of the other: waiting, running, succeeded, failed, cancelled
	for on, want := range map[string]ends{
		workload.OnStart:   {"waits": "w", "runs": "q", "succeeds": "q", "fails": "q", "is cancelled": "q"},
		workload.OnEnd:     {"waits": "w", "runs": "w", "succeeds": "q", "fails": "q", "is cancelled": "q"},
		workload.OnSuccess: {"waits": "w", "runs": "w", "succeeds": "q", "fails": "n", "is cancelled": "n"},
		workload.OnFailure: {"waits": "w", "runs": "w", "succeeds": "n", "fails": "q", "is cancelled": "q"},
	} {
		for end, phase := range want {
			c := newest(t, "n1")
			first := c.submit("first", 1, func(s *workload.Spec) { s.Limits.Attempts = 1 })
			early := c.submit("early", 1, func(s *workload.Spec) {
				s.After, s.Unmet = []workload.After{{Job: "first", On: on}}, workload.UnmetWait
			})
			switch end { // else it waits
			case "runs":
				c.run(first, "n1/0")
			case "succeeds", "fails":
				c.run(first, "n1/0")
				c.exits(first, "n1/0", map[string]int{"fails": 1}[end])
			case "is cancelled":
				c.do(Command{Cancel: &JobCancelled{Job: first}})
			}
			late := c.submit("late", 1, func(s *workload.Spec) {
				s.After, s.Unmet = []workload.After{{Job: "first", On: on}}, workload.UnmetWait
			})
			if got := c.phases(early, late); got != phase+phase {
				t.Errorf("after %s, and it %s: %s, want %s for both", on, end, got, phase)
			}
		}
	}
}

func TestOneConditionOfSeveralIsEnough(t *testing.T) {
	c := newest(t, "n1")
	a := c.submit("a", 1, func(s *workload.Spec) { s.Limits.Attempts = 1 })
	b := c.submit("b", 1, func(s *workload.Spec) { s.Limits.Attempts = 1 })
	any := func(s *workload.Spec) {
		s.After = []workload.After{{Job: "a", On: workload.OnSuccess}, {Job: "b", On: workload.OnSuccess, Way: 1}}
		s.Unmet = workload.UnmetWait
	}
	one, other := c.submit("one", 1, any), c.submit("other", 1, func(s *workload.Spec) { any(s); s.After[1].On = workload.OnFailure })
	c.run(a, "n1/0")
	c.exits(a, "n1/0", 1)
	if got := c.phases(one, other); got != "ww" {
		t.Errorf("the first failed: %s", got)
	}
	c.run(b, "n1/0")
	c.exits(b, "n1/0", 1)
	if got := c.phases(one, other); got != "nq" {
		t.Errorf("both failed: %s", got)
	}
}

// An array has failed if one of its indices did. It is evaluated once all have ended.
func TestWholeGroups(t *testing.T) {
	for _, tt := range []struct {
		codes [2]int
		want  string // after start, end, success, failure
	}{{[2]int{0, 0}, "qqqn"}, {[2]int{1, 0}, "qqnq"}, {[2]int{0, 1}, "qqnq"}} {
		c := newest(t, "n1")
		member := func(first string) workload.JobID {
			return c.submit("a", 1, func(s *workload.Spec) { s.Limits.Attempts, s.Group = 1, &workload.Group{First: first} })
		}
		one := member("")
		two := member(one.String())
		var waits []workload.JobID
		for _, on := range []string{workload.OnStart, workload.OnEnd, workload.OnSuccess, workload.OnFailure} {
			waits = append(waits, c.submit("b", 1, func(s *workload.Spec) {
				s.After, s.Unmet = []workload.After{{Job: one.String(), On: on, Whole: true}}, workload.UnmetWait
			}))
		}
		c.run(one, "n1/0")
		c.exits(one, "n1/0", tt.codes[0])
		if got := c.phases(waits...); got != "wwww" {
			t.Errorf("%v: one has ended: %s", tt.codes, got)
		}
		c.run(two, "n1/0")
		c.exits(two, "n1/0", tt.codes[1])
		if got := c.phases(waits...); got != tt.want {
			t.Errorf("%v: %s, want %s", tt.codes, got, tt.want)
		}
	}
}

// TestDelayAfterAStart counts by the real clock from the start, also for a job that comes
// later.
func TestDelayAfterAStart(t *testing.T) {
	c := newest(t, "n1")
	first := c.submit("first", 1)
	delayed := func(s *workload.Spec) {
		s.After = []workload.After{{Job: "first", On: workload.OnStart, Delay: 5 * time.Minute}}
	}
	early := c.submit("early", 1, delayed)
	c.run(first, "n1/0")
	due := c.s.Wall.Add(5 * time.Minute)
	c.pass(120_000)
	for _, id := range []workload.JobID{early, c.submit("late", 1, delayed)} {
		if j := c.s.Jobs.At(id); j.Phase != workload.Queued || j.NotBefore != due {
			t.Errorf("job %d is %s, not before %d, want %d", id, j.Phase, j.NotBefore, due)
		}
	}
	c.pass(600_000)
	if j := c.s.Jobs.At(c.submit("last", 1, delayed)); j.NotBefore > c.s.Wall {
		t.Errorf("long after the start it waits until %d", j.NotBefore)
	}
}

// A waiting job accepts any change that could be submitted. A running job accepts only changes that do
// not affect its attempt. No job may wait for itself.
func TestJobsAreChanged(t *testing.T) {
	c := newest(t, "n1")
	first, second, third := c.submit("first", 1), c.submit("second", 1), c.submit("third", 1)
	change := func(id workload.JobID, edit func(*workload.Spec)) Result {
		j := c.s.Jobs.At(id)
		spec := j.Spec
		spec.After = slices.Clone(spec.After)
		edit(&spec)
		return c.try(Command{Actor: "ann", Changed: &JobChanged{Job: id, Over: j.Changes, Spec: spec, YAML: "changed"}})
	}
	after := func(id workload.JobID) func(*workload.Spec) {
		return func(s *workload.Spec) { s.After = []workload.After{{Job: id.String(), On: workload.OnSuccess}} }
	}
	// The first comes to wait for the last, which only a change can bring about.
	if r := change(first, after(third)); r.Error != "" || c.phases(first) != "w" {
		t.Fatalf("%+v, it is %s", r, c.phases(first))
	}
	if r := change(third, after(second)); r.Error != "" {
		t.Fatal(r.Error)
	}
	if r := change(second, after(first)); !strings.Contains(r.Error, "would wait for itself") {
		t.Errorf("a ring of three: %+v", r)
	}
	c.do(Command{Cancel: &JobCancelled{Job: second}})
	if got := c.phases(first, second, third); got != "ccc" {
		t.Errorf("the end of the chain was cancelled: %s", got)
	}
	runs := c.submit("runs", 1)
	c.run(runs, "n1/0")
	if r := change(runs, func(s *workload.Spec) { s.Limits.Time, s.Name = time.Hour, "renamed" }); r.Error != "" || c.s.Jobs.At(runs).Spec.Limits.Time != time.Hour || c.s.Jobs.At(runs).YAML.String() != "changed" {
		t.Errorf("the limit of a running job: %+v", r)
	}
	for path, edit := range map[string]func(*workload.Spec){
		"gang": func(s *workload.Spec) { s.Gang.GPUs = 2 }, "after": after(runs), "run": func(s *workload.Spec) { s.Run.Command = []string{"other"} },
	} {
		if r := change(runs, edit); !strings.HasPrefix(r.Error, path+":") {
			t.Errorf("%s of a running job: %+v", path, r)
		}
	}
	stale := c.s.Jobs.At(runs)
	if r := c.try(Command{Changed: &JobChanged{Job: runs, Over: stale.Changes - 1, Spec: stale.Spec}}); workload.KindOf(r.Err()) != workload.Conflict {
		t.Errorf("a change worked out on an older spec: %+v", r)
	}
	wide := c.submit("wide", 1)
	if r := change(wide, func(s *workload.Spec) { s.Gang.GPUs = 99 }); !strings.Contains(r.Error, "99 GPUs") || c.s.Jobs.At(wide).Spec.Gang.GPUs != 1 {
		t.Errorf("more than there are: %+v", r)
	}
}
