package state

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnIdleJobIsWarnedBeforeItIsStopped(t *testing.T) {
	for onIdle, want := range map[string]workload.Phase{"": workload.Cancelled, workload.IdleHold: workload.Active} {
		c := founded(t)
		job := c.running(onA, func(s *workload.Spec) { s.Limits.Idle, s.Limits.OnIdle = time.Hour, onIdle })
		idle := func(i Idleness) Command { return Command{Steer: &JobSteered{Job: job, Idle: &i}} }
		warn, busy, over := idle(Idleness{Attempt: 1, Until: c.at}), idle(Idleness{Attempt: 1}), idle(Idleness{Attempt: 1, Over: true})
		c.refuses("concurrently", idle(Idleness{Attempt: 2}))
		c.do(warn)
		expect.Equal(t, "warned", c.s.Jobs.At(job).Reason.Code, workload.CodeIdle)
		c.do(busy)
		c.refuses("concurrently", over)
		c.replans(Command{Steer: &JobSteered{Job: job, Suspend: true}}, "a")
		expect.Equal(t, "suspended", c.s.Jobs.At(job).Reason.Code, workload.CodeSuspended)
		c.refuses("concurrently", warn)
		c.replans(Command{Steer: &JobSteered{Job: job, Resume: true}}, "a")
		expect.Equal(t, "resumed", c.s.Jobs.At(job).Reason.Code, workload.CodeJob)
		c.do(warn)
		c.replans(over, "a")
		c.expect(job, want, workload.Stopping)
		c.refuses("concurrently", warn)
		expect.Equal(t, "held", c.s.Jobs.At(job).Held, onIdle == workload.IdleHold)
		expect.Equal(t, "audit", []string{warn.Steer.Action(), busy.Steer.Action(), over.Steer.Action()}, []string{"found idle", "found busy", "stopped idle"})
	}
}

func TestAHoldOutlastsItsJobsEnd(t *testing.T) {
	c := founded(t)
	job := c.running(onA)
	c.do(Command{Steer: &JobSteered{Job: job, Suspend: true}})
	c.pass(1000)
	c.do(Command{Steer: &JobSteered{Job: job, Requeue: true, Hold: true, Rank: RankLead}})
	expect.Equal(t, "paused", c.newest(job).Paused, 1000)
	c.replans(Command{Cancel: &JobCancelled{Job: job}}, "a")
	c.freed("a/0")
	c.refuses("a lead of tenant", Command{Steer: &JobSteered{Job: job, Requeue: true, Ended: true}})
	c.refuses("has already", Command{Steer: &JobSteered{Job: job, Requeue: true, Rank: RankLead}})
	c.do(Command{Steer: &JobSteered{Job: job, Requeue: true, Ended: true, Hold: true}})
	expect.Equal(t, "phase", c.s.Jobs.At(job).Phase, workload.Held)
}

func TestAReservationFixesItsTerms(t *testing.T) {
	c := founded(t)
	job := c.submit("j", 1)
	expect.Equal(t, "reserved before", c.s.ReservedSince(job), false)
	c.s.Jobs.Ref(job).Reserved = onA
	expect.Equal(t, "reserved", c.s.ReservedSince(job), true)
	for _, edit := range []func(*workload.Spec){
		ofRed, func(s *workload.Spec) { s.NotBefore = c.at }, func(s *workload.Spec) { s.Limits.Time = time.Hour },
		func(s *workload.Spec) { s.Value.Bid = 1 }, func(s *workload.Spec) { s.Gang.GPUs = 2 },
	} {
		c.refuses("has a reservation", c.changeOf(job, edit))
	}
	c.do(c.changeOf(job, manyAttempts))
}

func (c *cluster) changeOf(job workload.JobID, edit func(*workload.Spec)) Command {
	j := c.s.Jobs.At(job)
	edit(&j.Spec)
	return Command{Changed: &JobChanged{Job: job, Spec: j.Spec, Over: j.Changes}}
}

