package planner

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Preview is what a policy change would do now: both policies decided from the
// same view at the same instant.
type Preview struct {
	Before, After *Round
	Moves         []PreviewMove
	MovedDevices  int
	AnywayDevices int              // that change their use in the same way without the change
	Displaced     []workload.JobID // jobs that run now, and would be stopped by the change
	Cost          Cost
	// Targets are all as they would stand, with the cost of those that the change
	// adds or edits, and Dates when these begin to count or ask for more.
	Targets []Target
	Dates   []TargetDate
}

// PreviewMove counts devices of a model that would do something else without the
// change than with it.
type PreviewMove struct {
	Devices  int
	Model    workload.ModelName
	From, To workload.Use // without rank
}

// PlanChange decides a changed policy beside the present one, each with the
// tariffs and constant prices that it names and with what feeds say that the log
// has not heard yet. Both are what comes out once nothing is too new to move.
func PlanChange(v *state.View, changed *config.Set, ahead Ahead, now, wall workload.Instant) Preview {
	before := ComposeLongRun(reprice(v, v.Policy, now), v.Policy, now, wall)
	then, _ := ahead.viewAt(v, changed, now, now)
	after := ComposeLongRun(then, changed, now, wall)
	p := Preview{}
	var warm *solve.Warm
	p.Before, warm = before.Decide(nil, decide.Budget{})
	p.After, _ = after.Decide(warm, decide.Budget{})
	p.Cost = CostOf(p.Before, p.After)
	p.countMoves(v)
	for _, id := range p.After.StoppedJobs() {
		if !p.Before.Stops(id) {
			p.Displaced = append(p.Displaced, id)
		}
	}
	p.priceTargets(v, changed, ahead, warm)
	return p
}

// Stops reports whether the plan ends a job that runs.
func (r *Round) Stops(id workload.JobID) bool {
	b := r.Board
	pos, on := b.offering.jobAt[id]
	_, ends := b.excluded.ends[id]
	return ends || on && b.Problem.Jobs[pos].Current != decide.None && len(r.Jobs[pos]) == 0
}

// StoppedJobs lists the running jobs that the plan ends, ascending.
func (r *Round) StoppedJobs() []workload.JobID {
	return slices.DeleteFunc(slices.Clone(r.Board.active), func(id workload.JobID) bool { return !r.Stops(id) })
}

// priceTargets finds what each target that a change adds or edits costs, now and
// on the dates to come.
func (p *Preview) priceTargets(v *state.View, changed *config.Set, ahead Ahead, warm *solve.Warm) {
	p.Targets = p.After.Targets()
	b := p.After.Board
	names, alone := editedTargets(v.Policy, changed)
	if len(names) == 0 || len(b.Inventory.Devices) > costLimit {
		return
	}
	var s *Trial
	for i := range p.Targets {
		t := &p.Targets[i]
		switch {
		case !slices.Contains(names, t.Name):
			continue
		case alone: // the policy without it is the one in force
			t.Price(p.Cost)
			continue
		case s == nil:
			s = runTrial(b.View, changed, b.Now, b.Wall, warm, names)
		}
		t.Price(s.Cost(t.Name))
	}
	for _, name := range names {
		p.Dates = append(p.Dates, ahead.Price(v, changed, name, b.Now, b.Wall)...)
	}
}

// editedTargets names the targets that a change adds or edits; alone tells that it
// adds one and does nothing else.
func editedTargets(before, after *config.Set) (names []string, alone bool) {
	diff := config.Diff(before, after)
	for _, d := range diff {
		if d.Key.Kind == config.KindTarget && d.Op != config.Removed {
			names = append(names, d.Key.Name)
		}
	}
	return names, len(diff) == 1 && diff[0].Op == config.Added
}

// countMoves compares what devices do under both plans. Where like devices merely trade
// places nothing changes.
func (p *Preview) countMoves(v *state.View) {
	type place struct {
		site workload.SiteName
		hall workload.HallName
		PreviewMove
	}
	counts := map[place]int{}
	for _, id := range v.DeviceIDs() {
		d := v.Devices.At(id)
		from, to, now := p.Before.PlannedUse(id), p.After.PlannedUse(id), d.Assigned
		now.Rank = 0
		switch m := (place{d.Site, d.Hall, PreviewMove{Model: d.Model, From: from, To: to}}); {
		case from != to:
			back := m
			back.From, back.To = to, from
			if counts[back] > 0 {
				counts[back]--
			} else {
				counts[m]++
			}
		case to != now:
			p.AnywayDevices++
		}
	}
	sums := map[PreviewMove]int{}
	for m, n := range counts { // sums: order does not matter
		if n > 0 {
			sums[m.PreviewMove] += n
			p.MovedDevices += n
		}
	}
	for m, n := range sums {
		m.Devices = n
		p.Moves = append(p.Moves, m)
	}
	slices.SortFunc(p.Moves, func(a, b PreviewMove) int {
		return cmp.Or(cmp.Compare(b.Devices, a.Devices), cmp.Compare(a.Model, b.Model), cmp.Compare(a.From.String(), b.From.String()), cmp.Compare(a.To.String(), b.To.String()))
	})
}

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
