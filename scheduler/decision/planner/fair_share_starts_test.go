package planner

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// daysCharged returns the GPU days that count against the tenant and against the user of each waiting job.
func (w *world) daysCharged() (tenants, users []float64) {
	var members []member
	for _, k := range w.composed().queue.kins {
		members = append(members, k.members...)
	}
	slices.SortFunc(members, func(x, y member) int { return cmp.Compare(x.id, y.id) })
	for _, m := range members {
		tenants = append(tenants, float64(m.tenantUse)/float64(24*workload.HourMillis))
		users = append(users, float64(m.userUse)/float64(24*workload.HourMillis))
	}
	return tenants, users
}

func TestJobsThatFitTheFreeGPUsCountAgainstTheirUsersLaterJobs(t *testing.T) {
	for name, c := range map[string]struct {
		free   int
		widths []int // These are ann's jobs, and one of bob's follows.
		want   []float64
	}{
		"one free GPU":               {1, []int{1, 1}, []float64{0, 0, 0}},
		"two free GPUs":              {2, []int{1, 1, 1, 1, 1, 1}, []float64{0, 1, 2, 2, 2, 2, 0}},
		"a gang that just fits":      {2, []int{2, 1}, []float64{0, 2, 0}},
		"a gang that is too wide":    {2, []int{3, 1, 1}, []float64{0, 0, 1, 0}},
		"a gang that no longer fits": {3, []int{2, 2, 1, 1}, []float64{0, 2, 2, 3, 0}},
		"many jobs of two kinds":     {2, []int{2, 1, 1, 2, 2, 2, 1}, []float64{0, 2, 2, 2, 2, 2, 2, 0}},
	} {
		w := worldOfG1(t, c.free+1)
		w.submitAs("eve", 1, 1)
		w.run()
		for _, width := range c.widths {
			w.submitAs("ann", 1, width)
		}
		w.submitAs("bob", 1, 1)
		_, got := w.daysCharged()
		expect.Equal(t, name, got, c.want)
	}
}

func TestAStrongJobOfALaterKindIsAmongTheLikelyStarts(t *testing.T) {
	w := worldOfG1(t, 2)
	w.submitAs("ann", 3, 1)
	w.submitAs("ann", 1, 1, high)
	w.submitAs("bob", 1, 1)
	_, got := w.daysCharged()
	expect.Equal(t, "days", got, []float64{1, 2, 2, 0, 0})
}

func TestLikelyStartsCountAgainstATenantByItsShare(t *testing.T) {
	w := worldOfG1(t, 4, "{kind: Tenant, name: red, billing: internal, fairShare: 2}", "{kind: Tenant, name: blue, billing: internal}")
	w.submitAs("ann", 2, 1, of("red"))
	w.submitAs("eve", 2, 1, of("blue"))
	tenants, users := w.daysCharged()
	expect.Equal(t, "tenants with one user each", tenants, []float64{0, 0.5, 0, 1})
	expect.Equal(t, "users without colleagues", users, []float64{0, 0, 0, 0})
	w.submitAs("bob", 1, 1, of("red"))
	tenants, users = w.daysCharged()
	expect.Equal(t, "tenants", tenants, []float64{0, 1, 0, 1, 0.5})
	expect.Equal(t, "users", users, []float64{0, 1, 0, 1, 0})
}

func TestAHeldGPUCountsForOneMoreDay(t *testing.T) {
	for name, c := range map[string]struct {
		policy, bid  string
		limit        time.Duration
		tenant, user float64
	}{
		"a job that goes on":            {southSite, "1", 0, 3, 3},
		"a job that ends in this round": {southSite, "1", 12 * time.Hour, 1, 1},
		"own work under older habits":   {upgradedCluster, "0", 0, 1, 0},
		"a paid job under older habits": {upgradedCluster, "1", 0, 0, 0},
	} {
		w := worldOfG1(t, 2, c.policy)
		w.startNow(2, c.bid, limit(c.limit))
		w.pass(12 * time.Hour)
		w.submit("next", 1, c.bid)
		tenants, users := w.daysCharged()
		expect.Equal(t, name, slices.Concat(tenants, users), []float64{c.tenant, c.user})
	}
}

func TestAWaitingJobCountsOnlyTheOwnersWhoGoFirstByTheirUse(t *testing.T) {
	for name, c := range map[string]struct {
		user, tenant string
		edit         func(*workload.Spec)
		want         [2]int // It counts tenants and colleagues.
	}{
		"a colleague":                     {"bob", "default", normal, [2]int{0, 1}},
		"another tenant":                  {"eve", "lab", normal, [2]int{1, 0}},
		"a colleague with a higher claim": {"bob", "default", high, [2]int{}},
		"a colleague with equal use":      {"cat", "default", normal, [2]int{}},
		"a tenant with equal use":         {"dan", "busy", normal, [2]int{}},
		"its own user":                    {"ann", "default", normal, [2]int{}},
	} {
		w := worldOfG1(t, 4, "{kind: Tenant, name: lab, billing: internal}", "{kind: Tenant, name: busy, billing: internal}")
		w.submitAs("ann", 1, 1)
		w.submitAs("cat", 1, 1)
		w.submitAs("dan", 1, 1, of("busy"))
		w.submitAs("fay", 1, 1, of("busy"))
		w.run()
		w.submitAs(c.user, 1, 1, of(c.tenant), c.edit)
		id := w.submitAs("ann", 1, 1)
		standing, _ := w.composed().Standing(id)
		expect.Equal(t, name, [2]int{standing.TenantsAhead, standing.UsersAhead}, c.want)
		expect.Equal(t, name+": position", standing.Position, 2)
	}
}

func TestUnderOlderHabitsAndABatchSchedulerNoUserIsChargedForLikelyStarts(t *testing.T) {
	w := worldOfG1(t, 4, upgradedCluster, "{kind: Tenant, name: lab, billing: internal}")
	w.submitAs("ann", 2, 1)
	w.submitAs("bob", 1, 1)
	w.submitAs("eve", 1, 1, of("lab"))
	tenants, users := w.daysCharged()
	expect.Equal(t, "days", slices.Concat(tenants, users), make([]float64, 8))
	expect.Equal(t, "owners", w.composed().queue.accounts, []state.Account{{Tenant: "default"}, {Tenant: "lab"}})
	expect.Equal(t, "accounts under a batch scheduler", w.composedOn(terms{rule: Rule{JobsAtAnyPrice: true}}).queue.fairShare, nil)
}

func TestTheLikelyStartsAreTheStrongestInWhateverOrderTheyAreFound(t *testing.T) {
	const free = 3
	for seed := range uint64(20) {
		starts := likelyStarts{weight: 1}
		for _, id := range rand.New(rand.NewPCG(seed, 0)).Perm(20) {
			starts.offer(&member{id: workload.JobID(id)}, 1, free, free)
			if len(starts.jobs) >= 2*free {
				t.Fatalf("seed %d: got %d jobs in memory, want fewer than %d", seed, len(starts.jobs), 2*free)
			}
		}
		starts.settle()
		var got []workload.JobID
		for _, j := range starts.jobs {
			got = append(got, j.job.id)
		}
		expect.Equal(t, fmt.Sprint("seed ", seed), got, []workload.JobID{0, 1, 2})
	}
}
