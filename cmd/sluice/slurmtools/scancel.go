package slurmtools

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

const (
	// slurmDenied is what Slurm's tools say of a job of somebody else.
	slurmDenied = "Access/permission denied"
	// exitOthersJob is how scancel then ends: its error, 2002, as far as an exit code holds it.
	exitOthersJob = 2002 & 0xff
)

var scancelOptions = []slurmOption{
	{names: "account", short: 'A', takes: hasValue},
	{names: "admin-comment", takes: hasValue, refuse: "comments are not kept; the records name who cancelled"},
	{names: "batch", short: 'b'},
	{names: "clusters cluster", short: 'M', takes: hasValue, idle: oneCluster},
	{names: "cron", short: 'c'},
	{names: "ctld"},
	{names: "full", short: 'f'},
	{names: "help"},
	{names: "hurry", short: 'H'},
	{names: "interactive", short: 'i'},
	{names: "me"},
	{names: "name jobname", short: 'n', takes: hasValue},
	{names: "nodelist", short: 'w', takes: hasValue},
	{names: "partition", short: 'p', takes: hasValue},
	{names: "qos", short: 'q', takes: hasValue},
	{names: "quiet", short: 'Q'},
	{names: "reservation", short: 'R', takes: hasValue},
	{names: "sibling", takes: hasValue, refuse: "there is one cluster"},
	{names: "signal", short: 's', takes: hasValue},
	{names: "state", short: 't', takes: hasValue},
	{names: "user", short: 'u', takes: hasValue},
	{names: "verbose", short: 'v'},
	{names: "wckey", takes: hasValue, refuse: "wckeys are not recorded"},
}

// cancelled says which jobs a scancel means: those that all its filters let through.
type cancelled struct {
	refs        []slurm.JobRef
	user, state string
	nodes       []string
	is          map[string]func(slurmJob) string
	given       slurmGiven
}

func (c cancelled) has(j slurmJob) bool {
	if workload.Phase(j.GetPhase()).Final() || (len(c.refs) > 0 && !slices.ContainsFunc(c.refs, j.is)) || (c.user != "" && !j.of(c.user)) || (c.state != "" && !j.in(c.state)) {
		return false
	}
	for option, of := range c.is { // all have to hold: their order says nothing
		if c.given.has(option) && c.given.last(option) != of(j) {
			return false
		}
	}
	return len(c.nodes) == 0 || (j.nodelist() != "" && slices.ContainsFunc(j.nodes, func(n string) bool { return slices.Contains(c.nodes, n) }))
}

