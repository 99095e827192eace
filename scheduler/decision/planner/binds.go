package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Binds names the limits that keep the round from a better plan, in order of name.
func (r *Round) Binds() []string {
	b := r.Board
	var out []string
	for name, s := range b.sites.byName { // The result is sorted below.
		for _, ban := range []string{s.ban, s.pools} {
			if ban != "" {
				out = append(out, "Calendar/"+ban)
			}
		}
		if b.energy.quotas[name].MicroPerKWh > 0 {
			out = append(out, "energyQuota of "+string(name))
		}
	}
	for _, bind := range r.Result.Binding {
		switch {
		case bind.Scope == "row":
			out = append(out, b.rowText(bind.Index))
		case bind.Scope == "zone" && bind.PriceMicroUnit > 0:
			site := b.zones.list[bind.Index].key.site
			if p := b.energy.peaks[site]; p.capped() && p.root == bind.Index && b.Problem.Zones[bind.Index].CapW != b.headroom.capW[bind.Index] {
				out = append(out, "demandCharge of "+string(site))
			} else if by := b.sites.byName[site].by; by != "" && b.zones.parent[bind.Index] == decide.None {
				out = append(out, "cap of "+string(site)+" by "+by)
			} else {
				out = append(out, "cap of "+b.zones.name(bind.Index))
			}
		}
	}
	for _, rep := range r.Result.Targets {
		if rep.Code != decide.TargetNotBinding {
			out = append(out, b.rowText(rep.Row))
		}
	}
	for _, d := range b.sites.overrides {
		if d.Override.Power == nil {
			out = append(out, string(config.KindOverride)+"/"+d.Name)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// RunLeft returns the milliseconds left of a job's time limit, or 0 if it has none.
func RunLeft(j *state.Job, wall workload.Instant) workload.Instant { return runLeft(j, wall) }
