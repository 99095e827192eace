package planner

import (
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/lookahead"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// dearAfternoon costs 0.08 USD/kWh for three more hours, and 0.02 from then on.
const dearAfternoon = "\nkind: Tariff\nname: flat\ncurrency: USD\nbands: [{price: 0.08 USD/kWh, hours: \"12:00-16:00\"}, {price: 0.02 USD/kWh}]\n"

func TestAQuotaNamesItsPrice(t *testing.T) {
	w := newWorld(t, dearAfternoon, quotaSite("10kWh", "day"))
	w.node("n1", "north", "g1", 8)
	w.run()
	w.wantReason("parked", workload.CodeEnergyQuota)
	w.settled()
}

func TestAnUpgradedClusterStartsAJobWithSlackAtOnce(t *testing.T) {
	w := newWorld(t, dearAfternoon)
	w.s.Upgrade.From = state.Version10
	w.node("n1", "north", "g1", 8)
	w.run()
	job := w.submit("patient", 1, "0.5", func(s *workload.Spec) { s.Limits.Time, s.Value.Deadline = 2*time.Hour, start.Add(12*time.Hour) })
	w.run()
	w.wantJob(job, workload.Active, workload.CodeJob)
}

func TestAJobWithSlackWaitsForCheapHours(t *testing.T) {
	due := func(in time.Duration, priority workload.Priority) func(*workload.Spec) {
		return func(s *workload.Spec) {
			s.Limits.Time, s.Value.Deadline, s.Value.Priority = 2*time.Hour, start.Add(in), priority
		}
	}
	w := newWorld(t, dearAfternoon)
	w.node("n1", "north", "g1", 8)
	w.run()
	left, _ := w.round.Openings(w.s.View())
	patient, tight, urgent := w.submit("patient", 1, "0.5", due(12*time.Hour, "")), w.submit("tight", 1, "0.5", due(4*time.Hour, "")), w.submit("urgent", 1, "0.5", due(12*time.Hour, workload.High))
	if p, some := left.Insert(w.s.View(), []workload.JobID{patient}, w.at); some {
		t.Errorf("it is inserted between rounds: %+v", p.Starts)
	}
	w.run()
	w.wantJob(patient, workload.Queued, workload.CodeLater)
	w.wantJob(tight, workload.Active, workload.CodeJob)
	w.wantJob(urgent, workload.Active, workload.CodeJob)
	// 100 W beyond mining, for two hours, at 0.06 less.
	if f := w.s.Jobs.At(patient).Reason.Figures; f[0].Value != int64(start.Add(3*time.Hour)) || f[1].Value != 12_000 {
		t.Errorf("%+v", f)
	}
	w.settled()
	w.pass(3 * time.Hour)
	w.run()
	w.wantJob(patient, workload.Active, workload.CodeJob)
}

func TestNoJobWaitsWhereDevicesAreScarce(t *testing.T) {
	w := newWorld(t, dearAfternoon)
	w.node("n1", "north", "g1", 4)
	w.submit("other", 2, "0.5")
	job := w.submit("patient", 1, "0.5", func(s *workload.Spec) { s.Limits.Time, s.Value.Deadline = 2*time.Hour, start.Add(12*time.Hour) })
	w.run()
	w.wantJob(job, workload.Active, workload.CodeJob)
}

// An ASIC gains 0.051 USD/h, and its warm-up costs 0.033: an hour pays that back, half an hour does not.
func TestNoStartShortlyBeforeABan(t *testing.T) {
	const slow = "\nkind: DeviceProfile\nmodel: a1\nmodes: [{algorithm: sha256d, hashrate: 100TH/s, power: 3kW}]\nidle: 20W\nswitch: {warmup: 10m}\n"
	for hours, want := range map[string]string{"13:30-15:00": "parked", "14:00-15:00": "BTC"} {
		w := newWorld(t, slow, "\nkind: Calendar\nname: ban\nforbids: [mine]\nwindow: {hours: \""+hours+"\"}\n")
		w.node("n1", "north", "a1", 1)
		w.run()
		w.wantUses(map[string]int{want: 1})
	}
}

// A kW earns 0.089 an hour, too little for 5 USD in the 33 hours that count. At other hours it is free.
func TestAPeakCountsOnlyInItsHours(t *testing.T) {
	for hours, mine := range map[string]int{"12:00-14:00": 0, "16:00-21:00": 2} {
		w := newBilledWorld(t, "\nkind: Tariff\nname: flat\ncurrency: USD\nbands: [{price: 0.05 USD/kWh}]\ndemandCharge: {price: 5 USD/kW, per: month, hours: \""+hours+"\"}\n")
		w.node("n1", "north", "g1", 2)
		w.run()
		if got := w.uses()["KAS"]; got != mine {
			t.Errorf("%s: %d mine, want %d", hours, got, mine)
		}
	}
}

// Where nothing is known ahead, the question is that of a rule that does not look.
func TestWithoutAFutureThePlanIsTodays(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 4)
	w.submit("job", 1, "0.5", func(s *workload.Spec) { s.Limits.Time, s.Value.Deadline = time.Hour, start.Add(20*time.Hour) })
	w.decide()
	blind, _ := Rule{Myopic: true}.Compose(nil, w.s.View(), w.at, w.at).Decide(nil, decide.Budget{})
	if got, want := w.round.Result.ObjectiveMicroPerHour, blind.Result.ObjectiveMicroPerHour; got != want || len(w.round.Jobs[0]) != 1 {
		t.Errorf("the objective is %d, and %d without looking", got, want)
	}
}

