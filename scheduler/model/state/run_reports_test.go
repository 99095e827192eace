package state

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// restored is a cluster of the nodes a, b and c, a day after the backup from which it was restored.
type restored struct {
	*cluster
	later workload.Epoch // It is an epoch that the backup lacks.
}

func restore(c *cluster) restored {
	r := restored{c, workload.Epoch(c.s.Index + 10)}
	c.pass(24 * workload.HourMillis)
	c.s.Revive(c.at, 0)
	return r
}

func (r restored) apply(cmd Command) {
	r.t.Helper()
	cmd.Wall = r.at
	expect.NoError(r.t, r.applyUnchecked(cmd).Err())
	r.check()
}

// returns registers a node whose record of runs is complete.
func (r restored) returns(node string, runs ...JobRun) {
	r.t.Helper()
	reg := registration(node, 2)
	reg.RunsFrom = 1
	reg.Runs = runs
	r.apply(Command{Node: reg})
}

func (r restored) doubt(job workload.JobID) string { return r.s.WhyUnconfirmed(r.s.Jobs.Ref(job)) }

// ran is a run that began two hours ago and ended one hour ago.
func ran(job workload.JobID, attempt int, epoch workload.Epoch, gang []workload.DeviceID, end WorkloadEvent) JobRun {
	return JobRun{Job: job, Attempt: attempt, Epoch: epoch, Gang: gang, End: &end, StartedAgo: 2 * workload.HourMillis, EndedAgo: workload.HourMillis}
}

var (
	exitedWell  = WorkloadEvent{Kind: EventExited, Cause: causeSelf}
	exitedBadly = WorkloadEvent{Kind: EventExited, Cause: causeSelf, Code: 1}
	wasStopped  = WorkloadEvent{Kind: EventStopped, Cause: causeOrder}
	onB         = []workload.DeviceID{"b/0"}
)

func twoAttempts(s *workload.Spec) { s.Limits.Attempts = 2 }

func TestAReportedEndDecidesTheJob(t *testing.T) {
	for name, c := range map[string]struct {
		end      WorkloadEvent
		failures int
		stop     workload.Code
		want     workload.Phase
		doubt    string
	}{
		"success":                {end: exitedWell, want: workload.Succeeded},
		"a first failure":        {end: exitedBadly, want: workload.Queued},
		"the last failure":       {end: exitedBadly, failures: 1, want: workload.Failed},
		"exit 0 on a signal":     {end: wasStopped, want: workload.Queued},
		"exit 0 at a lease":      {end: WorkloadEvent{Kind: EventStopped, Cause: "lease"}, want: workload.Queued},
		"a reboot":               {end: WorkloadEvent{Kind: EventExited, Cause: causeReboot, Code: 137}, failures: 1, want: workload.Queued},
		"complete during a stop": {end: WorkloadEvent{Kind: EventStopped, Cause: causeOrder, Told: &Told{Finished: true}}, want: workload.Succeeded},
		"the time limit":         {end: wasStopped, stop: workload.CodeTimeLimit, want: workload.Failed},
		"cancelled":              {end: wasStopped, stop: workload.CodeCancelled, want: workload.Queued, doubt: "it was cancelled after the backup"},
	} {
		t.Run(name, func(t *testing.T) {
			before := founded(t)
			job := before.running(onA, twoAttempts)
			r := restore(before)
			run := ran(job, 3, r.later, onB, c.end)
			run.Failures = c.failures
			run.Stop = c.stop
			r.returns("b", run)
			r.returns("a")
			r.returns("c")
			r.returns("b", run)
			j := r.s.Jobs.At(job)
			expect.Equal(t, "phase", j.Phase, c.want)
			expect.Equal(t, "doubt", r.doubt(job), c.doubt)
			expect.Equal(t, "the folder's nodes", j.FolderNodes, []workload.NodeID{"b"})
			expect.Equal(t, "run time", r.newest(job).Ran, workload.HourMillis)
		})
	}
}

func TestAGangSucceedsWhenItsLastNodeReturns(t *testing.T) {
	c := founded(t)
	job := c.running(onAB)
	next := c.submit("next", 1, func(s *workload.Spec) { s.After = []workload.After{{Job: job.String(), On: workload.OnSuccess}} })
	run := ran(job, 1, c.newest(job).Epoch, onAB, exitedWell)
	r := restore(c)
	r.returns("a", run)
	r.expect(job, workload.Active, workload.Stopping)
	r.apply(Command{Lost: &AttemptLost{Job: job, Attempt: 1}})
	expect.Equal(t, "doubt", r.doubt(job), "it ran on node b, which is offline")
	r.apply(Command{Steer: &JobSteered{Job: job, Hold: true}})
	r.returns("b", run)
	r.expect(job, workload.Succeeded, workload.Exited)
	expect.Equal(t, "the next job", r.s.Jobs.At(next).Phase, workload.Queued)
}

