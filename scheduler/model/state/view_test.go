package state

import (
	"testing"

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
