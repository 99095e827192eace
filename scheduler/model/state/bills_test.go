package state

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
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

func TestABillIsSpreadOverItsHours(t *testing.T) {
	c, _ := busyNode(t, SchemaVersion)
	start := c.at
	c.do(Command{Quotes: &QuotesObserved{Intervals: map[workload.SiteName]int64{"north": oneMinute}}})
	c.tick(2 * oneHour)
	bill := func(amount workload.Money, until workload.Instant) {
		month := ledger.Statement{From: start, Until: until}
		month.Bills = ledger.Bills{{Use: ledger.Peaked, From: start, Until: c.at, Amount: amount}}
		bills := SiteBills{Site: "north", Through: c.at, KeepFrom: start, Statements: []ledger.Statement{month}}
		c.do(Command{Quotes: &QuotesObserved{Bills: []SiteBills{bills}}})
	}
	bill(4e6, c.at+oneHour)
	expect.Equal(t, "a running month is late", c.s.Late, 0)
	bill(6e6, c.at)
	late := c.s.Index
	bill(6e6, c.at)
	expect.Equal(t, "the last change of an ended month", c.s.Late, late)
	expect.Equal(t, "the second hour", c.byUse(start + oneHour)[ledger.Peaked].Energy, 3e6)
	c.do(Command{Quotes: &QuotesObserved{Intervals: map[workload.SiteName]int64{"north": 5 * oneMinute}}})
	expect.Equal(t, "charged", c.s.LoadOf("north").Charged, true)
	expect.Equal(t, "trimmed", c.s.LoadOf("north").Trimmed, start)
}

func TestAMonthAwaitsTheBillsOfChargedSites(t *testing.T) {
	end := MonthEnd(policy(), 202311)
	for name, tc := range map[string]struct {
		site    workload.SiteName
		billing ledger.Billing
		want    bool
	}{
		"behind":          {"north", ledger.Billing{Charged: true, Billed: end - 1}, true},
		"complete":        {"north", ledger.Billing{Charged: true, Billed: end}, false},
		"without charges": {"north", ledger.Billing{}, false},
		"a deleted site":  {"south", ledger.Billing{Charged: true}, false},
	} {
		s := New()
		s.Policy, s.Book = policy(), ledger.New(end)
		s.Book.SetLoad(tc.site, ledger.Load{Billing: tc.billing})
		expect.Equal(t, name, s.awaitsBills(202311), tc.want)
	}
}
