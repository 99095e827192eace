package slurmtools

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// cancelTarget is a job that scancel has selected. It is sent the signals, or cancelled if there are
// none.
type cancelTarget struct {
	slurmJob
	signals []*sluicev1.SignalJobRequest
}

// scancelVariables takes options that are not given from the environment. It ignores no variable,
// because a missing filter would cancel more than was meant.
func (a *app) scancelVariables(given givenOptions) error {
	for _, o := range scancelOptions {
		if !slices.Contains([]string{"account", "batch", "cron", "ctld", "full", "hurry", "interactive", "name", "partition", "qos", "state", "user", "verbose", "wckey"}, o.name()) {
			continue
		}
		variable := "SCANCEL_" + strings.ToUpper(o.name())
		value := a.env(variable)
		switch {
		case value == "" || given.has(o.name()):
		case o.refusal != "":
			return workload.Errorf(workload.Invalid, "scancel: %s: %s", variable, o.refusal).Hint("unset %s", variable)
		case o.takes == hasValue:
			given[o.name()] = []string{value}
		case slices.Contains([]string{"false", "f"}, strings.ToLower(value)):
		case slices.Contains([]string{"true", "t"}, strings.ToLower(value)), slices.Contains([]string{"cron", "ctld", "hurry"}, o.name()):
			given[o.name()] = []string{""}
		default:
			return workload.Errorf(workload.Invalid, "scancel: Unrecognized %s value: %s", variable, value).Hint("true or false")
		}
	}
	return nil
}

// checkJobs refuses references that cannot name any job, before anything is done.
func checkJobs(tool string, refs []slurm.JobRef) error {
	for _, ref := range refs {
		if strings.Trim(ref.Job(), "0") == "" {
			return workload.Errorf(workload.Invalid, "%s: Invalid job id %s", tool, ref.Text).Hint("JOB, JOB_INDEX or JOB_[1,4-6]")
		}
	}
	return nil
}

// isUnknownUser reports whether a name belongs to no local account and to none of the jobs.
func (a *app) isUnknownUser(name string, jobs []slurmJob) bool {
	return accountOf(name).uid == nobody && !slices.Contains([]string{a.env("USER"), a.env("LOGNAME"), nobody, "nobody", callerName()}, name) &&
		!slices.ContainsFunc(jobs, func(j slurmJob) bool { return j.belongsTo(name) })
}

// confirmCancel prompts for a job, or for each named step, as --interactive does.
func (a *app) confirmCancel(e *cancelTarget) bool {
	ask := func(what, id string) bool {
		fmt.Fprintf(a.out, "Cancel %s=%s name=%s partition=%s [y/n]? ", what, id, clean(e.name()), clean(e.partition()))
		var answer string
		fmt.Fscanln(a.in, &answer)
		return strings.EqualFold(answer, "y") || strings.EqualFold(answer, "yes")
	}
	if !slices.ContainsFunc(e.signals, func(s *sluicev1.SignalJobRequest) bool { return s.Step != nil }) {
		return ask("job_id", e.id())
	}
	e.signals = slices.DeleteFunc(e.signals, func(s *sluicev1.SignalJobRequest) bool { return !ask("step_id", e.stepID(s)) })
	return len(e.signals) > 0
}

func (j slurmJob) stepID(s *sluicev1.SignalJobRequest) string {
	if s.Step == nil {
		return j.id() + "." + batchStep
	}
	return j.id() + "." + strconv.Itoa(int(s.GetStep()))
}

// reportTargets prints what scancel is about to do, in Slurm's wording.
func (a *app) reportTargets(given givenOptions, want cancelFilter, jobs []slurmJob, chosen []cancelTarget) {
	say := func(format string, args ...any) {
		fmt.Fprintln(a.err, "scancel: "+clean(fmt.Sprintf(format, args...)))
	}
	kind := ""
	switch {
	case given.has("batch"):
		kind = "batch "
	case given.has("full"):
		kind = "full "
	}
	for _, e := range chosen {
		for _, s := range e.signals {
			if s.Step != nil {
				say("%s step %s", signalPrefix(s.GetSignal()), e.stepID(s))
			}
		}
		if len(e.signals) == 0 || e.signals[0].Step == nil {
			say("%s %sjob %s", signalPrefix(given.last("signal")), kind, e.id())
		}
	}
	if len(chosen) > 0 {
		return
	}
	var filters []string
	for _, f := range [][2]string{{"account", "account"}, {"name", "job_name"}, {"nodelist", "nodelist"}, {"partition", "partition"}, {"qos", "qos"}, {"reservation", "reservation"}, {"state", "state"}} {
		if given.has(f[0]) {
			filters = append(filters, f[1]+"="+given.last(f[0]))
		}
	}
	if want.user != "" {
		filters = append(filters, "user_name="+want.user)
	}
	if len(filters) > 0 {
		say("error: No active jobs match ALL job filters, including: %s", strings.Join(filters, " "))
		return
	}
	for _, j := range jobs {
		if slices.ContainsFunc(want.refs, j.matches) {
			say("error: Kill job error on job id %s: Job/step already completing or completed", j.id())
		}
	}
}

// signalPrefix returns the start of the line that announces a signal. An empty name means a plain cancel.
func signalPrefix(name string) string {
	if name == "" {
		return "Terminating"
	}
	n, err := strconv.Atoi(name)
	if err != nil {
		n = int(cmp.Or(unix.SignalNum("SIG"+strings.TrimPrefix(strings.ToUpper(name), "SIG")), syscall.Signal(0)))
	}
	return fmt.Sprintf("Signal %d to", n)
}
