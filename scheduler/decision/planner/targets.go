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
	Code     string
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
	entry := func(row int) *Target {
		n := b.rows[row]
		i := slices.IndexFunc(out, func(t Target) bool { return t.Name == n.name })
		if i < 0 {
			i = len(out)
			out = append(out, Target{Name: n.name, Use: n.target.Use, Min: -1, Max: -1, Code: string(decide.TargetNotBinding)})
		}
		return &out[i]
	}
	for _, rep := range r.Result.Targets {
		if b.rows[rep.Row].kind != config.KindTarget {
			continue
		}
		t := entry(rep.Row)
		t.Actual = workload.PPM(rep.AchievedPPM)
		if b.Problem.Rows[rep.Row].Sense == decide.AtLeast {
			t.Min = workload.PPM(rep.WantedPPM)
		} else {
			t.Max = workload.PPM(rep.WantedPPM)
		}
		if rank(rep.Code) > rank(decide.TargetCode(t.Code)) {
			t.Code = string(rep.Code)
		}
		if rep.Short > 0 {
			t.Best, t.Limits = workload.PPM(rep.BestPossiblePPM), r.limits(rep)
			if floor := b.Problem.Rows[rep.Row].Sense == decide.AtLeast; floor == (rep.BestPossiblePPM >= rep.WantedPPM) {
				t.Best = -1 // nothing closer is proven than what would do
			}
		}
	}
	for row, n := range b.rows { // a ceiling that does not yield is in no report
		if n.kind == config.KindTarget && b.Problem.Rows[row].Kind == decide.RowTenant {
			r.addCeiling(entry(row), row)
		}
	}
	slices.SortFunc(out, func(a, b Target) int { return cmp.Compare(a.Name, b.Name) })
	r.markConflicts(out)
	r.markEmpty(out)
	return out
}

// addCeiling reports a tenant's hard limit on devices.
func (r *Round) addCeiling(t *Target, row int) {
	b := r.Board
	tenant := b.Problem.Rows[row].Tenant
	has, all := b.excluded.outside[b.tenants[tenant]], int64(0)
	for pos, f := range r.Result.Plan.Jobs {
		if f != decide.None && b.Problem.Jobs[pos].Tenant == tenant {
			has += b.Problem.Offers[f].Width
		}
	}
	for _, c := range b.Problem.Classes {
		if c.Trainable {
			all += c.Devices
		}
	}
	t.Actual, t.Max = workload.PPM(workload.MulDiv(has, int64(workload.One), max(all, 1), workload.Down)), *b.rows[row].target.Max
	if slices.ContainsFunc(r.Result.Binding, func(bind decide.RowReport) bool { return bind.Scope == "row" && bind.Index == row }) && t.Code == string(decide.TargetNotBinding) {
		t.Code = string(decide.TargetMet)
	}
}

// WorseThan reports whether the target is further from being met than another.
func (t *Target) WorseThan(other Target) bool {
	return rank(decide.TargetCode(t.Code)) > rank(decide.TargetCode(other.Code))
}

func rank(c decide.TargetCode) int {
	return slices.Index([]decide.TargetCode{decide.TargetNotBinding, decide.TargetMet, decide.TargetMissed, decide.TargetConflict, decide.TargetUnattainable}, c)
}
