package replay

import (
	"maps"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/revenue"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/model/tariff"
	"github.com/sluice-project/sluice/workload"
)

// Outcome is what a play came to.
type Outcome struct {
	Hours              []Hour
	Moves, Preemptions int64 // devices that took up another use; running jobs that were stopped
	LostMillis         int64 // Stopped jobs repeat so many GPU-milliseconds.
	Jobs               JobCounts
	Waits              Waits
	Broken             Broken
	Unkept             *Unkept         // the first reservation that was not kept
	Trace              *Trace          // It is nil unless the scene asks for it.
	Service            *ServiceOutcome // It is nil unless PlayService played.
}

// JobCounts counts jobs. A refused job asks for more than the fleet has.
type JobCounts struct {
	Submitted int64 `json:"submitted"`
	Done      int64 `json:"done"`
	Refused   int64 `json:"refused"`
	// Running and Queued are the jobs that the play leaves unfinished.
	Running int64 `json:"running"`
	Queued  int64 `json:"queued"`
}

// Hour is one hour of the accounts.
type Hour struct {
	At         workload.Instant
	Millis     int64 // It is the part of the hour that was played.
	WattMillis int64 // It is WattHours before rounding, which matters in a short part.
	Sum
	Mining, Training, Resting int64 // device-milliseconds
	Binds                     []string
	Turns                     []Turn
	Earned                    revenue.ByKind[workload.Money] // Earned divides Gross.
	// PassedOn is the part of the hosted energy's revenue that repays the site's own price, under contracts with a margin.
	PassedOn workload.Money
	Prices   []ledger.Mean // Prices are those at which the hour is booked.
}

// Sum is money and energy. Its Risk is the gross that miners miss until they reach their hashrate:
// the accounts count a miner from its start, and the pool does not.
type Sum struct {
	workload.Totals[workload.Money]
	WattHours int64
	Unpriced  int64 // hours in which some energy had no price
	// UnpricedWattMillis is that energy.
	UnpricedWattMillis int64
}

// Total adds hours up.
func Total(hours []Hour) Sum {
	var t Sum
	for _, h := range hours {
		t.Add(h.Totals)
		t.WattHours += h.WattHours
		t.Unpriced += h.Unpriced
		t.UnpricedWattMillis += h.UnpricedWattMillis
	}
	return t
}

// Net is that of the whole play.
func (o *Outcome) Net() workload.Money { return Total(o.Hours).Net() }

// Scale multiplies the money, the energy and the devices' time by a fraction.
func (o *Outcome) Scale(times, by int64) {
	o.LostMillis = workload.MulDiv(o.LostMillis, times, by, workload.Down)
	for i := range o.Hours {
		h := &o.Hours[i]
		scale(times, by, &h.WattMillis, &h.WattHours, &h.Mining, &h.Training, &h.Resting)
		scale(times, by, &h.Gross, &h.Risk, &h.Energy, &h.Peaks, &h.PassedOn)
		for kind := range h.Earned {
			scale(times, by, &h.Earned[kind])
		}
	}
}

func scale[N ~int64](times, by int64, figures ...*N) {
	for _, n := range figures {
		*n = N(workload.MulDiv(int64(*n), times, by, workload.Down))
	}
}

// Days cuts hours into the days of a zone.
func Days(hours []Hour, zone *time.Location) [][]Hour {
	var out [][]Hour
	for len(hours) > 0 {
		_, midnight := config.PeriodOf("day", hours[0].At, zone)
		n := slices.IndexFunc(hours, func(h Hour) bool { return h.At >= midnight })
		if n < 0 {
			n = len(hours)
		}
		out, hours = append(out, hours[:n]), hours[n:]
	}
	return out
}

// Turn is a change of use of like devices.
type Turn struct {
	At       workload.Instant
	Devices  int
	Model    workload.ModelName
	From, To string
	Reason   workload.Reason
}

// hour is the hour of the outcome that an instant lies in; nil before the first.
func (p *play) hour(at workload.Instant) *Hour {
	if hours := p.out.Hours; len(hours) > 0 && at >= hours[0].At && at < p.Until {
		return &hours[(at-hours[0].At)/workload.HourMillis]
	}
	return nil
}

func (p *play) turn(t Turn) {
	h := p.hour(p.now)
	if !p.Turns || h == nil {
		return
	}
	t.At = p.now
	for i := range h.Turns {
		if o := &h.Turns[i]; o.At == t.At && o.Model == t.Model && o.From == t.From && o.To == t.To && o.Reason.Code == t.Reason.Code {
			o.Devices += t.Devices
			return
		}
	}
	h.Turns = append(h.Turns, t)
}

// useName leaves the job out: turns are told to everybody.
func useName(u workload.Use) string {
	if u.Kind == workload.Training {
		return string(u.Kind)
	}
	return u.String()
}

