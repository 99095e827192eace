package planner

import (
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// A trial earns nothing that is known, so miners that fill a cap or a ceiling would keep a new model or coin unmeasured for
// ever. One device, the pilot, therefore gets the place of the miners that earn least.

// pilot is a device whose class must have one miner. A GPU's must mine the coin, as its other coins may be measured.
type pilot struct {
	device workload.DeviceID
	coin   workload.CoinName
}

// makeRoomForPilot measures one device at the cost of other miners, but of no job, target or running trial.
func (r *Round) makeRoomForPilot(solver solver) *Round {
	t := solver.first.terms
	if t.later || t.movable {
		return r
	}
	t.pilot = r.findPilot()
	if t.pilot.device == "" {
		return r
	}
	result := solver.restart(r, t)
	return r.choose(result, forMoney, result.placesJobsOf(r) && r.placesJobsOf(result) && result.keepsTrialsOf(r))
}

// keepsTrialsOf reports whether a round goes on measuring each model whose running trial another round keeps.
func (r *Round) keepsTrialsOf(other *Round) bool {
	b := other.Board
	for k, planned := range other.Result.Plan.Cells {
		cell := &b.mining.cells[k]
		if c := &b.inventory.classes[cell.class]; planned.Keep > 0 && measures(c, cell.option) && !r.triesModel(c) {
			return false
		}
	}
	return true
}

// findPilot returns a device that a lasting cap or a target keeps from its trial. A running trial goes first.
func (r *Round) findPilot() (found pilot) {
	b := r.Board
	for k, cell := range b.mining.cells {
		c := &b.inventory.classes[cell.class]
		if !measures(c, cell.option) || cell.banned || cell.option.ID == c.key.fails {
			continue
		}
		rationed := b.pricesPower(c.site) || b.sites.byName[c.site].by != ""
		if rationed || r.triesModel(c) || !r.hasDeviceWithoutJob(cell.class) {
			continue
		}
		if why := r.whyNotMeasured(cell.class, k).Code; why != workload.CodeCap && why != workload.CodeTarget {
			continue
		}
		if found.device == "" || b.Problem.Mining[k].Current > 0 {
			found = pilot{device: b.inventory.devices[c.devices[0]]}
			if c.kind == workload.GPU {
				found.coin = cell.option.Coin
			}
		}
	}
	return found
}

// pricesPower reports whether a site's draw may cost it more than the energy.
func (b *Board) pricesPower(name workload.SiteName) bool {
	_, charged := b.energy.peaks[name]
	_, rationed := b.energy.quotas[name]
	return charged || rationed || b.sites.byName[name].offer.name != ""
}

// triesModel reports whether the plan measures the model of a class. An ASIC is measured by whatever it mines.
func (r *Round) triesModel(c *class) bool {
	b := r.Board
	for k, planned := range r.Result.Plan.Cells {
		cell := &b.mining.cells[k]
		if planned.Keep+planned.Enter > 0 && b.inventory.classes[cell.class].key.model == c.key.model && (cell.option.Trial || c.kind == workload.ASIC) {
			return true
		}
	}
	return false
}

func (r *Round) hasDeviceWithoutJob(ci int) bool {
	return r.jobDevices[ci] < r.Board.Problem.Classes[ci].Devices
}

// addPilot adds the pilot's row, which yields to all others.
func (rb *rowBuilder) addPilot() {
	i, inside := rb.inventory.place(rb.terms.pilot.device)
	if !inside {
		return
	}
	row := decide.Row{Kind: decide.RowAmount, Sense: decide.AtLeast, Limit: 1, Part: decide.PartMining, Measure: decide.MeasureDevices}
	if coin := rb.terms.pilot.coin; coin != "" {
		row.Part = decide.PartCoin
		row.Coin = enlist(&rb.coins, coin)
	}
	row.Classes = []int{rb.inventory.units[i].class}
	for _, other := range rb.problem.Rows {
		row.Tier = max(row.Tier, other.Tier+1)
	}
	rb.row(rowName{kind: config.KindDeviceProfile, name: string(rb.inventory.states[i].Model)}, row)
}
