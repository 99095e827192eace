// Package scenario makes a scene for a replay from an operator's files: a fleet, a trace of jobs,
// series of prices, documents of policy, or the history of a cluster. It fills in what a quick
// scenario leaves out, and notes every such assumption.
package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/scheduler/tabular"
	"github.com/sluice-project/sluice/workload"
)

// Inputs are the flags of sluice sim run, as they were typed. Errors name the flags.
type Inputs struct {
	Fleet, Jobs, History       string
	Power, PowerColumn         string
	Hashprice, HashpriceColumn string
	Policy                     []config.Document
	From, To, Zone             string
	Quota, DemandCharge        string
	Bid                        string
	Slack, Step                time.Duration
}

// Scenario is a scene, and what a reader of its results has to know.
type Scenario struct {
	replay.Scene
	Notes []string
	// Recorded is the net in the cluster's own accounts; nil without a history.
	Recorded *workload.Money
}

// MaxDays bounds a replay.
const MaxDays = 3660

// DefaultBid is what a job pays for a GPU-hour where nothing else says.
const DefaultBid workload.Rate = 300_000

type loader struct {
	Inputs
	record   *record
	policy   *config.Set
	currency string
	nodes    []state.NodeRegistered
	notes    []string
}

func (l *loader) note(format string, args ...any) {
	l.notes = append(l.notes, fmt.Sprintf(format, args...))
}

// Load reads the files.
func Load(in Inputs) (*Scenario, error) {
	l := &loader{Inputs: in, policy: config.NewSet()}
	if l.Step = cmp.Or(l.Step, time.Hour); l.Step < time.Minute || time.Hour%l.Step != 0 {
		return nil, workload.Errorf(workload.Invalid, "--step %s does not divide an hour, or is below 1m", l.Step).Hint("--step 15m")
	}
	if _, err := time.LoadLocation(l.Zone); err != nil || l.Zone == "Local" {
		return nil, workload.Errorf(workload.Invalid, "--zone %q is not a time zone such as Europe/Berlin", l.Zone)
	}
	if err := l.hall(); err != nil {
		return nil, err
	}
	var all []series
	for _, name := range l.needed() {
		s, err := l.read(name)
		if err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	from, until, err := l.period(all)
	if err != nil {
		return nil, err
	}
	s := &Scenario{Scene: replay.Scene{From: from, Until: until, Wall: from, Step: l.Step, Alone: true}}
	if s.Prices, err = l.prices(all, from, until); err != nil {
		return nil, err
	}
	if s.Jobs, err = l.jobs(from, until); err != nil {
		return nil, err
	}
	if s.Start, err = replay.Fleet(l.nodes, from); err != nil {
		return nil, err
	}
	if l.record != nil {
		net := l.record.net(from, until)
		s.Recorded = &net
	}
	s.Policy, s.Notes = l.policy, l.notes
	return s, nil
}

// hall reads the fleet and completes the policy.
func (l *loader) hall() (err error) {
	if l.History != "" {
		if l.record, err = readHistory(l.History); err != nil {
			return err
		}
		l.policy, l.nodes = l.record.last.Policy, replay.NodesOf(l.record.last)
		l.note("the fleet and the policy are the newest of the history, for all of the period")
	}
	for _, d := range l.Policy {
		if text := planner.Unsupported(d); text != "" {
			return workload.Errorf(workload.Invalid, "--policy: %s: %s", d.Key(), text)
		}
		l.put(d)
	}
	if _, set := l.policy.Get(config.Key{Kind: config.KindCluster, Name: config.ClusterName}); !set && len(l.Policy) == 0 && l.Power != "" {
		s, _ := tabular.ReadSeriesFile(l.Power, tabular.Options{FeedSource: config.FeedSource{Column: l.PowerColumn}, SiteZone: "UTC"}) // its faults are told when it is read in earnest
		l.put(config.Document{Kind: config.KindCluster, Name: config.ClusterName, Cluster: &config.Cluster{Currency: s.Currency}})
	}
	l.currency = l.policy.Cluster().Currency
	rated := map[workload.ModelName]rating{}
	if l.Fleet != "" {
		t, err := readTable(l.Fleet, "model")
		if err != nil {
			return err
		}
		f, err := fleetOf(t)
		if err != nil {
			return err
		}
		l.nodes, rated = f.nodes, f.rated
	}
	l.place()
	if err := l.describe(rated); err != nil {
		return err
	}
	if l.Hashprice != "" {
		l.useHashprice()
	}
	if err := l.contract(); err != nil {
		return err
	}
	for _, issue := range config.Validate(l.policy) {
		if slices.ContainsFunc(l.Policy, func(d config.Document) bool { return d.Key() == issue.Document }) {
			return workload.Errorf(workload.Invalid, "--policy: %s", issue).Hint("%s", issue.Next)
		}
	}
	if len(slices.Collect(l.policy.OfKind(config.KindCoin))) == 0 {
		l.note("nothing is mined: neither --hashprice nor a Coin gives a price")
	}
	return nil
}

// period finds the hours that are played, and moves the series onto them.
func (l *loader) period(all []series) (from, until workload.Instant, err error) {
	var timed []*series
	for i := range all {
		if !all[i].constant && all[i].recorded == nil {
			timed = append(timed, &all[i])
		}
	}
	switch {
	case l.From != "":
		if from, err = l.instant("--from", l.From, false); err != nil {
			return 0, 0, err
		}
	case l.record != nil:
		from = l.record.begins
	case len(timed) > 0:
		from = timed[0].Points[0].At
		for _, s := range timed { // series of the same years keep their dates
			if first := s.Points[0].At; first > from && first < timed[0].until {
				from = first
			}
		}
	}
	from = market.HourOf(from + workload.HourMillis - 1)
	var shortest string
	if l.record != nil {
		until, shortest = l.record.last.At, "the history"
		if from < l.record.begins {
			return 0, 0, workload.Errorf(workload.Invalid, "--from %s lies before the history, which begins at %s", l.From, clock(l.record.begins))
		}
	}
	for _, s := range timed {
		l.begin(s, from)
		if until == 0 || s.until < until {
			until, shortest = s.until, s.source
		}
	}
	if l.To != "" {
		to, err := l.instant("--to", l.To, true)
		switch {
		case err != nil:
			return 0, 0, err
		case until != 0 && to > until+day:
			return 0, 0, workload.Errorf(workload.Invalid, "--to %s lies beyond %s, which ends at %s", l.To, shortest, clock(until)).Hint("leave --to out to play all of it")
		case until == 0 || to < until:
			until = to
		}
	}
	switch until = market.HourOf(until); {
	case from <= 0 || until == 0:
		return 0, 0, workload.Errorf(workload.Invalid, "no series says which days are played").Hint("give --from and --to, after 1970")
	case until <= from:
		return 0, 0, workload.Errorf(workload.Invalid, "no full hour lies between %s and %s", clock(from), clock(until))
	case until-from > MaxDays*day:
		return 0, 0, workload.Errorf(workload.Invalid, "the period has more than %d days", MaxDays).Hint("give --from and --to")
	}
	return from, until, nil
}

// instant reads a moment, or the beginning or the end of a day.
func (l *loader) instant(flag, text string, end bool) (workload.Instant, error) {
	if at, ok := config.Date(text).Begins(l.policy.Zone()); ok {
		if end {
			_, at = config.PeriodOf("day", at, l.policy.Zone())
		}
		return at, nil
	}
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return 0, workload.Errorf(workload.Invalid, "%s %q is neither a day such as 2024-01-31 nor a moment such as 2024-01-31T12:00:00Z", flag, text)
	}
	return workload.InstantOf(t), nil
}

