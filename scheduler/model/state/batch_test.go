package state

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// batchOf drafts one member for each job. The draft must accept them all.
func batchOf(t testing.TB, s *State, ids []workload.JobID, member func(Job) Command) *JobBatch {
	t.Helper()
	d := NewDraft(s.View(), "ann")
	for _, id := range ids {
		expect.NoError(t, d.Add(id, member(d.View.Jobs.At(id)), false))
	}
	return &d.Batch
}

func lowerMember(j Job) Command {
	spec := j.WholeSpec()
	spec.Value.Priority = workload.Low
	return Command{Changed: &JobChanged{Job: j.ID, Over: j.Changes, Spec: spec}}
}

func holdMember(j Job) Command   { return Command{Steer: &JobSteered{Job: j.ID, Hold: true}} }
func cancelMember(j Job) Command { return Command{Cancel: &JobCancelled{Job: j.ID, By: "ann"}} }
func reviveMember(j Job) Command {
	return Command{Steer: &JobSteered{Job: j.ID, Requeue: true, Ended: true}}
}

func TestABatchGoesOnAfterARefusedMember(t *testing.T) {
	c := newest(t, "n1")
	ids := []workload.JobID{c.submit("a", 1), c.submit("b", 1), c.submit("c", 1), c.submit("d", 1)}
	batch := Command{Request: "lower", Batch: batchOf(t, c.s, ids, lowerMember)}
	c.do(Command{Cancel: &JobCancelled{Job: ids[0], Others: ids[2:3]}})
	first := c.try(batch)
	for i, want := range []string{"job 1 has already cancelled", "<nil>", "job 3 has already cancelled", "<nil>"} {
		expect.Equal(t, fmt.Sprint("the refusal of member ", i), fmt.Sprint(first.Members.Of(i, ids[i])), want)
		expect.Equal(t, fmt.Sprint("whether member ", i, " has changed"), c.job(ids[i]).Spec.Value.Priority == workload.Low, want == "<nil>")
	}
	expect.Equal(t, "the distinct changes", len(batch.Batch.Changes), 1)
	expect.Equal(t, "the distinct reasons", len(first.Members.Reasons), 1)

	again := c.try(batch)
	expect.Equal(t, "the refusals of a repeat", asJSON(t, again.Members), asJSON(t, first.Members))
	expect.Equal(t, "the changes of job 2 after a repeat", c.job(ids[1]).Changes, 1)
}

func TestAMemberFailsWithThePreviousOneThatItNeeds(t *testing.T) {
	c := newest(t, "n1")
	id := c.submit("a", 1)
	d := NewDraft(c.s.View(), "ann")
	expect.NoError(t, d.Add(id, lowerMember(c.job(id)), false))
	expect.NoError(t, d.Add(id, holdMember(c.job(id)), true))
	c.do(lowerMember(c.job(id)))
	r := c.try(Command{Batch: &d.Batch})
	expect.Equal(t, "the hold's refusal", fmt.Sprint(r.Members.Of(1, id)), "job 1 was modified concurrently")
	expect.Equal(t, "the phase", c.job(id).Phase, workload.Queued)
}

func TestABatchSettlesDependentsAfterItsLastMember(t *testing.T) {
	c := newest(t, "n1")
	first := c.submit("first", 1)
	onEnd := func(s *workload.Spec) { s.After = []workload.After{{Job: first.String(), On: workload.OnEnd}} }
	next := c.submit("next", 1, onEnd)
	d := NewDraft(c.s.View(), "ann")
	expect.NoError(t, d.Add(next, cancelMember(c.job(next)), false))
	expect.NoError(t, d.Add(next, reviveMember(c.job(next)), false))
	c.do(Command{Batch: &d.Batch})
	expect.Equal(t, "the waiting jobs after a cancellation and a requeue", c.s.Waiting, []workload.JobID{next})
	c.do(Command{Batch: batchOf(t, c.s, []workload.JobID{first}, cancelMember)})
	expect.Equal(t, "the dependent job's phase", c.job(next).Phase, workload.Queued)
}

func TestTheDocumentsOfOneBatchCountApart(t *testing.T) {
	c := newest(t, "n1")
	ids := []workload.JobID{c.submit("a", 1), c.submit("b", 1)}
	c.do(Command{Batch: batchOf(t, c.s, ids, func(j Job) Command {
		j.Spec.Run.Env = map[string]string{"OWN": j.ID.String()}
		return Command{Changed: &JobChanged{Job: j.ID, Spec: j.Spec, MaxDocuments: 1 << 20}}
	})})
	expect.Equal(t, "the tenant's documents", len(c.s.documentsOf(workload.DefaultTenant)), 2)
}

func TestEachRevivedScriptOfABatchGetsItsOwnKey(t *testing.T) {
	c := newest(t, "n1")
	ids := []workload.JobID{c.submit("a", 1), c.submit("b", 1)}
	c.do(Command{Batch: batchOf(t, c.s, ids, cancelMember)})
	b := batchOf(t, c.s, ids, func(j Job) Command {
		return Command{Steer: &JobSteered{Job: j.ID, Requeue: true, Key: "random" + j.ID.String()}}
	})
	c.do(Command{Batch: b})
	if x, y := c.job(ids[0]).Key, c.job(ids[1]).Key; x == "" || x == y || len(b.Changes) != 1 {
		t.Errorf("got the keys %q and %q from %d changes, want two keys from one change", x, y, len(b.Changes))
	}
}

