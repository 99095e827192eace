package planner

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func (m *mining) nameOf(use decide.Use) string {
	if use.Kind == decide.UseMining {
		return "mining " + string(m.cells[use.Index].option.ID)
	}
	return "parked"
}

// reasonKey is all that the reason of a mining or parked device depends on.
type reasonKey struct {
	class int
	use   decide.Use
	kept  bool   // it does the same already
	cap   string // what lowers the power that it may draw, see curtailedBy
	dwell bool
	// capped: a cap stopped it that still holds, and its dwell keeps it at rest.
	capped bool
	// avoids is the device itself if pools or miners fail on it, as each may fail in its own way.
	avoids *state.Device
	// asleep is the device itself if it is to mine while somebody else keeps it asleep.
	asleep *state.Device
}

func (r *Round) keyOf(i int, d *state.Device, use decide.Use) reasonKey {
	k := reasonKey{class: r.Board.Inventory.Devices[i].Class, use: use}
	if use.Kind == decide.UseMining {
		k.kept = d.Assigned.Kind == workload.Mining && d.Assigned.Option == r.Board.mining.cells[use.Index].option.ID
		if sleepsForOthers(d) {
			k.asleep = r.Board.inventory.states[i]
		}
	} else {
		k.kept = d.Assigned.Kind == workload.Parked
		k.cap = r.Board.sites.curtailedBy(d)
		if _, avoids := d.WhyAvoided(); avoids && len(r.Board.inventory.classes[k.class].options) == 0 {
			k.avoids = r.Board.inventory.states[i]
		}
	}
	k.dwell = k.kept && r.Board.Inventory.Devices[i].Dwell
	k.capped = k.dwell && use.Kind == decide.UseParked && d.Reason.Code == workload.CodeCap
	return k
}

// reason says why a device mines or parks, with the figures that made it so.
func (r *Round) reason(k reasonKey) workload.Reason {
	if k.asleep != nil {
		return unhealthy(*k.asleep)
	}
	other, net := r.Board.mining.bestOther(k.class, k.use)
	if why, known := r.whyHosted(k, other); known {
		return why
	}
	if k.use.Kind == decide.UseMining {
		return r.whyMining(k, other, net)
	}
	return r.whyParked(k, other, net)
}

// whyMining compares a miner with its best other use. A miner at a loss is compared with rest instead, unless its
// reason already forbids rest: a cap that keeps it from a better coin does not explain the loss.
func (r *Round) whyMining(k reasonKey, other decide.Use, otherNet workload.Rate) workload.Reason {
	why := r.whyMiningInsteadOf(k, other, otherNet)
	restNet := -r.Board.inventory.classes[k.class].idle.Energy
	loses := r.Board.mining.cells[k.use.Index].money.Net() < restNet
	forbidsRest := why.Code == workload.CodeFloor || why.Code == workload.CodeTarget || why.Code == workload.CodeDwell
	if loses && other.Kind == decide.UseMining && !forbidsRest {
		return r.whyMiningInsteadOf(k, decide.Use{Kind: decide.UseParked, Index: decide.None}, restNet)
	}
	return why
}