func TestAForecastBeginsWithQuartersOfAnHour(t *testing.T) {
	var got []int64
	for _, s := range newWorld(t).composed().newForecaster("north").futureUntil(start+200*minute, false).Spans {
		got = append(got, s.Seconds/60)
	}
	expect.Equal(t, "minutes", got, []int64{15, 15, 15, 15, 15, 15, 15, 15, 60, 20})
}

func TestAForecastKnowsTheRulesOfTheNextHour(t *testing.T) {
	const poolBan = "{kind: Calendar, name: pools, forbids: [pool]}"
	offer, yields := reliefDoc("1kW", "0.1"), market.Curve{From: start, Micro: []int64{10, 5}}
	for name, c := range map[string]struct {
		policy []string
		rule   Rule
		change func(*lookahead.Span)
	}{
		"an announced cap":              {policy: []string{announce("{site: north}", "1kW")}, change: func(s *lookahead.Span) { s.Cap = 1000 }},
		"an offer":                      {policy: []string{offer}, change: func(s *lookahead.Span) { s.Price += 100_000 }},
		"a ban beside an ignored offer": {[]string{miningBan, offer}, Rule{IgnoresOffers: true}, func(s *lookahead.Span) { s.Banned = true }},
		"a ban elsewhere":               {policy: []string{southSite, "{kind: Calendar, name: ban, site: south, forbids: [mine]}"}},
		"a ban that SOLO escapes":       {policy: []string{poolBan, poolDoc("KAS", "SOLO")}},
		"a demand charge":               {policy: []string{peakDoc("1")}, change: func(s *lookahead.Span) { s.Metered = 1 }},
		"hindsight":                     {rule: Rule{Yields: yields}, change: func(s *lookahead.Span) { s.Yield /= 2 }},
		"hindsight that ends":           {rule: Rule{Yields: yields.Between(start, start.Add(time.Hour))}},
		"hindsight from no yield":       {rule: Rule{Yields: market.Curve{From: start, Micro: []int64{0, 5}}}},
	} {
		want := lookahead.Span{Seconds: 900, Price: 50_000, Yield: workload.One, Cap: -1}
		if c.change != nil {
			c.change(&want)
		}
		expect.Equal(t, name, newWorld(t, c.policy...).boardByRule(c.rule).terms.forecasts["north"].future.Spans[4], want)
	}
}

