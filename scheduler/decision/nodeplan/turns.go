package nodeplan

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A gang starts on all its nodes at once, so it fits no single node's start slot. The leader gives it a slot of
// its own, and the site's miners skip theirs meanwhile. A job never starts without a leader.

// restAhead is how much longer miners are told to rest while gangs wait, so that they need no new
// plan for each gang.
const restAhead = time.Minute

// rampState is one ramp of the policy with the state of the miners under it.
type rampState struct {
	config.Ramp
	steps []int64          // These are the steps of the nodes that mine, in watts at the meter.
	jobs  int64            // The jobs that have started within the last minute add so many watts.
	free  workload.Instant // The ramp has absorbed the miners' last step by then.
}

// Turns says which of a site's waiting gangs start now, and until when its miners rest. It reports false if the
// log already knows that. late is how long a message to a node may take, by the market clock.
func Turns(v *state.View, site workload.SiteName, now, late workload.Instant) (state.RampStarts, bool) {
	line := v.Lines[site]
	if len(line.Waiting) == 0 {
		return state.RampStarts{}, false
	}
	given := state.RampStarts{Site: site, Paid: line.Paid}
	gauges := rampStates(v, site, now, line.Since+late)
	for _, id := range line.Waiting {
		a, waits := v.InRampQueue(id)
		if !waits {
			continue
		}
		turn, lasts := workload.Instant(0), workload.Instant(0)
		for _, g := range gauges {
			if rise := g.rise(v, a); rise > 0 {
				before, after := workload.RampGap(g.Limit, rise)
				turn, lasts = max(turn, max(given.Paid, g.free)+before), max(lasts, after)
			}
		}
		if turn > now {
			if given.Rest = line.Rest; given.Rest < turn+late {
				given.Rest = (turn + lasts + late).Add(restAhead)
			}
			return given, given.Start != nil || given.Rest != line.Rest
		}
		// A leader that is delayed by at most late loses no time, and an idle ramp saves up no more than that.
		given.Start, given.Paid = append(given.Start, id), max(given.Paid, max(turn, now-late)+lasts)
	}
	for _, g := range gauges {
		given.Rest = max(given.Rest, given.Paid+g.restAfterJobs(len(gauges) == 1))
	}
	return given, true
}

// restAfterJobs returns how long the miners must rest once the ramp has allowed for the jobs. Under a site's only ramp, a large
// step shares its minute with no other miner, and needs no rest if the jobs leave it room. Else one small job a minute would keep
// all ASICs from starting.
func (g rampState) restAfterJobs(onlyRamp bool) (rest workload.Instant) {
	for _, step := range g.steps {
		if !onlyRamp || !workload.FitsAlone(g.Limit, step, g.jobs) {
			before, _ := workload.RampGap(g.Limit, step)
			rest = max(rest, before)
		}
	}
	return rest
}

func (g rampState) rise(v *state.View, a state.Attempt) (watts int64) {
	for _, id := range a.Devices {
		if d := v.Devices.Ref(id); g.Covers(d.Hall, d.Rack) {
			watts += v.OrderedWatts(d)
		}
	}
	return watts
}

// rampStates lists the ramps of a site. Miners were ordered to rest by the instant told. A miner that began later
// only resumed its earlier draw, and must not keep gangs waiting.
func rampStates(v *state.View, site workload.SiteName, now, told workload.Instant) []rampState {
	var gauges []rampState
	for _, r := range v.Policy.Site(site).Ramps(site) {
		gauges = append(gauges, rampState{Ramp: r})
	}
	for node, t := range RampsOf(v, site) { // Order does not matter for maxima and sums.
		step := t.step()
		for _, id := range v.Nodes.At(node).Devices {
			d := v.Devices.Ref(id)
			for i := range gauges {
				switch g := &gauges[i]; {
				case !g.Covers(d.Hall, d.Rack):
				case d.Assigned.Kind == workload.Mining:
					g.addMiner(d, step, told)
				case d.Assigned.Kind == workload.Training && (!d.Settled() || now < d.Since+workload.IsolatedGap):
					g.jobs += v.OrderedWatts(d)
				}
			}
		}
	}
	return gauges
}

func (g *rampState) addMiner(d *state.Device, step int64, told workload.Instant) {
	if !slices.Contains(g.steps, step) {
		g.steps = append(g.steps, step)
	}
	if d.Settled() {
		_, after := workload.RampGap(g.Limit, step)
		g.free = max(g.free, min(d.Since, told)+after)
	}
}

// RestsUntil returns the instant before which a node's miners skip their slots, or 0 if they share no ramp with
// jobs.
func RestsUntil(v *state.View, node state.Node) workload.Instant {
	rest := v.Lines[node.Site].Rest
	if rest == 0 {
		return 0
	}
	for _, r := range v.Policy.Site(node.Site).Ramps(node.Site) {
		if slices.ContainsFunc(node.Devices, func(id workload.DeviceID) bool {
			d := v.Devices.Ref(id)
			return r.Covers(d.Hall, d.Rack)
		}) {
			return rest
		}
	}
	return 0
}