func (r *Round) whyMiningInsteadOf(k reasonKey, other decide.Use, otherNet workload.Rate) workload.Reason {
	b := r.Board
	own := b.mining.cells[k.use.Index].money.Net()
	c := b.inventory.classes[k.class]
	if o := b.mining.cells[k.use.Index].option; o.Trial {
		return whyOnTrial(&c, o)
	}
	if cell := b.mining.cells[k.use.Index]; cell.unpriced {
		return whyUnpriced(&c, cell.option)
	}
	if pays, _ := b.energy.paid(c.site, b.mining.cells[k.use.Index].money.Watts-c.idle.Watts); pays > 0 && pays-c.idle.Energy > otherNet {
		other, otherNet = decide.Use{Kind: decide.UseParked, Index: decide.None}, pays-c.idle.Energy
	}
	gain := otherNet - own
	if gain <= 0 {
		return workload.Why(workload.CodePrice, workload.FigNet.Of(own), workload.FigNext.Of(b.mining.nameOf(other)), workload.FigNextNets.Of(otherNet))
	}
	figures := []workload.Figure{workload.FigNet.Of(own), workload.FigBetter.Of(b.mining.nameOf(other)), workload.FigGain.Of(gain)}
	more := c.idle.Watts - b.mining.cells[k.use.Index].money.Watts
	if other.Kind == decide.UseMining {
		more = b.mining.cells[other.Index].money.Watts - b.mining.cells[k.use.Index].money.Watts
	}
	if why, ok := r.whyNeededForFloor(k.class, -more, figures...); ok {
		return why
	}
	if row := r.targetNeeding(k.use.Index); row != decide.None && other.Kind == decide.UseParked && !k.dwell {
		return workload.Why(workload.CodeTarget, append(figures, workload.FigTarget.Of(b.rows[row].name))...)
	}
	if site := b.inventory.classes[k.class].site; k.dwell && b.sites.byName[site].minesOn {
		return workload.Why(workload.CodeDwell, append(figures, noEnergyPrice(site).Figures...)...)
	}
	if k.dwell {
		return workload.Why(workload.CodeDwell, append(figures, workload.FigDwell.Of(b.Cluster.MinDwell))...)
	}
	if k.kept && other.Kind == decide.UseMining {
		if late, ok := r.late(other.Index, gain); ok {
			return workload.Why(workload.CodeStable, append(figures, late...)...)
		}
	}
	if k.kept && other.Kind == decide.UseParked && b.energy.ridesOut[k.use.Index] {
		late, _ := r.late(k.use.Index, gain)
		return workload.Why(workload.CodeStable, append(figures, late...)...)
	}
	if why, ok := r.dearer(k.class, more, gain, figures...); ok {
		return why
	}
	cell := decide.None
	if other.Kind == decide.UseMining {
		cell = other.Index
	}
	drawsMore := other.Kind == decide.UseMining && more > 0
	if z, by := r.zoneWithout(k.class, more); drawsMore && z != decide.None {
		return b.whyFull(z, by, figures)
	}
	return r.whyRowOrHeld(k.class, cell, drawsMore, figures)
}

// late says that a change to a cell does not pay back within the horizon, if so.
func (r *Round) late(cell int, gain workload.Rate) ([]workload.Figure, bool) {
	cost := workload.Money(r.Board.Problem.Mining[cell].EnterMicro)
	payback := time.Duration(workload.MulDiv(int64(cost), workload.HourMillis, int64(gain), workload.Up)) * time.Millisecond
	horizon := time.Duration(r.Board.Problem.Mining[cell].HorizonMinutes) * time.Minute
	return []workload.Figure{workload.FigSwitchCosts.Of(cost), workload.FigPaysBackIn.Of(payback), workload.FigHorizon.Of(horizon)}, payback > horizon
}

func noEnergyPrice(site workload.SiteName) workload.Reason {
	return workload.Why(workload.CodeNoPrice, workload.FigMissing.Of("energy price of site "+string(site)))
}

