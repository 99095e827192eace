package slurmtools

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

var sstatOptions = []slurmOption{
	{names: "allsteps", short: 'a'},
	{names: "format fields", short: 'o', takes: hasValue},
	{names: "help", short: 'h'},
	{names: "helpformat", short: 'e'},
	{names: "jobs", short: 'j', takes: hasValue},
	{names: "noconvert"},
	{names: "noheader", short: 'n'},
	{names: "parsable", short: 'p'},
	{names: "parsable2", short: 'P'},
	{names: "pidformat", short: 'i', refusal: "the pids of a job are not told"},
	{names: "usage"},
	{names: "verbose", short: 'v'},
}

// sstatFields returns the fields in Slurm's order.
func sstatFields() []sacctField {
	return []sacctField{
		{"AllocTRES", 10, record.allocTRES},
		{"AveCPU", 10, aveCPU}, {"AveCPUFreq", 10, nil}, {"AveDiskRead", 12, nil}, {"AveDiskWrite", 12, nil}, {"AvePages", 10, nil}, {"AveRSS", 10, aveRSS}, {"AveVMSize", 10, nil},
		{"ConsumedEnergy", 14, consumed}, {"ConsumedEnergyRaw", 17, consumedRaw},
		{"JobID", -12, func(r record) string { return r.id() + ".batch" }},
		{"MaxDiskRead", 12, nil}, {"MaxDiskReadNode", 15, nil}, {"MaxDiskReadTask", 15, nil}, {"MaxDiskWrite", 12, nil}, {"MaxDiskWriteNode", 16, nil}, {"MaxDiskWriteTask", 16, nil},
		{"MaxPages", 8, nil}, {"MaxPagesNode", 12, nil}, {"MaxPagesTask", 14, nil},
		{"MaxRSS", 10, maxRSS}, {"MaxRSSNode", 10, onlyNode}, {"MaxRSSTask", 10, onlyTask}, {"MaxVMSize", 10, nil}, {"MaxVMSizeNode", 14, nil}, {"MaxVMSizeTask", 14, nil},
		{"MinCPU", 10, minCPU}, {"MinCPUNode", 10, onlyNode}, {"MinCPUTask", 10, onlyTask},
		{"Nodelist", 20, func(r record) string { return slurm.Compress(r.nodes) }},
		{"NTasks", 8, func(r record) string { return fmt.Sprint(max(r.attempt().GetUsage().GetNodes(), 1)) }},
		{"ReqCPUFreq", 10, nil}, {"ReqCPUFreqMin", 13, nil}, {"ReqCPUFreqMax", 13, nil}, {"ReqCPUFreqGov", 13, nil},
		{"TRESUsageInAve", 14, usedInAve}, {"TRESUsageInMax", 14, usedInMax}, {"TRESUsageInMaxNode", 18, nil}, {"TRESUsageInMaxTask", 18, nil}, {"TRESUsageInMin", 14, nil}, {"TRESUsageInMinNode", 18, nil},
		{"TRESUsageInMinTask", 18, nil}, {"TRESUsageInTot", 14, usedInTot},
		{"TRESUsageOutAve", 15, nil}, {"TRESUsageOutMax", 15, nil}, {"TRESUsageOutMaxNode", 19, nil}, {"TRESUsageOutMaxTask", 19, nil}, {"TRESUsageOutMin", 15, nil}, {"TRESUsageOutMinNode", 19, nil},
		{"TRESUsageOutMinTask", 19, nil}, {"TRESUsageOutTot", 15, nil},
	}
}

const sstatFormat = "jobid,maxrss,maxrssnode,maxrsstask,averss,mincpu,mincpunode,mincputask,avecpu,ntasks,consumedenergy"

// fetchJobsWithCosts fetches the named jobs with their energy and costs.
func (a *app) fetchJobsWithCosts(ctx context.Context, named string) ([]slurmJob, error) {
	refs := slurm.JobRefs(named)
	all, err := a.fetchJobs(ctx, &sluicev1.ListJobsRequest{All: true, Spent: true}, refs...)
	return slices.DeleteFunc(all, func(j slurmJob) bool { return !slices.ContainsFunc(refs, j.matches) }), err
}

// sstat prints what running jobs use. Everything that a job runs counts as its batch step.
func (a *app) sstat(ctx context.Context, args []string) error {
	given, rest, err := a.parseArgs("sstat", args, sstatOptions)
	switch {
	case err != nil:
		return err
	case given.has("help") || given.has("usage"):
		a.printHelp("sstat", sstatOptions)
		return nil
	case given.has("helpformat"):
		for _, f := range sstatFields() {
			fmt.Fprintln(a.out, f.name)
		}
		return nil
	}
	refs := strings.Trim(given.all("jobs")+","+strings.Join(rest, ","), ",")
	if refs == "" {
		return workload.Errorf(workload.Invalid, "sstat: You didn't give me any jobs to stat.").Hint("sstat -j JOB")
	}
	columns, err := a.recordColumns("sstat", sstatFields(), cmp.Or(given.all("format"), sstatFormat))
	if err != nil {
		return err
	}
	units, err := a.slurmUnits("sstat", given)
	if err != nil {
		return err
	}
	all, err := a.fetchJobsWithCosts(ctx, refs)
	if err != nil {
		return err
	}
	var running []record
	for _, j := range all {
		if j.accountingState() == "RUNNING" {
			running = append(running, record{slurmJob: j, batch: true, units: units})
			continue
		}
		fmt.Fprintf(a.err, "sstat: error: no steps running for job %s\n", j.id())
	}
	if len(all) == 0 {
		return workload.Errorf(workload.NotFound, "sstat: error: couldn't get steps for job %s", refs).Hint("list the running jobs with squeue")
	}
	a.printRecords(given, columns, running)
	return nil
}
