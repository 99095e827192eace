package state

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// reportingJob makes a step in each second. The content of each of its trees is the step at which the node has read it.
type reportingJob struct {
	copyingJob
	savers []workload.NodeID
	// every is the number of steps between two checkpoints, and pause the length of each pause.
	every int64
	pause time.Duration
	// report changes what a node says of its part.
	report func(Upload, *UploadFinished)

	step   int64
	paused time.Duration
}

func newReportingJob(t *testing.T, nodes ...workload.NodeID) *reportingJob {
	r := &reportingJob{copyingJob: newCopyingJob(t, nodes...), savers: nodes[:1], every: 1, report: func(Upload, *UploadFinished) {}}
	r.At = r.Wall
	r.change(func(j *Job, a *Attempt) {
		j.Spec.Checkpoint.Dir = "c/{job}"
		a.Started = r.At
	})
	return r
}

func (r *reportingJob) change(edit func(*Job, *Attempt)) {
	j := r.Jobs.At(1)
	j.Attempts = slices.Clone(j.Attempts)
	edit(&j, &j.Attempts[len(j.Attempts)-1])
	r.putJob(j)
}

func (r *reportingJob) upload() Upload { return r.Data.Uploads[r.Data.jobDir(r.job())] }

// run plays some seconds. Each upload takes one.
func (r *reportingJob) run(seconds int) {
	for range seconds {
		r.Wall = r.Wall.Add(time.Second)
		r.At = r.Wall
		r.Index++
		r.step++
		if r.step%r.every == 0 {
			r.change(func(_ *Job, a *Attempt) {
				a.Saves = nil
				for _, node := range r.savers {
					a.Saves = append(a.Saves, Save{Node: node, Step: r.step, Path: "x", At: r.At})
				}
			})
		}
		r.finish(r.upload())
		r.openCopies([]workload.JobID{1})
	}
}

// runUntilUnpaired stops between the copy of a checkpoint and that of the folder.
func (r *reportingJob) runUntilUnpaired() {
	for last := r.step + 100; !r.job().Copies.AwaitsFolder(); r.run(1) {
		if r.step == last {
			r.t.Fatal("got no checkpoint that waits for the folder in 100 s, want one")
		}
	}
}

func (r *reportingJob) finish(u Upload) {
	var pause time.Duration
	if u.Copy.Running {
		pause = r.pause
	}
	r.paused += pause
	for _, p := range u.Copy.Parts {
		done := UploadFinished{Node: p.Node, Tree: treeOf(u, fmt.Sprint(r.step)), Paused: pause}
		if u.Copy.Kind == workload.CopyDirectory {
			done.Tree.Content = fmt.Sprint(r.step - r.step%r.every)
		}
		r.report(u, &done)
		if r.upload().Awaits(p.Node) {
			expect.Equal(r.t, "refusal", r.finishUpload(done), nil)
		}
	}
}

// resumed is what a job's next attempt finds.
type resumed struct {
	step, oldestFolder int64
	warning            string
}

// lose fences a node, and starts the next attempt.
func (r *reportingJob) lose(node workload.NodeID) resumed {
	r.putNode(Node{ID: node, Silent: true, Boot: "1", Fenced: "1"})
	r.change(func(j *Job, a *Attempt) {
		a.Phase = workload.Lost
		j.Phase = workload.Queued
		r.updateHolders(j, *a)
	})
	return r.restart()
}

func (r *reportingJob) restart() resumed {
	j := r.Jobs.At(1)
	got := resumed{oldestFolder: r.step}
	for _, w := range r.fallBack(&j) {
		got.warning = w.Text
	}
	last, _ := j.Current()
	j.Attempts = append(slices.Clone(j.Attempts), Attempt{Number: last.Number + 1, Devices: last.Devices})
	r.putJob(j)
	stepOf := func(tree *workload.Tree) int64 {
		step, _ := strconv.ParseInt(tree.Content, 10, 64)
		return step
	}
	for rank := range j.FolderNodes {
		course := workload.Course{Resume: j.Resume(), Saved: j.Saved()}
		j.AddRestore(&course, rank)
		for _, from := range []*workload.Resume{course.Resume, course.Saved} {
			if from != nil {
				got.step = max(got.step, from.Step)
			}
		}
		if course.Restore != nil && course.Restore.Directory != nil {
			got.step = max(got.step, stepOf(course.Restore.Directory))
		}
		if course.Restore != nil && course.Restore.Folder != nil {
			got.oldestFolder = min(got.oldestFolder, stepOf(course.Restore.Folder))
		}
	}
	return got
}