func TestAnAttemptFromAfterTheBackupIsFenced(t *testing.T) {
	c := founded(t)
	job := c.submit("j", 2)
	r := restore(c)
	r.returns("a", JobRun{Job: job, Attempt: 1, Epoch: r.later, Gang: onAB})
	expect.Equal(t, "doubt", r.doubt(job), "")
	r.apply(Command{Events: &WorkloadsReported{Node: "a", Events: []WorkloadEvent{r.event(EventStopped, "a/0", r.rank(job))}}})
	r.expect(job, workload.Active, workload.Stopping)
	r.apply(Command{Lost: &AttemptLost{Job: job, Attempt: 1}})
	r.expect(job, workload.Queued, workload.Lost)
}

func TestTheNewestRunCountsInAnyOrder(t *testing.T) {
	for _, order := range [][]string{{"a", "b"}, {"b", "a"}} {
		c := founded(t)
		job := c.submit("requeued", 1, func(s *workload.Spec) { s.Limits.Attempts = 1 })
		r := restore(c)
		runs := map[string]JobRun{"a": ran(job, 1, r.later, onA, exitedBadly), "b": ran(job, 2, r.later+1, onB, exitedWell)}
		for _, node := range order {
			r.returns(node, runs[node])
		}
		r.expect(job, workload.Succeeded, workload.Exited)
	}
}

func TestANodeWithoutARecordLeavesJobsUnconfirmed(t *testing.T) {
	const want = "it may have run on node c, which has no record of that time"
	c := founded(t)
	job := c.submit("j", 1)
	r := restore(c)
	for range 2 { // The second backup is taken during the first restore's freeze.
		r.returns("a")
		r.returns("b")
		expect.Equal(t, "offline", r.doubt(job), "it may have run on node c, which is offline")
		reg := registration("c", 2)
		r.apply(Command{Node: reg})
		expect.Equal(t, "an old agent", r.doubt(job), want)
		reg.RunsFrom = r.later
		r.apply(Command{Node: reg})
		expect.Equal(t, "a new disk", r.doubt(job), want)
		restore(c)
	}
}

func TestABackupOfAnEarlierReleaseIsRestoredAsBefore(t *testing.T) {
	c := newCluster(t)
	c.do(Command{Raise: &SchemaRaised{To: Version16}})
	c.register("a", 2)
	job := c.running(onA)
	r := restore(c)
	expect.Equal(t, "reports", r.s.Jobs.At(job).Reports, nil)
	expect.Equal(t, "unreported nodes", r.s.Unreported, Unreported{})
	expect.Equal(t, "doubt", r.doubt(job), "the backup is of an earlier release, whose nodes report no runs")
}

// The books get the time since the backup from the nodes' reports of work, and never from an attempt.
func TestReportedRunsBookNothing(t *testing.T) {
	var books []string
	for _, reports := range []bool{false, true} {
		c := founded(t)
		job := c.submit("j", 1, func(s *workload.Spec) { s.Value.Bid = 1_000_000 })
		r := restore(c)
		var runs []JobRun
		if reports {
			runs = append(runs, ran(job, 1, r.later, onA, exitedWell))
		}
		r.returns("a", runs...)
		books = append(books, asJSON(t, []any{r.s.Book, r.s.Statements}))
	}
	expect.Equal(t, "the books", books[1], books[0])
}

func TestAReportedRunKeepsItsOwnTimesAndItsNumber(t *testing.T) {
	c := founded(t)
	job := c.running(onA)
	r := restore(c)
	r.returns("b", ran(job, 1, r.later, onB, exitedWell)) // An earlier restore of the same backup has used the number again.
	j, a := r.job(job), r.newest(job)
	began, ended := r.at-2*oneHour, r.at-oneHour
	expect.Equal(t, "created, started and ended, and the job's end", []workload.Instant{a.Created, a.Started, a.Ended, j.Ended},
		[]workload.Instant{began, began, ended, ended})
	expect.Equal(t, "attempts", len(j.Attempts), 1)
}

func TestAJobThatWaitedInTheBackupFollowsItsReportedRun(t *testing.T) {
	for name, tc := range map[string]struct {
		firstEnds func(restored, workload.JobID)
		end       WorkloadEvent
		want      workload.Phase
	}{
		"it succeeded":                   {func(restored, workload.JobID) {}, exitedWell, workload.Succeeded},
		"it was stopped":                 {func(restored, workload.JobID) {}, wasStopped, workload.Waiting},
		"its dependency seemed hopeless": {func(r restored, id workload.JobID) { r.apply(cancelMember(r.job(id))) }, exitedWell, workload.Succeeded},
	} {
		c := founded(t)
		first := c.submit("first", 1)
		next := c.submit("next", 1, waitsFor(first, workload.OnSuccess))
		r := restore(c)
		tc.firstEnds(r, first)
		r.returns("a", ran(next, 1, r.later, onA, tc.end))
		expect.Equal(t, name, r.job(next).Phase, tc.want)
	}
}