func (r *Round) whyParked(k reasonKey, other decide.Use, otherNet workload.Rate) workload.Reason {
	b, ci := r.Board, k.class
	c := b.inventory.classes[ci]
	idle := -c.idle.Energy
	switch {
	case c.key.noMine:
		return c.whyNoMine
	case c.banned != "":
		return workload.Why(workload.CodeBan, workload.FigCalendar.Of(c.banned))
	case b.sites.byName[c.site].pools != "" && other.Kind != decide.UseMining:
		return workload.Why(workload.CodeBan, workload.FigCalendar.Of(b.sites.byName[c.site].pools), workload.FigForbids.Of("to take part in pools"))
	case !c.priced:
		return noEnergyPrice(c.site)
	case len(c.options) == 0 && k.avoids != nil:
		why, _ := k.avoids.WhyAvoided()
		return why
	case len(c.options) == 0:
		return workload.Why(workload.CodeNoProfile, workload.FigMissing.Of("a coin, pool and miner for "+string(c.key.model)))
	case other.Kind != decide.UseMining:
		return noCoinPrice(c.key.model)
	case b.mining.cells[other.Index].unpriced:
		if z, by := r.fullZone(ci); z != decide.None {
			return b.whyFull(z, by, nil)
		}
		return whyUnpriced(&c, b.mining.cells[other.Index].option)
	case otherNet <= idle && b.mining.trialOf(ci) != decide.None:
		return r.whyNotMeasured(ci, b.mining.trialOf(ci))
	case otherNet <= idle:
		return workload.Why(workload.CodeUnprofit, workload.FigBest.Of(b.mining.nameOf(other)), workload.FigWouldNet.Of(otherNet), workload.FigParkedNets.Of(idle))
	}
	gain := otherNet - idle
	more := b.mining.cells[other.Index].money.Watts - c.idle.Watts
	if why, ok := r.dearer(ci, more, gain, workload.FigBest.Of(b.mining.nameOf(other)), workload.FigWouldNetMore.Of(gain)); ok {
		return why
	}
	pays, _ := b.energy.paid(c.site, more)
	full, _ := r.fullZone(ci) // A cap shortens the horizon too, and is then the true cause.
	if late, ok := r.late(other.Index, gain-pays); ok && full == decide.None {
		return workload.Why(workload.CodeStable, append([]workload.Figure{workload.FigBetter.Of(b.mining.nameOf(other)), workload.FigGain.Of(gain - pays)}, late...)...)
	}
	figures := []workload.Figure{workload.FigBest.Of(b.mining.nameOf(other)), workload.FigWouldNet.Of(otherNet)}
	why := r.whyLimited(ci, other.Index, true, figures...)
	if why.Code == workload.CodeHeld {
		why = r.whyNotStarted(ci, other.Index, gain, why)
	}
	if k.capped && why.Code != workload.CodeCap { // there is room by now, but it shall be known by what stopped it, see parkedByPrice
		if why = workload.Why(workload.CodeCap, figures...); k.cap != "" {
			why.Figures = append(why.Figures, workload.FigLoweredBy.Of(k.cap))
		}
	}
	if k.dwell && why.Code != workload.CodeCap {
		return workload.Why(workload.CodeDwell, workload.FigBetter.Of(b.mining.nameOf(other)), workload.FigGain.Of(gain), workload.FigDwell.Of(b.Cluster.MinDwell))
	}
	return why
}

// dearer says that an offer, a quota or the highest draw takes the gain of a use that draws so
// much more, if so.
func (r *Round) dearer(ci int, more int64, gain workload.Rate, figures ...workload.Figure) (workload.Reason, bool) {
	site, figures := r.Board.inventory.classes[ci].site, slices.Clip(figures)
	pays, offer := r.Board.energy.paid(site, more)
	if pays >= gain {
		return workload.Why(workload.CodeOffer, append(figures, workload.FigOffer.Of(offer), workload.FigPaysToLeaveIt.Of(pays))...), true
	}
	if quota, ok := r.Board.energy.saves(site, more, gain-pays); ok {
		return workload.Why(workload.CodeEnergyQuota, append(figures, quota...)...), true
	}
	peak, ok := r.whyPeakTooHigh(ci, more, gain-pays)
	return workload.Why(workload.CodePeak, append(figures, peak...)...), ok
}

// fullZone is the zone above a class that has no room for one more device at work, or None. A zone
// that a calendar or an order lowers goes first, and by names that document.
func (r *Round) fullZone(ci int) (full int, by string) {
	return r.zoneWithout(ci, r.Board.headroomStep(ci))
}

// zoneWithout is fullZone for a given number of watts.
func (r *Round) zoneWithout(ci int, watts int64) (full int, by string) {
	b := r.Board
	full = decide.None
	for z := b.inventory.classes[ci].key.zone; z != decide.None; z = b.Problem.Zones[z].Parent {
		if limit := b.Problem.Zones[z].CapW; limit < 0 || r.draw[z]+watts <= limit {
			continue
		}
		if by = b.lowers(z, ci); by != "" {
			return z, by
		}
		if full == decide.None {
			full = z
		}
	}
	return full, ""
}