// failing lets every copy of a kind end with an obstacle.
func failing(kind workload.CopyKind) func(Upload, *UploadFinished) {
	return func(u Upload, done *UploadFinished) {
		if u.Copy.Kind == kind {
			done.Tree.Manifest = ""
			done.Obstacle = "no room"
		}
	}
}

func withinSave(u Upload, done *UploadFinished) {
	if u.Copy.Running {
		done.Saves = savingPart.Saves
	}
}

func TestAJobResumesWithAFolderThatIsNoOlderThanItsCheckpoint(t *testing.T) {
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 0))
		nodes := []workload.NodeID{"a", "b"}[:1+rng.IntN(2)]
		r := newReportingJob(t, nodes...)
		r.savers = nodes[rng.IntN(len(nodes)):]
		r.every = []int64{1, 7, 45}[rng.IntN(3)]
		r.pause = []time.Duration{time.Millisecond, 300 * time.Millisecond, time.Second}[rng.IntN(3)]
		r.report = func(u Upload, done *UploadFinished) {
			if rng.IntN(3) == 0 {
				withinSave(u, done)
			}
		}
		r.run(300 + rng.IntN(1000))
		got := r.lose(nodes[rng.IntN(len(nodes))])
		maxAge := r.every + 25 + int64(2*runPerPause*r.pause.Seconds()) // A point may need two pauses.
		if got.step > got.oldestFolder || got.step < r.step-maxAge || got.warning != "" {
			t.Errorf("seed %d: got %+v after %d steps, want a step of the last %d, its folder and no warning", seed, got, r.step, maxAge)
		}
	}
}

func TestPausesTakeAHundredthOfAJobsTime(t *testing.T) {
	const day = 24 * time.Hour
	for _, pause := range []time.Duration{200 * time.Millisecond, 1200 * time.Millisecond, 2 * time.Second} {
		r := newReportingJob(t, "a")
		r.pause = pause
		r.run(int(day.Seconds()))
		if most := day/100 + 2*pause; r.paused > most || r.paused < most/2 {
			t.Errorf("pauses of %s: got %s in a day, want nearly %s", pause, r.paused, most)
		}
	}
}

func TestACheckpointWithoutItsFolderDoesNotCount(t *testing.T) {
	for seconds, want := range map[int]int64{12: 0, 42: 10} {
		r := newReportingJob(t, "a")
		r.every = 10
		r.report = failing(workload.CopyDirectory)
		r.run(seconds - 11)
		r.runUntilUnpaired()
		unpaired, _ := r.job().Copies.Newest(workload.CopyCheckpoint)
		expect.Equal(t, "the sweep keeps the checkpoint", slices.Contains(r.job().Trees(), unpaired.Parts[0].Tree), true)
		got := r.lose("a")
		expect.Equal(t, "the step", got.step, want)
		expect.Equal(t, "it has fallen back", r.job().fellBack(), true)
		expect.Equal(t, "the checkpoint still waits", r.job().Copies.AwaitsFolder(), false)
	}
}

func TestTheFolderOfARestorePointWaitsBrieflyForTheEndOfASave(t *testing.T) {
	r := newReportingJob(t, "a")
	r.every = 45
	for _, point := range []string{"the first point", "a later point"} {
		r.runUntilUnpaired()
		expect.Equal(t, point+": the next upload", r.upload().Copy.Kind, workload.CopyFolder)
		expect.Equal(t, point+": its wait", r.job().NextCopy(workload.CopyFolder).ForceAt.Sub(r.Wall), pairQuietWait)
		r.run(30)
	}
}

func TestAJobWhoseFolderGetsNoCopyResumesFromItsNewestCheckpoint(t *testing.T) {
	for name, fail := range map[string]func(*reportingJob){
		"an obstacle": func(r *reportingJob) { r.report = failing(workload.CopyFolder) },
		"a failing upload": func(r *reportingJob) {
			r.runUntilUnpaired()
			u := r.upload()
			r.recordCache(CacheReported{"a", workload.CacheReport{Faults: []workload.TransferFault{{Dir: u.Dir, Upload: u.Upload, Text: "no room"}}}})
			expect.Equal(t, "the warning", strings.HasSuffix(r.job().PointWarning(), ": no room"), true)
			r.report = failing(workload.CopyFolder)
		},
	} {
		r := newReportingJob(t, "a")
		r.run(100)
		fail(r)
		r.run(300)
		if got := r.lose("a"); got.step < r.step-25 || !strings.HasSuffix(got.warning, "may be missing (no room)") {
			t.Errorf("%s: got %+v after %d steps, want a recent step and a warning", name, got, r.step)
		}
	}
}

