package whatif

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/workload"
)

// Quote says when a job would start, and at which prices the site loses nothing by it.
type Quote struct {
	planner.JobPlace
	// Offers begins with the job as it was specified. Each later offer is cheaper, but delays or pauses the job.
	Offers []Offer
}

// Terms say when a quoted job runs, and whether it may be paused.
type Terms string

const (
	First    Terms = "first"    // The job runs at its first chance.
	Cheapest Terms = "cheapest" // It runs in the cheapest hours, without a pause.
	Pausing  Terms = "pausing"  // It pauses in expensive hours.
	Reserved Terms = "reserved" // It runs in its window.
)

// Offer is the break-even price of one way to run a job. Its Amount is the site's net profit without the job,
// less the net profit if the job ran and paid nothing.
type Offer struct {
	Cost
	Terms      Terms
	Start, End workload.Instant
	Usage      replay.Usage // It covers only the quoted job.
	// MinesLess says that devices mine for less time because of the job.
	MinesLess bool
}

// jobQuery holds the inputs for pricing one additional job. It assumes that no other job arrives.
type jobQuery struct {
	baseState
	spec    workload.Spec
	waived  []string // See state.Job.Waived.
	gpuKind planner.GPUKind
}

// QuoteJob prices a job, which has a time limit. It refuses a reservation that could not be kept.
func (w *Service) QuoteJob(ctx context.Context, v *state.View, spec workload.Spec, waived ...string) (Quote, error) {
	p := w.captureBaseState(v)
	place, err := p.placeJob(ctx, spec, waived...)
	if err != nil {
		return Quote{}, err
	}
	q, quote := jobQuery{baseState: p, spec: spec.Default(), waived: waived, gpuKind: place.GPUKind}, Quote{JobPlace: place}
	q.spec.After, q.spec.Group, q.spec.Unmet = nil, nil, ""
	if !spec.Reserve {
		return quote, q.addOffers(ctx, &quote)
	}
	if err := q.checkWindow(ctx); err != nil {
		return Quote{}, err
	}
	offer, err := q.priceInWindows(ctx, Reserved, workload.Window{From: place.StartsBy, Until: place.StartsBy.Add(spec.Limits.Time)})
	quote.Offers = []Offer{offer}
	return quote, err
}

// addOffers prices a job without a reservation, and corrects its start by what the simulation shows.
func (q jobQuery) addOffers(ctx context.Context, quote *Quote) error {
	run := workload.Instant(q.spec.Limits.Time.Milliseconds())
	earliest := q.now + max(q.spec.NotBefore-q.wall, 0)
	expected := max(earliest, quote.StartsBy)
	if quote.Waits.Code != workload.CodeLater {
		earliest = expected
	}
	if expected+run-q.now > market.CurveAhead {
		return workload.Errorf(workload.Invalid, "the job would end in more than %d days, for which no price is known", market.CurveAhead/dayMillis)
	}
	reach := workload.Window{From: earliest, Until: cmp.Or(q.spec.Value.Deadline, earliest+run+dayMillis)}
	reach.Until = min(max(reach.Until, expected+run), q.now+market.CurveAhead)
	if !q.triesTerms(reach) {
		first, err := q.priceInWindows(ctx, First, workload.Window{From: expected, Until: expected + run})
		quote.Offers = []Offer{first}
		return err
	}
	progressOf(ctx).expect(3*q.playedMillis(q.now, reach.Until) + 6*q.playedMillis(q.now, expected+run)) // Three offers take two runs each.
	first, err := q.priceEarliestRun(ctx, quote, reach)
	if err != nil {
		return err
	}
	quote.Offers = []Offer{first}
	costs, err := q.hourlyCosts(ctx, reach)
	if err != nil {
		return err
	}
	for _, way := range []struct {
		terms   Terms
		windows []workload.Window
	}{{Cheapest, cheapestRun(costs, run)}, {Pausing, cheapestHours(costs, run)}} {
		if len(way.windows) == 0 {
			continue
		}
		offer, err := q.priceInWindows(ctx, way.terms, way.windows...)
		if err != nil {
			return err
		}
		// An offer that delays or pauses the job is kept only if it saves more than the simulation's noise.
		last := quote.Offers[len(quote.Offers)-1].Amount
		if q.ranToCompletion(offer.Usage) && offer.Amount < last-max(last, -last)/100 {
			quote.Offers = append(quote.Offers, offer)
		}
	}
	return nil
}