// lowers names the calendar or order that sets the cap of a zone above a class, or "".
func (b *Board) lowers(z, ci int) string {
	k, d := b.zones.list[z].key, b.View.Devices.At(b.inventory.devices[b.inventory.classes[ci].devices[0]])
	at := ofHall
	switch {
	case b.zones.parent[z] == decide.None:
		return b.sites.byName[k.site].by
	case k.device != "":
		at = ofDevice
	case k.node != "":
		at = ofNode
	case k.rack != "":
		at = ofRack
	}
	for _, doc := range b.sites.overrides {
		if o := doc.Override; o.Power != nil && levelOf(o.Scope) == at && inScope(o.Scope, d) && o.Power.To == b.zones.list[z].capW {
			return doc.Name
		}
	}
	return ""
}

// tellsOtherwise reports whether a reason has another code, or names another rule, than the recorded one.
func tellsOtherwise(recorded, why workload.Reason) bool {
	return recorded.Code != why.Code || !namesRulesOf(recorded, why) || !namesRulesOf(why, recorded)
}

// namesRulesOf reports whether a reason names every rule that another names.
func namesRulesOf(r, other workload.Reason) bool {
	for i := range other.Figures {
		switch key := workload.TextFigure(other.Figures[i].Name); key {
		case workload.FigCalendar, workload.FigOverride, workload.FigTarget, workload.FigRule, workload.FigLoweredBy, workload.FigOffer:
			if r.Text(key) != other.Text(key) {
				return false
			}
		}
	}
	return true
}

// whyLimited is the reason where a rule keeps a class from its better use; of a
// target it gives the name. works tells that the better use draws more.
// cell is that use where it mines, else None.
func (r *Round) whyLimited(ci, cell int, works bool, figures ...workload.Figure) workload.Reason {
	if z, by := r.fullZone(ci); works && z != decide.None {
		return r.Board.whyFull(z, by, figures)
	}
	return r.whyRowOrHeld(ci, cell, works, figures)
}

// whyRowOrHeld is whyLimited where the caps have room.
func (r *Round) whyRowOrHeld(ci, cell int, works bool, figures []workload.Figure) workload.Reason {
	b := r.Board
	if row := r.decidingRow(ci, cell, works); row != decide.None {
		name := workload.FigRule.Of(b.rowText(row))
		if n := b.rows[row]; n.kind == config.KindTarget {
			name = workload.FigTarget.Of(n.name)
		}
		return workload.Why(workload.CodeTarget, append(figures, name)...)
	}
	return workload.Why(workload.CodeHeld, figures...)
}

// whyFull is the reason of a device for which a zone has no room.
func (b *Board) whyFull(z int, by string, figures []workload.Figure) workload.Reason {
	if limit := b.zones.list[z].capW; limit >= 0 && b.Problem.Zones[z].CapW == b.headroom.capW[z] {
		figures = append(figures, workload.FigCapOf(b.zones.name(z)).Of(limit))
	}
	if margin := b.headroom.estimated[z]; margin > 0 {
		figures = append(figures, workload.FigKeptFreeForEstimates.Of(margin))
	}
	if margin := b.headroom.margin(z); margin > 0 {
		figures = append(figures, workload.FigKeptFreeForMinersThatMayNotObey.Of(margin))
	}
	if by != "" {
		figures = append(figures, workload.FigLoweredBy.Of(by))
	}
	return workload.Why(workload.CodeCap, figures...)
}

// headroomStep is the least that one more working device of a class would add.
func (b *Board) headroomStep(ci int) int64 {
	step := int64(-1)
	for i, c := range b.mining.cells {
		if c.class == ci && !b.Problem.Mining[i].Banned {
			if more := b.Problem.Mining[i].WattsMeter - b.inventory.classes[ci].idle.Watts; step < 0 || more < step {
				step = more
			}
		}
	}
	return max(step, 0)
}

