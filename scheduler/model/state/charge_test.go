package state

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const pricedProfile = `{kind: DeviceProfile, model: g1, idle: 20W, training: {speed: 1, power: 300W}}`

func TestARunningJobPaysANewPriceFromThenOn(t *testing.T) {
	red := func(price string) string {
		return `{kind: Tenant, name: red, fairShare: 2, transferPrice: ` + price + ` USD/GPU-h}`
	}
	c := founded(t, pricedProfile, red("1"))
	job := c.running(onA, ofRed)
	c.pass(workload.HourMillis)
	c.setPolicy(pricedProfile, red("2"))
	expect.Equal(t, "the tenant's price", c.s.Devices.At("a/0").Work.Rate, 2e6)
	expect.Equal(t, "since", c.s.Devices.At("a/0").Recharged, c.at)
	c.replans(c.changeOf(job, func(s *workload.Spec) { s.Value.Bid = 3e6 }))
	expect.Equal(t, "the job's bid", c.s.Devices.At("a/0").Work.Rate, 3e6)
	c.replans(c.changeOf(job, func(s *workload.Spec) { s.Limits.Time = 9 * time.Hour }), "a")
	want := map[workload.TenantName]int64{"red": workload.HourMillis}
	expect.Equal(t, "use while it runs", c.s.GPUTime([]workload.JobID{job}, c.at).Tenants, want)
	c.report(c.event(EventExited, "a/0", c.rank(job), exit(0)))
	expect.Equal(t, "use after its end", c.s.GPUTime([]workload.JobID{job}, c.at).Tenants, want)
	expect.Equal(t, "run time", c.newest(job).Ran, workload.HourMillis)
}

func TestAnEndedJobKeepsThePriceThatItPaid(t *testing.T) {
	for version, want := range map[int]workload.Rate{Version16: 2e6, Version17: 1e6} {
		c := upgraded(t, version, pricedProfile, `{kind: Tenant, name: red, transferPrice: 1 USD/GPU-h}`)
		job := c.running(onA, ofRed)
		c.report(c.event(EventExited, "a/0", c.rank(job), exit(0)))
		c.setPolicy(pricedProfile, `{kind: Tenant, name: red, transferPrice: 2 USD/GPU-h}`)
		expect.Equal(t, fmt.Sprint("the price under version ", version), c.s.Pays(c.s.Jobs.Ref(job)), want)
	}
}

func TestWorkAfterTheSlowestRanksCheckpointIsLost(t *testing.T) {
	for code, want := range map[int]Lost{0: {}, 1: {DeviceMillis: 4 * workload.HourMillis, Money: 4e6, Attempts: 1}} {
		c := founded(t)
		c.s.memo.sheet = &ledger.Sheet{}
		job := c.running(onAB, func(s *workload.Spec) { s.Value.Bid = 1e6 })
		for step, node := range []workload.NodeID{"b", "a"} {
			c.pass(workload.HourMillis)
			c.replans(Command{Saved: &CheckpointsSaved{Saves: []JobSave{{Job: job, Attempt: 1, Save: Save{Node: node, Step: int64(step + 1), At: c.at + 99}}}}})
		}
		c.pass(workload.HourMillis)
		for _, id := range onAB {
			c.report(c.event(EventExited, id, c.rank(job), exit(code)))
		}
		expect.Equal(t, "lost", c.s.Jobs.At(job).Lost, want)
		var sum ledger.Sum
		for key, row := range c.s.TakeSheet().Rows {
			if key.Job == job && key.Person == "ann" && key.Model == "g1" && key.Use == workload.Training {
				sum.Add(*row)
			}
		}
		expect.Equal(t, "the books' time", sum.Millis, 6*workload.HourMillis)
		expect.Equal(t, "the books' loss", sum.LostMoney, want.Money)
	}
}