// scancel cancels jobs by id, part of an array, name, user, account or state. It acts on
// those that are the caller's to cancel, and names the others. An ended job is no error,
// as under Slurm.
func (a *app) scancel(ctx context.Context, args []string) error {
	given, ids, err := a.slurmArgs("scancel", args, scancelOptions)
	if err != nil {
		return err
	}
	if given.has("help") {
		a.slurmHelp("scancel", scancelOptions)
		return nil
	}
	if err := a.scancelVariables(given); err != nil {
		return err
	}
	want := cancelled{refs: slurm.JobRefs(strings.Join(ids, ",")), user: strings.Join(userNames(given.last("user")), ","), state: strings.ToUpper(given.last("state")), given: given,
		is: map[string]func(slurmJob) string{"name": slurmJob.name, "account": func(j slurmJob) string { return j.GetTenant() }, "partition": slurmJob.partition,
			"qos": slurmJob.qos, "reservation": func(j slurmJob) string { return j.env("SLURM_JOB_RESERVATION", "") }}}
	if given.has("me") {
		want.user = callerName()
	}
	if want.nodes, err = slurm.Expand(given.last("nodelist")); err != nil {
		return err
	}
	if err := checkJobs("scancel", want.refs); err != nil {
		return err
	}
	if err := checkSteps(want.refs); err != nil {
		return err
	}
	if err := wholly("scancel", want.refs); err != nil {
		return err
	}
	filters := slices.ContainsFunc([]string{"account", "me", "name", "nodelist", "partition", "qos", "reservation", "state", "user"}, func(o string) bool { return given.last(o) != "" || (o == "me" && given.has(o)) })
	switch {
	case want.state != "" && !slices.Contains(liveStates, want.state):
		return workload.Errorf(workload.Invalid, "scancel: Invalid job state specified: %s", given.last("state")).Hint("Valid job states are PENDING, RUNNING, and SUSPENDED")
	case len(want.refs) == 0 && !filters:
		return workload.Errorf(workload.Invalid, "scancel: No job identification provided").Hint("scancel JOB...")
	}
	jobs, err := a.slurmJobs(ctx, everyJob(), want.refs...)
	if err != nil {
		return err
	}
	if want.user != "" && len(want.refs) == 0 && a.stranger(want.user, jobs) {
		return workload.Errorf(workload.NotFound, "scancel: Invalid user name: %s", want.user).Hint("squeue -o %%u lists who has jobs")
	}
	c, err := a.connect()
	if err != nil {
		return err
	}
	var failed []error
	for _, ref := range want.refs {
		if !slices.ContainsFunc(jobs, func(j slurmJob) bool { return j.is(ref) }) {
			failed = append(failed, workload.Errorf(workload.NotFound, "scancel: Kill job error on job id %s: Invalid job id specified", ref.Text))
		}
	}
	var chosen []ending
	for _, j := range slices.Backward(jobs) {
		if !want.has(j) {
			continue
		}
		e := ending{j, given.signals(want.refs, j)}
		if given.has("interactive") && !a.sure(&e) {
			continue
		}
		chosen = append(chosen, e)
	}
	if given.has("verbose") {
		a.tellEndings(given, want, jobs, chosen)
	}
	// Those that wait come first, or the jobs of a throttled array would start in turn.
	slices.SortStableFunc(chosen, func(a, b ending) int { return cmp.Compare(oneIf(!a.pending()), oneIf(!b.pending())) })
	waiting := slices.IndexFunc(chosen, func(j ending) bool { return !j.pending() })
	if waiting < 0 {
		waiting = len(chosen)
	}
	ended := make([]error, len(chosen))
	cancel := func(from, to int) {
		for ; from < to; from += workload.MaxCancelled {
			end := min(from+workload.MaxCancelled, to)
			done := cancelTogether(ctx, c, chosen[from:end])
			atOnce(from, end, func(i int) {
				if !done || !chosen[i].plain() {
					ended[i] = a.scancelJob(ctx, c, chosen[i].slurmJob, chosen[i].signals)
				}
			})
		}
	}
	cancel(0, waiting)
	cancel(waiting, len(chosen))
	code := cli.ExitFailed
	for i, j := range chosen {
		switch err := ended[i]; workload.KindOf(err) {
		case workload.Denied:
			code = exitOthersJob
			failed = append(failed, workload.Errorf(workload.Denied, "scancel: Kill job error on job id %s: %s", j.id(), slurmDenied))
		case workload.Conflict: // it has just ended
		default:
			failed = append(failed, err)
		}
	}
	if err := errors.Join(failed...); err != nil {
		return &cli.Exit{Code: code, Err: err}
	}
	return nil
}

// plain reports a job that is to be cancelled, not signalled, and is not known to be somebody else's.
func (e ending) plain() bool { return e.signals == nil && !e.GetWithheld() }

// cancelTogether cancels the plain ones of some jobs by one call, and reports whether it has. A server
// refuses all where it refuses one, and an older server finds no id: single calls then tell each job's error.
func cancelTogether(ctx context.Context, c *client.Client, jobs []ending) bool {
	var ids []string
	for _, j := range jobs {
		if j.plain() {
			ids = append(ids, j.GetId())
		}
	}
	if len(ids) < 2 {
		return false
	}
	_, err := c.CancelJob(ctx, &sluicev1.CancelJobRequest{Ids: ids})
	return err == nil
}

// atOnce does something for each of some numbers, for a few of them at a time: a server writes
// down together what comes together.
func atOnce(from, to int, do func(int)) {
	turns := make(chan struct{}, 32)
	var all sync.WaitGroup
	for i := from; i < to; i++ {
		turns <- struct{}{}
		all.Go(func() {
			defer func() { <-turns }()
			do(i)
		})
	}
	all.Wait()
}

// scancelJob asks for no job that the server has shown to be somebody else's: there may be
// thousands.
func (a *app) scancelJob(ctx context.Context, c *client.Client, j slurmJob, signals []*sluicev1.SignalJobRequest) error {
	if j.GetWithheld() {
		return workload.Errorf(workload.Denied, "%s", slurmDenied)
	}
	if signals != nil {
		return a.signalJob(ctx, c, j, signals)
	}
	_, err := c.CancelJob(ctx, &sluicev1.CancelJobRequest{Id: j.GetId()})
	if workload.KindOf(err) == workload.NotFound { // it has ended since it was listed, and is forgotten
		return nil
	}
	return err
}

// liveStates are the states of jobs that have not ended, as Slurm names them.
var liveStates = []string{"PENDING", "PD", "RUNNING", "R", "SUSPENDED", "S", "CONFIGURING", "CF", "COMPLETING", "CG"}

// in reports whether a job is in a state; to Slurm's filters one that starts or stops runs.
func (j slurmJob) in(state string) bool {
	long := j.queued()
	return state == long || state == shortState(long) || ((state == "RUNNING" || state == "R") && workload.Phase(j.GetPhase()) == workload.Active)
}