// maxQuoteDeviceHours allows three days of 55,000 devices. No sample shows one job, so a quote plays the whole fleet.
const maxQuoteDeviceHours = 4_000_000

// triesTerms reports whether a quote looks for cheaper terms within a window.
func (q jobQuery) triesTerms(reach workload.Window) bool {
	if q.isLarge() {
		return q.playedMillis(q.now, reach.Until)/workload.HourMillis*int64(q.devices()) <= maxQuoteDeviceHours
	}
	return q.isQuickToSimulate(q.now, reach.Until)
}

// priceEarliestRun prices the job as it would run at its own bid. If it would not finish within the window reach,
// the offer is for a run without a pause from the earliest start.
func (q jobQuery) priceEarliestRun(ctx context.Context, quote *Quote, reach workload.Window) (Offer, error) {
	job := replay.Job{Spec: q.spec, Waived: q.waived}
	s, with, err := q.simulateWithJobs(ctx, q.now, reach.Until+workload.HourMillis, job)
	if err != nil {
		return Offer{}, err
	}
	runs := with.trace.Jobs[q.v.NextJob]
	if quote.Waits.Code != "" {
		quote.StartsBy = 0
		if len(runs) > 0 {
			quote.StartsBy = runs[0].From
		}
	}
	if q.ranToCompletion(with.trace.Usage(q.v.NextJob, s.period())) {
		return q.priceJobs(ctx, First, runs[0].From, runs[len(runs)-1].Until, job)
	}
	from := max(reach.From, quote.StartsBy)
	return q.priceInWindows(ctx, First, workload.Window{From: from, Until: from.Add(q.spec.Limits.Time)})
}

// ranToCompletion reports whether the job ran for 99 % of its time limit. The rest allows for the time that starts take.
func (q jobQuery) ranToCompletion(u replay.Usage) bool {
	return u.Millis >= q.spec.Limits.Time.Milliseconds()*int64(q.gpuKind.Devices)/100*99
}

// priceInWindows prices the job in given windows. It runs there as a reservation, whatever its bid.
func (q jobQuery) priceInWindows(ctx context.Context, terms Terms, windows ...workload.Window) (Offer, error) {
	var jobs []replay.Job
	for _, window := range windows {
		jobs = append(jobs, q.asReservation(window))
	}
	return q.priceJobs(ctx, terms, windows[0].From, windows[len(windows)-1].Until, jobs...)
}

// asReservation returns a copy of the job that reserves its GPUs for a window, given in market time.
func (q jobQuery) asReservation(window workload.Window) replay.Job {
	spec := q.spec
	spec.Reserve, spec.NotBefore, spec.Limits.Time = true, window.From+q.wall-q.now, window.Until.Sub(window.From)
	spec.Gang.GPUs, spec.Gang.Elastic, spec.Value.Deadline = q.gpuKind.Devices, nil, 0
	spec.Limits.Protected = min(spec.Limits.Protected, spec.Limits.Time)
	return replay.Job{Spec: spec, Reserved: q.gpuKind.Reserved}
}

// simulateWithJobs simulates a period with additional jobs. The trace lists them all under the next unused job ID.
func (q jobQuery) simulateWithJobs(ctx context.Context, from, until workload.Instant, jobs ...replay.Job) (*simulation, simulationResult, error) {
	s, err := q.newSimulation(from, until, 2)
	if err != nil {
		return nil, simulationResult{}, err
	}
	s.scene.Wall += s.scene.From - q.now // Windows keep their distance from the start of the scene.
	for _, job := range jobs {
		job.At, job.Origin = s.scene.From, q.v.NextJob
		s.scene.Jobs = append(s.scene.Jobs, job)
	}
	p, err := s.run(ctx, q.v.Policy, q.v.Policy, workload.One)
	return s, p, err
}

