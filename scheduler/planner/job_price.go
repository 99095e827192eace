package planner

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/lookahead"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// JobPrice is when a job would start, and what it would cost its owner and the site.
type JobPrice struct {
	Devices  int
	Model    workload.ModelName
	Pays     workload.Money
	StartsBy workload.Instant // It is 0 if unknown.
	Waits    workload.Reason  // It is empty if the job starts at once.
	// First, Cheapest and Pausing are its runs, in seconds from now, with the cost of all its
	// devices. A run with End 0 does not fit before the deadline.
	First, Cheapest, Pausing lookahead.Run
	Reserved                 []workload.DeviceID // It is set for a reservation, whose window is First.
}

const dayMillis = 24 * workload.HourMillis

// PriceJob decides a view with one more job, which has a time limit.
func PriceJob(v *state.View, spec workload.Spec, now, wall workload.Instant) (JobPrice, error) {
	if spec = spec.Default(); spec.Reserve {
		return priceWindow(v, spec, now, wall)
	}
	with, id := *v, v.NextJob
	with.Jobs, with.NextJob = v.Jobs.Clone(), id+1
	with.Jobs.Put(id, state.Job{ID: id, Spec: spec, Phase: workload.Queued, Reason: workload.Why(workload.CodeNew), Submitted: now})
	r, _ := Compose(&with, v.Policy, now, wall).Decide(nil, decide.Budget{})
	b, p := r.Board, JobPrice{Devices: narrowest(spec.Gang), StartsBy: now}
	class, money := decide.None, market.Money{}
	if pos, on := b.offering.jobAt[id]; on && len(r.Jobs[pos]) > 0 {
		o := b.offering.offers[r.Placed.Uses[r.Jobs[pos][0]].Index]
		class, money, p.Devices = o.class, o.money, o.width
	} else {
		p.StartsBy, p.Waits = r.startOf(id)
		for ci, c := range b.inventory.classes {
			m, ok := b.paces.training(ci, market.Bid(b.Policy, spec), 0)
			if ok && b.inventory.trains(spec, c) && len(c.devices) >= p.Devices && (class == decide.None || m.Net()-b.values.others[ci] > money.Net()-b.values.others[class]) {
				class, money = ci, m
			}
		}
	}
	if class == decide.None {
		return p, workload.Errorf(workload.Unavailable, "no devices could take the job now: %s", p.Waits.Sentence(b.Cluster.Currency))
	}
	run, earliest := workload.Instant(spec.Limits.Time.Milliseconds()), max(spec.NotBefore-wall, 0)
	if earliest > 0 && p.StartsBy != 0 && p.StartsBy < now+earliest {
		p.StartsBy, p.Waits = 0, workload.Why(workload.CodeQueue, workload.When("not before", spec.NotBefore))
	} else if p.Waits.Code != workload.CodeLater {
		earliest = max(earliest, p.StartsBy-now)
	}
	end := max(cmp.Or(spec.Value.Deadline, now+earliest+run+dayMillis)-now, earliest+run)
	if earliest+run > market.CurveAhead {
		return p, workload.Errorf(workload.Invalid, "the job would end in more than %d days, for which no price is known", market.CurveAhead/dayMillis)
	}
	end = min(end, market.CurveAhead)
	costs, err := b.costs(class, b.inventory.modesOf(class), money.Watts, now+end+workload.HourMillis)
	if err != nil {
		return p, err
	}
	p.Model, p.Pays = b.inventory.classes[class].key.model, money.Gross.Over(int64(run), workload.Up)*workload.Money(p.Devices)
	start, seconds := int64(earliest/1000), max(int64(run/1000), 1)
	p.First, _ = costs.From(start, seconds)
	p.Cheapest, _ = costs.Cheapest(start, int64((end-run)/1000), seconds, 0, true)
	p.Pausing, _ = costs.Pausing(start, int64(end/1000), seconds)
	for _, r := range []*lookahead.Run{&p.First, &p.Cheapest, &p.Pausing} {
		r.Cost *= int64(p.Devices)
	}
	return p, nil
}