func TestRestorePointsReturnOnceTheFolderGetsACopy(t *testing.T) {
	r := newReportingJob(t, "a")
	r.report = failing(workload.CopyFolder)
	r.run(30)
	expect.Equal(t, "the warning", r.job().PointWarning(), "the folder could not be copied with the newest checkpoint: no room")
	r.report = func(Upload, *UploadFinished) {}
	r.run(60)
	expect.Equal(t, "the warning", r.job().PointWarning(), "")
}

func TestAGangKeepsItsCheckpointIfThatGetsNoCopies(t *testing.T) {
	r := newReportingJob(t, "a", "b")
	r.run(100)
	r.report = failing(workload.CopyCheckpoint)
	r.run(100)
	if got := r.lose("b"); got.step != 200 || got.warning == "" {
		t.Errorf("got %+v, want step 200 and a warning", got)
	}
}

func TestAGangThatKeepsMissingItsPausesGetsItsCheckpointsCopied(t *testing.T) {
	r := newReportingJob(t, "a", "b")
	r.report = func(_ Upload, done *UploadFinished) {
		at := r.Wall.Add(time.Duration(done.Node[0]) * time.Second)
		done.Moment = workload.Moment{From: at, Until: at}
	}
	r.run(4)
	expect.Equal(t, "the first obstacle blames clocks", strings.Contains(r.CopyObstacle(r.job(), workload.CopyFolder), "clock"), false)
	r.run(int(pairTimeout.Seconds()))
	expect.Equal(t, "the warning blames clocks", strings.Contains(r.job().PointWarning(), "check their clocks"), true)
}

func TestTheQuietCopyKeepsItsCheckpoint(t *testing.T) {
	r := newReportingJob(t, "a")
	r.run(100)
	r.report = withinSave
	r.run(1000)
	first := r.lose("a")
	r.putNode(Node{ID: "a"})
	r.change(func(j *Job, a *Attempt) {
		a.Phase = workload.Exited
		a.Code = 1
		a.Reason = workload.Why(workload.CodeExit)
		a.Up = []bool{true}
		again := *a
		again.Number++
		a.FilesLost = "node a has lost them"
		j.Attempts = append(j.Attempts, again)
		j.FolderNodes = []workload.NodeID{"a"}
		j.CheckpointNodes = j.FolderNodes
	})
	second := r.restart()
	if first.step < 1000 || second.step < 75 || second.step > second.oldestFolder || second.oldestFolder > 100 {
		t.Errorf("got %+v and after two crashes %+v, want the newest point, and then the last one of the first 100 steps", first, second)
	}
}

func TestALostNodeCostsTheWorkSinceTheRestorePoint(t *testing.T) {
	r := newReportingJob(t, "a")
	r.pause = time.Second
	r.run(500)
	point := r.job().Copies.Safe[workload.CopyCheckpoint].Step
	_, restores := r.RestoreAge(*r.job(), r.At, r.Wall)
	expect.Equal(t, "it goes back while its node lives", restores, false)
	r.putNode(Node{ID: "a", Silent: true, Boot: "1", Fenced: "1"})
	age, _ := r.RestoreAge(*r.job(), r.At, r.Wall)
	expect.Equal(t, "the age", age, time.Duration(500-point)*time.Second)
	r.lose("a")
	expect.Equal(t, "the lost work", r.job().Lost.DeviceMillis, age.Milliseconds())
}

func TestOtherJobsCheckpointsWaitForNoFolder(t *testing.T) {
	for name, edit := range map[string]func(*reportingJob){
		"no folder":    func(r *reportingJob) { r.change(func(j *Job, _ *Attempt) { j.Folder = false }) },
		"an old agent": func(r *reportingJob) { r.putNode(Node{ID: "a", Agent: AgentVersion(Version16)}) },
	} {
		r := newReportingJob(t, "a")
		edit(r)
		r.run(2)
		_, safe := r.job().Copies.Of(workload.CopyCheckpoint)
		expect.Equal(t, name+": the first checkpoint is safe", safe, true)
	}
}