// whyNotStarted refines the reason of a resting device that no rule seems to hold back. A cap may have room only for
// an option that does not pay, and a price on power may take what the start leaves of the gain.
func (r *Round) whyNotStarted(ci, cell int, gain workload.Rate, held workload.Reason) workload.Reason {
	b := r.Board
	m := b.Problem.Mining[cell]
	more := m.WattsMeter - b.inventory.classes[ci].idle.Watts
	if why, priced := r.dearer(ci, more, max(gain-b.startRate(cell), 1), held.Figures...); priced {
		return why
	}
	if z, by := r.zoneWithout(ci, more); z != decide.None {
		return b.whyFull(z, by, held.Figures)
	}
	if target := r.ceilingWithoutRoom(cell); target != "" {
		return workload.Why(workload.CodeTarget, append(slices.Clip(held.Figures), workload.FigTarget.Of(target))...)
	}
	return held
}

// ceilingWithoutRoom names a target that one more miner of a cell would exceed, or "". The solver does not call a row
// binding while a part of a miner would fit.
func (r *Round) ceilingWithoutRoom(cell int) string {
	b := r.Board
	for i, row := range b.Problem.Rows {
		if b.rows[i].kind != config.KindTarget || row.Kind != decide.RowAmount || row.Sense != decide.AtMost {
			continue
		}
		more := decide.Plan{Cells: slices.Clone(r.Result.Plan.Cells), Jobs: r.Result.Plan.Jobs}
		more.Cells[cell].Enter++
		if b.amountOf(row, more) > max(row.Limit, b.amountOf(row, r.Result.Plan)) {
			return b.rows[i].name
		}
	}
	return ""
}

// bidFor converts a break-even per device and hour into a job's bid, rounded up.
func (b *Board) bidFor(j *state.Job, l solve.Line) workload.Rate {
	share := workload.Rate(workload.One)
	if l.Offer != decide.None {
		o := &b.offering.offers[l.Offer]
		model := b.inventory.classes[o.class].key.model
		if p := b.Policy.JobProfile(model); p != nil {
			unit := b.Policy.Price(config.PayerOf(&j.Spec), model)
			unit.Rate = share
			share = unit.On(p.Training, b.paces.stepOf(*o).Pace())
		}
	}
	return workload.Rate(workload.MulDiv(l.BidMicro, int64(workload.One), int64(max(share, 1)), workload.Up))
}

// whyTrains says why a gang gets devices of a class: it pays best there, or a
// target asks for it at a loss against the better use.
func (r *Round) whyTrains(f int) workload.Reason {
	o := r.Board.offering.offers[f]
	other, net := r.Board.mining.bestOther(o.class, decide.Use{Kind: decide.UseJob, Index: decide.None})
	if less := net - o.money.Net(); less > 0 && !o.money.Unpriced() {
		if target := r.floorOver(f); target != "" {
			return workload.Why(workload.CodeTarget, append(r.Board.paces.figures(o), workload.FigTarget.Of(target), workload.FigInsteadOf.Of(r.Board.mining.nameOf(other)),
				workload.FigGivesUp.Of(less))...)
		}
	}
	return workload.Why(workload.CodeJob, r.Board.paces.figures(o)...)
}

// figures are what an offer brings and costs, as parts of a reason.
func (ps *paces) figures(o offer) []workload.Figure {
	figures := []workload.Figure{workload.FigPays.Of(o.money.Gross), workload.FigEnergy.Of(o.money.Energy), workload.FigDevices.Of(int64(o.width))}
	if o.money.Unpriced() {
		figures = append(figures, workload.FigUnpriced.Of(1))
	}
	return append(figures, ps.limitFigures(o)...)
}

