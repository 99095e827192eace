package planner

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// Target is the standing of one target.
type Target struct {
	Name     string
	Use      string
	Actual   workload.PPM
	Min, Max workload.PPM // negative = none
	// Amount is what the use has of Total, in devices, watts or micro per hour. Whole names the total, such as "GPUs".
	Amount, Total int64
	Whole         string
	Measure       config.Measure
	Code          string
	// Best is the share that no plan can better, as far as is proven, and Limits
	// what stands in the way; of a target that is missed. Best is -1 where nothing is
	// proven.
	Best   workload.PPM
	Limits []string
	Cost   Cost
	From   config.Date // of one that is still to come
	Why    string      // of TargetEmpty: why the share is 0 of 0
}

// What a target is called that counts for nothing now.
const (
	TargetAhead = "TARGET_AHEAD"
	TargetOver  = "TARGET_OVER"
	TargetEmpty = "TARGET_EMPTY"
)

// What a target that holds is called once its cost is known.
const (
	TargetMetCost         decide.TargetCode = "TARGET_MET_COST"
	TargetBelowResolution decide.TargetCode = "BELOW_RESOLUTION"
)

// Price enters what a target costs; where it holds, its code says whether it has
// a price.
func (t *Target) Price(c Cost) {
	t.Cost = c
	held := []decide.TargetCode{decide.TargetNotBinding, decide.TargetMet}
	switch {
	case !c.Known || c.Rate == 0 || !slices.Contains(held, decide.TargetCode(t.Code)):
	case c.Unclear:
		t.Code = string(TargetBelowResolution)
	case c.Rate > 0:
		t.Code = string(TargetMetCost)
	}
}

// Targets reports every target that this round decided, in order of name, with
// a floor and a ceiling of one target on one line.
func (r *Round) Targets() []Target {
	b := r.Board
	var out []Target
	for row, n := range b.rows {
		if n.kind != config.KindTarget {
			continue
		}
		if row == 0 || b.rows[row-1].goal != n.goal {
			out = append(out, r.standing(n.name, n.goal))
		}
		r.checkBound(&out[len(out)-1], row)
	}
	slices.SortFunc(out, func(a, b Target) int { return cmp.Compare(a.Name, b.Name) })
	r.markConflicts(out)
	return out
}

// standing returns a target's figures under the plan.
func (r *Round) standing(name string, g *goal) Target {
	t := Target{Name: name, Use: g.Use, Measure: g.Measure, Whole: g.whole, Min: g.min, Max: g.max, Code: string(decide.TargetNotBinding)}
	t.Amount, t.Total = r.Board.reached(g, r.Result.Plan)
	t.Actual = shareOf(t.Amount, t.Total)
	return t
}

func shareOf(part, total int64) workload.PPM {
	return workload.PPM(workload.MulDiv(part, int64(workload.One), max(total, 1), workload.Down))
}

// checkBound enters whether the plan keeps the bound of a row, and why not.
func (r *Round) checkBound(t *Target, row int) {
	b, n, rep := r.Board, r.Board.rows[row], r.reportOf(row)
	if t.Missed() {
		return
	}
	noWork := t.Total == 0 && n.seeks > 0 && n.sense == decide.AtLeast && !b.canGrow(n.goal.part, r.Result.Plan)
	switch {
	case t.Total == 0 && !n.goal.moving:
		t.Code, t.Why = TargetEmpty, WhyNoDevices
	case n.slack(t.Amount, t.Total) < 0 || noWork:
		t.Code, t.Best, t.Limits = string(decide.TargetUnattainable), -1, r.limits(rep)
		if rep.Short > 0 {
			t.Code, t.Best = string(rep.Code), b.bestShare(rep, t.Total)
		}
	case rep.Code != decide.TargetNotBinding:
		t.Code = string(decide.TargetMet)
	case t.Total == 0 && n.goal.part.Part == decide.PartCoin:
		t.Code, t.Why = TargetEmpty, "nothing in its scope mines"
	case t.Total == 0:
		t.Code, t.Why = TargetEmpty, "no device in its scope works"
	}
}

// WhyNoDevices is the reason of an empty target whose total has no devices.
const WhyNoDevices = "its scope has no GPU that can take a job"

// reportOf returns the solver's report on a row. A tenant's hard limit has none, and gets one by whether it binds.
func (r *Round) reportOf(row int) decide.TargetReport {
	if i := slices.IndexFunc(r.Result.Targets, func(rep decide.TargetReport) bool { return rep.Row == row }); i >= 0 {
		return r.Result.Targets[i]
	}
	rep := decide.TargetReport{Row: row, Code: decide.TargetNotBinding, With: decide.None}
	if slices.ContainsFunc(r.Result.Binding, func(bind decide.RowReport) bool { return bind.Scope == "row" && bind.Index == row }) {
		rep.Code = decide.TargetMet
	}
	return rep
}

// bestShare returns the share that no plan can better, or -1 if the proof does not rule out the bound itself.
func (b *Board) bestShare(rep decide.TargetReport, total int64) workload.PPM {
	row, g := b.Problem.Rows[rep.Row], b.rows[rep.Row].goal
	switch {
	case g.moving || (row.Sense == decide.AtLeast) == (rep.BestPossiblePPM >= rep.WantedPPM):
		return -1
	case row.Kind == decide.RowAIShare:
		return workload.PPM(rep.BestPossiblePPM)
	}
	return shareOf(g.aside+workload.PPM(rep.BestPossiblePPM).Of(row.Limit, workload.Up), total)
}

// Missed reports whether the target is not met.
func (t *Target) Missed() bool { return rank(decide.TargetCode(t.Code)) > rank(decide.TargetMet) }

// WorseThan reports whether the target is further from being met than another.
func (t *Target) WorseThan(other Target) bool {
	return rank(decide.TargetCode(t.Code)) > rank(decide.TargetCode(other.Code))
}

func rank(c decide.TargetCode) int {
	return slices.Index([]decide.TargetCode{decide.TargetNotBinding, decide.TargetMet, decide.TargetMissed, decide.TargetConflict, decide.TargetUnattainable}, c)
}
