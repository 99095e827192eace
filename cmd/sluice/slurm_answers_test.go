package main

import (
	"cmp"
	"encoding/json"
	"strings"
	"testing"
)

// told is what is typed, perhaps behind variables, and what comes back: each with ~ for a blank within a
// word. Of standard error only a part is named, and "" is nothing at all.
type told []struct {
	typed, out, errs string
	code             int
}

func (f *slurmFront) answers(rows told) {
	f.t.Helper()
	for _, row := range rows {
		args, set := strings.Fields(row.typed), []string{}
		for strings.Contains(args[0], "=") {
			name, value, _ := strings.Cut(args[0], "=")
			f.env[name], set, args = value, append(set, name), args[1:]
		}
		for i := range args {
			args[i] = strings.ReplaceAll(args[i], "~", " ")
		}
		out, errs, code := f.run(args...)
		if strings.TrimSuffix(out, "\n") != row.out || !strings.Contains(errs, row.errs) || (row.errs == "") != (errs == "") || code != row.code {
			f.t.Errorf("%s: exit code %d, want %d\n%s\nwant\n%s\n%s\nwant %s", row.typed, code, row.code, out, row.out, errs, row.errs)
		}
		for _, name := range set {
			delete(f.env, name)
		}
	}
}

// A scancel that names something that cannot be does nothing, and a wordy one tells in
// Slurm's words what it does.
func TestScancelSaysWhomItMeans(t *testing.T) {
	t.Parallel()
	newSlurmFront(t, "slurm").answers(told{
		{"scancel 105 abc", "", "scancel: error: Invalid job id abc", 1},
		{"scancel 105 0", "", "scancel: error: Invalid job id 0", 1},
		{"scancel -u nobody-has-this-name", "", "scancel: error: Invalid user name: nobody-has-this-name", 1},
		{"scancel -v -u ann -n nothing", "", "scancel: error: No active jobs match ALL job filters, including: job_name=nothing user_name=ann", 0},
		{"SCANCEL_NAME=nothing scancel -v 105", "", "including: job_name=nothing", 0},
		{"SCANCEL_WCKEY=x scancel 105", "", "SCANCEL_WCKEY: wckeys are not recorded", 1},
		{"SCANCEL_FULL=perhaps scancel 105", "", "Unrecognized SCANCEL_FULL value: perhaps", 1},
		{"SCANCEL_INTERACTIVE=true scancel 105", "Cancel job_id=105 name=train partition=sluice [y/n]? ", "", 0},
		{"scancel -i 105.1", "Cancel step_id=105.1 name=train partition=sluice [y/n]? ", "", 0},
		{"squeue -h -j 105 -o %T", "RUNNING", "", 0},
		{"scancel -v 101", "", "Kill job error on job id 101: Job/step already completing or completed", 0},
		{"scancel -v -s USR1 -b 105", "", "scancel: Signal 10 to batch job 105", 0},
		{"scancel -v 105.7", "", "scancel: Terminating step 105.7", 1},
		{"SCANCEL_VERBOSE=true scancel 105", "", "scancel: Terminating job 105", 0},
	})
}

// Lists say of jobs that have ended, of arrays and of heads what Slurm's do.
func TestQueueAnswersAsSlurm(t *testing.T) {
	t.Parallel()
	newSlurmFront(t, "slurm").answers(told{
		{"squeue -j 105,abc", "", "squeue: error: Invalid job id abc", 1},
		{"squeue -h -w n99", "", "squeue: error: Invalid node name n99", 1},
		{"squeue -h -u nobody-has-this-name", "", "squeue: error: Invalid user: nobody-has-this-name", 0},
		{"squeue -h -u ann -n nothing", "", "", 0},
		{"squeue -l -j 105 -O jobid:0", "Fri Nov 20 12:00:00 2026\nJOBID\n105", "", 0},
		{"squeue -l -h -j 105 -O jobid:0", "105", "", 0},
		{"sacct -n -X -P -S 00:00 -E 23:59 -j 105 -o jobid", "105", "", 0},
		{"sacct -n -X -P -S 00:00 -E 11:00 -j 105,101 -o jobid", "101\n105", "", 0},
		{"sacct -n -X -P -s R -S now-51minutes -E now-49minutes -j 101,105 -o jobid,state", "101|COMPLETED", "", 0},
		{"sacct -n -X -P -s R,CD -S now-40minutes -E now -j 101,105 -o jobid", "105", "", 0},
		{"sacct -n -X -P -s CD -S now-2hours -E now-49minutes -j 101 -o jobid", "", "", 0},
		{"sacct -n -X -P -s CD -S now-2hours -E now -j 101 -o jobid", "101", "", 0},
		{"sacct -n -X -P -s PD -S now-59minutes -E now-55minutes -j 101 -o jobid", "101", "", 0},
		{"sacct -T -n -X -P -S 11:10:30 -E 11:59 -j 101,105 -o jobid,start,end,elapsedraw", "101|2026-11-20T11:10:30|2026-11-20T11:11:30|60\n105|2026-11-20T11:58:45|2026-11-20T11:59:00|15", "", 0},
		{"sacct -n -X -P -S 13:00 -E 23:59 -j 101 -o jobid", "", "", 0},
		{"sacct -n -X -j 105 -o jobid%0", "105          ", "", 0},
		{"squeue --json=list", "data_parser/v0.0.43", "Possible data_parser plugins:", 0},
		{"squeue -h -t CD,F -o %i|%N|%R|%.5R", "101|n[01-02]|n[01-02]|n[01-02]\n102|n[01-02]|(NonZeroExitCode)|(NonZ", "", 0},
		{"squeue -j 105 -o %.5l|%.5M|%.5N", "TIME_| TIME|NODELIST\n10:00| 1:15|n[01-02]", "", 0},
		{"squeue -j 105 -O HetJobId:0,:|,MinTime:0,exit_code:12", "HET_JOB_IDTIME_MINEXIT_CODE   \nN/AN/A0:0         ", "", 0},
		{"squeue -h -j 105 -S cluster,i -o %i", "105", "", 0},
		{"sacct -n -X -P -j 102,xx", "", "sacct: error: Invalid job id xx", 1},
		{"sacct -n -X -P -g 65534 -j 105 -o jobid", "105", "", 0},
		{"sinfo -h -o %t|%T", "down*|down*\nmix|mixed", "", 0},
		{"SINFO_SORT=#P,t sinfo -h -o %t", "mix\ndown*", "", 0},
		{"sinfo -h -t !down -o %n", "n07", "", 0},
		{"sinfo -h -t mi&al -o %n", "", "", 0},
		{"sinfo -h -n n07 -O AllocMem:0", "171666", "", 0},
		{"sinfo -h -t do -O StateComplete:0", "down+not_responding", "", 0},
		{"sacctmgr -nP show qos format=name,maxwall", "normal|\nlow|\nhigh|", "left empty: MaxWall", 0},
		{"sacctmgr -nP show account withassoc format=account", "default", "", 0},
		{"sacctmgr -P show assoc tree where accounts=default users=ann format=account,user,defaultqos", "Account|User|Def QOS\ndefault|ann|normal", "", 0},
		{"sacctmgr -nP show qos high format=name", "high", "", 0},
		{"sacctmgr -nP show cluster format=name", "sluice", "", 0},
		{"sacctmgr -nP show tres", "cpu||1\nmem||2\nenergy||3\nnode||4\nbilling||5\ngres|gpu|1001", "", 0},
	})
}

