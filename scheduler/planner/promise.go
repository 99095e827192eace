package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// A site that has promised the grid to draw less when it is called earns for the
// promise, called or not, for as long as its calendar holds. What it promised is the
// part of its cap above the bound. And it has to be able to keep it: jobs that take
// longer to save themselves than the notice gives may draw no more together than the
// bound, unless they certainly end before the window.

// Promise is one calendar's for a site.
type Promise struct {
	Calendar string
	Watts    int64 // by which the site stays below its cap when it is called
	Rate     workload.Rate
	// From and Until are of the window that is open or comes next.
	From, Until workload.Instant
}

const yearMillis = 365 * 24 * workload.HourMillis

// Promises are those that a site is paid for at an instant, by a policy that is converted
// (state.Acting).
func Promises(set *config.Set, name workload.SiteName, at workload.Instant) []Promise {
	var out []Promise
	promises(set, name, at, func(p Promise, c *config.Calendar) {
		p.From, p.Until = nextWindow(c, set.Site(name), at)
		out = append(out, p)
	})
	return out
}

// Promised is what they earn together.
func Promised(set *config.Set, name workload.SiteName, at workload.Instant) (sum workload.Rate) {
	promises(set, name, at, func(p Promise, _ *config.Calendar) { sum += p.Rate })
	return sum
}

func promises(set *config.Set, name workload.SiteName, at workload.Instant, visit func(Promise, *config.Calendar)) {
	site := set.Site(name)
	for d := range set.OfKind(config.KindCalendar) {
		c := d.Calendar
		if site == nil || c.Credit == nil || c.FX != "" || !c.Applies(name, site) || !c.InForce(at, site.Location()) {
			continue
		}
		bound, bounded := c.Bound(site)
		if !bounded || site.Power.Cap <= bound {
			continue // what it would free is not known
		}
		p := Promise{Calendar: d.Name, Watts: site.Power.Cap - bound}
		p.Rate = workload.Rate(workload.MulDiv(workload.MulDiv(c.Credit.Micro, p.Watts, 1_000_000, workload.Down), workload.HourMillis, yearMillis, workload.Down))
		visit(p, c)
	}
}

// callPay is a window in which a site earns its pay for a call.
type callPay struct {
	workload.Window
	rate workload.Rate
}

// callPays lists those near the time between two instants.
func callPays(set *config.Set, name workload.SiteName, from, until workload.Instant) []callPay {
	site := set.Site(name)
	var out []callPay
	for d := range set.OfKind(config.KindCalendar) {
		c := d.Calendar
		if site == nil || c.Calls == nil || c.Calls.Pay == nil || c.FX != "" || !c.Applies(name, site) {
			continue
		}
		for _, windows := range c.CallsBetween(from, until, site.Location()) {
			rate := workload.Rate(workload.MulDiv(min(c.Calls.Pay.Micro, maxBidMicro), workload.HourMillis, max(config.Lasting(windows).Milliseconds(), 1), workload.Up))
			for _, w := range windows {
				out = append(out, callPay{w, rate})
			}
		}
	}
	return out
}

func paidAt(pays []callPay, at workload.Instant) (sum workload.Rate) {
	for _, p := range pays {
		if p.From <= at && at < p.Until {
			sum += p.rate
		}
	}
	return sum
}

// gridPay is what promises and calls earn per hour, whatever the devices do.
func (s *sites) gridPay() (sum workload.Rate) {
	for name := range s.byName { // a sum: order does not matter
		sum += Promised(s.Policy, name, s.Now) + paidAt(callPays(s.Policy, name, s.Now, s.Now), s.Now)
	}
	return sum
}

// nextWindow is when a calendar holds next, or does already; zero where it never will.
func nextWindow(c *config.Calendar, site *config.Site, at workload.Instant) (from, until workload.Instant) {
	from = at
	if !c.ActiveAt(at, site.Location()) {
		edge, more := c.NextEdge(at, site.Location())
		if !more {
			return 0, 0
		}
		from = edge
	}
	until, _ = c.NextEdge(from, site.Location())
	return from, until
}

// call is a promise with a notice, as it bounds the jobs that a site may start.
type call struct {
	calendar string
	boundW   int64
	from     workload.Instant // when the draw has to be down
	inTime   workload.Instant // ms that a stop may take after the grid has called
}

// callsAhead are the windows for which a site has to be ready.
func (b *base) callsAhead(name workload.SiteName, site *config.Site) []call {
	var out []call
	for d := range b.Policy.OfKind(config.KindCalendar) {
		c := d.Calendar
		if c.Reduce == nil || c.Window == nil || c.Window.Notice == 0 || !c.Applies(name, site) {
			continue
		}
		bound, bounded := c.Bound(site)
		if from, until := nextWindow(c, site, b.Now); bounded && from+until > 0 {
			out = append(out, call{calendar: d.Name, boundW: bound, from: from.Add(-c.Window.Ramp),
				inTime: workload.Instant((c.Window.Notice - c.Window.Ramp).Milliseconds())})
		}
	}
	return out
}