func TestWhichPaymentsEnterTheBooks(t *testing.T) {
	c := founded(t)
	c.s.memo.sheet = &ledger.Sheet{}
	for _, p := range []ledger.Payment{
		{Kind: ledger.Paid, Nano: 1}, {Kind: ledger.Paid, Coin: "KAS"}, {Kind: ledger.Sent, Coin: "KAS", Nano: 1}, {Kind: "gift", Coin: "KAS", Nano: 1, Import: "i"},
	} {
		c.refuses("invalid payment", Command{Payments: &PaymentsReported{Payments: []ledger.Payment{p}}})
	}
	c.refuses("exceed the limit", Command{Payments: &PaymentsReported{Payments: make([]ledger.Payment, MaxPayments+1)}})
	good := []ledger.Payment{
		{Kind: ledger.Paid, Coin: "KAS", Nano: 1}, {Kind: ledger.Sent, Coin: "KAS", Nano: 1, Tx: "t", Import: "i"}, {Kind: ledger.Charged, Coin: "KAS", Nano: 1, Import: "i"},
	}
	c.do(Command{Payments: &PaymentsReported{Payments: good, Undo: &ImportUndone{ID: "h"}}})
	expect.Equal(t, "sheet", c.s.TakeSheet(), &ledger.Sheet{At: c.at, Payments: good, Imports: []ledger.Import{{ID: "i", Index: c.s.Index, At: c.at}, {ID: "h", Undone: true, UndoneAt: c.at}}})
	expect.Equal(t, "the next sheet", c.s.TakeSheet(), nil)
	for _, m := range []MinerWork{{Coin: "KAS", Millis: 1, Hash: 1}, {Device: "a/0", Millis: 1, Hash: 1}, {Device: "a/0", Coin: "KAS", Hash: 1}, {Device: "a/0", Coin: "KAS", Millis: 1, Hash: 1, Real: -1}} {
		c.refuses("invalid miner report", Command{Handed: &WorkDelivered{Miners: []MinerWork{m}}})
	}
}

var chargedSite = []string{
	`{kind: Site, name: north, zone: UTC, power: {cap: 9kW}, tariff: t}`,
	`{kind: Tariff, name: t, currency: USD, bands: [{price: 0 USD/kWh}], fixed: 5 USD/month, demandCharge: {price: 2 USD/kW, per: month}}`,
}

func TestBackdatedTermsAskForNewBills(t *testing.T) {
	c := founded(t, chargedSite...)
	begin, site := c.at, config.Key{Kind: config.KindSite, Name: "north"}
	for _, millis := range []int64{900_000, 60_000, 30_000, 70_000} {
		c.do(Command{Quotes: &QuotesObserved{Intervals: map[workload.SiteName]int64{"north": millis}}})
	}
	expect.Equal(t, "interval", c.s.LoadOf("north").Interval, 60_000)
	c.pass(100)
	c.setPolicy(chargedSite...)
	backdate := func(from, until workload.Instant) Command {
		return Command{Backdated: &TermsBackdated{Spans: []Backdate{{Of: site, From: begin + from, Until: begin + until}}}}
	}
	c.refuses("no tariff", Command{Backdated: &TermsBackdated{Tariff: "x"}})
	c.refuses("in the future", backdate(100, 200))
	c.replans(backdate(10, 50))
	c.replans(backdate(20, 30))
	c.replans(backdate(20, 30))
	var starts []workload.Instant
	for _, terms := range c.s.Pricing.Terms[site.String()] {
		starts = append(starts, terms.From-begin)
	}
	expect.Equal(t, "terms", starts, []workload.Instant{0, 10, 20, 30, 50})
	bill := func(revision int64, through workload.Instant) ledger.Billing {
		c.do(Command{Quotes: &QuotesObserved{Bills: []SiteBills{{Site: "north", Revision: revision, Through: through, Statements: []ledger.Statement{{}}}}}})
		return c.s.LoadOf("north").Billing
	}
	stale := ledger.Billing{Billed: begin, Revision: 3, Stale: []workload.Window{{From: begin + 10, Until: begin + 50}}}
	expect.Equal(t, "a bill under older terms", bill(2, c.at), stale)
	expect.Equal(t, "a bill of an earlier time", bill(3, begin-1), stale)
	expect.Equal(t, "a current bill", bill(3, c.at), ledger.Billing{Billed: c.at, Revision: 3})
}

func TestAnOlderReleasesPeaksAreCarriedOver(t *testing.T) {
	c := founded(t, chargedSite...)
	from, until := config.PeriodOf("month", c.at, time.UTC)
	_, next := config.PeriodOf("month", until, time.UTC)
	terms := [2]ledger.PeakTerms{{From: from, Until: until, Span: 900_000, MicroPerKW: 2e6, Fixed: 5e6}, {From: until, Until: next, Span: 900_000, MicroPerKW: 2e6}}
	c.do(Command{Quotes: &QuotesObserved{Peaks: map[workload.SiteName][2]ledger.PeakTerms{"north": terms}}})
	c.at = until + workload.HourMillis
	c.do(Command{Quotes: &QuotesObserved{}})
	december := ledger.CarriedPeak{From: until, Until: next, Watts: 120} // Six GPUs rest at 20 W.
	expect.Equal(t, "a fork", Fork(c.s.View(), nil, c.at).LoadOf("north").Carried, []ledger.CarriedPeak{december})
	c.do(Command{Quotes: &QuotesObserved{Intervals: map[workload.SiteName]int64{"north": 900_000}}})
	expect.Equal(t, "carried", c.s.LoadOf("north").Carried, []ledger.CarriedPeak{december, {From: from, Until: until, Watts: 120}})
}

