package planner

import (
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// PowerPrice is what a little more or less power below one cap is worth, by
// deciding again with it.
type PowerPrice struct {
	Zone       string
	StepW      int64         // of which More and Less speak
	More, Less workload.Rate // gained with a step more, lost with a step less
	LessOK     bool          // a step less can be kept
	SaturatesW int64         // how much of the step brings all of More
}

// powerStep is the round figure, a power of ten, that is a tenth of a cap or
// less: a megawatt where there are ten.
func powerStep(capW int64) int64 {
	step := int64(1)
	for step*100 <= capW {
		step *= 10
	}
	return min(step, 1_000_000)
}

// whatIfLimit bounds the fleets for which an explanation decides once more from the round's own
// basis. At 100,000 devices the price of one cap takes half a second.
const whatIfLimit = 120_000

// PowerPrices are those of the binding caps above a class; with -1, of all.
// Fleets too large to decide again while a person waits have none. Neither does power that decides about own work,
// whose weight is no money.
func (r *Round) PowerPrices(class int) []PowerPrice {
	b := r.Board
	if len(b.inventory.devices) > whatIfLimit || r.leavesOutOwnWork() {
		return nil
	}
	var out []PowerPrice
	for _, bind := range r.Result.Binding {
		if bind.Scope != "zone" || class >= 0 && !b.zones.below(b.inventory.classes[class].key.zone, bind.Index) {
			continue
		}
		asked := r.Result
		asked.Binding = []decide.RowReport{bind}
		for _, m := range solve.Marginals(&b.Problem, &asked, r.warm, decide.Budget{}, powerStep(bind.Limit)) {
			if z := m.Index; b.hasOwnWork() && b.headroom.idle[z]+b.jobDraw(r.Result.Plan.Jobs)[z] > bind.Limit-m.Step {
				m.LessOK, m.LessMicro = false, 0
			}
			out = append(out, PowerPrice{Zone: b.zones.name(m.Index), StepW: m.Step, More: workload.Rate(m.MoreMicro), Less: workload.Rate(m.LessMicro),
				LessOK: m.LessOK, SaturatesW: m.Saturates})
		}
	}
	return out
}

// figures are the price as parts of a reason.
func (p PowerPrice) figures() []workload.Figure {
	out := []workload.Figure{workload.FigMorePower(p.StepW, p.Zone).Of(p.More)}
	if p.More > 0 && p.SaturatesW < p.StepW {
		out = append(out, workload.FigAllOfItWith.Of(p.SaturatesW))
	}
	if p.LessOK {
		out = append(out, workload.FigLessPower(p.StepW).Of(p.Less))
	}
	return out
}

func (b *Board) rowText(row int) string {
	n := b.rows[row]
	switch b.Problem.Rows[row].Kind {
	case decide.RowPower:
		if n.kind == config.KindSite {
			return "energyQuota of " + n.name
		}
	case decide.RowCash:
		return "Cluster.cashFloor"
	case decide.RowPreempt:
		return "Cluster.maxPreemptions"
	}
	return string(n.kind) + "/" + n.name
}
