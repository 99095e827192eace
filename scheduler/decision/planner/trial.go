package planner

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// The cost of a target is the fleet's net without it less the net with it, as the books count them: without
// bounds, risk or switching costs. Both plans are the policy's long-run outcome, so the figure is the same before
// a target is set, on its first day and on its hundredth.

// Cost is what something takes from the fleet's net per hour.
type Cost struct {
	Rate workload.Rate
	// Known is false if the cost was not computed, or depends on the energy price of the Unpriced sites.
	Known    bool
	Unpriced []workload.SiteName
	// Unclear says that the cost cannot be told from zero: the plans differ by it, but their proven bounds differ in
	// the opposite direction.
	Unclear bool
}

// bookedNet returns the net per hour that the books would record under the plan.
func (r *Round) bookedNet() workload.Rate {
	revenue, energy := r.Money()
	return revenue - energy + r.reliefPay() + r.Board.sites.gridPay()
}

// reliefPay returns what the open offers pay for the power that the plan leaves undrawn.
func (r *Round) reliefPay() workload.Rate {
	b := r.Board
	watts := make([]int64, len(b.inventory.classes))
	for i := range r.Placed.Uses {
		watts[b.Inventory.Devices[i].Class] += r.watts(i)
	}
	return b.energy.undrawn(func(class int) int64 { return watts[class] })
}

// CostOf is what the second plan costs against the first.
func CostOf(without, with *Round) Cost {
	c := Cost{Rate: without.bookedNet() - with.bookedNet(), Unpriced: unpricedSites(without, with)}
	c.Known = len(c.Unpriced) == 0
	plans := without.worth() - with.worth()
	bounds := without.Result.BoundMicroPerHour + without.Board.energy.relieved() - with.Result.BoundMicroPerHour - with.Board.energy.relieved()
	c.Unclear = c.Rate != 0 && ((plans > 0 && bounds < 0) || (plans < 0 && bounds > 0))
	return c
}

// unpricedSites names the sites where one of two plans has no energy price, and the plans differ in their uses or
// in having a price. The cost there is unknown.
func unpricedSites(a, b *Round) []workload.SiteName {
	dark := map[workload.SiteName]bool{}
	for name, s := range b.Board.sites.byName { // Order does not matter for a set.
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
			if differ, is := dark[site]; is && (differ || a.PlannedUse(id) != b.PlannedUse(id)) {
				out[site] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(out))
}

// PlannedUse returns a device's use under the plan, without its rank.
func (r *Round) PlannedUse(id workload.DeviceID) workload.Use {
	b := r.Board
	i, inside := b.inventory.place[id]
	if _, fixed := b.excluded.fixed[id]; !inside || fixed {
		if _, forced := b.excluded.forced[id]; forced {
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

// Trial holds the fleet's outcome under all targets, and without each of some targets.
type Trial struct {
	With    *Round
	without map[string]*Round // The key is the target that is left out.
}

// runTrial solves for a policy's long-run outcome, and again without each named target. warm comes from any round
// on the same fleet, or is nil.
func runTrial(v *state.View, policy *config.Set, now, wall workload.Instant, warm *solve.Warm, names []string) *Trial {
	s := &Trial{without: map[string]*Round{}}
	s.With, warm = ComposeSteady(v, policy, now, wall).Decide(warm, decide.Budget{})
	for _, name := range names {
		others := policy.With(config.Edit{Delete: &config.Key{Kind: config.KindTarget, Name: name}})
		s.without[name], _ = ComposeSteady(v, others, now, wall).Decide(warm, decide.Budget{})
	}
	return s
}

// costLimit is the largest fleet for which every target is left out in turn.
const costLimit = 20_000

// TrialOf prices the targets that may affect a round. It returns nil if the fleet is too large. Gangs are
// indivisible, so a target may matter although it is slack in the relaxation. A small fleet therefore tries all.
func TrialOf(r *Round) *Trial {
	b := r.Board
	if len(b.Inventory.Devices) > costLimit {
		return nil
	}
	var names []string
	for _, t := range r.Targets() {
		if t.Code != string(decide.TargetNotBinding) || len(b.Inventory.Devices) <= QuickFleet {
			names = append(names, t.Name)
		}
	}
	return runTrial(b.View, b.Policy.Set, b.Now, b.Wall, r.Warm(), names)
}

// Cost is what a target costs.
func (s *Trial) Cost(name string) Cost {
	if s == nil {
		return Cost{}
	}
	without, asked := s.without[name]
	if !asked { // The target affects nothing.
		return Cost{Known: true}
	}
	return CostOf(without, s.With)
}

// Stake is a set of devices whose use a target changes, and the net that they lose by it.
type Stake struct {
	Target       string
	Devices      int
	Model        workload.ModelName
	Use, Instead workload.Use
	Cost         workload.Rate
}

// Stakes lists what the targets change on the devices that concerns accepts, the highest cost first. A nil
// concerns accepts all.
func (s *Trial) Stakes(concerns func(id workload.DeviceID, use, instead workload.Use) bool) []Stake {
	if s == nil {
		return nil
	}
	sums := map[Stake]Stake{}
	for name, without := range s.without { // The sums are sorted below.
		for _, id := range s.With.Board.View.DeviceIDs() {
			use, instead := s.With.PlannedUse(id), without.PlannedUse(id)
			if use == instead || (concerns != nil && !concerns(id, use, instead)) {
				continue
			}
			key := Stake{Target: name, Model: s.With.Board.View.Devices.At(id).Model, Use: use, Instead: instead}
			sum := sums[key]
			sum.Devices++
			sum.Cost += without.NetOf(id) - s.With.NetOf(id)
			sums[key] = sum
		}
	}
	out := make([]Stake, 0, len(sums))
	for key, sum := range sums {
		key.Devices, key.Cost = sum.Devices, sum.Cost
		out = append(out, key)
	}
	slices.SortFunc(out, func(a, b Stake) int {
		return cmp.Or(cmp.Compare(b.Cost, a.Cost), cmp.Compare(a.Target, b.Target), cmp.Compare(a.Model, b.Model),
			cmp.Compare(a.Use.String(), b.Use.String()), cmp.Compare(a.Instead.String(), b.Instead.String()))
	})
	return out
}

// NetOf returns what a device nets per hour under the plan.
func (r *Round) NetOf(id workload.DeviceID) workload.Rate {
	revenue, energy := r.moneyOf(id)
	return revenue - energy
}

// OfDevice returns the stakes of one device.
func (s *Trial) OfDevice(id workload.DeviceID) []Stake {
	return s.Stakes(func(at workload.DeviceID, _, _ workload.Use) bool { return at == id })
}

// OfJob returns the stakes of the devices that a job has because of a target, or would have without it.
func (s *Trial) OfJob(id workload.JobID) []Stake {
	return s.Stakes(func(_ workload.DeviceID, use, instead workload.Use) bool { return use.Job == id || instead.Job == id })
}
