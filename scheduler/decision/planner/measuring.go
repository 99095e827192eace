package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// An option on trial is an ordinary cell that counts as slightly better than all else that its
// class could do without a job. Trials therefore obey bans and caps, and yield to any job that pays.

// minTrialLead is the minimum lead of a trial over the next best use.
const minTrialLead workload.Rate = 1000

func trialLead(energy workload.Rate) workload.Rate { return max(energy/10, minTrialLead) }

// favourTrials raises the value of the trials among a class's cells, which begin at from. A running trial gets the
// lead twice, so that it ends before the next begins.
func (mb *miningBuilder) favourTrials(c *class, from int) {
	var trials []int
	best, bestTrial := -c.idle.Energy, workload.Rate(-1<<62)
	for i := from; i < len(mb.cells); i++ {
		switch cell := mb.cells[i]; {
		case cell.banned || cell.option.ID == c.key.fails:
		case cell.option.Trial:
			trials = append(trials, i)
			bestTrial = max(bestTrial, cell.money.Net())
		default:
			best = max(best, cell.money.Net())
		}
	}
	for _, i := range trials {
		money, numbers := mb.cells[i].money, &mb.numbers[i]
		lead := trialLead(money.Energy)
		net := money.Net() + max(best+lead-bestTrial, 0)
		if numbers.Current > 0 {
			net += lead
		}
		energy := market.EnergyRate(numbers.WattsMeter, mb.sites.byName[c.site].micro)
		numbers.GrossMicroPerHour = int64(max(net+energy, 0))
		numbers.HaircutPPM, numbers.EnterMicro = 0, 0
	}
}

// measuring reports whether a trial is due or has just ended. The present plan is not held then, or a few new
// devices in a large fleet would never finish their trials.
func (m *mining) measuring() bool {
	return m.inventory.onTrial || slices.ContainsFunc(m.cells, func(c cell) bool {
		return c.option.Trial && !c.banned && m.inventory.classes[c.class].kind == workload.GPU
	})
}

// Measuring reports whether a trial runs or is due.
func (b *Board) Measuring() bool { return b.mining.measuring() }

// trialOf returns a cell of a class that is on trial, or None.
func (m *mining) trialOf(class int) int {
	return slices.IndexFunc(m.cells, func(c cell) bool { return c.class == class && c.option.Trial && !c.banned })
}

// measures reports whether mining an option still teaches Sluice a figure.
func measures(c *class, o market.Option) bool {
	return o.Trial && (c.kind != workload.ASIC || !o.HashrateMeasured)
}

// whyOnTrial gives the reason of a device that mines an option on trial. An ASIC that never
// reports its draw stays there until a profile states it.
func whyOnTrial(c *class, o market.Option) workload.Reason {
	if !measures(c, o) {
		return workload.Why(workload.CodeNoProfile, workload.FigModel.Of(string(c.key.model)), workload.FigMissing.Of("its power, which it does not report"))
	}
	return workload.Why(workload.CodeMeasuring, workload.FigAlgorithm.Of(o.Mode.Algorithm), workload.FigMiner.Of(o.Miner))
}

// whyNotMeasured gives the reason of a device that rests although a trial is due. A trial earns nothing that is
// known, so any price on more power keeps it from starting.
func (r *Round) whyNotMeasured(ci, trial int) workload.Reason {
	cell := r.Board.mining.cells[trial]
	waits := []workload.Figure{workload.FigWaitsToMeasure.Of(string(cell.option.ID))}
	more := cell.money.Watts - r.Board.inventory.classes[ci].idle.Watts
	if why, priced := r.dearer(ci, more, trialLead(cell.money.Energy), waits...); priced {
		return why
	}
	if z, by := r.zoneWithout(ci, more); z != decide.None { // The cap may still have room for an option that loses money.
		return r.Board.whyFull(z, by, waits)
	}
	return r.whyRowOrHeld(ci, trial, true, waits)
}
