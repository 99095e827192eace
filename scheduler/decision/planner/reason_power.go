package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// aboveIdle returns the watts that a segment adds to the draw of its resting GPUs.
func (b *Board) aboveIdle(s decide.Segment) int64 {
	return s.WattsMeter - s.Width*b.Problem.Classes[s.Class].IdleWatts
}

// addToZones adds watts to the zone of a class and to all zones above it.
func (b *Board) addToZones(draw []int64, class int, watts int64) {
	for z := b.Problem.Classes[class].Zone; z != decide.None; z = b.zones.parent[z] {
		draw[z] += watts
	}
}

// jobDraw returns, by zone, the watts that some offers add to the draw at rest. The list may hold None.
func (b *Board) jobDraw(offers []int) []int64 {
	draw := make([]int64, len(b.Problem.Zones))
	for _, f := range offers {
		if f == decide.None {
			continue
		}
		for s := range b.segmentsOf(f) {
			b.addToZones(draw, s.Class, b.aboveIdle(s))
		}
	}
	return draw
}

// zoneShare is the part of a gang that lies in one zone.
type zoneShare struct {
	zone        int
	gpus, watts int64
	extra       int64 // extra is the part of watts above the draw at rest.
}

// zoneShares sums a gang's segments for each zone above them.
func (b *Board) zoneShares(segments []decide.Segment) (shares []zoneShare) {
	for _, s := range segments {
		for z := b.Problem.Classes[s.Class].Zone; z != decide.None; z = b.zones.parent[z] {
			i := slices.IndexFunc(shares, func(share zoneShare) bool { return share.zone == z })
			if i < 0 {
				i, shares = len(shares), append(shares, zoneShare{zone: z})
			}
			shares[i].gpus += s.Width
			shares[i].watts += s.WattsMeter
			shares[i].extra += b.aboveIdle(s)
		}
	}
	return shares
}

// whyNoPower names a zone that could not power a gang even if all its miners stopped, or returns None. jobDraw is that
// of the other jobs, or nil. A curtailment goes before a standing cap, and that before a limit which only saves money.
func (b *Board) whyNoPower(j *state.Job, segments []decide.Segment, jobDraw []int64) (why workload.Reason, zone int) {
	zone = decide.None
	for _, share := range b.zoneShares(segments) {
		z, taken := share.zone, b.headroom.idle[share.zone]
		if jobDraw != nil {
			taken += jobDraw[z]
		}
		switch {
		case share.extra <= 0 || has(why, workload.FigLoweredBy):
		case isLower(b.headroom.capW[z], taken+share.extra):
			capped := b.whyCapped(z, powerFigures(j.Spec.Gang, share, b.headroom.capW[z]-taken)...)
			if why.Code != workload.CodeCap || has(capped, workload.FigLoweredBy) {
				why, zone = capped, z
			}
		case zone == decide.None && isLower(b.Problem.Zones[z].CapW, taken+share.extra):
			why, zone = b.whySavingPower(z), z
		}
	}
	return why, zone
}

// powerFigures says what a gang needs in a zone. If the whole gang lies there, it adds how much of it would fit into
// the spare watts.
func powerFigures(g workload.Gang, share zoneShare, spare int64) []workload.Figure {
	figures := []workload.Figure{workload.FigNeedsPower.Of(share.watts)}
	if share.gpus < int64(narrowest(g)) {
		return figures
	}
	perNode := int64(max(g.PerNode, 1))
	fit := workload.MulDiv(max(spare, 0), share.gpus, share.extra, workload.Down) / perNode * perNode
	return append(figures, workload.FigPowerLeft.Of(max(spare+share.watts-share.extra, 0)), workload.FigWouldFit.Of(fit))
}

// whySavingPower names the demand charge or the quota for which the round keeps a site below its cap.
func (b *Board) whySavingPower(zone int) workload.Reason {
	site := b.zones.list[zone].key.site
	if p := b.energy.peaks[site]; p.capped() {
		return workload.Why(workload.CodePeak, p.figures(p.side.beyond)...)
	}
	return b.whyEnergyQuota(site)
}