func TestAnOldAgentDoesNotCopyAJobThatForbidsPauses(t *testing.T) {
	c := newCopyingJob(t, "a")
	j := c.Jobs.At(1)
	j.Spec.Checkpoint.NoPause = true
	_, due := c.DueCopy(&j, c.Wall)
	expect.Equal(t, "a copy is due", due, true)
	c.putNode(Node{ID: "a", Agent: AgentVersion(Version16)})
	_, due = c.DueCopy(&j, c.Wall)
	expect.Equal(t, "a copy is due on an old agent", due, false)
	expect.Equal(t, "why", c.WhyUnsafe(&j), "copies of a running job need upgraded servers and agents")
}

func TestRepeatedWorkIsBookedForEachAttemptSinceTheRestorePoint(t *testing.T) {
	const price = workload.Rate(2e6)
	attempt := func(epoch workload.Epoch, started, saved workload.Instant, lost *Lost) Attempt {
		return Attempt{Epoch: epoch, Devices: []workload.DeviceID{"a/0", "a/1"}, Started: started * oneHour, Lost: lost, EndPrice: new(price),
			Saves: []Save{{Node: "a", Step: 1, At: saved * oneHour}}}
	}
	gpuHours := func(n int64, attempts int) *Lost {
		return &Lost{DeviceMillis: n * oneHour, Money: workload.Money(n) * 2e6, Attempts: attempts}
	}
	j := Job{Phase: workload.Failed, Gone: []workload.Epoch{4}, Lost: *gpuHours(1, 1),
		Copies:   &Copies{Safe: map[workload.CopyKind]Copy{workload.CopyCheckpoint: {SavedAt: 2 * oneHour}}},
		Attempts: []Attempt{attempt(1, 1, 2, nil), attempt(2, 1, 3, gpuHours(1, 0)), attempt(3, 4, 6, nil), attempt(4, 7, 8, nil), attempt(5, 0, 9, nil)}}
	c := founded(t)
	c.s.KeepSheet()
	c.s.bookRepeatedWork(&j)
	var got []*Lost
	for _, a := range j.Attempts {
		got = append(got, a.Lost)
	}
	expect.Equal(t, "at the point, across it, after it, given up before, and never started", got, []*Lost{nil, gpuHours(3, 0), gpuHours(4, 0), nil, nil})
	expect.Equal(t, "the job's", j.Lost, *gpuHours(7, 2))
	booked := sumOfUse(c.s.TakeSheet(), workload.Training)
	expect.Equal(t, "the ledger's", Lost{DeviceMillis: booked.Lost, Money: booked.LostMoney}, *gpuHours(6, 0))
}

func TestAStepBackTakesAWholeQuietPointOrElseSingleCopies(t *testing.T) {
	type copies = map[workload.CopyKind]Copy
	const (
		folder = workload.CopyFolder
		step   = workload.CopyCheckpoint
		dir    = workload.CopyDirectory
	)
	newer, paired, older, olderPaired := Copy{At: 2}, Copy{At: 2, Paired: true}, Copy{At: 1}, Copy{At: 1, Paired: true}
	for name, tc := range map[string]struct{ quiet, want copies }{
		"a point with a step":      {copies{folder: older, step: olderPaired}, copies{folder: older, step: olderPaired}},
		"a point with a directory": {copies{folder: older, dir: olderPaired}, copies{folder: older, dir: olderPaired}},
		"only a folder":            {copies{folder: older}, copies{folder: older, step: newer, dir: newer}},
		"only a directory":         {copies{dir: olderPaired}, copies{folder: newer, step: paired, dir: olderPaired}},
	} {
		c := Copies{Safe: copies{folder: newer, step: paired, dir: paired}, Quiet: tc.quiet}
		c.stepBack()
		expect.Equal(t, name, c, Copies{Safe: tc.want})
	}
}

func TestAFolderCoversTheCheckpointsOfAttemptsThatHadEnded(t *testing.T) {
	for _, tc := range []struct {
		attempt       int
		running, want bool
	}{{1, false, false}, {2, true, false}, {2, false, true}, {3, true, true}} {
		r := newReportingJob(t, "a")
		j := r.job()
		j.Copies = &Copies{Safe: map[workload.CopyKind]Copy{workload.CopyFolder: {CopyPoint: CopyPoint{Attempt: tc.attempt}, Running: tc.running}}}
		r.beginPoint(j, Copy{Kind: workload.CopyCheckpoint, CopyPoint: CopyPoint{Attempt: 2}})
		expect.Equal(t, fmt.Sprint(tc, ": a checkpoint of attempt 2 is safe and paired, or waits"),
			[]bool{j.Copies.Safe[workload.CopyCheckpoint].Paired, j.Copies.AwaitsFolder()}, []bool{tc.want, !tc.want})
	}
}

