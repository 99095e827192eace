package state

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

func TestLateWorkReachesTheLoadProfile(t *testing.T) {
	c, _ := busyNode(t, Version12)
	c.do(Command{Quotes: &QuotesObserved{Intervals: map[workload.SiteName]int64{"north": 15 * oneMinute}}})
	began := c.at
	c.do(Command{Silent: &NodesSilent{Nodes: []workload.NodeID{"n1"}}})
	c.pass(2 * oneHour)
	c.register("n1", 2)
	c.do(Command{Quotes: &QuotesObserved{Bills: []SiteBills{{Site: "north", Through: c.at}}}})
	c.tellWork("n1/0", workload.WorkSpan{From: began, To: began + oneHour, Watts: 1000})
	load := c.s.LoadOf("north")
	if got := load.Peak(began, 15*oneMinute, workload.Window{From: began, Until: c.at}); got != 1_100_000 || load.Billed != began {
		t.Errorf("got a peak of %d mW billed up to %d, want 1100000 and %d", got, load.Billed, began)
	}
}

func TestNewChargesWaitForTheRaise(t *testing.T) {
	const tariff, demand = "kind: Tariff, currency: USD, feed: f, ", "{price: 1 USD/kW, per: month"
	for keys, want := range map[string]int{
		tariff + "demandCharge: " + demand + "}":                    Version4,
		tariff + "demandCharge: " + demand + ", days: mon}":         Version11,
		tariff + "demandCharge: [" + demand + "}, " + demand + "}]": Version12,
		tariff + "adders: [{name: a, price: 1 USD/kWh}]":            Version4,
		tariff + "adders: [{name: a, price: 1 USD/kWh, days: mon}]": Version12,
		"kind: Calendar, reduce: {to: 1kW}, credit: 1 USD/MW-year":  Version4,
		"kind: Calendar, reduce: {to: 1kW}, credit: 1 USD/MW-h":     Version12,
	} {
		docs, err := config.Parse("p.yaml", []byte("{name: n, "+keys+"}"))
		if got := (Command{Policy: &PolicyChanged{Documents: config.NewSet(docs...)}}).Needs(); err != nil || got != want {
			t.Errorf("%s: got version %d, %v; want %d", keys, got, err, want)
		}
	}
}
