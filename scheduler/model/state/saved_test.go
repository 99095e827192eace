package state

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

func (c *cluster) save(job workload.JobID, node workload.NodeID, step int64, took int64) {
	c.t.Helper()
	a, _ := c.s.Jobs.At(job).Current()
	c.do(Command{Saved: &CheckpointsSaved{Saves: []JobSave{{Job: job, Attempt: a.Number, SaveMs: took, Save: Save{Node: node, Step: step, Proof: checkpoint.ByDigest, At: c.at}}}}})
}

func (c *cluster) acknowledged(job workload.JobID) (int64, workload.Instant) {
	s, _, _ := c.s.Jobs.At(job).Checkpoint()
	return s.Step, s.At
}

// What a gang as a whole can resume from is what its slowest node has saved.
func TestAcknowledgedIsTheLeastOfTheNodesThatSave(t *testing.T) {
	c := newCluster(t)
	c.register("n1", 1)
	c.register("n2", 1)
	job := c.submit("a", 2)
	c.run(job, "n1/0", "n2/0")
	if step, _ := c.acknowledged(job); step != 0 {
		t.Errorf("step %d of nothing", step)
	}
	c.save(job, "n1", 100, 0)
	if step, at := c.acknowledged(job); step != 100 || at != c.at {
		t.Errorf("step %d at %d", step, at)
	}
	c.pass(1000)
	c.save(job, "n2", 90, 0)
	c.save(job, "n3", 10, 0) // has no part in it
	if step, _ := c.acknowledged(job); step != 90 {
		t.Errorf("step %d, n2 is at 90", step)
	}
	before := c.at
	c.pass(1000)
	c.save(job, "n2", 100, 0)
	c.try(Command{Saved: &CheckpointsSaved{Saves: []JobSave{{Job: job, Attempt: 1, Save: Save{Node: "n2", Step: 95, At: before}}, {Job: job, Attempt: 7, Save: Save{Node: "n2", Step: 500, At: c.at}},
		{Job: 99, Attempt: 1, Save: Save{Node: "n2", Step: 500}}}}}) // late, and of no attempt that lives
	if step, _ := c.acknowledged(job); step != 100 {
		t.Errorf("step %d", step)
	}
	if n := len(c.s.Jobs.At(job).Attempts[0].Saves); n != 2 {
		t.Errorf("%d saves of two nodes", n)
	}
}

// The last words of a run name its newest checkpoint, also where the clock of its
// node is behind that of the leader that noted the one before.
func TestLastWordsAreTheNewest(t *testing.T) {
	c := newCluster(t)
	c.register("n1", 1)
	job := c.submit("a", 1)
	c.run(job, "n1/0")
	c.pass(10_000)
	c.save(job, "n1", 10, 0)
	c.stop(job)
	c.ended(job, EventStopped, 75, &Told{Save: &Save{Step: 11, At: c.at - 5000}})
	if step, _ := c.acknowledged(job); step != 11 {
		t.Errorf("step %d is known, 11 was acknowledged last", step)
	}
}

// The end of an attempt books what no checkpoint holds, at the job's bid.
func TestLostWorkIsBooked(t *testing.T) {
	hour := int64(workload.HourMillis)
	for _, tt := range []struct {
		name  string
		end   func(c *cluster, job workload.JobID)
		lost  int64 // device-milliseconds; -1 = nothing is known
		phase workload.AttemptPhase
	}{
		{"preempted, a quarter hour after its last save", func(c *cluster, job workload.JobID) {
			c.stop(job)
			c.ended(job, EventStopped, 143, &Told{Save: &Save{Step: 50, At: c.at - 900_000}, Lost: 900_000})
		}, hour / 2, workload.Preempted},
		{"preempted and saved", func(c *cluster, job workload.JobID) {
			c.stop(job)
			c.ended(job, EventStopped, 75, &Told{Save: &Save{Step: 50, At: c.at}, SaveMs: 1200})
		}, 0, workload.Preempted},
		{"preempted, tells nothing", func(c *cluster, job workload.JobID) {
			c.stop(job)
			c.ended(job, EventStopped, 143, nil)
		}, -1, workload.Preempted},
		{"failed without a save", func(c *cluster, job workload.JobID) {
			c.ended(job, EventExited, 1, &Told{Lost: workload.HourMillis})
		}, 2 * hour, workload.Exited},
		{"succeeded", func(c *cluster, job workload.JobID) {
			c.ended(job, EventExited, 0, &Told{Lost: 5})
		}, -1, workload.Exited},
		{"claims more than it ran", func(c *cluster, job workload.JobID) {
			c.ended(job, EventExited, 1, &Told{Lost: 1 << 60})
		}, 2 * hour, workload.Exited},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newCluster(t)
			c.register("n1", 2)
			job := c.submit("a", 2, func(s *workload.Spec) { s.Value.Bid = 3_000_000 })
			c.run(job, "n1/0", "n1/1")
			c.pass(hour)
			tt.end(c, job)
			j := c.s.Jobs.At(job)
			a := j.Attempts[0]
			switch {
			case a.Phase != tt.phase:
				t.Errorf("attempt %s", a.Phase)
			case tt.lost < 0 && (a.Lost != nil || j.Lost != (Lost{})):
				t.Errorf("lost %+v, job %+v", a.Lost, j.Lost)
			case tt.lost >= 0 && (a.Lost == nil || a.Lost.DeviceMillis != tt.lost || a.Lost.Money != workload.Rate(3_000_000).Over(tt.lost, workload.Up)):
				t.Errorf("lost %+v, want %d ms", a.Lost, tt.lost)
			case tt.lost >= 0 && (j.Lost.DeviceMillis != tt.lost || j.Lost.Money != a.Lost.Money || (j.Lost.Attempts == 1) != (tt.lost > 0)):
				t.Errorf("the job has lost %+v", j.Lost)
			}
		})
	}
}

