package planner

import (
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// A trial earns nothing that is known, so older miners that fill a cap would keep a new model of ASIC unmeasured for
// ever. One of its devices, the pilot, therefore gets the power of the miners that earn least.

// makeRoomForPilot measures one ASIC at the cost of other miners, but of no job or target.
func (r *Round) makeRoomForPilot(solver solver) *Round {
	t := solver.first.terms
	if t.later || t.movable {
		return r
	}
	t.pilot = r.findPilot()
	if t.pilot == "" {
		return r
	}
	result := solver.restart(r, t)
	return r.choose(result, forMoney, result.placesJobsOf(r) && r.placesJobsOf(result))
}

// findPilot returns an ASIC of an unmeasured model that a lasting cap keeps from its trial. A running trial goes first.
func (r *Round) findPilot() (pilot workload.DeviceID) {
	b := r.Board
	for k, cell := range b.mining.cells {
		c := &b.inventory.classes[cell.class]
		if c.kind != workload.ASIC || !measures(c, cell.option) || cell.banned || cell.option.ID == c.key.fails {
			continue
		}
		rationed := b.pricesPower(c.site) || b.sites.byName[c.site].by != ""
		if rationed || r.minesModel(c.key.model) || r.whyNotMeasured(cell.class, k).Code != workload.CodeCap {
			continue
		}
		if pilot == "" || b.Problem.Mining[k].Current > 0 {
			pilot = b.inventory.devices[c.devices[0]]
		}
	}
	return pilot
}

// pricesPower reports whether a site's draw may cost it more than the energy.
func (b *Board) pricesPower(name workload.SiteName) bool {
	_, charged := b.energy.peaks[name]
	_, rationed := b.energy.quotas[name]
	return charged || rationed || b.sites.byName[name].offer.name != ""
}

func (r *Round) minesModel(model workload.ModelName) bool {
	b := r.Board
	for k, cell := range r.Result.Plan.Cells {
		if cell.Keep+cell.Enter > 0 && b.inventory.classes[b.mining.cells[k].class].key.model == model {
			return true
		}
	}
	return false
}

// addPilot adds the pilot's row, which yields to all others.
func (rb *rowBuilder) addPilot() {
	i, inside := rb.inventory.place(rb.terms.pilot)
	if !inside {
		return
	}
	row := decide.Row{Kind: decide.RowAmount, Sense: decide.AtLeast, Limit: 1, Part: decide.PartMining, Measure: decide.MeasureDevices}
	row.Classes = []int{rb.inventory.units[i].class}
	for _, other := range rb.problem.Rows {
		row.Tier = max(row.Tier, other.Tier+1)
	}
	rb.row(rowName{kind: config.KindDeviceProfile, name: string(rb.inventory.states[i].Model)}, row)
}