func TestWhichRunsAreNewsAfterARestore(t *testing.T) {
	c := founded(t)
	gang, cancelled, ended := c.running(onAB), c.submit("cancelled", 1), c.submit("ended", 1)
	c.cancel(ended)
	replica, epoch := c.serveAs("ann"), c.newest(gang).Epoch
	r := restore(c)
	r.apply(cancelMember(r.job(cancelled)))
	r.returns("a", ran(gang, 1, epoch, onAB, exitedWell))
	for name, tc := range map[string]struct {
		node  workload.NodeID
		job   workload.JobID
		epoch workload.Epoch
		want  bool
	}{
		"an end that is missing":      {"b", gang, epoch, true},
		"an end that is known":        {"a", gang, epoch, false},
		"a later attempt":             {"a", gang, epoch + 1, true},
		"an earlier attempt":          {"a", gang, epoch - 1, false},
		"cancelled since the restore": {"a", cancelled, r.later, false},
		"no epoch":                    {"a", cancelled, 0, false},
		"ended in the backup":         {"a", ended, r.later, false},
		"a replica":                   {"a", replica, r.later, false},
		"an unknown job":              {"a", 99, r.later, false},
	} {
		expect.Equal(t, name, r.s.AwaitsRun(tc.node, tc.job, tc.epoch), tc.want)
	}
}

func TestAnAdoptedGangWaitsOnlyForRanksThatMayStillRun(t *testing.T) {
	c := founded(t)
	job := c.submit("j", 4)
	r := restore(c)
	r.returns("b")
	r.returns("a")
	r.returns("a", JobRun{Job: job, Attempt: 1, Epoch: r.later, Gang: []workload.DeviceID{"a/0", "b/0", "c/0", "unknown/0"}})
	expect.Equal(t, "gone: on the reporter, an idle node, an offline one and an unknown one", r.newest(job).Done, []bool{false, true, false, true})
}

func TestANewerRunHasDisplacedAnOlderOneOnItsDevice(t *testing.T) {
	c := founded(t)
	older, newer := c.submit("older", 2), c.submit("newer", 1)
	r := restore(c)
	r.returns("b", JobRun{Job: newer, Attempt: 1, Epoch: r.later + 1, Gang: onB})
	r.apply(Command{Silent: &NodesSilent{Nodes: []workload.NodeID{"b"}}})
	r.returns("a", JobRun{Job: older, Attempt: 1, Epoch: r.later, Gang: onAB})
	expect.Equal(t, "the older one's ranks have gone", r.newest(older).Done, []bool{false, true})
	expect.Equal(t, "the job that b/0 waits for", r.device("b/0").Leaving, newer)
}

func TestARankThatFailsAfterTheLossOfAPeerIsNotAtFault(t *testing.T) {
	for peerEndedAgo, want := range map[workload.Instant]int{oneHour + 1: 0, oneHour - 1: 1} {
		c := founded(t)
		job := c.running(onAB, twoAttempts)
		epoch := c.newest(job).Epoch
		peer := ran(job, 1, epoch, onAB, WorkloadEvent{Kind: EventStopped, Cause: "lease"})
		peer.EndedAgo = peerEndedAgo
		r := restore(c)
		r.returns("a", ran(job, 1, epoch, onAB, exitedBadly))
		r.returns("b", peer)
		expect.Equal(t, fmt.Sprint("failures with a peer lost ", peerEndedAgo, " ms ago"), r.job(job).Failures, want)
	}
}

func TestReportsCountOnlyUntilTheNextStartAndLeaveEarlierViewsAlone(t *testing.T) {
	c := founded(t)
	job := c.submit("j", 1)
	r := restore(c)
	r.returns("a", JobRun{Job: job, Attempt: 1, Epoch: r.later, Gang: onA, StartedAgo: oneHour})
	expect.Equal(t, "the job's start", r.job(job).Started, r.at-oneHour)
	before := r.s.View()
	r.apply(reporting(r.event(EventStopped, "a/0", r.rank(job))))
	expect.Equal(t, "ends: in an earlier view, and now", []int{len(before.Jobs.At(job).Reports.Ends), len(r.job(job).Reports.Ends)}, []int{0, 1})
	expect.Equal(t, "the doubt about a run that was seen", r.doubt(job), "")

	r = restore(c)
	expect.Equal(t, "the doubt after a second restore", r.doubt(job), "it may have run on node a, which is offline")
	r.returns("a")
	r.apply(Command{Plan: &Plan{Basis: r.s.Index, Starts: []Start{{Job: job, Devices: r.seats("a/0")}}}})
	expect.Equal(t, "reports after the next start", r.job(job).Reports, nil)
}