func TestAViewKnowsWhatJobsDrewAndPaid(t *testing.T) {
	c := founded(t, append([]string{`{kind: Tenant, name: default, budget: 100 USD/month}`}, chargedSite...)...)
	c.at += workload.HourMillis - c.at%workload.HourMillis
	job := c.running(onA)
	c.pass(2 * workload.HourMillis)
	c.report(c.event(EventExited, "a/0", c.rank(job), exit(0)))
	c.pass(2*workload.HourMillis + 1)
	c.do(Command{Quotes: &QuotesObserved{}})
	v := c.s.View().View()
	expect.Equal(t, "spent", v.Book.Spent["default"], 2e6)
	load := v.JobLoads["north"]
	expect.Equal(t, "mean watts of 4.78 hours", load.Watts/10, 12)
	expect.Equal(t, "the quietest and the busiest level", [2]int64{load.Levels[0].Watts, load.Levels[loadLevels-1].Watts}, [2]int64{0, 300})
	c.do(Command{TenantRemoved: &TenantRemoved{Tenant: "default"}})
	expect.Equal(t, "spent by a new tenant of that name", c.s.View().Book.Spent["default"], 0)
}

func TestAShadowsNewDaysReplaceItsLastOnes(t *testing.T) {
	c := founded(t)
	record := func(of string, days ...workload.Instant) Command {
		s := &Shadow{Of: of, Until: days[len(days)-1]}
		for _, at := range days {
			s.Days = append(s.Days, ShadowDay{InForce: PlayedDay{At: at}})
		}
		return Command{Shadow: s}
	}
	c.do(record("x", 1, 2))
	c.do(record("x", 2))
	c.replans(record("x", 2, 3))
	c.refuses("newer hours", record("x", 2))
	expect.Equal(t, "days", c.s.Shadow, record("x", 1, 2, 3).Shadow)
	c.do(record("y", 2))
	expect.Equal(t, "another policy", c.s.Shadow, record("y", 2).Shadow)
}

func TestASlowedDeviceChargesForItsSpeed(t *testing.T) {
	s := New()
	d := Device{Device: gpu("a", 0), Work: Work{PowerCap: 200, Rate: 7}}
	s.Policy = policy()
	expect.Equal(t, "without a speed", s.Charge(d, config.Payer{Offer: 1e6}), 7)
	s.Policy = policyOfTexts(t, `{kind: DeviceProfile, model: g1, idle: 20W,
	  training: {speed: 1, power: 300W, powerSteps: [{cap: 200W, speed: 0.8}]}}`)
	expect.Equal(t, "slowed", s.Charge(d, config.Payer{Offer: 1e6}), 0.8e6)
}

func TestOnlyANewBidFromVersion12ChangesTheCharge(t *testing.T) {
	for version, bid := range map[int]workload.Rate{Version11: 3e6, Version12: 0} {
		c := upgraded(t, version, pricedProfile)
		c.do(c.changeOf(c.running(onA), func(s *workload.Spec) { s.Value.Bid = bid }))
		expect.Equal(t, "the plan's rate", c.device("a/0").Work.Rate, 1e6)
	}
}

func TestDeletedTenantsAreNotedFromVersion12(t *testing.T) {
	for version, want := range map[int]map[workload.TenantName]workload.JobID{Version11: nil, Version12: {"red": 1}} {
		c := upgraded(t, version, `{kind: Tenant, name: red}`)
		c.setPolicy()
		expect.Equal(t, "deleted", c.s.DeletedTenants, want)
		c.setPolicy(`{kind: Tenant, name: red}`)
		expect.Equal(t, "applied again", c.s.DeletedTenants, nil)
	}
}

func TestAJobPaysForTheSpeedBetweenTwoStepsFromVersion17(t *testing.T) {
	profile := &config.TrainingProfile{Power: 300, Steps: []config.PowerStep{{Cap: 200, Speed: 800_000}}}
	for version, want := range map[int]workload.PPM{Version16: workload.One, Version17: 900_000} {
		expect.Equal(t, fmt.Sprint("the pace at 250 W in version ", version), upgraded(t, version).s.paceUnder(profile, 250), want)
	}
}

func TestAnEndedJobKeepsItsLastPriceFromVersion17(t *testing.T) {
	priced := func(price string) string {
		return "{kind: Tenant, name: red, prices: [{gpu: " + price + " USD/GPU-h}]}"
	}
	for version, want := range map[int]workload.Rate{Version16: 3e6, Version17: 2e6} {
		c := upgraded(t, version, trainingProfile, priced("2"))
		job := c.running(onA, ofRed)
		c.exits(job, "a/0", 0)
		c.setPolicy(trainingProfile, priced("3"))
		expect.Equal(t, fmt.Sprint("version ", version), c.s.Pays(c.s.Jobs.Ref(job)), want)
	}
}