func (c *cluster) stop(job workload.JobID) {
	c.t.Helper()
	a, _ := c.s.Jobs.At(job).Current()
	c.do(Command{Plan: &Plan{Stops: []Stop{{Group: 1, Job: job, Attempt: a.Number, Reason: workload.Why(workload.CodePreempted)}}}})
}

// ended has every device of the job's node tell the end, as agents do.
func (c *cluster) ended(job workload.JobID, kind EventKind, code int, told *Told) {
	c.t.Helper()
	a, _ := c.s.Jobs.At(job).Current()
	for _, d := range a.Devices {
		c.report(c.event(kind, d, c.rank(job), func(e *WorkloadEvent) { e.Code, e.Told = code, told }))
	}
}

func TestWorkLostWithItsNodeIsCountedFromTheLastAcknowledged(t *testing.T) {
	c := newCluster(t)
	c.register("n1", 2)
	job := c.submit("a", 2)
	c.run(job, "n1/0", "n1/1")
	c.pass(3_600_000)
	c.save(job, "n1", 80, 0)
	c.pass(1_800_000)
	again := registration("n1", 2)
	again.Boot = "boot-2"
	c.do(Command{Node: again})
	if a := c.s.Jobs.At(job).Attempts[0]; a.Phase != workload.Lost || a.Lost == nil || a.Lost.DeviceMillis != 3_600_000 {
		t.Errorf("attempt %s lost %+v", a.Phase, a.Lost)
	}
}

// A grace grows with what saves were measured to take, up to the policy's, and
// never changes under an attempt whose shims count with it.
func TestGraceFollowsMeasuredSaves(t *testing.T) {
	c := newCluster(t)
	cluster := config.Document{Kind: config.KindCluster, Name: "default", Cluster: &config.Cluster{MaxGrace: 5 * time.Minute}}
	c.do(Command{Policy: &PolicyChanged{Revision: 1, Documents: config.NewSet(cluster)}})
	c.register("n1", 1)
	job := c.submit("a", 1, func(s *workload.Spec) { s.Checkpoint.Grace = 30 * time.Second })
	c.run(job, "n1/0")
	grace := func() time.Duration {
		j := c.s.Jobs.At(job)
		a, _ := j.Current()
		return j.StopGrace(a, time.Hour)
	}
	if got := grace(); got != 30*time.Second {
		t.Errorf("first grace %s", got)
	}
	c.save(job, "n1", 10, 40_000)
	if got := grace(); got != 30*time.Second {
		t.Errorf("the grace of a running attempt became %s", got)
	}
	c.stop(job)
	c.ended(job, EventStopped, 75, &Told{Save: &Save{Step: 20, At: c.at}, SaveMs: 50_000})
	c.run(job, "n1/0")
	if got := grace(); got != 105*time.Second {
		t.Errorf("twice 50 s and 5 s more: %s", got)
	}
	for step := range int64(savesKept) {
		c.save(job, "n1", 30+step, 1000)
	}
	c.save(job, "n1", 99, 10_000_000)
	c.stop(job)
	c.ended(job, EventStopped, 75, nil)
	c.run(job, "n1/0")
	if got := grace(); got != 5*time.Minute {
		t.Errorf("beyond the policy's: %s", got)
	}
	if n := len(c.s.Jobs.At(job).SaveMs); n != savesKept {
		t.Errorf("%d save times are kept", n)
	}
}