func TestAFailingUploadAffectsOnlyItsOwnKindOfCopy(t *testing.T) {
	fail := func(r *reportingJob, upload uint64) {
		r.recordCache(CacheReported{"a", workload.CacheReport{Faults: []workload.TransferFault{{Dir: r.upload().Dir, Upload: upload, Text: "no room"}}}})
	}
	r := newReportingJob(t, "a")
	r.run(100)
	for r.upload().Copy.Kind != workload.CopyCheckpoint && r.step < 200 {
		r.run(1)
	}
	want := r.job().Copies.Pairing
	fail(r, r.upload().Upload-1)
	expect.Equal(t, "after a fault of an earlier upload", r.job().Copies.Pairing, want)
	fail(r, r.upload().Upload)
	want.StepMissed = true
	expect.Equal(t, "after that of a checkpoint", r.job().Copies.Pairing, want)

	r.runUntilUnpaired()
	fail(r, r.upload().Upload)
	expect.Equal(t, "after that of the folder", r.job().Copies.Pairing, Pairing{FolderFault: "no room", NextPoint: r.job().Copies.NextPoint})
}

func TestTheAgeOfARestorePointIsThatOfTheCopyWhichTheJobWouldUse(t *testing.T) {
	type copies = map[workload.CopyKind]Copy
	const (
		folder = workload.CopyFolder
		step   = workload.CopyCheckpoint
		dir    = workload.CopyDirectory
	)
	ago := func(minutes int64) Copy { return Copy{At: epochOfTests - workload.Instant(minutes*oneMinute)} }
	for name, tc := range map[string]struct {
		safe   copies
		missed bool
		want   time.Duration
	}{
		"only a folder":              {copies{folder: ago(1)}, false, time.Minute},
		"a directory":                {copies{folder: ago(1), dir: ago(2)}, false, 2 * time.Minute},
		"a step":                     {copies{folder: ago(1), dir: ago(2), step: ago(3)}, false, 3 * time.Minute},
		"a step that fell behind":    {copies{folder: ago(1), dir: ago(2), step: ago(3)}, true, 2 * time.Minute},
		"a missed step, still newer": {copies{folder: ago(1), dir: ago(4), step: ago(3)}, true, 3 * time.Minute},
	} {
		r := newReportingJob(t, "a")
		r.change(func(j *Job, _ *Attempt) { j.Copies = &Copies{Safe: tc.safe, Pairing: Pairing{StepMissed: tc.missed}} })
		r.putNode(Node{ID: "a", Silent: true, Boot: "1", Fenced: "1"})
		age, restores := r.RestoreAge(*r.job(), 0, epochOfTests)
		expect.Equal(t, name, []any{age, restores}, []any{tc.want, true})
	}
}

func TestBeforeRestorePointsEachWholeCopyIsSafeAtOnce(t *testing.T) {
	r := newReportingJob(t, "a")
	r.Schema = Version16
	r.pause = time.Second
	r.report = failing(workload.CopyFolder)
	r.run(10)
	step, hasStep := r.job().Copies.Of(workload.CopyCheckpoint)
	_, hasFolder := r.job().Copies.Of(workload.CopyFolder)
	expect.Equal(t, "a safe step, its time, a safe folder, and the pairing", []any{hasStep, step.SavedAt, hasFolder, r.job().Copies.Pairing},
		[]any{true, workload.Instant(0), false, Pairing{}})
}

func TestAStartWithoutItsFilesDropsTheCheckpointsThatWaitForTheFolder(t *testing.T) {
	r := newReportingJob(t, "a")
	r.runUntilUnpaired()
	before := r.job().Copies
	r.noteLostFiles(WorkloadEvent{Job: 1, Attempt: 1, Cause: workload.CauseFilesLost, Note: "a new disk"})
	expect.Equal(t, "they wait: now, and in an earlier view", []bool{r.job().Copies.AwaitsFolder(), before.AwaitsFolder()}, []bool{false, true})
}