// simulateWithAndWithout simulates a period with some jobs and without them.
func (q jobQuery) simulateWithAndWithout(ctx context.Context, start, end workload.Instant, jobs ...replay.Job) (s *simulation, with, without simulationResult, err error) {
	if s, with, err = q.simulateWithJobs(ctx, q.simulationStart(start, end), end, jobs...); err != nil {
		return nil, with, without, err
	}
	s.scene.Jobs = nil
	without, err = s.run(ctx, q.v.Policy, q.v.Policy, workload.One)
	return s, with, without, err
}

// priceJobs returns the break-even price of additional jobs that run from start to end.
func (q jobQuery) priceJobs(ctx context.Context, terms Terms, start, end workload.Instant, jobs ...replay.Job) (Offer, error) {
	s, with, without, err := q.simulateWithAndWithout(ctx, start, end, jobs...)
	if err != nil {
		return Offer{}, err
	}
	o := Offer{Cost: s.costOf(with, without), Terms: terms, Start: start, End: end, Usage: with.trace.Usage(q.v.NextJob, s.period()),
		MinesLess: with.miningMillis() < without.miningMillis()}
	// Another site may lack its price, as long as the jobs change nothing there.
	sameUnpriced := replay.Total(with.hours).UnpricedWattMillis == replay.Total(without.hours).UnpricedWattMillis
	o.Known = o.Known || sameUnpriced && o.Usage.Millis > 0
	if !o.Known {
		return Offer{}, ErrNoEnergyPrice
	}
	// Energy that the job uses from a quota is lacking after the simulated period, so its value is added here.
	o.Amount += o.Usage.Pay + workload.Money(workload.MulDiv(o.WattHours, q.gpuKind.QuotaPrice, 1000, workload.Up))
	return o, nil
}

// hourCost is what the job costs the site in an hour, or in a part of one.
type hourCost struct {
	workload.Window
	rate workload.Rate
}

// hourlyCosts returns what running the job would cost in each hour of the window reach. It leaves out the
// hours in which a cap or another rule stops the job.
func (q jobQuery) hourlyCosts(ctx context.Context, reach workload.Window) ([]hourCost, error) {
	s, with, without, err := q.simulateWithAndWithout(ctx, reach.From, reach.Until, q.asReservation(reach))
	if err != nil {
		return nil, err
	}
	var costs []hourCost
	for i, h := range with.hours {
		hour := workload.Window{From: max(h.At, reach.From), Until: min(h.At+workload.HourMillis, s.until)}
		used, millis := with.trace.Usage(q.v.NextJob, hour), int64(hour.Until-hour.From)
		if millis <= 0 || used.Millis < millis*int64(q.gpuKind.Devices)/4*3 {
			continue
		}
		// Warm-ups stay out, as they depend on where the run begins and ends.
		cost := without.hours[i].Gross - without.hours[i].Cost() - (h.Gross - h.Cost() - used.Pay)
		costs = append(costs, hourCost{hour, workload.Rate(workload.MulDiv(int64(cost), workload.HourMillis*int64(q.gpuKind.Devices), used.Millis, workload.Up))})
	}
	return costs, nil
}

// cheapestRun returns the cheapest window without a pause, or nil. Such a window begins or ends with
// one of the hours.
func cheapestRun(costs []hourCost, run workload.Instant) []workload.Window {
	var best []workload.Window
	var lowest workload.Money
	for _, edge := range costs {
		for _, from := range []workload.Instant{edge.Until - run, edge.From} {
			window, cost, covered := workload.Window{From: from, Until: from + run}, workload.Money(0), int64(0)
			for _, c := range costs {
				millis := c.Clip(window).Millis()
				covered += millis
				cost += c.rate.Over(millis, workload.Up)
			}
			if covered == int64(run) && (best == nil || cost < lowest-max(lowest, -lowest)/1000) {
				best, lowest = []workload.Window{window}, cost
			}
		}
	}
	return best
}

