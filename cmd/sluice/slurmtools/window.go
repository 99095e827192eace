package slurmtools

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// window returns the times of --starttime and --endtime. One that is not given is zero.
func (a *app) window(given givenOptions) (from, to time.Time, err error) {
	for option, at := range map[string]*time.Time{"starttime": &from, "endtime": &to} {
		if !given.has(option) {
			continue
		}
		t, err := slurm.ParsePast(given.last(option), a.now())
		if err != nil {
			return from, to, workload.Errorf(workload.Invalid, "sacct: --%s: %w", option, err).Hint("%s", workload.NextOf(err))
		}
		// A time of day means today, even in the future, so that 00:00 to 23:59 covers this day.
		if today := t.AddDate(0, 0, 1); given.has("endtime") && !namesDay(given.last(option)) && today.Format(time.DateOnly) == a.now().Format(time.DateOnly) {
			t = today
		}
		*at = t
	}
	if !from.IsZero() && !to.IsZero() && from.After(to) {
		return from, to, workload.Errorf(workload.Invalid, "sacct: Start time (%s) requested is after end time (%s).", slurmStamp(from.UnixMilli(), ""), slurmStamp(to.UnixMilli(), ""))
	}
	return from, to, nil
}

// truncate clamps the times of jobs to the window, so that sums cover only the window.
func (a *app) truncate(given givenOptions, jobs []slurmJob) error {
	from, to, err := a.window(given)
	for i := range jobs {
		jobs[i].until = jobs[i].wall()
		if !to.IsZero() {
			jobs[i].until = min(to.UnixMilli(), jobs[i].until)
		}
		if !from.IsZero() {
			jobs[i].since = from.UnixMilli()
		}
	}
	return err
}

// windowFilter lets those jobs through that waited or ran at some time of the window, or were
// in one of the states then.
func (a *app) windowFilter(given givenOptions, states []string, add func(func(slurmJob) bool)) error {
	from, to, err := a.window(given)
	if err != nil {
		return err
	}
	switch {
	case len(states) == 0:
	case given.has("endtime"):
		until := to
		if !to.Before(a.now().Add(-time.Minute)) { // Allow for clock skew.
			until = to.Add(time.Minute)
		}
		add(func(j slurmJob) bool {
			return slices.ContainsFunc(states, func(state string) bool { return j.wasIn(state, from.UnixMilli(), until.UnixMilli()) })
		})
	default:
		add(func(j slurmJob) bool { return slices.Contains(states, j.accountingState()) })
	}
	if !from.IsZero() {
		add(func(j slurmJob) bool { end := j.finishedMs(); return end == 0 || end >= from.UnixMilli() })
	}
	// A job submitted a moment ago counts as before "now", even if clocks differ.
	if !to.IsZero() && to.Before(a.now().Add(-time.Minute)) {
		add(func(j slurmJob) bool { return j.submitMs() <= to.UnixMilli() })
	}
	return nil
}

// wasIn reports whether a job was in a state, or ended in it, at some time between from and to.
func (j slurmJob) wasIn(state string, from, to int64) bool {
	start, end := j.startMs(), j.finishedMs()
	switch state {
	case "PENDING":
		until := cmp.Or(start, end)
		return j.eligibleMs() <= to && (until == 0 || until >= from)
	case "RUNNING":
		return start != 0 && start <= to && (end == 0 || end >= from)
	}
	return j.accountingState() == state && end >= from && end <= to
}

// namesDay reports whether a typed time includes a date.
func namesDay(text string) bool {
	return strings.ContainsAny(text, "-/") || (!strings.Contains(text, ":") && !slices.Contains([]string{"noon", "fika", "teatime", "elevenses"}, strings.ToLower(text)))
}
