package proof

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/workload"
)

const (
	// baselineMillis is how much time without calls gives a baseline. The search for it goes back by Lookback at most.
	baselineMillis = workload.HourMillis
	Lookback       = 7 * day
	// recoveryMillis is the time after a call in which the draw is still on its way back.
	recoveryMillis = 5 * minute
)

// baselineRule is one way to choose the time that gives a baseline.
type baselineRule struct {
	// generous leaves out all the time in which jobs may have saved ahead of a call. It also keeps to whole minutes,
	// for which the record is exact.
	generous bool
	// standing is the age from which another call that still holds counts as a standing limit, like a cap.
	standing workload.Instant
	needs    int64 // This many ms must be on record.
	text     string
}

// baselineRules are tried in order. The later ones serve a young cluster, and a site that has always had a limit.
var baselineRules = []baselineRule{
	{generous: true, standing: day, needs: baselineMillis / 4, text: "the mean draw of the last hour without calls"},
	{standing: day, needs: 1, text: "the mean draw of the last hour without calls"},
	{needs: 1, text: "the mean draw of the last hour under the limits that still held"},
}

// MeasuresBaseline reports whether the call takes its baseline from the record.
func (r *Report) MeasuresBaseline() bool {
	first := r.Steps[0]
	return first.Baseline == 0 && (first.Kind == Called || first.Kind == Ban)
}

// measureBaseline finds the baseline, and the periods that give it.
func (r *Report) measureBaseline(spans Spans, others []Call) {
	for _, rule := range baselineRules {
		r.Before = r.quietPeriods(rule, others)
		if n := len(r.Before); n > 0 {
			Fill(r.Before, spans(r.Before[0].From, r.Before[n-1].Until), nil)
		}
		if all := sum(r.Before); all.Known >= rule.needs {
			r.Baseline, r.baselineText = all.WattMillis/all.Known, rule.text
			return
		}
	}
}

// quietPeriods returns the last hour before the call that no call disturbed, in ascending periods.
func (r *Report) quietPeriods(rule baselineRule, others []Call) []Period {
	first := r.Steps[0]
	earliest := first.At - Lookback
	busy := []workload.Window{{Until: earliest}}
	for _, c := range others {
		busy = append(busy, rule.disturbed(c, first)...)
	}
	slices.SortFunc(busy, func(a, b workload.Window) int { return cmp.Compare(b.Until, a.Until) })
	var out []Period
	until, missing := rule.before(first), workload.Instant(baselineMillis)
	for _, w := range busy {
		if from := max(w.Until, until-missing); from < until {
			out = append(Periods(from, until, r.Minutes*minute), out...)
			missing -= until - from
		}
		until = min(until, w.From)
	}
	return out
}

// disturbed returns the times at which another call may have changed the draw before a first step.
func (rule baselineRule) disturbed(c Call, first Edge) []workload.Window {
	other := c.Steps[0]
	if !slices.Contains([]Kind{Called, Ban, Offer, Least}, other.Kind) || (other.Hall != "" && first.Hall != "" && other.Hall != first.Hall) {
		return nil
	}
	var out []workload.Window
	for _, w := range c.windows() {
		stillHolds := w.Until == 0 || w.Until > first.At
		if w.From > first.At || (stillHolds && w.From <= first.At-rule.standing) {
			continue
		}
		until := cmp.Or(w.Until, first.At) + recoveryMillis
		if rule.generous {
			until += (minute - until%minute) % minute
		}
		out = append(out, workload.Window{From: rule.before(c.Steps[w.step]), Until: until})
	}
	return out
}

// before returns the instant from which a step may have changed the draw.
func (rule baselineRule) before(step Edge) workload.Instant {
	from := step.At - workload.Instant(step.Ramp)
	if !rule.generous {
		return from - workload.Instant(min(step.Lead, planner.StopMargin.Milliseconds()))
	}
	from -= workload.Instant(step.Lead)
	return from - from%minute
}

// stretch is the time of a call between two pauses. It begins with a step, and its Until is 0 while it lasts.
type stretch struct {
	workload.Window
	step int
}

// windows lists the stretches in which a call obliges.
func (c Call) windows() []stretch {
	var out []stretch
	for i, s := range c.Steps {
		switch {
		case s.Ends:
			out[len(out)-1].Until = s.At
		case i == 0 || c.Steps[i-1].Ends:
			out = append(out, stretch{workload.Window{From: s.At, Until: c.Until}, i})
		}
	}
	return out
}

// settle works out the saved energy. For each settlement period it is the baseline less the metered energy, and never
// less than nothing. A period's saving goes to its rows in order, to each at most what that row saved by itself.
func (r *Report) settle() {
	saved := func(row Row) int64 {
		step := r.Steps[row.Step]
		if baseline := cmp.Or(step.Baseline, r.Baseline); baseline >= 0 && !step.Ends {
			return baseline*row.Known - row.WattMillis
		}
		return 0
	}
	length := workload.Instant(r.Settlement * minute)
	left := map[workload.Instant]int64{} // The keys number the settlement periods.
	for _, row := range r.Rows {
		left[row.From/length] += saved(row)
	}
	for i, row := range r.Rows {
		r.Rows[i].Undrawn = max(min(saved(row), left[row.From/length]), 0)
		left[row.From/length] -= r.Rows[i].Undrawn
	}
}