// slow reports whether a job could still run, and not stop in time, when a call comes.
func (b *base) slow(j *state.Job, c call) bool {
	grace := j.Grace(b.Cluster.MaxGrace)
	if a, ok := j.Current(); ok && j.Phase == workload.Active {
		grace = j.StopGrace(a, b.Cluster.MaxGrace)
	}
	if workload.Instant(grace.Milliseconds()) <= c.inTime {
		return false
	}
	return j.Spec.Limits.Time == 0 || b.Now+runLeft(j, b.Wall)+workload.Instant(startMargin.Milliseconds()) > c.from
}

// lingers reports whether a job might not stop in time for some site's call, so that
// only a round may start it.
func (cs *calls) lingers(j *state.Job) bool {
	for _, list := range cs.bySite { // any of them: order does not matter
		if slices.ContainsFunc(list, func(l ahead) bool { return cs.slow(j, l.call) }) {
			return true
		}
	}
	return false
}

// stuck is what a site would draw in spite of a call: what rests, and jobs that do not
// stop in time.
func (cs *calls) stuck(site workload.SiteName, c call) int64 {
	sum := cs.stock.idleWatts(site)
	for _, id := range cs.active {
		j := cs.View.Jobs.At(id)
		if !cs.slow(&j, c) {
			continue
		}
		a, _ := j.Current()
		for _, dev := range a.Devices {
			if d := cs.View.Devices.At(dev); d.Site == site && d.Assigned.Job == id {
				sum += max(d.Work.Watts-cs.rate(d).Rest(), 0)
			}
		}
	}
	return sum
}

// unready says why a job may not start on a class: with it the site could not keep a
// promise. draw is what its devices draw together.
func (cs *calls) unready(j *state.Job, ci int, draw int64, width int) (workload.Reason, bool) {
	c := cs.stock.classes[ci]
	for _, l := range cs.bySite[c.site] {
		if !cs.slow(j, l.call) {
			continue
		}
		if more := draw - int64(width)*c.idle.Watts; l.stuck+more > l.boundW {
			return workload.Why(workload.CodeNotice, workload.Name("calendar", l.calendar), workload.When("from", l.from), workload.Span("takes to stop", j.Grace(cs.Cluster.MaxGrace)),
				workload.Power("may be drawn then", l.boundW), workload.Power("would be", l.stuck+more)), true
		}
	}
	return workload.Reason{}, false
}

// ahead is a call with what the site could not stop in time already.
type ahead struct {
	call
	stuck int64
}

// calls are the windows for which sites have to be ready for the grid.
type calls struct {
	*base
	stock *stock

	bySite map[workload.SiteName][]ahead
}

func newCalls(in *base, s *stock) *calls {
	cs := &calls{base: in, stock: s, bySite: map[workload.SiteName][]ahead{}}
	for d := range in.Policy.OfKind(config.KindSite) {
		name := workload.SiteName(d.Name)
		for _, c := range in.callsAhead(name, d.Site) {
			cs.bySite[name] = append(cs.bySite[name], ahead{c, cs.stuck(name, c)})
		}
	}
	return cs
}

// unkept finds the queued jobs that the round would start though they could not stop
// in time together: the strongest start.
func (r *Round) unkept() map[workload.JobID]workload.Reason {
	b := r.Board
	if len(b.calls.bySite) == 0 {
		return nil
	}
	out := map[workload.JobID]workload.Reason{}
	more := map[string]int64{} // by site and calendar
	for _, pos := range r.starting() {
		j, o := b.View.Jobs.At(b.offering.jobs[pos]), b.offering.offers[r.Placed.Uses[r.Jobs[pos][0]].Index]
		c := b.stock.classes[o.class]
		draw := (o.money.Watts - c.idle.Watts) * int64(o.width)
		for _, l := range b.calls.bySite[c.site] {
			if key := string(c.site) + "/" + l.calendar; b.slow(&j, l.call) {
				if more[key] += draw; l.stuck+more[key] > l.boundW {
					more[key] -= draw
					out[j.ID] = workload.Why(workload.CodeNotice, workload.Name("calendar", l.calendar), workload.When("from", l.from),
						workload.Span("takes to stop", j.Grace(b.Cluster.MaxGrace)), workload.Power("may be drawn then", l.boundW))
				}
			}
		}
	}
	return out
}
