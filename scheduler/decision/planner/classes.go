package planner

import (
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// inventory is the devices that are decided on, by class, node, rack and island.
type inventory struct {
	*base

	classes   []class
	devices   []workload.DeviceID // of the inventory
	states    []*state.Device     // as devices
	units     []unit              // as devices
	place     map[workload.DeviceID]int
	nodes     []workload.NodeID
	nodeAt    map[workload.NodeID]int
	asideKind []state.Device // one of each kind that stands aside
	undecided []int64        // by zone: watts drawn right there whatever is decided
	onTrial   bool           // Some device is being measured.
}

// unit is a device by the numbers of a decision. Racks and islands count from 1, so that
// gangs can stay in one; 0 is not known.
type unit struct {
	class, node, rack, island int
	dwells                    bool // before any job lifts it; see dwell.locked
	menu                      *menu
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
	slow     bool // it would hold up a gang
	occupied bool // A guest works on it, so only a loan can have it.
	// figures tells devices apart that mine at other rates or draws; see optionsKey.
	figures string
	// awake is whether they work on though they are told to rest, and fails how they
	// are to mine and cannot; see disobedient.go.
	awake bool
	fails workload.OptionID
}

type class struct {
	key      classKey
	site     workload.SiteName
	pue      workload.PPM
	kind     workload.DeviceKind
	options  []market.Option
	pools    market.Pools // The options are those of its first device, which has these pools.
	idle     market.Money
	nodeRise int64 // Work on one device adds this much to its node's own draw; see node_draw.go.
	devices  []int // positions in inventory.devices
	banned   string
	priced   bool            // the energy price of its site is known, or one is assumed
	blind    bool            // there is nothing to price its energy by
	by       workload.Reason // what narrows it, if anything does
}

// classKey says what a device in a zone is interchangeable with, and how it can mine.
func (s *sites) classKey(d *state.Device, zone int, menus *menus) (classKey, *menu) {
	m := menus.of(d, s.poolsOf(d))
	k := classKey{zone: zone, hall: d.Hall, model: d.Model, devices: m.key.class, memory: d.Memory,
		pools: m.key.pools, awake: refusesSleep(*d), fails: s.failingOption(*d)}
	if len(d.Avoids) > 0 {
		k.pools = d.AllPools(s.Policy.Set)
	}
	if n := s.View.Nodes.Ref(d.Node); n != nil {
		k.nodeSize = len(n.Devices)
	}
	k.noMine, k.noTrain, _ = s.restriction(*d)
	k.slow, k.occupied = d.Slow(), s.View.UsedByGuest(d)
	switch {
	case k.noMine:
	case s.usesOwnFigures(d):
		k.figures = optionsKey(m.options, s.View.Rate(s.Policy.Set, d).Rating)
	default:
		k.figures = m.figures
	}
	return k, m
}

// numberOf numbers keys from 1, in the order in which they come.
func numberOf[K comparable](seen map[K]int, k K) int {
	if seen[k] == 0 {
		seen[k] = len(seen) + 1
	}
	return seen[k]
}

type islandKey struct {
	node workload.NodeID
	name string
}

// Trainable reports whether a job could be given a device now: what shares of devices are
// of. Out of that are GPUs that are broken or silent, and those that a person parked, froze
// or gave to mining.
func (b *Board) Trainable(id workload.DeviceID) bool {
	i, inside := b.inventory.place[id]
	return inside && b.Problem.Classes[b.Inventory.Devices[i].Class].Trainable
}

// restriction reads the overrides that narrow a device's uses.
func (s *sites) restriction(d state.Device) (noMine, noTrain bool, by workload.Reason) {
	if d.Health == workload.OnProbation {
		noTrain, by = true, unhealthy(d)
	}
	if worksBesideForeign(d) && d.Assigned.Kind == workload.Mining {
		noTrain, by = true, whyForeign(d)
	}
	if s.View.UsedByGuest(&d) {
		noMine, by = true, whyForeign(d)
	}
	if c, closed := s.closed[d.Node]; closed && d.Trainable() {
		noTrain, by = true, c.why
	}
	if d.Trainable() && s.View.Has(state.FeatureReadings) && s.Policy.JobProfile(d.Model) == nil { // Its draw in a job is unknown.
		noTrain, by = true, whyNoProfile(s.Policy.Set, d.Model)
	}
	if d.Slow() && !noTrain {
		by = unhealthy(d)
	}
	if rule := &s.terms.rule; rule.FixedUses && d.Kind == workload.GPU {
		noMine = noMine || !rule.MiningGPUs[d.ID]
		noTrain = noTrain || rule.MiningGPUs[d.ID]
	}
	for _, doc := range s.overrides {
		o := doc.Override
		if (o.Use == config.OverrideTrain || o.Use == config.OverrideMine) && inScope(o.Scope, d) {
			noMine = noMine || o.Use == config.OverrideTrain
			noTrain = noTrain || o.Use == config.OverrideMine
			by = workload.Why(workload.CodeOverride, workload.FigOverride.Of(doc.Name), workload.FigBecause.Of(o.Reason))
		}
	}
	return noMine, noTrain, by
}

// finding is the part of the inventory that follows from one device alone.
type finding struct {
	key       *classKey // nil: it stands aside. Neighbours that are alike share one.
	menu      *menu
	zone      int
	undecided int64 // watts
	dwells    bool
}

// findings looks at every device, on all processors. The list is as base.ids.
func findings(sites *sites, zs *zones, as *excluded) []finding {
	out := make([]finding, len(sites.ids))
	decide.InParts(len(out), partDevices, func(from, to int) {
		var last *classKey
		menus := &menus{base: sites.base}
		for at := from; at < to; at++ {
			d := *sites.refs[at]
			zone := zs.of(d)
			if as.has(d.ID) { // what stands aside draws power all the same
				out[at] = finding{zone: zone, undecided: as.draw(d.ID)}
				continue
			}
			k, menu := sites.classKey(sites.refs[at], zone, menus)
			if last == nil || k != *last {
				last = new(k)
			}
			dwells := sites.dwells(d) && !menus.remeasured(sites.refs[at], menu)
			out[at] = finding{key: last, menu: menu, zone: zone, undecided: sites.excessWatts(d) + sites.nodeIdle(sites.refs[at]) + menus.unknownRest(sites.refs[at]), dwells: dwells}
		}
	})
	return out
}

func newInventory(in *base, sites *sites, zs *zones, as *excluded) *inventory {
	s := &inventory{base: in, devices: make([]workload.DeviceID, 0, len(in.ids)), units: make([]unit, 0, len(in.ids)),
		place: make(map[workload.DeviceID]int, len(in.ids)), nodeAt: map[workload.NodeID]int{}, undecided: make([]int64, len(zs.list))}
	racks, islands := map[zoneKey]int{}, map[islandKey]int{}
	byKey := map[classKey]int{}
	kinds := map[kindKey]bool{}
	s.states = make([]*state.Device, 0, len(in.ids))
	var last *classKey
	var class, node int // of the device before
	for at, st := range findings(sites, zs, as) {
		id, d := in.ids[at], in.refs[at]
		s.undecided[st.zone] += st.undecided
		if st.key == nil {
			if k := kindKeyOf(d); !kinds[k] {
				kinds[k] = true
				s.asideKind = append(s.asideKind, *d)
			}
			continue
		}
		if st.key != last {
			var known bool
			if class, known = byKey[*st.key]; !known {
				class = len(s.classes)
				byKey[*st.key] = class
				s.classes = append(s.classes, sites.newClass(*st.key, *d))
			}
			last = st.key
		}
		s.classes[class].devices = append(s.classes[class].devices, len(s.devices))
		s.classes[class].nodeRise = max(s.classes[class].nodeRise, in.nodeRise(d))
		s.place[id] = len(s.devices)
		s.devices, s.states = append(s.devices, id), append(s.states, d)
		if len(s.nodes) == 0 || s.nodes[node] != d.Node { // the devices of a node follow one another
			node = len(s.nodes)
			s.nodeAt[d.Node] = node
			s.nodes = append(s.nodes, d.Node)
		}
		s.onTrial = s.onTrial || d.Reason.Code == workload.CodeMeasuring
		u := unit{class: class, node: node, dwells: st.dwells, menu: st.menu}
		if d.Rack != "" {
			u.rack = numberOf(racks, zoneKey{site: d.Site, hall: d.Hall, rack: d.Rack})
		}
		if d.Island != "" {
			u.island = numberOf(islands, islandKey{d.Node, d.Island})
		}
		s.units = append(s.units, u)
	}
	return s
}

// trainable reports whether jobs may be given devices of the class.
func (c *class) trainable() bool { return c.kind == workload.GPU && !c.key.noTrain }

// kindKey is what a gang can ask for.
type kindKey struct {
	kind   workload.DeviceKind
	model  workload.ModelName
	memory int64
	site   workload.SiteName
}

func kindKeyOf(d *state.Device) kindKey { return kindKey{d.Kind, d.Model, d.Memory, d.Site} }

func (s *sites) newClass(k classKey, d state.Device) class {
	site := s.byName[d.Site]
	pue := market.PUE(s.Policy.Set, d.Site, d.Hall)
	c := class{key: k, site: d.Site, pue: pue, kind: d.Kind, banned: site.ban, priced: site.known || site.micro > 0,
		idle: s.atRest(d)}
	_, _, c.by = s.restriction(d)
	if c.blind = !c.priced && hasTariff(s.Policy.Set, d.Site); c.blind && !k.noTrain {
		c.by = noEnergyPrice(d.Site)
	}
	if !k.noMine {
		c.pools = s.poolsOf(&d)
		rating := s.rate(d)
		if !s.usesOwnFigures(&d) {
			rating.Own, rating.Shares = nil, nil
		}
		c.options = rating.Options(c.pools)
	}
	return c
}

// suits reports whether a class's devices are of the kind that a spec asks for.
func (s *inventory) suits(spec workload.Spec, c class) bool {
	return (!c.key.occupied || spec.Lending() != nil) && mayHave(s.Policy.Set, spec, s.View.Devices.At(s.devices[c.devices[0]]))
}

// trains reports whether a job may run on a class: its devices suit, and nothing keeps them from training.
func (s *inventory) trains(spec workload.Spec, c class) bool {
	return c.trainable() && !c.blind && (!c.key.slow || widest(spec.Gang) == 1) && s.suits(spec, c)
}

// idleWatts is what the devices of a site that are decided on draw at rest.
func (s *inventory) idleWatts(site workload.SiteName) int64 {
	sum := int64(0)
	for _, c := range s.classes {
		if c.site == site {
			sum += int64(len(c.devices)) * c.idle.Watts
		}
	}
	return sum
}
