package planner

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// Four GPUs rest at 80 W, and 11 of the day's hours are left.
func TestAQuotaWithoutAPriceIsSpentEvenly(t *testing.T) {
	for name, c := range map[string]struct {
		amount, tariff string
		want           int64
	}{
		"less than the idle draw": {"0.55kWh", price("0.05"), 50},
		"no energy price":         {"2.2kWh", lostPrice, 200},
	} {
		w := newWorld(t, c.tariff, quotaSite(c.amount, "day"))
		expect.Equal(t, "quotas without devices", w.composed().Quotas(), nil)
		w.node("n1", "north", "g1", 4)
		w.s.Book.Drawn = map[workload.SiteName]int64{"north": 0}
		b := w.composed()
		expect.Equal(t, name, b.Problem.Rows[0].Limit, c.want)
		expect.Equal(t, "rule", b.rowText(0), "energyQuota of north")
	}
}

func TestAMyopicRuleRunsIntoAQuotaAsIntoACap(t *testing.T) {
	w := worldOfG1(t, 4, quotaSite("1kWh", "day"))
	w.s.Book.Drawn = map[workload.SiteName]int64{"north": 0}
	b := w.boardByRule(Rule{Myopic: true})
	expect.Equal(t, "the cap beside ten more idle hours", b.Problem.Zones[0].CapW, 1000-10*80)
	expect.Equal(t, "rows", len(b.Problem.Rows), 0)
}

func TestAPreviewAssumesThatANewQuotaWasKeptSoFar(t *testing.T) {
	w := twoMiningNodes(t)
	b := Compose(w.s.View(), newWorld(t, quotaSite("24kWh", "day")).docs, w.at, w.at)
	expect.Equal(t, "watt-hours at 13 h", b.Quotas()["north"].LeftWh, 11_000)
}
