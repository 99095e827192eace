package planner

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Under a power cap that binds, jobs can be slower rather than fewer: a profile lists
// how fast its devices are under lower power limits. Jobs with a value.flex make room
// first, each as far as it says. All others of a site go at one pace, which is how many of
// these steps down they are, so that none is slowed for another's sake. A round asks at the
// pace that stands, and at its neighbours where that may pay.

// paces are the steps by which jobs are slowed, by site and by class.
type paces struct {
	*base
	sites *sites
	stock *stock

	bySite map[workload.SiteName]pace
	steps  [][]config.PowerStep // by class, the fastest first; none: always at full speed
}

// pace counts the steps down: all jobs go at least so many, willing ones further.
type pace struct{ all, willing int }

// paceGain is how much better another pace must be, as a part of what the plan brings:
// limits shall not be set to and fro for next to nothing.
const paceGain = 1000

// newPaces finds the power limit of jobs for every class.
func newPaces(in *base, sites *sites, s *stock) *paces {
	ps := &paces{base: in, sites: sites, stock: s, bySite: in.terms.pace, steps: make([][]config.PowerStep, len(s.classes))}
	if ps.bySite == nil {
		ps.bySite = ps.standingPaces()
	}
	for ci, c := range s.classes {
		if ps.bySite[c.site] != (pace{}) && s.paceable(c) {
			ps.steps[ci] = in.Policy.Profile(c.key.model).Training.Slower()
		}
	}
	return ps
}

// flexOf is by how much a job may be slowed before others are.
func (b *base) flexOf(s workload.Spec) workload.PPM {
	if b.View.AtVersion4() {
		return 0
	}
	return s.Value.Flex
}

// step is the power limit of a job on a class; no cap: at full speed.
func (ps *paces) step(ci int, flex workload.PPM) config.PowerStep {
	steps, p := ps.steps[ci], ps.bySite[ps.stock.classes[ci].site]
	n := min(p.all, len(steps))
	for n < min(p.willing, len(steps)) && steps[n].Speed >= workload.One-flex {
		n++
	}
	if n == 0 {
		return config.PowerStep{}
	}
	return steps[n-1]
}

// paceable reports whether jobs on a class can be slowed: its profile says how fast
// they then are, and all its nodes keep such limits.
func (s *stock) paceable(c class) bool {
	p := s.Policy.Profile(c.key.model)
	return p != nil && len(p.Training.Slower()) > 0 &&
		!slices.ContainsFunc(c.devices, func(i int) bool { return !s.View.Nodes.At(s.states[i].Node).Paces })
}

// standingPaces are those of the jobs that run.
func (ps *paces) standingPaces() map[workload.SiteName]pace {
	out := map[workload.SiteName]pace{}
	for _, d := range ps.stock.states {
		if d.Work.PowerCap == 0 || d.Assigned.Kind != workload.Training {
			continue
		}
		if p := ps.Policy.Profile(d.Model); p != nil {
			at := slices.IndexFunc(p.Training.Slower(), func(s config.PowerStep) bool { return s.Cap == d.Work.PowerCap })
			now := out[d.Site]
			if ps.flexOf(ps.View.Jobs.At(d.Assigned.Job).Spec) > 0 {
				now.willing = max(now.willing, at+1)
			} else {
				now.all = max(now.all, at+1)
			}
			out[d.Site] = now
		}
	}
	return out
}

// training is what one device of a class comes to for a job that bids so much, at the
// pace of its site.
func (ps *paces) training(ci int, bid workload.Rate, flex workload.PPM) (market.Money, bool) {
	c := ps.stock.classes[ci]
	return market.SlowedMoney(ps.Policy.Profile(c.key.model), ps.step(ci, flex), bid, c.pue, ps.sites.byName[c.site].micro)
}

// work is what a device of an offer draws and earns, for the ledger and its node.
func (ps *paces) work(o offer, tenant workload.TenantName) state.Work {
	return state.Work{Watts: o.money.Watts, Rate: o.money.Gross, Tenant: tenant, PowerCap: ps.step(o.class, o.flex).Cap}
}