// whyRuns says why a running job goes on: it pays best where it is, or why it
// stays though another use would pay more there now.
func (r *Round) whyRuns(pos int) workload.Reason {
	f := r.Board.Problem.Jobs[pos].Current
	o := r.Board.offering.offers[f]
	_, net := r.Board.mining.bestOther(o.class, decide.Use{Kind: decide.UseJob, Index: decide.None})
	if gain := net - o.money.Net(); gain > 0 && !o.money.Unpriced() {
		return r.whyKept(r.Board.offering.jobs[pos], gain)
	}
	return r.whyTrains(f)
}

// floorOver names the target that would be missed, or missed by more, without the
// job of an offer; empty when none would.
func (r *Round) floorOver(f int) string {
	b := r.Board
	without := decide.Plan{Cells: r.Result.Plan.Cells}
	for _, rep := range r.Result.Targets {
		n := b.rows[rep.Row]
		if n.kind != config.KindTarget || b.Problem.Rows[rep.Row].Sense != decide.AtLeast || !b.countsOffer(b.countedBy(rep.Row), f) {
			continue
		}
		if rep.Code != decide.TargetNotBinding {
			return n.name
		}
		without.Jobs = append(without.Jobs[:0], r.Result.Plan.Jobs...)
		without.Jobs[b.Problem.Offers[f].Job] = decide.None
		_, total := b.reached(n.goal, r.Result.Plan)
		if part, _ := b.reached(n.goal, without); n.slack(part, total) < 0 {
			return n.name
		}
	}
	return ""
}

// whyKept says why a device stays with its job while another use pays more.
func (r *Round) whyKept(job workload.JobID, gain workload.Rate) workload.Reason {
	b := r.Board
	figures := []workload.Figure{workload.FigJob.Of(int64(job)), workload.FigGain.Of(gain)}
	pos, ok := b.offering.jobAt[job]
	if !ok || b.Problem.Jobs[pos].Current == decide.None {
		return workload.Why(workload.CodeJob, figures...)
	}
	switch target := r.floorOver(b.Problem.Jobs[pos].Current); {
	case target != "":
		return workload.Why(workload.CodeTarget, append(figures, workload.FigTarget.Of(target))...)
	case b.Problem.Jobs[pos].Protected:
		if by := b.protectedBy(b.entryOf(job)); by != "" {
			return workload.Why(workload.CodeJob, append(figures, workload.FigProtectedBy.Of(by))...)
		}
		return workload.Why(workload.CodeDwell, figures...)
	case r.Result.Stage == decide.StageHeld:
		return workload.Why(workload.CodeHeld, figures...)
	}
	return workload.Why(workload.CodeStable, append(figures, workload.FigStoppingCosts.Of(workload.Money(b.Problem.Jobs[pos].KillMicro)),
		workload.FigHorizon.Of(b.Cluster.Horizon))...)
}

// decidingRow is the target, quota or coin's share that keeps a class from a cell, or None. The share
// of the cell's own coin goes first. A floor that nothing counts for is missed, and holds nothing back.
func (r *Round) decidingRow(ci, cell int, works bool) int {
	b := r.Board
	var rows []int
	for _, bind := range r.Result.Binding {
		if bind.Scope == "row" && b.rows[bind.Index].kind != config.KindTenant {
			rows = append(rows, bind.Index)
		}
	}
	empty := map[int]bool{}
	for _, rep := range r.Result.Targets {
		row := b.Problem.Rows[rep.Row]
		empty[rep.Row] = row.Sense == decide.AtLeast && rep.AchievedPPM == 0 && b.rows[rep.Row].goal != nil
		if rep.Code != decide.TargetNotBinding {
			rows = append(rows, rep.Row)
		}
	}
	first := decide.None
	for _, i := range rows {
		switch row := b.Problem.Rows[i]; {
		case empty[i] || !b.inRowScope(row, ci) || row.Kind == decide.RowPower && (row.Sense == decide.AtLeast || !works):
		case cell != decide.None && b.rows[i].sense == decide.AtMost && row.Part == decide.PartCoin && row.Coin == b.Problem.Mining[cell].Coin:
			return i
		case first == decide.None:
			first = i
		}
	}
	return first
}
