package planner

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/lookahead"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// longestSwitch bounds the time in which a start may earn back its cost.
const longestSwitch = 12 * time.Hour

// withHorizons gives each cell the time for which a start is expected to pay. A known end of profit always
// shortens it. Known cheap hours lengthen it, unless the operator has set the horizon or devices would come from
// another coin, as energy prices say nothing about how long a coin's lead lasts.
func (e *energyBuilder) withHorizons(cells []decide.MiningCell) []decide.MiningCell {
	doc, _ := e.Policy.Get(config.Key{Kind: config.KindCluster, Name: config.ClusterName})
	fixed := doc.Cluster != nil && doc.Cluster.Horizon != 0
	mines := make([]int64, len(e.inventory.classes))
	for _, m := range cells {
		mines[m.Class] += m.Current
	}
	cells = slices.Clone(cells)
	for i := range cells {
		m := &cells[i]
		c := &e.inventory.classes[m.Class]
		ahead, sees := e.terms.forecasts[c.site]
		if !sees || m.EnterMicro == 0 || m.Banned {
			continue
		}
		mode := lookahead.Mode{Watts: m.WattsMeter, Gross: workload.MulDiv(m.GrossMicroPerHour, decide.PPM-m.HaircutPPM, decide.PPM, workload.Down)}
		seconds, known := ahead.future.Lasts(c.idle.Watts, mode, e.quotas[c.site].MicroPerKWh, int64(longestSwitch.Seconds()))
		lasts := minutes(time.Duration(min(seconds, int64(longestSwitch.Seconds()))) * time.Second)
		if c.hasRealASICs() && !known && (lasts == minutes(longestSwitch) || e.takesOver(c)) {
			known, lasts = true, minutes(longestSwitch) // Left alone, the machine would earn its thin margin all day.
		}
		if known && (lasts < m.HorizonMinutes || (!fixed && mines[m.Class] == m.Current)) {
			m.HorizonMinutes = lasts
		}
		if c.hasRealASICs() && m.Current > 0 {
			e.rideOut(i, m, ahead.future, mode)
		}
	}
	return cells
}

// takesOver reports whether some machine of a class still works as Sluice found it.
func (e *energy) takesOver(c *class) bool {
	return slices.ContainsFunc(c.devices, func(i int) bool {
		if e.inventory.repeats[i] {
			return false
		}
		intent := e.inventory.states[i].Intent()
		return intent == state.IntentUndecided || intent == state.IntentAsFound || intent == state.IntentWatched
	})
}

// rideOut keeps a cell's ASICs at work through a loss that costs less than their next start. They then count as
// barely paying, so any cap, offer or better use still takes them.
func (e *energyBuilder) rideOut(cell int, m *decide.MiningCell, future *lookahead.Future, mode lookahead.Mode) {
	c := &e.inventory.classes[m.Class]
	extra := int64(market.EnergyRate(m.WattsMeter, e.sites.byName[c.site].micro) - c.idle.Energy)
	if mode.Gross > extra {
		return
	}
	loss, seconds, ends := future.Loses(c.idle.Watts, mode)
	lasts := time.Duration(seconds) * time.Second
	if slices.ContainsFunc(c.options, market.Option.Weak) && (!ends || lasts > market.FirstRetry) {
		lasts, ends = market.FirstRetry, true
		loss = int64(workload.Rate(extra-mode.Gross).Over(lasts.Milliseconds(), workload.Up))
	}
	if !ends || loss >= m.EnterMicro {
		return
	}
	const rounding = 2 // micro-units an hour
	m.GrossMicroPerHour, m.HaircutPPM, m.HorizonMinutes = extra+rounding, 0, minutes(lasts)
	if e.ridesOut == nil {
		e.ridesOut = map[int]bool{}
	}
	e.ridesOut[cell] = true
}