func TestScontrolAnswersAsSlurm(t *testing.T) {
	t.Parallel()
	f := newSlurmFront(t, "slurm")
	if out, errs, code := f.run("scontrol", "show", "job", "105,999"); !strings.HasPrefix(out, "JobId=105 ") || errs != "slurm_load_jobs error: Invalid job id specified: 999\n" || code != 1 {
		t.Errorf("of a job that is and one that is not: %d %q\n%s", code, errs, out)
	}
	f.answers(told{
		{"scontrol show hostlist n[1,3],n2", "n[1,3,2]", "", 0},
		{"scontrol show hostlistsorted n10,n2,n1", "n[1-2,10]", "", 0},
		{"scontrol show hostlist", "", "no nodes specified", 1},
		{"scontrol show hostnames", "", "host list is empty", 0},
		{"scontrol wait_job 105", "", "Nodes are ready for job 105", 0},
		{"scontrol wait_job 101", "", "Job 101 no longer running", 1},
		{"scontrol requeuehold State=SpecialExit 105", "", "Invalid job id State=SpecialExit", 1},
		{"scontrol update NodeName=n01 State=DRAIN", "", "You must specify a reason", 1},
		{"scontrol show job 998,999", "", "slurm_load_jobs error: Invalid job id specified\n", 1},
		{"squeue -h -j 105 -o %-7j|", "train  |", "", 0},
		{"scontrol top 105", "", "scontrol update JobId=JOB Priority=high", 1},
		{"scontrol", "scontrol: ", "", 0},
	})
	for args, want := range map[string]string{
		"scontrol -d show job 105":  "\n   JOB_GRES=gpu:2\n     Nodes=n[01-02] CPU_IDs=N/A Mem=0 GRES=gpu:1(IDX:0)\n",
		"scontrol completing":       "JobId=111 EndTime=",
		"squeue --help":             "Usage: squeue [OPTIONS]\n",
		"squeue -v -j 105":          "\niterate     = 0\n",
		"scontrol show node edge-1": "\n   Gres=gpu:1\n",
		"scontrol ping --json":      `"responding": true`,
	} {
		if out, errs, code := f.run(strings.Fields(args)...); !strings.Contains(out, want) || errs != "" || code != 0 {
			t.Errorf("%s: exit code %d %s\n%s\nwithout %q", args, code, errs, out, want)
		}
	}
}

// Programs look for fields of the form by name, also for those of which there is nothing to say.
func TestSlurmDocumentsHaveTheirFields(t *testing.T) {
	t.Parallel()
	f := newSlurmFront(t, "slurm")
	for _, tt := range []struct{ args, list, fields string }{
		{"squeue --json -j 105", "jobs", "gres_detail memory_per_node memory_per_cpu deadline mail_user tasks_per_node accrue_time failed_node association_id reboot shared"},
		{"sacct --json -j 105", "jobs", "tres reservation wckey submit_line used_gres kill_request_user licenses hold"},
		{"scontrol show node n07 --json", "nodes", "energy specialized_cores next_state_after_reboot instance_id resume_after"},
		{"scontrol show partition --json", "partitions", "timeouts select_type suspend_time topology"},
	} {
		out, errs, code := f.run(strings.Fields(tt.args)...)
		var all map[string]json.RawMessage
		var list []map[string]any
		if err := cmp.Or(json.Unmarshal([]byte(out), &all), json.Unmarshal(all[tt.list], &list)); err != nil || errs != "" || code != 0 || len(list) != 1 {
			t.Fatalf("%s: %v %d %s\n%s", tt.args, err, code, errs, out)
		}
		for field := range strings.FieldsSeq(tt.fields) {
			if _, there := list[0][field]; !there {
				t.Errorf("%s: no %s", tt.args, field)
			}
		}
	}
	if out, _, _ := f.run("squeue", "--json", "-j", "105"); !strings.Contains(out, `"gpu:1(IDX:0)"`) {
		t.Errorf("the GPUs of a job are not named: %s", out)
	}
}
