package planner

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/power"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

// A round examines only the devices that have changed since the last board. Whatever examine or excluded.setAside
// reads beside the device must therefore appear in sameRules or in isVolatile. The planner's tests and the simulator
// compare each board with one that is built from nothing.

// survey holds what follows from each device alone. Rounds share it until a finding changes.
type survey struct {
	findings []finding // findings is parallel to the roster's devices.
	volatile []int     // volatile lists positions in the roster, ascending.
}

type finding struct {
	key  *classKey // Neighbours that are alike share one key.
	menu *menu
	deviceFacts
}

type deviceFacts struct {
	draw          power.Draw
	nodeRise      int64 // watts
	remeasured    bool
	hasJobProfile bool
	onTrial       bool
	volatile      bool
}

func (f finding) equal(other finding) bool {
	return *f.key == *other.key && f.menu.key == other.menu.key && f.deviceFacts == other.deviceFacts
}

// sameRules reports whether an unchanged device that is not volatile gets the same finding on both boards.
func (s *sites) sameRules(last *sites) bool {
	if last == nil || !s.samePolicyAndFleet(last.base) {
		return false
	}
	v, old := s.View, last.View
	sameName := func(a, b config.Document) bool { return a.Name == b.Name }
	return maps.EqualFunc(v.Readings, old.Readings, slices.Equal) &&
		v.TrialsOver == old.TrialsOver &&
		maps.Equal(v.PowerLimits, old.PowerLimits) &&
		slices.EqualFunc(s.overrides, last.overrides, sameName) &&
		s.terms.rule.Operator == last.terms.rule.Operator &&
		s.terms.rule.FixedUses == last.terms.rule.FixedUses &&
		maps.Equal(s.terms.rule.MiningGPUs, last.terms.rule.MiningGPUs)
}

// samePolicyAndFleet reports whether two boards read the same documents in the same way, and number the devices alike.
func (b *base) samePolicyAndFleet(last *base) bool {
	v, old := b.View, last.View
	return b.topology == last.topology && b.written == last.written && v.Policy == old.Policy &&
		v.Schema == old.Schema && v.Founded == old.Founded && v.Upgrade.From == old.Upgrade.From
}

// isVolatile reports whether the clock, a job, the node or a pass's terms bear on a device's finding.
func (b *base) isVolatile(d *state.Device) bool {
	_, closed := b.closed[d.Node]
	fails := d.Failed != nil || d.NotBefore != 0 || len(d.Avoids) > 0
	disobeys := d.Defies.Cause != "" || d.Unstopped()
	found := d.AwaitsTakeover()           // See whyAsFound.
	lowered := d.KeepsPools(b.Policy.Set) // Its control depends on its node's agent.
	kept := b.minimums.keptFor[d.ID] != 0
	return found || lowered || closed || kept || fails || disobeys || sleepsForOthers(d) || d.Foreign != "" || d.Leaving != 0 ||
		b.inMarginalJob(d)
}

// staleDevices lists the positions of the devices that a round must examine, ascending.
func (b *base) staleDevices(last *Board) []int {
	if last.survey == nil {
		all := make([]int, len(b.refs))
		for at := range all {
			all[at] = at
		}
		return all
	}
	stale := slices.Concat(last.survey.volatile, last.excluded.positions)
	for at, d := range b.refs {
		if d != last.refs[at] {
			stale = append(stale, at)
		}
	}
	for node := range b.closed { // The list is sorted below.
		for _, id := range b.View.Nodes.Ref(node).Devices {
			stale = append(stale, b.position[id])
		}
	}
	for id := range b.minimums.keptFor { // The list is sorted below.
		stale = append(stale, b.position[id])
	}
	for id := range b.terms.marginal { // The list is sorted below.
		_, a, _ := b.attempt(id)
		for _, device := range a.Devices {
			stale = append(stale, b.position[device])
		}
	}
	slices.Sort(stale)
	return slices.Compact(stale)
}

// newSurvey examines the stale devices, and takes the findings of all others from the last survey.
func newSurvey(zs *zones, stale []int, last *survey) *survey {
	fresh := examine(zs, stale, last)
	if last != nil && slices.EqualFunc(stale, fresh, func(at int, f finding) bool { return f.equal(last.findings[at]) }) {
		return last
	}
	s := &survey{findings: fresh}
	if last != nil {
		s.findings = slices.Clone(last.findings)
	}
	for i, at := range stale {
		s.findings[at] = fresh[i]
		if fresh[i].volatile {
			s.volatile = append(s.volatile, at)
		}
	}
	return s
}

// partDevices is the minimum number of devices that is worth a processor of its own.
const partDevices = 10_000

// examine returns the findings of some devices. It uses all processors.
func examine(zs *zones, positions []int, last *survey) []finding {
	out := make([]finding, len(positions))
	decide.InParts(len(out), partDevices, func(from, to int) {
		var shared *classKey
		menus := &menus{base: zs.base}
		for i := from; i < to; i++ {
			d := zs.refs[positions[i]]
			if last != nil {
				menus.last = last.findings[positions[i]].menu
			}
			key, menu := zs.sites.classKey(d, zs.of(*d), menus)
			if shared == nil || key != *shared {
				shared = new(key)
			}
			profile := zs.Policy.JobProfile(d.Model)
			out[i] = finding{key: shared, menu: menu, deviceFacts: deviceFacts{
				draw:          menus.undecidedDraw(d),
				nodeRise:      zs.nodeRise(d),
				remeasured:    menus.remeasured(d, menu),
				hasJobProfile: profile != nil && profile.Training != nil,
				onTrial:       d.Intent() == state.IntentTrial,
				volatile:      zs.isVolatile(d),
			}}
		}
	})
	return out
}