func TestAMalformedBatchChangesNothing(t *testing.T) {
	c := newest(t, "n1")
	id := c.submit("a", 1)
	changes := []JobChange{{Cancel: &JobCancelled{}}}
	unknownReason := MemberRefusals{Picks: []byte{0, 1}}
	for name, b := range map[string]*JobBatch{
		"too few picks":     {Jobs: []workload.JobID{id, id}, Changes: changes, Picks: []int{0}},
		"an unknown change": {Jobs: []workload.JobID{id, id}, Changes: changes, Picks: []int{0, 1}},
		"an unknown reason": {Jobs: []workload.JobID{id, id}, Changes: changes, Picks: []int{0, 0}, Refused: unknownReason},
	} {
		expect.Equal(t, name, c.try(Command{Batch: b}).Kind, workload.Invalid)
		expect.Equal(t, "the phase after "+name, c.job(id).Phase, workload.Queued)
	}
}

func TestTheRefusalsOfABatchStaySmall(t *testing.T) {
	var refused MemberRefusals
	for i := range workload.MaxChanges {
		refused.add(i, 0, workload.Errorf(workload.Denied, "reason %x %s", i, strings.Repeat("x", i%500)))
	}
	const limit = 48 << 10
	if got := len(asJSON(t, refused)); got > limit {
		t.Errorf("got %d bytes for refusals that all differ, want at most %d", got, limit)
	}
	expect.Equal(t, "the kind of the last refusal", workload.KindOf(refused.Of(workload.MaxChanges-1, 0)), workload.Denied)
}

func TestTheProposersRefusalsReachTheResultAndChangeNothing(t *testing.T) {
	c := newest(t, "n1")
	refused, held := c.submit("refused", 1), c.submit("held", 1)
	d := NewDraft(c.s.View(), "ann")
	d.Refuse(refused, workload.Errorf(workload.Denied, "not yours"))
	expect.Equal(t, "the draft's answer to an unknown job", workload.KindOf(d.Add(99, holdMember(Job{ID: 99}), false)), workload.NotFound)
	expect.NoError(t, d.Add(held, holdMember(c.job(held)), false))
	r := c.do(Command{Actor: "ann", Batch: &d.Batch})
	expect.Equal(t, "refusals", fmt.Sprint(r.Members.Of(0, refused), ", ", r.Members.Of(1, held)), "not yours, <nil>")
	expect.Equal(t, "who holds the jobs", []string{c.job(refused).HeldBy, c.job(held).HeldBy}, []string{"", "ann"})
}

func TestTheLimitOnWaitingJobsHoldsForTheSumOfABatch(t *testing.T) {
	c := newest(t, "n1")
	c.submit("waiting", 1)
	ended := []workload.JobID{c.submit("a", 1), c.submit("b", 1), c.submit("c", 1), c.submit("d", 1)}
	c.do(Command{Batch: batchOf(t, c.s, ended, cancelMember)})
	c.submit("of another tenant", 1, ofRed, func(s *workload.Spec) { s.Name = "other" })
	d := NewDraft(c.s.View(), "ann")
	var fits []bool
	for _, id := range ended {
		fit := d.View.CheckWaiting(workload.DefaultTenant, 1, 3) == nil
		if fits = append(fits, fit); fit {
			expect.NoError(t, d.Add(id, reviveMember(c.job(id)), false))
		}
	}
	expect.Equal(t, "which jobs fit a limit of 3", fits, []bool{true, true, false, false})
}

func TestTheMembersOfABatchShareOneCheckOfTheBudget(t *testing.T) {
	for overtaken, want := range map[bool][]bool{false: {false, false}, true: {true, true}} {
		c := newest(t, "n1")
		ids := []workload.JobID{c.running([]workload.DeviceID{"n1/0"}), c.running([]workload.DeviceID{"n1/1"})}
		basis := c.s.Index
		batch := batchOf(t, c.s, ids, func(j Job) Command { return c.longer(j.ID, basis) })
		c.running([]workload.DeviceID{"n1/2"}, ofRed)
		if overtaken {
			c.running([]workload.DeviceID{"n1/3"})
		}
		r := c.do(Command{Batch: batch})
		expect.Equal(t, fmt.Sprint("refused, after another start of the tenant: ", overtaken), []bool{r.Members.Has(0), r.Members.Has(1)}, want)
	}
}

func TestABatchAndARemovalForgetEndedJobsBeyondTheLimit(t *testing.T) {
	for name, end := range map[string]func(*cluster, []workload.JobID) Command{
		"a batch": func(c *cluster, ids []workload.JobID) Command {
			return Command{Batch: batchOf(t, c.s, ids, cancelMember)}
		},
		"a removal": func(*cluster, []workload.JobID) Command {
			return Command{UserRemoved: &UserRemoved{User: "alex", CancelJobs: true}}
		},
	} {
		c := clusterWithAlex(t)
		c.s.Policy = config.NewSet(config.Document{Kind: config.KindCluster, Name: config.ClusterName, Cluster: &config.Cluster{KeepJobs: 2}})
		var ids []workload.JobID
		for range 20 {
			ids = append(ids, c.submitAs("alex"))
		}
		expect.Equal(t, "the user's jobs", c.s.BelongingsOf("alex").Jobs, ids)
		c.do(end(c, ids))
		expect.Equal(t, "jobs after "+name, c.s.Jobs.Len(), 2)
	}
}

func TestADraftKnowsWhatItsTenantsHaveSpent(t *testing.T) {
	c := founded(t, "{kind: Tenant, name: default, budget: 100 USD/month}")
	c.awaitFullHour()
	c.running(onA) // It pays 1 USD an hour.
	c.wait(2)
	expect.Equal(t, "spending", NewDraft(c.s.View(), "ann").View.Book.Spent, map[workload.TenantName]workload.Money{"default": 2e6})
}
