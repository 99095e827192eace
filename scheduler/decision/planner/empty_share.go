package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A share of devices refers to the GPUs that can run jobs. In a scope without GPUs, a share of mining refers to
// the mining machines. A share of an empty total is neither met nor missed.

// scopeToMachines sets the classes that a row about mining devices counts.
func (rb *rowBuilder) scopeToMachines(t *config.Target, row decide.Row) decide.Row {
	if t.Measure != config.MeasureDevices || (row.Part != decide.PartMining && row.Part != decide.PartCoin && row.Part != decide.PartTenant) {
		return row
	}
	classes := row.Classes
	for ci := 0; len(row.Classes) == 0 && ci < len(rb.inventory.classes); ci++ {
		classes = append(classes, ci)
	}
	if slices.ContainsFunc(classes, func(ci int) bool { return rb.inventory.classes[ci].trainable() }) {
		return row
	}
	gpus := slices.ContainsFunc(classes, func(ci int) bool { return rb.inventory.classes[ci].kind == workload.GPU }) ||
		slices.ContainsFunc(rb.inventory.asideKind, func(d state.Device) bool { return d.Kind == workload.GPU && d.In(t.Scope) })
	switch {
	case row.Part == decide.PartTenant && len(row.Classes) == 0:
	case gpus || row.Part == decide.PartTenant: // The row counts nothing, but the target is still reported.
		row.Kind, row.Part = decide.RowAIShare, ""
	default:
		row.Classes = classes
	}
	return row
}

// whyEmpty says why the total of a share is empty in this plan, or returns "" if it is not.
func (r *Round) whyEmpty(row decide.Row) string {
	b := r.Board
	byCount := row.Measure == decide.MeasureOwned || row.Measure == decide.MeasureActive
	counts := func(ci int) bool { return b.inRowScope(row, ci) && (!byCount || decide.Counts(&b.Problem, row, ci)) }
	some := false
	for ci := range b.inventory.classes {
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

// markEmpty marks the targets that would hold only as 0 of 0. A ceiling that keeps all devices at rest counts as
// met.
func (r *Round) markEmpty(targets []Target) {
	b := r.Board
	for _, rep := range r.Result.Targets {
		row := b.Problem.Rows[rep.Row]
		i := slices.IndexFunc(targets, func(t Target) bool { return t.Name == b.rows[rep.Row].name })
		if b.rows[rep.Row].kind != config.KindTarget || rep.AchievedPPM > 0 || rank(decide.TargetCode(targets[i].Code)) > rank(decide.TargetMet) ||
			(row.Sense == decide.AtMost && targets[i].Code != string(decide.TargetNotBinding)) {
			continue
		}
		if why := r.whyEmpty(row); why != "" {
			targets[i].Code, targets[i].Why = TargetEmpty, why
		}
	}
}