// cheapestHours returns the cheapest windows that add up to a run, in order of time, or nil.
func cheapestHours(costs []hourCost, run workload.Instant) []workload.Window {
	byCost := slices.Clone(costs)
	slices.SortStableFunc(byCost, func(a, b hourCost) int { return cmp.Compare(a.rate/ratePrecision, b.rate/ratePrecision) })
	var taken []workload.Window
	for _, c := range byCost {
		if length := min(c.Until-c.From, run); length > 0 {
			taken = append(taken, workload.Window{From: c.From, Until: c.From + length})
			run -= length
		}
	}
	if run > 0 {
		return nil
	}
	slices.SortFunc(taken, func(a, b workload.Window) int { return cmp.Compare(a.From, b.From) })
	joined := taken[:1]
	for _, next := range taken[1:] {
		if last := &joined[len(joined)-1]; last.Until == next.From {
			last.Until = next.Until
		} else {
			joined = append(joined, next)
		}
	}
	return joined
}

// ratePrecision is the precision with which rates are displayed. Hourly costs that differ by less are treated as
// equal, so that rounding causes no pause.
const ratePrecision = 100

// Rent is the least hourly price at which renting out one GPU of a kind beats its best use.
type Rent struct {
	planner.GPUKind
	Price, Energy workload.Rate
	Instead       string // It is "mining", "job" or "rest".
	Displaced     []Displaced
	Published     bool
}

// Rents returns the break-even rent of one GPU of each kind for the next hours. It assumes that a renter draws
// as much power as a job. A kind is left out if none of its GPUs is available.
func (w *Service) Rents(ctx context.Context, v *state.View, hours int64) ([]Rent, error) {
	current := func(decided *state.View) bool { return decided.Index == v.Index }
	kinds, err := readRound(ctx, w, v, current, (*planner.Round).GPUKinds)
	if err != nil {
		return nil, err
	}
	p := w.captureBaseState(v)
	window := workload.Window{From: p.now, Until: p.now.Add(time.Duration(hours) * time.Hour)}
	if err := p.checkSize(window.From, window.Until, 2*len(kinds)); err != nil {
		return nil, err
	}
	progressOf(ctx).expect(2 * int64(len(kinds)) * p.playedMillis(window.From, window.Until))
	var rents []Rent
	for _, kind := range kinds {
		q := jobQuery{baseState: p, spec: replay.SupposedJob(1, 1), gpuKind: kind}
		q.spec.Gang.Models, q.spec.Gang.Site, q.gpuKind.Devices = []workload.ModelName{kind.Model}, kind.Site, 1
		o, err := q.priceInWindows(ctx, Reserved, window)
		if err != nil {
			return nil, err
		}
		if o.Usage.Millis == 0 {
			continue
		}
		hourly := func(m workload.Money) workload.Rate {
			return workload.Rate(workload.MulDiv(int64(m), workload.HourMillis, o.Usage.Millis, workload.Up))
		}
		rent := Rent{GPUKind: kind, Price: hourly(o.Amount), Energy: hourly(o.Usage.Energy), Instead: "rest", Displaced: o.Displaced, Published: o.Published}
		if len(o.Displaced) > 0 {
			rent.Instead = "job"
		} else if o.MinesLess {
			rent.Instead = "mining"
		}
		rents = append(rents, rent)
	}
	return rents, nil
}

// ErrNoEnergyPrice refuses a quote whose cost is unknown. It names nothing that a tenant may not see.
var ErrNoEnergyPrice = workload.Errorf(workload.Unavailable, "the energy price is unknown for some hours of the job").
	Hint("a quote needs a tariff with current prices, so have an admin run sluice doctor; sluice job submit --dry-run needs none")
