package lookahead

import (
	"cmp"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/workload"
)

func hourAt(price int64) Span {
	return Span{Seconds: hour, Price: price, Yield: workload.One, Cap: -1, Metered: 1}
}

func futureOf(prices ...int64) *Future {
	f := &Future{}
	for _, p := range prices {
		f.Add(hourAt(p))
	}
	return f
}

// One kW that is worth 100 meets prices of 80, 20, 60 and 40.
func TestAQuotaGoesToTheBestHours(t *testing.T) {
	o, d := futureOf(80, 20, 60, 40).Outcomes(), NewDemand(0, Use{}, []Use{{1000, 100}})
	for left, want := range map[int64]Quota{
		4000: {},
		3500: {Shared: true, Watts: 500}, // the present hour is the last to fit, by half
		2500: {Price: 30},                // between the margins 40 and 20
		1500: {Price: 50},
	} {
		if got := o.Quota(d, left, nil); got != want {
			t.Errorf("%d Wh: %+v, want %+v", left, got, want)
		}
	}
}

// With known prices, the price lets in what the best filling of the quota takes whole, and
// nothing that it leaves out.
func TestTheQuotaPriceIsThatOfTheBestFilling(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f, uses := &Future{}, []Use(nil)
		for range rapid.IntRange(1, 4).Draw(t, "uses") {
			uses = append(uses, Use{rapid.Int64Range(1, 5000).Draw(t, "watts"), 4 * rapid.Int64Range(1, 50).Draw(t, "worth")})
		}
		var blocks []Use // by margin
		for range rapid.IntRange(1, 30).Draw(t, "hours") {
			s := hourAt(4 * rapid.Int64Range(-10, 50).Draw(t, "price"))
			s.Banned = rapid.IntRange(0, 5).Draw(t, "ban") == 0
			f.Add(s)
			for _, u := range uses {
				if !s.Banned && u.Worth > s.Price {
					blocks = append(blocks, Use{u.Watts, u.Worth - s.Price})
				}
			}
		}
		left := rapid.Int64Range(0, 100_000).Draw(t, "left")
		price := f.Outcomes().Quota(NewDemand(0, Use{}, uses), left, nil).Price
		slices.SortFunc(blocks, func(a, b Use) int { return cmp.Compare(b.Worth, a.Worth) })
		last := int64(0) // the margin at which the quota runs out
		for _, b := range blocks {
			if left -= b.Watts; left < 0 {
				last = b.Worth
				break
			}
		}
		for _, b := range blocks {
			if (b.Worth >= last) != (b.Worth > price) {
				t.Fatalf("the price is %d, the quota runs out at %d, and a use leaves %d", price, last, b.Worth)
			}
		}
	})
}

// Two forecasts have the same prices. That which missed its days by more holds less back.
func TestAPoorForecastLowersThePrice(t *testing.T) {
	price := func(of func(day, hour int) int64) int64 {
		var past []int64
		for h := range 28 * 24 {
			past = append(past, of(h/24, h%24))
		}
		by, f := NewForecast(0, past, -1), futureOf(50_000)
		for h := range 28 * 24 {
			f.Guess(hourAt(0), by, h%24)
		}
		return f.Outcomes().Quota(NewDemand(0, Use{}, []Use{{1000, 100_000}}), 200_000, nil).Price
	}
	steady := price(func(day, hour int) int64 { return int64((day+hour)%4) * 20_000 })
	wild := price(func(day, _ int) int64 { return int64(day%4) * 20_000 })
	if steady != 70_000 || wild >= steady || wild < steady*3/4 {
		t.Errorf("steady %d, wild %d", steady, wild)
	}
}

// A kW costs 90. Worth 70, it earns 50 + 30 + 10 in the hours at 20, 40 and 60.
func TestAPeakIsSpreadOverTheHoursThatPay(t *testing.T) {
	f := futureOf(80, 20, 60, 40)
	if got := f.Outcomes().Peak(riseAt(90, 0)); got != 70 {
		t.Errorf("worth %d, want 70", got)
	}
	free := hourAt(0)
	free.Metered = 0 // a draw that does not count earns nothing by a higher line
	f.Add(free)
	if f.Outcomes().Peak(riseAt(90, 5)) != 75 {
		t.Errorf("under a quota at 5: %d, want 75", f.Outcomes().Peak(riseAt(90, 5)))
	}
}

