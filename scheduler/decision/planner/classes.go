package planner

import (
	"iter"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/power"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// inventory is the devices that are decided on, by class, node, rack and island.
type inventory struct {
	*base
	*layout

	classes   []class         // as cohorts
	states    []*state.Device // as devices
	repeats   []bool          // as devices; see repeats.go
	firsts    []int32         // as devices
	asideKind []state.Device  // one of each kind that stands aside
	account   account
}

// classKey is what makes devices interchangeable.
type classKey struct {
	zone     int
	hall     workload.HallName
	model    workload.ModelName
	devices  string // device class of the miners: sim, cuda, ...
	pools    market.Pools
	memory   int64
	nodeSize int
	noMine   bool // a person's override
	noTrain  bool
	slow     bool                // it would hold up a gang
	hot      bool                // Jobs prefer other devices.
	occupied bool                // A guest works on it, so only a loan can have it.
	filled   bool                // Another scheduler owns it.
	owner    workload.TenantName // This customer owns it.
	keptFor  workload.JobID      // This replica keeps it for its restart.
	// powerLimit is the devices' own limit for all work, or 0.
	powerLimit workload.BoardWatts
	// powerRange is the lower bound of the power limits that its GPUs take.
	powerRange workload.PowerRange
	// riseStep tells devices apart whose work adds clearly more or less to their nodes' own draw; see node_draw.go.
	riseStep workload.BoardWatts
	// figures tells devices apart that mine at other rates or draws; see optionsKey.
	figures string
	// awake is whether they work on though they are told to rest, and fails how they
	// are to mine and cannot; see disobedient.go.
	awake bool
	fails workload.OptionID
}

type class struct {
	*cohort
	site    workload.SiteName
	pue     workload.PPM
	kind    workload.DeviceKind
	options []market.Option
	pools   market.Pools // The options are those of its first device, which has these pools.
	idle    market.Money
	hosting *state.Hosting // It is set for a customer's machines.
	banned  string
	priced  bool // the energy price of its site is known, or one is assumed
	blind   bool // there is nothing to price its energy by

	whyNoMine, whyNoTrain workload.Reason // These are its devices' restriction.
}

// classKey says what a device in a zone is interchangeable with, and how it can mine.
func (s *sites) classKey(d *state.Device, zone int, menus *menus) (classKey, *menu) {
	m := menus.of(d, d.Pools(s.Policy.Set))
	k := classKey{zone: zone, hall: d.Hall, model: d.Model, devices: m.key.class, memory: d.Memory,
		pools: m.key.pools, awake: power.RefusesSleep(d), fails: s.failingOption(*d)}
	if len(d.Avoids) > 0 {
		k.pools = d.AllPools(s.Policy.Set)
	}
	k.nodeSize = menus.sizes.of(s.View, d)
	k.owner = d.Owner()
	k.riseStep = (d.NodeDraw.Busy - d.NodeDraw.Idle) / riseStepWatts
	k.powerLimit = s.Policy.Profile(d.Model).PowerLimitOf(&d.Device)
	if d.Kind == workload.GPU {
		k.powerRange = workload.PowerRange{Fixed: d.PowerRange.Fixed, Min: d.PowerRange.Min}
	}
	k.keptFor = s.minimums.keptFor[d.ID]
	restricted := s.restrictionOf(d)
	k.noMine = restricted.noMine
	k.noTrain = restricted.noTrain
	k.slow, k.occupied, k.filled = d.Slow(), s.View.UsedByGuest(d), d.Filled()
	k.hot = d.Kind == workload.GPU && d.HasCondition(workload.FaultHotCore, workload.FaultHotMemory, workload.FaultFanStopped)
	switch {
	case k.noMine:
	case s.usesOwnFigures(d):
		k.figures = m.figuresOf(s.View.Rate(s.Policy.Set, d).Rating)
	default:
		k.figures = m.figures
	}
	return k, m
}

// Trainable reports whether a job could be given a device now: what shares of devices are
// of. Out of that are GPUs that are broken or silent, and those that a person parked, froze
// or gave to mining.
func (b *Board) Trainable(id workload.DeviceID) bool {
	i, inside := b.inventory.place(id)
	return inside && b.Problem.Classes[b.Inventory.Devices[i].Class].Trainable
}

func newInventory(as *excluded, last *Board) *inventory {
	s := &inventory{base: as.base, states: as.refs}
	if as.survey == last.survey && slices.Equal(as.positions, last.excluded.positions) {
		s.layout = last.inventory.layout
	} else {
		s.layout = newLayout(as)
	}
	if len(as.positions) > 0 {
		s.states = make([]*state.Device, len(s.devices))
		for at, i := range s.index {
			if i != decide.None {
				s.states[i] = s.refs[at]
			}
		}
	}
	s.repeats = s.findRepeats(as.sites, last.inventory)
	s.firsts = findFirsts(s.repeats)
	s.classes = make([]class, len(s.cohorts))
	for ci := range s.cohorts {
		g := &s.cohorts[ci]
		s.classes[ci] = as.sites.newClass(g, s.states[g.devices[0]], s.units[g.devices[0]].menu)
	}
	s.account = newAccount(as, s.classes)
	kinds := map[kindKey]bool{}
	for _, at := range as.positions {
		d := s.refs[at]
		if k := kindKeyOf(d); !kinds[k] {
			kinds[k] = true
			s.asideKind = append(s.asideKind, *d)
		}
	}
	return s
}

// place returns a device's position in the inventory, and whether the round decides on it.
func (s *inventory) place(id workload.DeviceID) (int, bool) {
	at, known := s.position[id]
	if !known || s.index[at] == decide.None {
		return 0, false
	}
	return s.index[at], true
}

// devicesOfJob yields the positions of those of an active job's devices that the round decides on.
func (s *inventory) devicesOfJob(e *jobEntry) iter.Seq[int] {
	return func(yield func(int) bool) {
		for _, at := range e.positions {
			if i := s.index[at]; i != decide.None && !yield(i) {
				return
			}
		}
	}
}

// trainable reports whether jobs may be given devices of the class.
func (c *class) trainable() bool { return c.kind == workload.GPU && !c.key.noTrain }

// jobPower returns the draw of a job that only the class's own power limit slows.
func (c *class) jobPower(t *config.TrainingProfile) workload.BoardWatts {
	return underLimit(t.Power, c.key.powerLimit)
}

// underLimit returns a draw under a power limit, where 0 stands for no limit.
func underLimit(watts, limit workload.BoardWatts) workload.BoardWatts {
	if limit > 0 {
		return min(watts, limit)
	}
	return watts
}

// hasRealASICs reports whether the class's machines would mine without Sluice.
func (c *class) hasRealASICs() bool { return c.kind == workload.ASIC && c.key.devices != "sim" }

// kindKey is what a gang can ask for.
type kindKey struct {
	kind   workload.DeviceKind
	model  workload.ModelName
	memory int64
	site   workload.SiteName
	filled bool
	hosted bool
}

func kindKeyOf(d *state.Device) kindKey {
	return kindKey{d.Kind, d.Model, d.Memory, d.Site, d.Filled(), d.Hosting != nil}
}

func (s *sites) newClass(g *cohort, d *state.Device, m *menu) class {
	site := s.byName[d.Site]
	pue := market.PUE(s.Policy.Set, d.Site, d.Hall)
	c := class{cohort: g, site: d.Site, pue: pue, kind: d.Kind, banned: site.ban, priced: site.known || site.micro > 0,
		idle: s.atRest(*d), hosting: d.Hosting}
	restricted := s.restrictionOf(d)
	c.whyNoMine = restricted.whyNoMine
	c.whyNoTrain = restricted.whyNoTrain
	if c.blind = !c.priced && hasTariff(s.Policy.Set, d.Site); c.blind && !g.key.noTrain {
		c.whyNoTrain = noEnergyPrice(d.Site)
	}
	if !g.key.noMine {
		c.pools, c.options = m.key.pools, m.options
		if s.usesOwnFigures(d) || s.standsForModel(d, m) {
			c.options = s.rate(*d).Options(c.pools)
		}
	}
	return c
}

// suits reports whether a class's devices are of the kind that a spec asks for.
func (s *inventory) suits(spec *workload.Spec, c class) bool {
	return (!c.key.occupied || spec.Lending() != nil) && mayHave(s.Policy.Set, &spec.Gang, s.states[c.devices[0]])
}

// trains reports whether a job may run on a class: its devices suit, and nothing keeps them from training.
func (s *inventory) trains(spec *workload.Spec, c class) bool {
	lacksPrice := c.blind && !s.Policy.Unpriced(config.PayerOf(spec))
	return c.trainable() && !lacksPrice && (!c.key.slow || widest(spec.Gang) == 1) && s.suits(spec, c)
}

// idleWatts is what the devices of a site that are decided on draw at rest.
func (s *inventory) idleWatts(site workload.SiteName) int64 { return s.account.site(site).Resting }