func saving(job workload.JobID, s Save) Command {
	return Command{Saved: &CheckpointsSaved{Saves: []JobSave{{Job: job, Attempt: 1, SaveMs: 10, Save: s}}}}
}

func TestAGangIsReleasedOnceAllPartsAnswerForOneStep(t *testing.T) {
	c := founded(t)
	job := c.running(onAB)
	a := Save{Node: "a", Step: 1, Parts: 2, Held: []int{0}, At: c.at}
	b := Save{Node: "b", Step: 1, Parts: 2, Held: []int{1}, At: c.at, Answer: true}
	c.replans(saving(job, b))
	c.replans(saving(job, a))
	expect.Equal(t, "saves by rank", c.newest(job).Saves, []Save{a, b})
	expect.Equal(t, "complete", c.newest(job).Complete, &Save{Node: "a", Step: 1, Parts: 2, At: c.at})
	a.Step, a.Answer = 2, true
	c.replans(saving(job, a))
	b.Step = 2
	c.replans(saving(job, b), "a", "b")
	b.Step = 3
	c.replans(saving(job, b))
	expect.Equal(t, "still released", c.newest(job).Released, true)
	c.do(saving(job, a.Undeclared()))
	c.do(saving(job, b.Undeclared()))
	expect.Equal(t, "complete once no node declares parts", c.newest(job).Complete, nil)
}

func TestEachSaveIsTimedOnce(t *testing.T) {
	c := founded(t)
	job := c.running(onA)
	for _, s := range []Save{{}, {}, {Path: "p"}, {Path: "p", Parts: 2, Held: []int{0}}} {
		s.Node = "a"
		c.do(saving(job, s))
	}
	expect.Equal(t, "times", c.job(job).SaveMs, []int64{10, 10, 10})
	expect.Equal(t, "the grace of an attempt that recorded none", c.job(job).StopGrace(Attempt{}, time.Hour), workload.DefaultGrace)
}

func TestAnImpossibleOrLateSaveIsIgnored(t *testing.T) {
	c := founded(t)
	job := c.running(onAB)
	c.exits(job, "b/0", 0)
	c.ignores("a negative step", saving(job, Save{Node: "a", Step: -1}))
	c.ignores("a negative size", saving(job, Save{Node: "a", Bytes: -1}))
	c.ignores("an ended rank's save", saving(job, Save{Node: "b"}))
	c.stop(job)
	c.freed("a/0")
	c.run(job, onAB...)
	c.ignores("an earlier attempt's save", saving(job, Save{Node: "a"}))
}

func TestWhatAGangLosesByItsNodesLastWords(t *testing.T) {
	const start = epochOfTests
	told := func(step int64, at, lost workload.Instant) *Told {
		return &Told{Save: &Save{Step: step, At: start + at}, Lost: lost}
	}
	partial := &Told{Save: &Save{At: start + 900, Parts: 2, Held: []int{0}}}
	for name, tc := range map[string]struct {
		version       int
		first, second *Told
		want          int64
	}{
		"the larger report":            {Version12, &Told{Lost: 100}, &Told{Lost: 300}, 300},
		"reports, not the log's clock": {Version12, told(1, 500, 200), told(1, 500, 100), 200},
		"a node that was ahead":        {Version12, told(1, 500, 100), told(2, 800, 100), 400},
		"an incomplete checkpoint":     {Version12, partial, nil, 1000},
		"before version 12":            {Version11, told(1, 500, 100), told(2, 800, 100), 100},
	} {
		t.Run(name, func(t *testing.T) {
			c, job := twoNodes(t, tc.version)
			c.pass(1000)
			c.requeued(job, tc.second, tc.first)
			expect.Equal(t, "time of both devices", c.job(job).Lost.DeviceMillis, 2*tc.want)
			expect.Equal(t, "reports kept", c.newest(job).Unsaved, nil)
		})
	}
}

func TestAnAttemptThatNeverRanLosesNothing(t *testing.T) {
	c := founded(t)
	job := c.submit("j", 1)
	c.start(job, "a/0")
	c.freed("a/0")
	c.ended(job, EventStopped, 1, &Told{Lost: 500, Save: &Save{}})
	expect.Equal(t, "lost", c.job(job).Lost, Lost{})
}