func TestTimeBeforeAJobsBeginIsNoWait(t *testing.T) {
	c := founded(t, `{kind: Tenant, name: red}`, `{kind: Tenant, name: blue}`)
	job := c.submit("j", 1, func(s *workload.Spec) { s.NotBefore = c.at + workload.HourMillis })
	c.pass(1000)
	c.do(Command{Plan: &Plan{Waits: []Wait{{Job: job, Reason: workload.Why(workload.CodePrice)}}}})
	expect.Equal(t, "reason since", c.s.Jobs.At(job).Since, c.at)
	c.do(c.changeOf(job, func(s *workload.Spec) { s.NotBefore = 0 }))
	expect.Equal(t, "queued", c.s.Jobs.At(job).Queued, c.at)
	expect.Equal(t, "reason", c.s.Jobs.At(job).Reason.Code, workload.CodeNew)
}

func TestAGangWaitsForItsTurnOfTheRamp(t *testing.T) {
	c := founded(t, `{kind: Site, name: north, zone: UTC, power: {cap: 9kW}}`)
	c.s.Policy.Site("north").Power.Ramp = 1000
	c.refuses("no job has waited", Command{Turns: &RampStarts{Site: "north"}})
	c.replans(Command{Plan: &Plan{Moves: []Move{c.mine("c/0")}}}, "c")
	job := c.submit("j", 2)
	c.start(job, onAB...)
	c.freed(onAB...)
	waiting := []workload.AttemptID{{Job: job, Attempt: 1}}
	expect.Equal(t, "line", c.s.Lines["north"], RampQueue{Waiting: waiting, Since: c.at})
	expect.Equal(t, "reason", c.s.Jobs.At(job).Reason.Code, workload.CodeRamp)
	c.replans(Command{Turns: &RampStarts{Site: "north", Rest: 7}}, "c")
	c.expect(job, workload.Active, workload.Reserved)
	c.replans(Command{Turns: &RampStarts{Site: "north", Start: waiting, Paid: 5, Rest: 7}}, "a", "b")
	c.expect(job, workload.Active, workload.Starting)
	expect.Equal(t, "line afterwards", c.s.Lines["north"], RampQueue{Since: c.at, Paid: 5, Rest: 7})
	expect.Equal(t, "reason afterwards", c.s.Jobs.At(job).Reason.Code, workload.CodeJob)
}

func TestAJobThatOthersWaitForIsNotForgotten(t *testing.T) {
	c := founded(t, `{kind: Cluster, name: default}`)
	first := c.submit("first", 1)
	second := c.submit("second", 1, waitsFor(first, workload.OnEnd))
	c.submit("third", 1, waitsFor(second, workload.OnEnd))
	c.do(Command{Steer: &JobSteered{Job: second, Hold: true}})
	expect.Equal(t, "needed", c.s.neededJobs(), map[string]bool{"1": true, "2": true})
}

func TestAPlanCannotBookNegativeWorkOrADeviceTwice(t *testing.T) {
	c := founded(t)
	for _, work := range []Work{{Watts: -1}, {Hash: -1}, {Rate: -1}} {
		move := c.mine("a/0")
		move.Work = work
		expect.Equal(t, fmt.Sprint(work), len(c.try(Command{Plan: &Plan{Moves: []Move{move}}}).Refused), 1)
	}
	r := c.try(Command{Plan: &Plan{Moves: []Move{c.mine("a/0"), c.mine("a/0")}, Baseline: &ledger.Baseline{Gain: 3}}})
	expect.Equal(t, "refused and done", [2]int{len(r.Refused), c.s.Plan.Moves}, [2]int{1, 1})
	expect.Equal(t, "baseline", c.s.Book.Base.Gain, 3)
}

func TestAnEndedJobIsRequeuedLikeANewOne(t *testing.T) {
	c := founded(t)
	job := c.submit("j", 6, waitsFor(c.submit("j", 1), workload.OnEnd))
	requeue := JobSteered{Job: job, Requeue: true, Ended: true}
	c.cancel(job)
	c.steer(requeue)
	expect.Equal(t, "it waits again", c.phases(job), "w")
	c.cancel(job)
	requeue.Hold = true
	c.steer(requeue)
	expect.Equal(t, "with a hold", c.phases(job), "h")
	c.cancel(job)
	c.refuses("has already", Command{Steer: &JobSteered{Job: job, Hold: true, Ended: true}})
	c.silence("a")
	c.do(Command{Remove: &NodeRemoved{Node: "a"}})
	c.refuses("needs 6 GPUs", Command{Steer: &requeue})
}
