package planner

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/lookahead"
	"github.com/sluice-project/sluice/workload"
)

// longestSwitch bounds the time in which a start may earn back its cost.
const longestSwitch = 12 * time.Hour

// lasting gives each cell the time for which a start is expected to pay. A known turn always
// shortens it. Known cheap hours lengthen it, unless the operator has set the horizon or
// devices would come from another coin, whose lead no price of energy tells.
func (e *energy) lasting(cells []decide.MiningCell) []decide.MiningCell {
	doc, _ := e.Policy.Get(config.Key{Kind: config.KindCluster, Name: config.ClusterName})
	fixed := doc.Cluster != nil && doc.Cluster.Horizon != 0
	mines := make([]int64, len(e.stock.classes))
	for _, m := range cells {
		mines[m.Class] += m.Current
	}
	cells = slices.Clone(cells)
	for i := range cells {
		m := &cells[i]
		c := &e.stock.classes[m.Class]
		ahead, sees := e.terms.sights[c.site]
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
