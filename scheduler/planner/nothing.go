package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// A share of devices is one of the GPUs that jobs can be given. In a scope without GPUs a share of
// mining is one of its machines. A share of nothing neither holds nor is missed.

// machines gives a row about mining devices the classes that it counts.
func (rb *rowBuilder) machines(t *config.Target, row decide.Row) decide.Row {
	if t.Measure != config.MeasureDevices || (row.Part != decide.PartMining && row.Part != decide.PartCoin && row.Part != decide.PartTenant) {
		return row
	}
	classes := row.Classes
	for ci := 0; len(row.Classes) == 0 && ci < len(rb.stock.classes); ci++ {
		classes = append(classes, ci)
	}
	if slices.ContainsFunc(classes, func(ci int) bool { return rb.stock.classes[ci].trainable() }) {
		return row
	}
	gpus := slices.ContainsFunc(classes, func(ci int) bool { return rb.stock.classes[ci].kind == workload.GPU }) ||
		slices.ContainsFunc(rb.stock.asideKind, func(d state.Device) bool { return d.Kind == workload.GPU && d.In(t.Scope) })
	switch {
	case row.Part == decide.PartTenant && len(row.Classes) == 0:
	case gpus || row.Part == decide.PartTenant: // a row that counts nothing, so that the target is reported
		row.Kind, row.Part = decide.RowAIShare, ""
	default:
		row.Classes = classes
	}
	return row
}

// ofNothing says why a share has no whole in this plan; "" where it has one.
func (r *Round) ofNothing(row decide.Row) string {
	b := r.Board
	byCount := row.Measure == decide.MeasureOwned || row.Measure == decide.MeasureActive
	counts := func(ci int) bool { return b.sees(row, ci) && (!byCount || decide.Counts(&b.Problem, row, ci)) }
	some := false
	for ci := range b.stock.classes {
		some = some || counts(ci)
	}
	if !some {
		return "its scope has no GPU that can take a job"
	}
	if row.Measure == decide.MeasureOwned {
		return ""
	}
	for k, cell := range r.Result.Plan.Cells {
		if cell.Keep+cell.Enter > 0 && counts(b.Problem.Mining[k].Class) {
			return ""
		}
	}
	if row.Part == decide.PartCoin || row.Kind == decide.RowCoin {
		return "nothing in its scope mines"
	}
	if slices.ContainsFunc(r.Result.Plan.Jobs, func(f int) bool { return f != decide.None && counts(b.Problem.Offers[f].Class) }) {
		return ""
	}
	return "no device in its scope works"
}

// markEmpty tells the targets that would hold only as 0 of 0. A ceiling that keeps all at rest holds.
func (r *Round) markEmpty(targets []Target) {
	b := r.Board
	for _, rep := range r.Result.Targets {
		row := b.Problem.Rows[rep.Row]
		i := slices.IndexFunc(targets, func(t Target) bool { return t.Name == b.rows[rep.Row].name })
		if b.rows[rep.Row].kind != config.KindTarget || rep.AchievedPPM > 0 || rank(decide.TargetCode(targets[i].Code)) > rank(decide.TargetMet) ||
			(row.Sense == decide.AtMost && targets[i].Code != string(decide.TargetNotBinding)) {
			continue
		}
		if why := r.ofNothing(row); why != "" {
			targets[i].Code, targets[i].Why = TargetEmpty, why
		}
	}
}