// count notes what a plan changes, before it is applied.
func (p *play) count(v *state.View, plan *state.Plan) {
	h := p.hour(p.now)
	moved := func(d *state.Device, to workload.Use, why workload.Reason) {
		p.out.Moves++
		if p.Turns {
			p.turn(Turn{Devices: 1, Model: d.Model, From: useName(d.Assigned), To: useName(to), Reason: why})
		}
	}
	for i := range plan.Moves {
		m := &plan.Moves[i]
		d := v.Devices.Ref(m.Device)
		if d.Assigned == m.Use {
			continue
		}
		moved(d, m.Use, m.Reason)
		p.checkDwell(d, m)
		if h != nil && m.Use.Kind == workload.Mining && d.Hosting == nil {
			h.Risk += market.SwitchCost(v.Rate(p.Policy, d).Warmup(m.Work.Coin, m.Work.Miner), market.Money{PerHour: market.PerHour{Gross: v.Book.Yields[m.Work.Coin].Now.Gross(m.Work.Hash)}})
		}
	}
	for _, st := range plan.Starts {
		p.waits.add(v.Jobs.Ref(st.Job), p.From, p.now)
		for _, seat := range st.Devices {
			moved(v.Devices.Ref(seat.Device), workload.Use{Kind: workload.Training}, st.Reason)
		}
	}
	p.out.Preemptions += int64(len(plan.Stops))
}

// watch looks at the fleet after a round; r is nil under a freeze.
func (p *play) watch(r *planner.Round) {
	p.checkDraw()
	p.checkWindows()
	if h := p.hour(p.now); h != nil && h.Prices == nil {
		h.Prices = p.hashprices()
	}
	if h := p.hour(p.now); h != nil && r != nil {
		h.Binds = slices.Compact(slices.Sorted(slices.Values(append(h.Binds, r.Binds()...))))
	}
}

// hashprices lists the present hashprices. The books keep no mean for the hour in which a coin gets its first price.
func (p *play) hashprices() (prices []ledger.Mean) {
	for _, coin := range slices.Sorted(maps.Keys(p.s.Book.Yields)) {
		if y := p.s.Book.Yields[coin]; y.Known {
			prices = append(prices, ledger.Mean{Coin: coin, Micro: y.Now.MicroPerHour, Scale: y.Now.Scale})
		}
	}
	return prices
}

// isAdjustment reports whether finance has entered a line by hand. No forecast counts such a line.
func isAdjustment(l ledger.Line) bool { return revenue.KindOf(l.Use, l.Coin).IsAdjustment() }

// tally reads the hours from the accounts.
func (p *play) tally() {
	for _, booked := range p.booked() {
		h, drawn := p.hour(booked.At), int64(0)
		if h == nil {
			continue
		}
		booked.Lines = slices.DeleteFunc(slices.Clone(booked.Lines), isAdjustment)
		for _, l := range booked.Lines {
			switch l.Use {
			case workload.Mining:
				h.Mining += l.Millis
			case workload.Training:
				h.Training += l.Millis
			default:
				h.Resting += l.Millis
			}
			drawn += l.WattMillis
			h.Energy -= l.Tier // addBills counts the tiers.
			if sale := l.Terms(); sale.Item == revenue.ItemMargin {
				h.PassedOn += l.Revenue - sale.ForEnergy(l.WattMillis, 0)
			}
			if l.UnpricedWattMillis > 0 {
				h.Unpriced = 1
				h.UnpricedWattMillis += l.UnpricedWattMillis
			}
		}
		h.WattMillis, h.WattHours = drawn, drawn/workload.HourMillis
		total := ledger.Total(booked)
		h.Add(total.Totals)
		h.Earned = h.Earned.Plus(total.ByKind) // The refunds are there already.
		unbooked := slices.DeleteFunc(h.Prices, func(first ledger.Mean) bool {
			return slices.ContainsFunc(booked.Means, func(m ledger.Mean) bool { return m.Coin == first.Coin })
		})
		h.Prices = slices.Concat(unbooked, booked.Means)
	}
	for d := range p.Policy.OfKind(config.KindSite) {
		p.addBills(workload.SiteName(d.Name))
	}
	p.countUnfinished()
	p.checkQuotas()
	p.checkDeadlines()
}

// addBills gives each hour its share of a site's bills, as the books would hold it at the end of the play.
func (p *play) addBills(site workload.SiteName) {
	load := p.s.LoadOf(site).ClosedAt(p.Until)
	p.s.Book.SetLoad(site, load)
	var bills ledger.Bills
	for month := range tariff.Months(p.Policy.Site(site), workload.Window{From: p.From, Until: p.Until}) {
		bills = append(bills, tariff.Source{View: p.s}.Contract(site, month.From).Bills(month)...)
	}
	ends := []workload.Instant{p.From}
	for _, h := range p.out.Hours {
		ends = append(ends, min(h.At+workload.HourMillis, p.Until))
	}
	peaks, tiers := bills.Shares(ledger.Peaked, load, ends), bills.Shares(ledger.Tiered, load, ends)
	for i := range p.out.Hours {
		p.out.Hours[i].Peaks += peaks[i+1]
		p.out.Hours[i].Energy += tiers[i+1]
	}
}