// pacing decides at other paces where those may be better.
func (r *Round) pacing(ask func(terms) *Round) *Round {
	for _, site := range slices.Sorted(maps.Keys(r.Board.sites.byName)) {
		slowest := r.Board.slowest(site)
		if slowest == 0 {
			continue
		}
		held, pressed := r.Result.Stage == decide.StageHeld, r.pressed(site)
		if held && pressed {
			continue // a cap that moves ends the hold
		}
		other := r.along(site, pace{all: -1}, slowest, ask).along(site, pace{willing: -1}, slowest, ask)
		if other == r && pressed {
			if r.Board.flexible(site) {
				other = r.along(site, pace{willing: 1}, slowest, ask)
			}
			if other == r || other.pressed(site) {
				other = other.along(site, pace{all: 1}, slowest, ask).along(site, pace{willing: -1}, slowest, ask)
			}
		}
		r = other
	}
	return r
}

// flexible reports whether a job that may run at a site is willing to be slowed.
func (b *Board) flexible(site workload.SiteName) bool {
	return slices.ContainsFunc(b.offering.offers, func(o offer) bool { return o.flex > 0 && b.stock.classes[o.class].site == site })
}

// along goes on from pace to pace for as long as each outdoes the one before.
func (r *Round) along(site workload.SiteName, step pace, slowest int, ask func(terms) *Round) *Round {
	for {
		next := r.Board.paces.bySite[site]
		next.all, next.willing = next.all+step.all, next.willing+step.willing
		if min(next.all, next.willing) < 0 || max(next.all, next.willing) > slowest {
			return r
		}
		o := ask(r.Board.paces.at(site, next))
		if !o.outdoes(r) {
			return r
		}
		r = o
	}
}

// at are the board's terms with another pace at one site.
func (ps *paces) at(site workload.SiteName, n pace) terms {
	t := ps.terms
	t.pace = maps.Clone(ps.bySite)
	t.pace[site] = n
	return t
}

func (r *Round) outdoes(o *Round) bool {
	was := o.worth()
	return r.worth()-was > max(was, -was)/paceGain
}

// slowest is by how many steps the jobs of a site can be slowed at most; 0 where there
// are no jobs to slow.
func (b *Board) slowest(site workload.SiteName) int {
	n := 0
	for ci, c := range b.stock.classes {
		if c.site == site && len(b.Problem.Offers) > 0 && c.kind == workload.GPU && b.stock.paceable(b.stock.classes[ci]) {
			n = max(n, len(b.Policy.Profile(c.key.model).Training.Slower()))
		}
	}
	return n
}

// pressed reports whether more power would be worth something at a site.
func (r *Round) pressed(site workload.SiteName) bool {
	return slices.ContainsFunc(r.Result.Binding, func(bind decide.RowReport) bool {
		return bind.Scope == "zone" && r.Board.zones.list[bind.Index].key.site == site && (bind.PriceMicroUnit > 0 || bind.Used >= bind.Limit)
	})
}

// addPaced tells the devices of jobs that go on of another power limit.
func (r *Round) addPaced(p *state.Plan) {
	b := r.Board
	for pos, id := range b.offering.jobs {
		current := b.Problem.Jobs[pos].Current
		if current == decide.None || len(r.Jobs[pos]) == 0 || b.exchanges.of(id) != nil {
			continue
		}
		o := b.offering.offers[current]
		for _, i := range r.Jobs[pos] {
			d := b.stock.states[i]
			if d.Work.PowerCap == b.paces.step(o.class, o.flex).Cap {
				continue
			}
			work := b.paces.work(o, b.View.Jobs.At(id).Spec.Tenant)
			p.Reasons = append(p.Reasons, state.DeviceReason{Device: d.ID, Epoch: d.Epoch, Reason: r.whyTrains(current), Work: &work})
		}
	}
}

// paced says at what power limit a device works for a job, if at one.
func (ps *paces) paced(o offer) []workload.Figure {
	if s := ps.step(o.class, o.flex); s.Cap > 0 {
		return []workload.Figure{workload.Power("power limit", s.Cap), workload.Share("speed under it", s.Speed)}
	}
	return nil
}