// startOf returns when a queued job starts, or 0 if that is unknown, and why it waits.
func (r *Round) startOf(id workload.JobID) (at workload.Instant, why workload.Reason) {
	var plan state.Plan
	r.addWaits(&plan)
	why = workload.Why(workload.CodeQueue)
	for _, w := range plan.Waits {
		if w.Job == id {
			why = w.Reason
		}
	}
	switch {
	case why.Code == workload.CodeLater:
		return workload.Instant(why.Figures[0].Value), why
	case hasKnownEnd(why.Code):
		return r.Forecast()[id].Start, why
	}
	return 0, why
}

// costs prices the time of one device of a class, with guesses beyond the published prices.
func (b *Board) costs(class int, d lookahead.Device, watts int64, until workload.Instant) (*lookahead.Costs, error) {
	site := b.inventory.classes[class].site
	if _, sees := b.terms.forecasts[site]; !sees {
		return nil, workload.Errorf(workload.Unavailable, "energy has no price at site %s now", site).Hint("sluice feed check")
	}
	return b.newForecaster(site).futureUntil(until, true).Costs(d, watts, b.energy.quotas[site].MicroPerKWh), nil
}

// Rent is the minimum hourly price at which renting out one GPU beats its best use.
type Rent struct {
	Site          workload.SiteName
	Hall          workload.HallName
	Model         workload.ModelName
	Devices       int
	Price, Energy workload.Rate
	Instead       string // It is "mining", "job" or "rest".
	Guessed       bool
}

// Rents lists the rents for the next hours. A renter draws as much as a job. Where jobs hold every GPU of a kind,
// the price is at least that of the job that pays least.
func (r *Round) Rents(hours int64) []Rent {
	b := r.Board
	var out []Rent
	for ci, c := range b.inventory.classes {
		money, trains := b.paces.training(ci, 0, 0)
		if _, sees := b.terms.forecasts[c.site]; !sees || !trains || !c.trainable() {
			continue
		}
		mean := func(d lookahead.Device) (workload.Rate, bool) {
			costs, _ := b.costs(ci, d, money.Watts, b.Now+workload.Instant(hours+1)*workload.HourMillis)
			run, _ := costs.From(0, hours*3600)
			return workload.Rate(workload.MulDiv(run.Cost, 1, hours, workload.Up)), run.Guessed
		}
		rent := Rent{Site: c.site, Hall: c.key.hall, Model: c.key.model, Devices: len(c.devices), Instead: "rest"}
		rent.Price, rent.Guessed = mean(b.inventory.modesOf(ci))
		rent.Energy, _ = mean(lookahead.Device{})
		if len(b.inventory.modesOf(ci).Modes) > 0 {
			if resting, _ := mean(lookahead.Device{Idle: c.idle.Watts}); rent.Price > resting {
				rent.Instead = "mining"
			}
		}
		var bids []workload.Rate
		for _, i := range c.devices {
			if use := r.Placed.Uses[i]; use.Kind == decide.UseJob {
				bids = append(bids, b.offering.offers[use.Index].money.Gross)
			}
		}
		if len(bids) == len(c.devices) && slices.Min(bids) > rent.Price {
			rent.Price, rent.Instead = slices.Min(bids), "job"
		}
		switch i := slices.IndexFunc(out, func(o Rent) bool { return o.Site == rent.Site && o.Hall == rent.Hall && o.Model == rent.Model }); {
		case i < 0:
			out = append(out, rent)
		case rent.Price < out[i].Price:
			rent.Devices += out[i].Devices
			out[i] = rent
		default:
			out[i].Devices += rent.Devices
		}
	}
	slices.SortFunc(out, func(a, b Rent) int {
		return cmp.Or(cmp.Compare(a.Site, b.Site), cmp.Compare(a.Hall, b.Hall), cmp.Compare(a.Model, b.Model))
	})
	return out
}
