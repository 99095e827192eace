package leader

import (
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

// saved returns the report of a run that acknowledged a step some time ago.
func saved(job workload.JobID, attempt int, step int64, ago time.Duration) Run {
	return Run{Job: job, Attempt: attempt, Progress: &checkpoint.Progress{Step: step,
		Saved: &checkpoint.Saved{Step: step, AtMs: int64(noon) - ago.Milliseconds(), Proof: checkpoint.BySize}}}
}

// For a job that saves constantly, the log gets only the newest checkpoint at intervals, and none
// twice. The parts of ended attempts are forgotten.
func TestTheLogTakesTheNewestCheckpointOnceInAWhile(t *testing.T) {
	v := &state.View{Jobs: tableOf(map[workload.JobID]state.Job{7: {ID: 7, Attempts: []state.Attempt{{Number: 2, Phase: workload.Running}}},
		8: {ID: 8, Attempts: []state.Attempt{{Number: 1, Phase: workload.Preempted}}}})}
	var s Saves
	due := func(after time.Duration) []state.JobSave { return s.Due(v, at(after)) }

	s.Take("n1", Run{Job: 7, Attempt: 2, Progress: &checkpoint.Progress{Step: 4}}, at(0))
	if got := due(0); len(got) != 0 {
		t.Errorf("nothing is saved, %+v is committed", got)
	}
	s.Take("n1", saved(7, 2, 10, time.Hour), at(0))
	s.Take("n1", saved(8, 1, 99, 0), at(0))
	if got := due(0); len(got) != 1 || got[0].Job != 7 || got[0].Attempt != 2 || got[0].Node != "n1" || got[0].Step != 10 || got[0].At != noon.Add(-time.Hour) {
		t.Errorf("committed %+v", got)
	}
	if len(s.parts) != 1 {
		t.Error("an attempt that is over is remembered")
	}
	s.Take("n1", saved(7, 2, 10, time.Hour-900*time.Millisecond), at(0))
	if got := due(saveEvery); len(got) != 0 {
		t.Errorf("what took a little longer to come is taken for another: %+v", got)
	}
	s.Take("n1", saved(7, 2, 11, 30*time.Minute), at(0))
	if got := due(saveEvery); len(got) != 1 {
		t.Errorf("committed %+v, the newest is step 11", got)
	}
	for step := int64(12); step <= 20; step++ {
		s.Take("n1", saved(7, 2, step, time.Duration(20-step)*time.Minute), at(0))
		if got := due(saveEvery + time.Second); len(got) != 0 {
			t.Errorf("a second later %+v is committed", got)
		}
	}
	if got := due(2 * saveEvery); len(got) != 1 || got[0].Step != 20 {
		t.Errorf("committed %+v, the newest is step 20", got)
	}
	if got := due(3 * saveEvery); len(got) != 0 {
		t.Errorf("committed twice: %+v", got)
	}
	s.Take("n1", saved(7, 1, 30, 0), at(0))
	if s.parts[part{7, "n1"}].progress.Step != 20 {
		t.Error("an earlier attempt is heard")
	}
}

// Due checkpoints are logged in a fixed order, regardless of map order.
func TestCheckpointsAreInOrder(t *testing.T) {
	jobs := map[workload.JobID]state.Job{}
	var s Saves
	for id := range workload.JobID(30) {
		jobs[id] = state.Job{ID: id, Attempts: []state.Attempt{{Number: 1, Phase: workload.Running}}}
		s.Take("n2", saved(id, 1, 5, 0), at(0))
		s.Take("n1", saved(id, 1, 5, 0), at(0))
	}
	got := s.Due(&state.View{Jobs: tableOf(jobs)}, at(0))
	for i, save := range got {
		if save.Job != workload.JobID(i/2) || save.Node != []workload.NodeID{"n1", "n2"}[i%2] {
			t.Fatalf("%d: job %d on %s", i, save.Job, save.Node)
		}
	}
	if len(got) != 60 {
		t.Errorf("%d are due", len(got))
	}
}

// A node reports on an attempt from the start of its image pull, and may still report on the previous
// attempt.
func TestNewsOfAnImageLastsUntilItsJobRuns(t *testing.T) {
	var s Saves
	says := func(node workload.NodeID, attempt int, image *workload.ImageProgress, progress *checkpoint.Progress) {
		s.Take(node, Run{Job: 7, Attempt: attempt, Image: image, Progress: progress}, at(0))
	}
	expect := func(what string, step int64, want ...workload.ImagePull) {
		t.Helper()
		p, pulls := s.Of(7, state.Attempt{Number: 2, Devices: []workload.DeviceID{"n1/0", "n2/0", "n1/1", "n3/0"}})
		if !slices.Equal(pulls, want) || (p == nil) != (step == 0) || (p != nil && p.Step != step) {
			t.Errorf("%s: %+v, %+v", what, p, pulls)
		}
	}
	says("n1", 1, nil, &checkpoint.Progress{Step: 90})
	expect("another attempt", 0)
	says("n1", 2, &workload.ImageProgress{Done: 5, Total: 9}, nil)
	says("n2", 2, &workload.ImageProgress{Done: 3, Total: 9}, nil)
	says("n1", 1, nil, nil)
	says("n1", 1, nil, &checkpoint.Progress{Step: 91})
	n1, n2 := workload.ImagePull{Node: "n1", ImageProgress: workload.ImageProgress{Done: 5, Total: 9}}, workload.ImagePull{Node: "n2", ImageProgress: workload.ImageProgress{Done: 3, Total: 9}}
	expect("the furthest behind first", 0, n2, n1)
	says("n2", 2, nil, nil)
	expect("one has it", 0, n1)
	says("n1", 2, nil, &checkpoint.Progress{Step: 4})
	says("n3", 2, nil, &checkpoint.Progress{Step: 3})
	expect("it runs", 4)
}

// A checkpoint that was reported before a run's final report, and committed after it, does not replace
// that report, however new its time looks.
func TestAnEarlierCheckpointDoesNotFollowTheLastWords(t *testing.T) {
	c := ready(t, 1)
	c.node("n2", 1)
	job := c.submit(2, "")
	devices := []workload.DeviceID{"n1/0", "n2/0"}
	start := state.Start{Group: 1, Job: job, Reason: workload.Why(workload.CodeJob)}
	for _, id := range devices {
		start.Devices = append(start.Devices, state.Seat{Device: id, Epoch: c.s.Devices.At(id).Epoch, Work: state.Work{Watts: 300, Rate: 1_000_000, Tenant: "default"}})
	}
	if r := c.do(state.Command{Plan: &state.Plan{Starts: []state.Start{start}}}); len(r.Refused) > 0 {
		t.Fatal(r.Refused)
	}
	seq := uint64(0)
	report := func(kind state.EventKind, id workload.DeviceID, told *state.Told) {
		seq++
		e := state.WorkloadEvent{Seq: seq, Kind: kind, Device: id, Epoch: c.s.Devices.At(id).Epoch, Told: told}
		if kind != state.EventFreed {
			e.Job, e.Attempt, e.Pid, e.Cause = job, 1, 7, "self"
		}
		c.do(state.Command{Events: &state.WorkloadsReported{Node: id.Node(), Events: []state.WorkloadEvent{e}}})
	}
	for _, kind := range []state.EventKind{state.EventFreed, state.EventStarted} {
		for _, id := range devices {
			report(kind, id, nil)
		}
	}
	var s Saves
	s.Take("n1", saved(job, 1, 7, 0), at(0))
	heard := s.Due(c.s.View(), at(0))
	report(state.EventExited, "n1/0", FinalProgress("n1", saved(job, 1, 8, time.Minute).Progress, at(0)))
	c.do(state.Command{Saved: &state.CheckpointsSaved{Saves: heard}})
	a, _ := c.s.Jobs.At(job).Current()
	if len(heard) != 1 || a.Phase != workload.Running || len(a.Saves) != 1 || a.Saves[0].Step != 8 {
		t.Errorf("heard %+v; the attempt is %s and has %+v, its last words were of step 8", heard, a.Phase, a.Saves)
	}
}

// A final report is stored in market time, which may run faster than real time.
func TestLastWords(t *testing.T) {
	now := at(0)
	now.Speed = 60
	if FinalProgress("n1", nil, now) != nil {
		t.Error("nothing was said, and is told")
	}
	got := FinalProgress("n1", &checkpoint.Progress{LostMs: 500}, now)
	if got.Save != nil || got.Lost != 30_000 {
		t.Errorf("nothing saved: %+v", got)
	}
	p := saved(7, 1, 8, 2*time.Second).Progress
	p.Saved.SaveMs = 40
	if got = FinalProgress("n1", p, now); got.Save.Step != 8 || got.Save.Node != "n1" || got.Save.At != noon.Add(-2*time.Minute) || got.SaveMs != 40 {
		t.Errorf("saved two seconds ago: %+v, %+v", got, got.Save)
	}
}

func TestWhichSecondReportIsANewCheckpoint(t *testing.T) {
	type save = checkpoint.Saved
	v, _, _ := runningJob(t, workload.Spec{})
	for name, c := range map[string]struct {
		second        save
		atOnce, later int
	}{
		"the same, delayed":          {second: save{AtMs: saveToleranceMillis}},
		"the same as an answer":      {second: save{AtMs: 2, Answer: true}},
		"a second later":             {second: save{AtMs: 1 + saveToleranceMillis}, later: 1},
		"another step":               {second: save{AtMs: 2, Step: 1, Answer: true}, later: 1},
		"another path":               {second: save{AtMs: 2, Path: "p"}, later: 1},
		"another part":               {second: save{AtMs: 1, Share: checkpoint.Share{Parts: 2, Held: []int{0}}}, later: 1},
		"an answer that others need": {second: save{AtMs: 1, Share: checkpoint.Share{Parts: 2}, Answer: true}, atOnce: 1},
	} {
		var s Saves
		report := func(saved save) []state.JobSave {
			s.Take("n", Run{Job: 1, Attempt: 1, Progress: &checkpoint.Progress{Saved: &saved}}, at(0))
			return s.Due(v, at(0))
		}
		report(save{AtMs: 1})
		expect.Equal(t, name+": at once", len(report(c.second)), c.atOnce)
		later := s.Due(v, at(saveEvery))
		expect.Equal(t, name+": later", len(later), c.later)
		for _, logged := range later {
			expect.Equal(t, name+": an answer", logged.Answer, false)
		}
	}
}

func TestOlderServersHearNothingOfACheckpointsParts(t *testing.T) {
	v, _, _ := runningJob(t, workload.Spec{})
	v.Schema = state.Version11
	var s Saves
	r := saved(1, 1, 5, 0)
	r.Progress.Saved.Parts = 2
	s.Take("n", r, at(0))
	expect.Equal(t, "parts", s.Due(v, at(0))[0].Parts, 0)
}