// jobs are those of --jobs, else those of the history.
func (l *loader) jobs(from, until workload.Instant) (jobs []replay.Job, err error) {
	if l.Jobs != "" {
		if jobs, err = l.trace(from, until); err != nil {
			return nil, err
		}
	} else if l.record != nil {
		for _, id := range l.record.jobIDs() {
			if j, ok := replay.JobOf(l.record.last, l.record.jobs[id], from); ok {
				jobs = append(jobs, j)
			}
		}
	}
	slices.SortStableFunc(jobs, func(a, b replay.Job) int { return cmp.Compare(a.At, b.At) })
	return slices.DeleteFunc(jobs, func(j replay.Job) bool { return j.At >= until }), nil
}

func (l *loader) trace(from, until workload.Instant) ([]replay.Job, error) {
	t, err := readTable(l.Jobs, submitColumns...)
	if err != nil {
		return nil, err
	}
	jobs, err := jobsOf(t)
	if err != nil {
		return nil, err
	}
	bid, bids := DefaultBid, false
	if l.Bid != "" {
		var currency string
		if bid, currency, err = workload.ParseRate(l.Bid, "GPU-h"); err != nil || bid <= 0 || currency != l.currency {
			return nil, workload.Errorf(workload.Invalid, "--bid %q is no price of a GPU-hour in %s", l.Bid, l.currency).Hint("--bid '1.20 %s/GPU-h'", l.currency)
		}
	}
	slowest := workload.One
	for _, n := range l.nodes {
		for _, d := range n.Devices {
			if p := l.policy.Profile(d.Model); p != nil && p.Training != nil {
				slowest = min(slowest, p.Training.Speed)
			}
		}
	}
	shift(jobs, from)
	for i := range jobs {
		j := &jobs[i]
		j.Spec.Limits.Time = time.Duration(min(workload.MulDiv(j.Work.Milliseconds(), int64(workload.One), int64(slowest), workload.Up), maxSeconds*1000)) * time.Millisecond
		if j.Spec.Value.Bid == 0 && (l.Bid != "" || market.Bid(l.policy, j.Spec.Default()) == 0) {
			j.Spec.Value.Bid, bids = bid, true
		}
		if j.Spec.Value.Deadline == 0 && l.Slack > 0 {
			j.Spec.Value.Deadline = j.At.Add(j.Spec.Limits.Time + l.Slack)
		}
	}
	words := ""
	if last := jobs[len(jobs)-1].At; last < until-day {
		words = "; its last job comes at " + clock(last)
	}
	l.note("%s is played from its own start%s", l.Jobs, words)
	if bids {
		l.note("jobs without a bid pay %s %s/GPU-h (--bid)", workload.Decimal(int64(bid), 2), l.currency)
	}
	return jobs, nil
}