// The feed says 0.05 now, and its published prices end with the next hour.
func TestAForecastGuessesUnpublishedPricesFromTheLatestWeeks(t *testing.T) {
	w := newWorld(t, "{kind: Feed, name: spot, sources: [{value: 0.05}], currency: USD, unit: USD/kWh}",
		"{kind: Tariff, name: flat, currency: USD, feed: spot}")
	hours := func(n int, micro int64) []int64 { return slices.Repeat([]int64{micro}, n) }
	last := &Board{}
	for _, c := range []struct {
		name        string
		past        []int64
		next, guess int64
	}{
		{"less than a day", hours(23, 70_000), 70_000, 50_000},
		{"a day", hours(24, 70_000), 70_000, 70_000},
		{"the same day again", hours(24, 70_000), 70_000, 70_000},
		{"corrected prices", hours(24, 80_000), 80_000, 80_000},
		{"a forgotten day", append(hours(24, 1), hours(int(market.CurvePast/workload.HourMillis), 90_000)...), 90_000, 90_000},
	} {
		v := *w.s.View()
		v.Curves = map[string]market.Curve{"spot": {From: start.Add(time.Duration(2-len(c.past)) * time.Hour), Micro: c.past}}
		last = composeAfter(last, &v, w.docs, start, start, terms{})
		expect.Equal(t, c.name+": published quarters", len(last.terms.forecasts["north"].future.Spans), 8)
		spans := last.newForecaster("north").futureUntil(start.Add(3*time.Hour), true).Spans
		expect.Equal(t, c.name, []int64{spans[3].Price, spans[7].Price, spans[8].Price}, []int64{50_000, c.next, c.guess})
		expect.Equal(t, c.name+": guessed", []bool{spans[7].Guessed, spans[8].Guessed}, []bool{false, true})
	}
}

func TestAForecastNeedsAPriceAndARuleThatLooksAhead(t *testing.T) {
	expect.Equal(t, "without a price", len(newWorld(t, lostPrice).composed().terms.forecasts), 0)
	expect.Equal(t, "myopic", len(newWorld(t).boardByRule(Rule{Myopic: true}).terms.forecasts), 0)
}

func TestAForecastAddsTheExpectedTier(t *testing.T) {
	w := newWorld(t, "{kind: Tariff, name: flat, currency: USD, charges: [{price: 0.2 USD/kWh, upTo: 9MWh}, {price: 0.05 USD/kWh, above: 9MWh}]}")
	w.node("n1", "north", "g1", 1)
	w.observe()
	expect.Equal(t, "price", w.composed().terms.forecasts["north"].future.Spans[4].Price, 200_000)
}

func TestAForecastCountsOnlyCoinsWithAPrice(t *testing.T) {
	w := twoMiningNodes(t, "{kind: Feed, name: unread, sources: [{file: /nowhere.csv}], unit: USD/MH/day}",
		"{kind: Coin, name: RVN, algorithm: kawpow, hashprice: {feed: unread}}")
	expect.Equal(t, "modes", w.round.Board.inventory.modesOf(0).Modes, []lookahead.Mode{{Watts: 200, Gross: 25_000}})
}

// A kW of mining nets about 1 USD in the rest of the day, and 35 USD in the rest of the month.
func TestAChargeMustBeEarnedWithinItsOwnPeriod(t *testing.T) {
	for name, c := range map[string]struct{ charges, site, want string }{
		"a day's charge beside a month's": {"{price: 5 USD/kW, per: day}, {price: 1 USD/kW}", southSite, "parked"},
		"a month's charge beside a quota": {"{price: 5 USD/kW}", quotaSite("9MWh", "month"), "KAS"},
	} {
		w := newBilledWorld(t, price("0.05")+"charges: ["+c.charges+"]")
		w.set(c.site)
		w.node("n1", "north", "g1", 1)
		w.step()
		expect.Equal(t, name, w.uses(), map[string]int{c.want: 1})
	}
}
