package planner

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/lookahead"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// longestSwitch bounds the time in which a start may earn back its cost.
const longestSwitch = 12 * time.Hour

// withHorizons gives each cell the time for which a start is expected to pay. A known end of profit always
// shortens it. Known cheap hours lengthen it, unless the operator has set the horizon or devices would come from
// another coin, as energy prices say nothing about how long a coin's lead lasts.
func (e *energy) withHorizons(cells []decide.MiningCell) []decide.MiningCell {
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
		if known && (lasts < m.HorizonMinutes || (!fixed && mines[m.Class] == m.Current)) {
			m.HorizonMinutes = lasts
		}
	}
	return cells
}
