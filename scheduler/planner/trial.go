package planner

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/decide/solve"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// A target costs what the fleet nets without it less what it nets with it, by the
// accounts: no bound, no risk and no cost of changing over. Both plans are what
// the policy comes to in the end, so that the figure is the same before a target
// is set, on its first day and on its hundredth.

// Cost is what something takes from the fleet's net per hour.
type Cost struct {
	Rate workload.Rate
	// Known is false where nobody worked it out, or where it hangs on the energy of
	// the Unpriced sites.
	Known    bool
	Unpriced []workload.SiteName
	// Unclear: it cannot be told from zero. The plans differ by it, but what could
	// be proven best says the opposite.
	Unclear bool
}

// earns is what the books would enter per hour under the plan.
func (r *Round) earns() workload.Rate {
	revenue, energy := r.Money()
	return revenue - energy + r.undrawn() + r.Board.sites.gridPay()
}

// undrawn is what the offers now open pay for the power that the plan leaves.
func (r *Round) undrawn() workload.Rate {
	b := r.Board
	watts := make([]int64, len(b.stock.classes))
	for i := range r.Placed.Uses {
		watts[b.Inventory.Devices[i].Class] += r.watts(i)
	}
	return b.energy.undrawn(func(class int) int64 { return watts[class] })
}

// costOf is what the second plan costs against the first.
func costOf(without, with *Round) Cost {
	c := Cost{Rate: without.earns() - with.earns(), Unpriced: unpriced(without, with)}
	c.Known = len(c.Unpriced) == 0
	plans := without.worth() - with.worth()
	bounds := without.Result.BoundMicroPerHour + without.Board.energy.relieved() - with.Result.BoundMicroPerHour - with.Board.energy.relieved()
	c.Unclear = c.Rate != 0 && ((plans > 0 && bounds < 0) || (plans < 0 && bounds > 0))
	return c
}

// unpriced names the sites where two plans differ in what devices do, or in
// whether energy has a price, and one of them has none. What happens there costs
// something, and nobody knows how much.
func unpriced(a, b *Round) []workload.SiteName {
	dark := map[workload.SiteName]bool{}
	for name, s := range b.Board.sites.byName { // a set: order does not matter
		if was, seen := a.Board.sites.byName[name]; !s.known || (seen && !was.known) {
			dark[name] = s.known != was.known
		}
	}
	if len(dark) == 0 {
		return nil
	}
	out := map[workload.SiteName]bool{}
	for _, id := range b.Board.ids {
		if site := b.Board.View.Devices.At(id).Site; !out[site] {
			if differ, is := dark[site]; is && (differ || a.uses(id) != b.uses(id)) {
				out[site] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(out))
}

// uses is what a device does by the plan, whatever its rank.
func (r *Round) uses(id workload.DeviceID) workload.Use {
	b := r.Board
	i, inside := b.stock.place[id]
	if _, fixed := b.asides.fixed[id]; !inside || fixed {
		if _, forced := b.asides.forced[id]; forced {
			return workload.Use{Kind: workload.Parked}
		}
		use := b.View.Devices.At(id).Assigned
		use.Rank = 0
		return use
	}
	use := r.Placed.Uses[i]
	if use.Kind == decide.UseJob {
		return workload.Use{Kind: workload.Training, Job: b.offering.jobs[b.offering.offers[use.Index].job]}
	}
	named, _ := b.useOf(i, use)
	return named
}

// Trial is how the fleet comes out under all targets, and how without each of
// some of them.
type Trial struct {
	With    *Round
	without map[string]*Round // by target
}

// try decides a policy for good, and again without each target named. warm is
// that of any round on the same fleet, or nil.
func try(v *state.View, policy *config.Set, now, wall workload.Instant, warm *solve.Warm, names []string) *Trial {
	s := &Trial{without: map[string]*Round{}}
	inTheEnd := terms{later: true, sunk: true}
	s.With, warm = compose(v, policy, now, wall, inTheEnd).Decide(warm, decide.Budget{})
	for _, name := range names {
		others := policy.With(config.Edit{Delete: &config.Key{Kind: config.KindTarget, Name: name}})
		s.without[name], _ = compose(v, others, now, wall, inTheEnd).Decide(warm, decide.Budget{})
	}
	return s
}

// costLimit bounds the fleets for which every target is left out in turn.
const costLimit = 20_000

// Trial prices the targets that may decide something in this round; nil where the
// fleet is too large for it. Gangs come whole, so that a target may decide though
// the relaxation finds it slack: a small fleet is asked about all of them.
func (r *Round) Trial() *Trial {
	b := r.Board
	if len(b.stock.devices) > costLimit {
		return nil
	}
	var names []string
	for _, t := range r.Targets() {
		if t.Code != string(decide.TargetNotBinding) || len(b.stock.devices) <= QuickFleet {
			names = append(names, t.Name)
		}
	}
	return try(b.View, b.Policy, b.Now, b.Wall, r.warm, names)
}

// Cost is what a target costs.
func (s *Trial) Cost(name string) Cost {
	if s == nil {
		return Cost{}
	}
	without, asked := s.without[name]
	if !asked { // it decides nothing
		return Cost{Known: true}
	}
	return costOf(without, s.With)
}

// Stake is what a target has devices do that would do something else without it,
// and what that takes from their net.
type Stake struct {
	Target       string
	Devices      int
	Model        workload.ModelName
	Use, Instead workload.Use
	Cost         workload.Rate
}

// Stakes lists what the targets decide at the devices that concern someone, those
// of most money first; with nil at all of them.
func (s *Trial) Stakes(concerns func(id workload.DeviceID, use, instead workload.Use) bool) []Stake {
	if s == nil {
		return nil
	}
	sums := map[Stake]Stake{}
	for name, without := range s.without { // sums, sorted below
		for _, id := range s.With.Board.ids {
			use, instead := s.With.uses(id), without.uses(id)
			if use == instead || (concerns != nil && !concerns(id, use, instead)) {
				continue
			}
			key := Stake{Target: name, Model: s.With.Board.View.Devices.At(id).Model, Use: use, Instead: instead}
			sum := sums[key]
			sum.Devices++
			sum.Cost += without.netOf(id) - s.With.netOf(id)
			sums[key] = sum
		}
	}
	out := make([]Stake, 0, len(sums))
	for key, sum := range sums { // sorted below
		key.Devices, key.Cost = sum.Devices, sum.Cost
		out = append(out, key)
	}
	slices.SortFunc(out, func(a, b Stake) int {
		return cmp.Or(cmp.Compare(b.Cost, a.Cost), cmp.Compare(a.Target, b.Target), cmp.Compare(a.Model, b.Model),
			cmp.Compare(a.Use.String(), b.Use.String()), cmp.Compare(a.Instead.String(), b.Instead.String()))
	})
	return out
}

func (r *Round) netOf(id workload.DeviceID) workload.Rate {
	revenue, energy := r.moneyOf(id)
	return revenue - energy
}

// OfDevice are the stakes at one device.
func (s *Trial) OfDevice(id workload.DeviceID) []Stake {
	return s.Stakes(func(at workload.DeviceID, _, _ workload.Use) bool { return at == id })
}

// OfJob are the stakes at the devices that a job has because of a target, or would
// have without it.
func (s *Trial) OfJob(id workload.JobID) []Stake {
	return s.Stakes(func(_ workload.DeviceID, use, instead workload.Use) bool { return use.Job == id || instead.Job == id })
}
