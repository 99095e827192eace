package state

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAViewKnowsTheEnergyOfSitesWithAQuota(t *testing.T) {
	c, _ := minedHour(t, QuotesObserved{})
	c.setPolicy(siteWithQuota, `{kind: Site, name: south, zone: UTC, power: {cap: 9kW}}`)
	c.tick(2 * oneHour)
	want := map[workload.SiteName]int64{"north": 2 * 279 * oneHour}
	expect.Equal(t, "since midnight", c.s.View().Book.Drawn, want)
	expect.Equal(t, "in a view's view", c.s.View().View().Book.Drawn, want)
}

func TestCopiesOfAStateEndTheirOwnJobs(t *testing.T) {
	for name, copyOf := range map[string]func(*State) *State{
		"a clone": (*State).Clone,
		"a fork":  func(s *State) *State { return Fork(s.View(), nil, s.At) },
	} {
		t.Run(name, func(t *testing.T) {
			c := founded(t)
			for range 3 {
				c.cancel(c.submit("j", 1))
			}
			own, others := c.submit("j", 1), c.running(onA)
			other := copyOf(c.s)
			c.cancel(own)
			other.Apply(other.Index+1, Command{Cancel: &JobCancelled{Job: others}})
			expect.Equal(t, "the origin's", c.s.Finished[3:], []workload.JobID{own})
			expect.Equal(t, "the copy's", other.Finished[3:], []workload.JobID{others})
		})
	}
}

func TestATenantRemovedInAnEarlierMonthPaysOnlyForThisOne(t *testing.T) {
	const february = 31 * 24 * oneHour
	s := New()
	s.Removed = map[workload.TenantName]Removal{"red": {}}
	s.Policy = policyOfTexts(t, `{kind: Tenant, name: red, budget: 9 USD/month}`)
	paid := []ledger.Line{{Use: workload.Training, Tenant: "red", Booked: ledger.Booked{Revenue: 5}}}
	s.Book = &ledger.Book{At: february + oneHour, Hours: []ledger.Hour{{At: february - oneHour, Lines: paid}, {At: february, Lines: paid}}}
	expect.Equal(t, "spent", s.View().Book.Spent["red"], 5)
}
