// Package lookahead turns the known future of a site into four prices: a kilowatt-hour of its
// quota, a kilowatt above its highest draw, a later start of a job, and the duration of a
// switch. The planner puts them into one decision as coefficients. A target over a period gets
// its pace in the same way as a quota. The package is pure and
// counts in integers: prices in micro-units per kWh, power in watts, time in seconds.
package lookahead

import (
	"cmp"
	"slices"
	"sort"

	"github.com/sluice-project/sluice/workload"
)

const hour = 3600

// Span is a stretch of time with one price and one set of rules.
type Span struct {
	Seconds int64
	Price   int64
	Yield   workload.PPM // Yield is the mining yield relative to now.
	Cap     int64        // Cap is the site's cap, or negative without one.
	Banned  bool         // Mining is banned.
	Metered ChargeSet    // The draw counts for these demand charges.
	Guessed bool         // The price is not published.
}

// Forecast is the prices of the last weeks by the hour of the day, in UTC.
type Forecast struct {
	seen [24][]int64
	mean [24]int64
	all  []int64 // all stands in for an hour that was never seen.
	// Error is the mean difference between a day's median price and that of the week before it.
	Error int64
}

// NewForecast learns from hourly prices. first is the hour of the day of the first price.
func NewForecast(first int, prices []int64, missing int64) *Forecast {
	f := &Forecast{}
	for i, p := range prices {
		if p != missing {
			f.seen[(first+i)%24], f.all = append(f.seen[(first+i)%24], p), append(f.all, p)
		}
	}
	if len(f.all) == 0 {
		return nil
	}
	for h := range f.seen {
		if len(f.seen[h]) == 0 {
			f.seen[h] = f.all
		}
		f.mean[h] = mean(f.seen[h])
	}
	var misses []int64
	for day := 24; day+24 <= len(f.all); day += 24 {
		miss := median(f.all[day:day+24]) - median(f.all[max(day-7*24, 0):day])
		misses = append(misses, max(miss, -miss))
	}
	f.Error = mean(misses)
	return f
}

// Mean is the expected price of an hour of the day.
func (f *Forecast) Mean(hourOfDay int) int64 { return f.mean[hourOfDay] }

func mean(list []int64) int64 {
	sum := int64(0)
	for _, v := range list {
		sum += v
	}
	return sum / int64(max(len(list), 1))
}

func median(list []int64) int64 { return slices.Sorted(slices.Values(list))[len(list)/2] }

// Future is the time ahead of a site.
type Future struct {
	// Spans follow each other from now on. A guessed span has the expected price.
	Spans []Span
	// known and guesses cover the same time as Spans. They serve sums that depend on the spread of a guess.
	known   []Span
	guesses []guess
}

// guess groups all guessed time with one hour of the day and one set of rules.
type guess struct {
	Span // Its Price is what the tariff adds.
	by   *Forecast
	hour int
}

// Add appends a span whose price is known.
func (f *Future) Add(s Span) { f.Spans, f.known = append(f.Spans, s), append(f.known, s) }

// Guess appends a span that costs s.Price more than the forecast for an hour of the day.
func (f *Future) Guess(s Span, by *Forecast, hourOfDay int) {
	s.Guessed = true
	g := guess{s, by, hourOfDay}
	s.Price += by.Mean(hourOfDay)
	f.Spans = append(f.Spans, s)
	for i := range f.guesses {
		if old := &f.guesses[i]; old.hour == hourOfDay {
			g.Seconds = old.Seconds
			if g == *old {
				old.Seconds += s.Seconds
				return
			}
		}
	}
	g.Seconds = s.Seconds
	f.guesses = append(f.guesses, g)
}

// Outcomes holds the future spans in no order, except that the present span comes first. Guessed time is divided
// evenly among the prices that its hour of the day has had.
type Outcomes struct {
	spans         []Span
	forecastError int64 // It is weighted by the share of the time that is guessed.
}

// Outcomes expands each guess into the prices that it may have.
func (f *Future) Outcomes() Outcomes {
	o := Outcomes{spans: slices.Clone(f.known)}
	var all, doubted int64
	for _, s := range f.known {
		all += s.Seconds
	}
	for _, g := range f.guesses {
		all, doubted = all+g.Seconds, doubted+g.Seconds*g.by.Error
		seen := g.by.seen[g.hour]
		for i, price := range seen {
			s, n := g.Span, int64(len(seen))
			s.Price, s.Seconds = s.Price+price, g.Seconds*int64(i+1)/n-g.Seconds*int64(i)/n
			o.spans = append(o.spans, s)
		}
	}
	o.forecastError = doubted / max(all, 1)
	return o
}

// Use is power that could be put to work, and what a kWh of it earns before its price.
type Use struct{ Watts, Worth int64 }

// Demand is what a site could do with power.
type Demand struct {
	idle   int64
	jobs   Use
	worth  []int64 // worth lists the ways to mine, descending.
	summed []int64 // summed[i] is the watts of the first i of them.
}

// maxWorth keeps worth x yield within 64 bits.
const maxWorth = 10_000_000_000

// MaxYield bounds Span.Yield.
const MaxYield = 100 * workload.One

// NewDemand orders the uses, which add to the idle draw. Bans and yields do not touch jobs.
func NewDemand(idle int64, jobs Use, mining []Use) Demand {
	mining = slices.SortedStableFunc(slices.Values(mining), func(a, b Use) int { return cmp.Compare(b.Worth, a.Worth) })
	jobs.Worth = min(jobs.Worth, maxWorth)
	d := Demand{idle: idle, jobs: jobs, summed: []int64{0}}
	for i, u := range mining {
		d.worth, d.summed = append(d.worth, min(u.Worth, maxWorth)), append(d.summed, d.summed[i]+u.Watts)
	}
	return d
}

// margin is what a kWh of mining of that worth leaves in a span.
func (s *Span) margin(worth int64) int64 { return worth*int64(s.Yield)/int64(workload.One) - s.Price }

// countPaying counts the ways to mine whose margin in a span exceeds a price.
func (d *Demand) countPaying(s *Span, price int64) int {
	if s.Banned {
		return 0
	}
	return sort.Search(len(d.worth), func(i int) bool { return s.margin(d.worth[i]) <= price })
}

// draw returns the watts above idle whose margin exceeds a price. The lines of demand charges limit the
// spans that they meter.
func (d *Demand) draw(s *Span, price int64, charges []Charge) int64 {
	watts := d.summed[d.countPaying(s, price)]
	if d.jobs.Worth-s.Price > price {
		watts += d.jobs.Watts
	}
	if s.Cap >= 0 {
		watts = min(watts, max(s.Cap-d.idle, 0))
	}
	for i, c := range charges {
		if s.Metered.Has(i) {
			watts = min(watts, max(c.Line-d.idle, 0))
		}
	}
	return watts
}

// Above is the draw with all uses that are worth more than a price.
func (d *Demand) Above(worth int64) int64 {
	return d.idle + d.draw(&Span{Yield: workload.One, Cap: -1}, worth, nil)
}

// searchMin returns the smallest number from low to high that passes a monotonic test.
func searchMin(low, high int64, passes func(int64) bool) int64 {
	for low < high {
		if mid := low + (high-low)/2; passes(mid) {
			high = mid
		} else {
			low = mid + 1
		}
	}
	return low
}