// powerObstacle returns what makes power too expensive for an offer that gains at the tariff. Its rank is
// rankUnopposed if nothing does.
func (r *Round) powerObstacle(f int, gain workload.Rate) obstacle {
	b := r.Board
	draw, class := r.drawWith(f), b.Problem.Offers[f].Class
	site := b.zones.at[zoneKey{site: b.inventory.classes[class].site}]
	if why, expensive := r.dearer(class, draw[site]-r.draw[site], gain); expensive {
		return obstacle{why, rankPrice}
	}
	for _, share := range b.zoneShares(b.Problem.SegmentsOf(f)) {
		if isLower(b.headroom.capW[share.zone], draw[share.zone]) {
			return obstacle{b.whyCapped(share.zone), rankContested}
		}
	}
	return obstacle{rank: rankUnopposed}
}

// clearLead is by how much other jobs must pay more for a watt before the bid, and not the cap, is a job's reason.
const clearLead = workload.One + workload.One/20

// isOutbidForPower reports whether an offer would fit under its caps alone, and every job in a full zone pays clearly
// more for a watt. A curtailment of only a part of a gang stays that gang's reason.
func (r *Round) isOutbidForPower(f, zone int) bool {
	b := r.Board
	own := b.Problem.Offers[f]
	if own.Unpaid || b.Problem.Zones[zone].CapW != b.headroom.capW[zone] {
		return false
	}
	for _, s := range b.zoneShares(b.Problem.SegmentsOf(f)) {
		if isLower(b.Problem.Zones[s.zone].CapW, b.headroom.idle[s.zone]+s.extra) || s.zone == zone && s.gpus < own.Width {
			return false
		}
	}
	inZone := func(s decide.Segment) bool { return b.zones.below(b.Problem.Classes[s.Class].Zone, zone) }
	return !slices.ContainsFunc(r.Result.Plan.Jobs, func(placed int) bool {
		if placed == decide.None || !slices.ContainsFunc(b.Problem.SegmentsOf(placed), inZone) {
			return false
		}
		rival := b.Problem.Offers[placed]
		pays := workload.MulDiv(rival.NetMicroPerHour, own.WattsMeter, max(rival.WattsMeter, 1), workload.Down)
		return rival.Unpaid || pays <= clearLead.Of(own.NetMicroPerHour, workload.Up)
	})
}

// keptJobDraw returns the jobDraw of the running jobs that the plan keeps.
func (r *Round) keptJobDraw() []int64 {
	var kept []int
	for pos, job := range r.Board.Problem.Jobs {
		if len(r.Jobs[pos]) > 0 {
			kept = append(kept, job.Current)
		}
	}
	return r.Board.jobDraw(kept)
}

// whyCapped returns the reason of a job that a zone's cap keeps off, with the order that lowers the cap and its period.
func (b *Board) whyCapped(zone int, needs ...workload.Figure) workload.Reason {
	figures := append([]workload.Figure{workload.FigZone.Of(b.zones.name(zone)), workload.FigMayDraw.Of(b.zones.list[zone].capW)}, needs...)
	by, from, until := b.zones.cappedBy(zone)
	if by != "" {
		figures = append(figures, workload.FigLoweredBy.Of(by))
	}
	if from != 0 {
		figures = append(figures, workload.FigLoweredSince.Of(from))
	}
	if until != 0 {
		figures = append(figures, workload.FigUntil.Of(until))
	}
	return workload.Why(workload.CodeCap, figures...)
}

// cappedBy returns the document that lowers a zone's cap, and the period. An unknown instant is 0.
func (zs *zones) cappedBy(z int) (by string, from, until workload.Instant) {
	k := zs.list[z].key
	for _, doc := range zs.sites.overrides {
		o := doc.Override
		if o.Power == nil || o.Power.To != zs.list[z].capW {
			continue
		}
		if k.namedBy(o.Scope) {
			return doc.Name, o.From, o.Until
		}
	}
	if by = zs.sites.byName[k.site].by; by == "" || k.hall != "" {
		return "", 0, 0
	}
	for _, at := range zs.Policy.CapEdges(k.site, zs.Now, zs.Now+yearAhead) { // The edges ascend.
		if limit, _ := zs.Policy.SiteCap(k.site, at, nil); limit < 0 || limit > zs.list[z].capW {
			return by, 0, at
		}
	}
	return by, 0, 0
}

// namedBy reports whether an override's scope names the zone. That of a node or device need not say where it stands.
func (k zoneKey) namedBy(s *config.Scope) bool {
	switch levelOf(s) {
	case ofDevice:
		return s.Device == k.device
	case ofNode:
		return s.Node == k.node && k.device == ""
	}
	return s == nil || ((s.Site == "" || s.Site == k.site) && s.Hall == k.hall && s.Rack == k.rack && k.node == "" && k.device == "")
}

const yearAhead = 366 * 24 * workload.HourMillis
