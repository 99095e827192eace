package slurmtools

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

var sprioOptions = []slurmOption{
	{names: "clusters cluster", short: 'M', takes: hasValue, warning: oneCluster},
	{names: "federation"},
	{names: "format", short: 'o', takes: hasValue},
	{names: "help usage"},
	{names: "helpformat"},
	{names: "jobs", short: 'j', takes: mayHaveValue},
	{names: "local"},
	{names: "long", short: 'l'},
	{names: "noheader", short: 'h'},
	{names: "norm", short: 'n'},
	{names: "partition", short: 'p', takes: hasValue},
	{names: "sibling"},
	{names: "sort", short: 'S', takes: hasValue},
	{names: "user users", short: 'u', takes: hasValue},
	{names: "verbose", short: 'v'},
	{names: "weights", short: 'w'},
}

// sprioFields returns Slurm's priority factors. The only one here is the job's priority, which Slurm
// calls QOS. Its bid and waiting time count in money, which sluice explain job shows.
func sprioFields() []slurmField[slurmJob] {
	whole := func(j slurmJob) string { return strconv.FormatInt(j.priority(), 10) }
	part := func(of int64, digits int) func(slurmJob) string {
		return func(j slurmJob) string {
			return strconv.FormatFloat(float64(j.priority())/float64(of), 'f', digits, 64)
		}
	}
	fields := []slurmField[slurmJob]{
		{letter: 'i', head: "JOBID", cell: slurmJob.rawID, number: func(j slurmJob) int64 { n, _ := strconv.ParseInt(j.GetId(), 10, 64); return n }},
		{letter: 'r', head: "PARTITION", cell: slurmJob.partition},
		{letter: 'u', head: "USER", cell: slurmJob.user},
		{letter: 'o', head: "ACCOUNT", cell: func(j slurmJob) string { return j.GetTenant() }},
		{letter: 'c', head: "CLUSTER", cell: fixed[slurmJob](slurmPartition)},
		{letter: 'n', head: "QOSNAME", cell: slurmJob.qos},
		{letter: 'Y', head: "PRIORITY", cell: whole, number: slurmJob.priority},
		{letter: 'y', head: "PRIORITY", cell: part(1<<32-1, 8), number: slurmJob.priority},
		{letter: 'Q', head: "QOS", cell: whole, number: slurmJob.priority},
		{letter: 'q', head: "QOS", cell: part(workload.High.Weight(), 7), number: slurmJob.priority},
		{letter: 'S', head: "SITE", cell: fixed[slurmJob]("0")},
		{letter: 'N', head: "NICE", cell: fixed[slurmJob]("0")},
		{letter: 'T', head: "TRES", cell: fixed[slurmJob]("")},
		{letter: 't', head: "TRES", cell: fixed[slurmJob]("")},
	}
	for _, f := range [][2]string{{"Aa", "AGE"}, {"Bb", "ASSOC"}, {"Ff", "FAIRSHARE"}, {"Jj", "JOBSIZE"}, {"Pp", "PARTITION"}} {
		fields = append(fields, slurmField[slurmJob]{letter: f[0][0], head: f[1], cell: fixed[slurmJob]("0")}, slurmField[slurmJob]{letter: f[0][1], head: f[1], cell: fixed[slurmJob]("0.0000000")})
	}
	return fields
}

// sprio lists the priorities of the jobs that wait for devices.
func (a *app) sprio(ctx context.Context, args []string) error {
	given, ids, err := a.parseArgs("sprio", args, sprioOptions)
	switch {
	case err != nil:
		return err
	case given.has("help"):
		a.printHelp("sprio", sprioOptions)
		return nil
	case given.has("helpformat"):
		helpFields(a, true, sprioFields())
		return nil
	case len(ids) > 1 || (len(ids) == 1 && !given.has("jobs")):
		return workload.Errorf(workload.Invalid, "sprio: Unrecognized option: %s", ids[len(ids)-1]).Hint("sprio -j JOB,JOB")
	case given.has("weights"):
		if !given.has("noheader") {
			fmt.Fprintf(a.out, "%15s %-9s %10s %10s %10s\n", "JOBID", "PARTITION", "PRIORITY", "SITE", "QOS")
		}
		fmt.Fprintf(a.out, "%15s %-9s %10s %10d %10d\n", "Weights", "", "", 1, workload.High.Weight())
		return nil
	}
	columns, err := letterFormat("sprio", cmp.Or(given.last("format"), a.env("SPRIO_FORMAT"), sprioFormat(given)), sprioFields())
	if err != nil {
		return err
	}
	refs := slurm.JobRefs(given.all("jobs"))
	if len(ids) == 1 {
		refs = append(refs, slurm.JobRefs(ids[0])...)
	}
	if err := checkJobs("sprio", refs); err != nil {
		return err
	}
	jobs, err := a.fetchJobs(ctx, &sluicev1.ListJobsRequest{Phases: []string{string(workload.Queued), string(workload.Waiting)}}, refs...)
	if err != nil {
		return err
	}
	users, partitions := userNames(given.all("user")), splitCommas(given.all("partition"))
	jobs = slices.DeleteFunc(jobs, func(j slurmJob) bool {
		eligible := workload.Phase(j.GetPhase()) == workload.Queued || j.code() == workload.CodeGroup
		return !eligible || (len(refs) > 0 && !slices.ContainsFunc(refs, j.matches)) || (len(users) > 0 && !slices.ContainsFunc(users, j.belongsTo)) ||
			(len(partitions) > 0 && !slices.Contains(partitions, j.partition()))
	})
	if len(jobs) == 0 && len(refs) > 0 {
		fmt.Fprintln(a.out, "Unable to find jobs matching user/id(s) specified")
		return nil
	}
	if err := sortBy("sprio", cmp.Or(given.last("sort"), "i"), sprioFields(), jobs); err != nil {
		return err
	}
	printColumns(a, columns, !given.has("noheader"), jobs)
	return nil
}

// sprioFormat returns Slurm's default format for a cluster in which only QOS has a weight.
func sprioFormat(given givenOptions) string {
	user := ""
	if given.has("user") {
		user = " %.8u"
	}
	switch {
	case given.has("norm") && given.has("long"):
		return "%.15i %9r %.8u %.8o %10y %10a %10b %10f %10j %10p %10n %10q %20t"
	case given.has("norm"):
		return "%.15i %9r" + user + " %10y %10q"
	case given.has("long"):
		return "%.15i %9r %.8u %.8o %.10Y %.10S %.10A %.10B %.10F %.10J %.10P %.10n %.10Q %.11N %.20T"
	}
	return "%.15i %9r" + user + " %.10Y %.10S %.10Q"
}