func TestASwitchLastsUntilTheNextTurn(t *testing.T) {
	mode := Mode{Watts: 1000, Gross: 100}
	if s, ok := futureOf(90, 70, 120, 0).Lasts(0, mode, 0, 12*hour); !ok || s != 4*hour {
		t.Errorf("gains of 10 and 30 are %d s of the first, %t", s, ok)
	}
	if _, ok := futureOf(90, 90, 90).Lasts(0, mode, 0, 12*hour); ok {
		t.Error("one price tells a duration")
	}
}

func TestRunsTakeTheCheapestHours(t *testing.T) {
	c := futureOf(50, 10, 90, 20, 30, 5).Costs(Device{}, 1000)
	for name, test := range map[string]struct {
		latest, delay int64
		want          Run
	}{
		"free to wait":     {4 * hour, 0, Run{Start: 4 * hour, End: 6 * hour, Cost: 35}},
		"by a latest hour": {3 * hour, 0, Run{Start: 3 * hour, End: 5 * hour, Cost: 50}},
		"a dear delay":     {4 * hour, 7, Run{End: 2 * hour, Cost: 60}},
	} {
		if got, _ := c.Cheapest(0, test.latest, 2*hour, test.delay); got != test.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
	// A job that displaces mining costs its gross and the energy beyond it.
	if got, _ := futureOf(50).Costs(Device{Modes: []Mode{{800, 100}}}, 1000).From(0, hour); got.Cost != 110 {
		t.Errorf("beside mining: %+v", got)
	}
}

// A miner's kW earns 200 in four hours. Jobs need 2 kW more in a quarter of the time, so a kW that
// lets the miner run beside them earns 50.
func TestMinersGiveWayInTheBusyHoursOfJobs(t *testing.T) {
	miners := []Use{{5000, 100}}
	quiet, busy := NewDemand(100, Use{}, miners), NewDemand(100, Use{2000, 1000}, miners)
	o, demands := futureOf(80, 20, 60, 40).Outcomes(), []Demand{quiet, quiet, busy, quiet}
	for charge, want := range map[int64][2]int64{40: {7100, 40}, 90: {5100, 40}, 300: {2100, 100}, 2000: {100, 900}} {
		if watts, loses := o.Line(demands, riseAt(charge, 0)); [2]int64{watts, loses} != want {
			t.Errorf("at %d a kW: %d W, and the next kW loses %d; want %v", charge, watts, loses, want)
		}
	}
}

func riseAt(microPerKW, quota int64) Rise {
	return Rise{Charges: []Charge{{MicroPerKW: microPerKW}}, Metered: 1, Quota: quota}
}

// One charge of 60 meters all four hours, and a second one the last hour. Energy is free.
func TestAnHourPaysAllOfItsCharges(t *testing.T) {
	f, evening := futureOf(0, 0, 0), hourAt(0)
	evening.Metered = 0b11
	f.Add(evening)
	for _, c := range []struct {
		second  Charge
		metered ChargeSet
		want    int64
	}{
		{Charge{MicroPerKW: 100}, 0b01, 20},          // The kW rests in the evening.
		{Charge{MicroPerKW: 100}, 0b11, 100},         // The evening must earn its own charge.
		{Charge{MicroPerKW: 4}, 0b01, 16},            // A cheap evening helps to earn the first charge.
		{Charge{Line: 1, MicroPerKW: 100}, 0b11, 15}, // The evening's peak is paid already.
	} {
		if got := f.Outcomes().Peak(Rise{Charges: []Charge{{MicroPerKW: 60}, c.second}, Metered: c.metered}); got != c.want {
			t.Errorf("%+v: got %d, want %d", c, got, c.want)
		}
	}
}
