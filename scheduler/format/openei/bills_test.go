package openei_test

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

const quarterHour = 15 * time.Minute

func TestTenPublicTariffsToTheCent(t *testing.T) {
	for seed, public := range testenv.Sample(publicRates, 1) {
		t.Run(public.name, func(t *testing.T) {
			t.Parallel()
			var reference referenceRate
			if err := json.Unmarshal([]byte(public.rate.String()), &reference); err != nil {
				t.Fatal(err)
			}
			tariff, _, err := convert(public.rate.String())
			if err != nil {
				t.Fatal(err)
			}
			year := seededLoad(uint64(seed), public.kW, config.Zone(public.zone))
			var total, worst float64
			for month, booked := range bookYear(t, tariff, year) {
				got := float64(booked) / 1e6
				want, _ := reference.bill(year, month).Float64()
				if math.Abs(got-want) >= 0.005 {
					t.Errorf("%s: got %.6f USD, want %.6f", time.Month(month+1), got, want)
				}
				total += got
				worst = max(worst, math.Abs(got-want))
			}
			t.Logf("the year costs %.2f USD, and a month differs by at most %.6f", total, worst)
		})
	}
}

// seededLoad returns the draw of 2026. Its months differ in height, so that ratchets bind, and in load factor.
func seededLoad(seed uint64, kW int64, zone *time.Location) (year [12][]sample) {
	random := rand.New(rand.NewPCG(seed, 0))
	percent := [12]int64{70, 20, 100, 45, 15, 60, 90, 25, 55, 80, 10, 35}
	for at := time.Date(2026, 1, 1, 0, 0, 0, 0, zone); at.Year() == 2026; at = at.Add(quarterHour) {
		month := at.Month() - 1
		highest := kW * 10 * percent[month]
		usual := highest * int64(4-month%4) / 4
		watts := usual/3 + random.Int64N(usual/2)
		if random.IntN(200) == 0 {
			watts = random.Int64N(highest)
		}
		year[month] = append(year[month], sample{at, watts})
	}
	return year
}

// bookYear plays a load through the state and its books, and returns the cost of each month.
func bookYear(t *testing.T, tariff string, year [12][]sample) (costs [12]workload.Money) {
	start := year[0][0].at
	site := "{kind: Site, name: s, zone: " + start.Location().String() + ", power: {cap: 50MW}, tariff: grid}\n---\n"
	documents, err := config.Parse("policy", []byte(site+tariff))
	if err != nil {
		t.Fatal(err)
	}
	s := state.New()
	apply := func(c state.Command) {
		if err := s.Apply(s.Index+1, c).Err(); err != nil {
			t.Fatal(err)
		}
	}
	propose := func(c state.Command, due bool) {
		if due {
			apply(c)
		}
	}
	apply(state.Command{At: workload.InstantOf(start), Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	apply(state.Command{Policy: &state.PolicyChanged{Revision: 1, Documents: config.NewSet(documents...)}})
	for _, samples := range year {
		for i, sample := range samples {
			// A real leader acts after every interval, which would take this test too long.
			if i%47 == 0 {
				propose(leader.Quotes(s.View(), nil, s.At))
			}
			if i%1000 == 501 {
				propose(leader.Bills(s.View(), s.At, nil))
			}
			s.Book.Set("n/0", ledger.Doing{Site: "s", Use: workload.Use{Kind: workload.Mining}, Watts: sample.watts})
			apply(state.Command{At: workload.InstantOf(sample.at.Add(quarterHour)), Quotes: &state.QuotesObserved{}})
		}
	}
	propose(leader.Bills(s.View(), s.At, nil))
	for _, hour := range s.Book.HoursSince(0) {
		total := ledger.Total(hour)
		costs[hour.At.Time().In(start.Location()).Month()-1] += total.Energy + total.Peaks
	}
	return costs
}
