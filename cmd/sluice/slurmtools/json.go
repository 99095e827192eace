package slurmtools

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/goccy/go-yaml"
	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/workload/slurm"
)

// dataParserVersion is the version of Slurm's documents that --json writes.
const dataParserVersion = "v0.0.43"

type object map[string]any

// numberOf encodes a number that may be missing, as Slurm's documents do.
func numberOf(n int64, set bool) object {
	return object{"set": set, "infinite": false, "number": n}
}

func stampOf(ms int64) object { return numberOf(ms/1000, ms != 0) }

// minutesOf encodes a time limit; 0 means unlimited.
func minutesOf(d time.Duration) object {
	if d == 0 {
		return object{"set": false, "infinite": true, "number": 0}
	}
	return numberOf(int64(d/time.Minute), true)
}

// envNumber encodes a number from the job's environment.
func (j slurmJob) envNumber(name string) object {
	n, err := strconv.ParseInt(j.env(name, ""), 10, 64)
	return numberOf(n, err == nil)
}

func exitOf(code int, ended bool) object {
	status, signal := "SUCCESS", object{"id": numberOf(0, false), "name": ""}
	switch {
	case !ended:
		status = "PENDING"
	case code > 128:
		status = "SIGNALED"
		signal = object{"id": numberOf(int64(code-128), true), "name": signalName(code - 128)}
		code = 0
	case code != 0:
		status = "ERROR"
	}
	return object{"status": []string{status}, "return_code": numberOf(int64(code), ended && status != "SIGNALED"), "signal": signal}
}

// signalName is a signal's name without its SIG, or its number where it has none.
func signalName(n int) string {
	return cmp.Or(strings.TrimPrefix(unix.SignalName(syscall.Signal(n)), "SIG"), strconv.Itoa(n))
}

// wantsDocument reports whether --json or --yaml is given.
func (g givenOptions) wantsDocument() bool { return g.has("json") || g.has("yaml") }

// printSlurmDocument writes the document of a tool's --json or --yaml.
func (a *app) printSlurmDocument(given givenOptions, tool, key string, items []object) error {
	option := "json"
	if given.has("yaml") {
		option = "yaml"
	}
	if given.last(option) == "list" {
		fmt.Fprintln(a.err, "Possible data_parser plugins:")
		fmt.Fprintln(a.out, "data_parser/"+dataParserVersion)
		return nil
	}
	if form := given.last(option); form != "" && form != dataParserVersion && form != "data_parser/"+dataParserVersion {
		fmt.Fprintf(a.err, "%s: warning: --%s=%s: the form is %s\n", tool, option, clean(form), dataParserVersion)
	}
	if items == nil {
		items = []object{}
	}
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	document := object{key: items, "errors": []string{}, "warnings": []string{}, "meta": object{
		"plugin":  object{"type": "", "name": "", "data_parser": "data_parser/" + dataParserVersion, "accounting_storage": "accounting_storage/sluice"},
		"command": a.argv,
		"client":  object{"source": "", "user": callerName(), "group": accountOf(callerName()).group},
		"slurm":   object{"version": object{"major": "25", "micro": "0", "minor": "05"}, "release": "sluice " + a.world.Version, "cluster": slurmPartition},
	}}
	if tool != "sacct" && tool != "sinfo" && key != "pings" {
		document["last_update"] = stampOf(a.now().UnixMilli())
	}
	if key == "jobs" && tool != "sacct" {
		document["last_backfill"] = numberOf(0, false)
	}
	err := e.Encode(document)
	if err != nil {
		return err
	}
	text := b.Bytes()
	if option == "yaml" {
		if text, err = yaml.JSONToYAML(text); err != nil {
			return err
		}
	}
	_, err = a.out.Write(text)
	return err
}

// jobsJSON converts jobs to the JSON of squeue and scontrol.
func jobsJSON(jobs []slurmJob) []object {
	var out []object
	rest := jobBlanks()
	for _, j := range jobs {
		state := []string{j.queueState()}
		switch state[0] { // A flag follows the base state to which it belongs.
		case "COMPLETING":
			if base, ended := j.endState(); ended {
				state = []string{base, "COMPLETING"}
			} else {
				state = []string{"RUNNING", "COMPLETING"}
			}
		case "CONFIGURING":
			state = []string{"RUNNING", "CONFIGURING"}
		}
		first, index := j.array()
		arrayJob, _ := strconv.ParseInt(first, 10, 64)
		task, _ := strconv.ParseInt(index, 10, 64)
		_, ended := j.endState()
		stdout, stderr := j.outputs()
		who := accountOf(j.user())
		uid, _ := strconv.ParseInt(who.uid, 10, 64)
		gid, _ := strconv.ParseInt(who.gid, 10, 64)
		tasks, _ := strconv.ParseInt(j.taskCount(), 10, 64)
		perTask, err := strconv.ParseInt(j.env("SLURM_CPUS_PER_TASK", ""), 10, 64)
		none := func(s string) string { return strings.TrimPrefix(s, "(null)") }
		m := object{
			"account": j.GetTenant(), "allocating_node": j.env("SLURM_SUBMIT_HOST", ""),
			"array_job_id": numberOf(arrayJob, true), "array_task_id": numberOf(task, index != ""), "array_task_string": "", "array_max_tasks": numberOf(int64(j.throttle()), true),
			"accrue_time": stampOf(j.eligibleMs()), "minimum_cpus_per_node": numberOf(max(perTask, 1), true), "failed_node": j.failedNode(), "tres_per_task": j.env("SLURM_TRES_PER_TASK", ""),
			"batch_flag": j.spec.Run.Script != "", "batch_host": j.batchHost(), "cluster": slurmPartition, "command": j.command(),
			"comment": j.env("SLURM_JOB_COMMENT", ""), "container": j.spec.Run.Image, "cpus": numberOf(int64(j.cpuCount()), true), "cpus_per_task": numberOf(perTask, err == nil),
			"current_working_directory": j.spec.Run.Workdir, "dependency": none(j.dependency()), "derived_exit_code": exitOf(int(j.GetExitCode()), ended),
			"eligible_time": stampOf(j.eligibleMs()), "end_time": stampOf(j.endMs()), "exit_code": exitOf(int(j.GetExitCode()), ended), "excluded_nodes": "", "features": "",
			"flags": []string{}, "group_id": gid, "group_name": who.group, "het_job_id": numberOf(j.idNumber()*int64(oneIf(j.part > 0)), true), "het_job_id_set": j.partIDs(), "het_job_offset": numberOf(int64(j.offset()), true),
			"hold": j.priority() == 0, "job_id": j.idNumber(), "job_resources": j.resources(), "job_state": state, "licenses": j.env("SLURM_JOB_LICENSES", ""),
			"max_nodes": numberOf(0, true), "name": j.name(), "nice": 0, "node_count": numberOf(int64(j.nodeCount()), true), "nodes": j.nodelist(), "partition": j.partition(),
			"priority": numberOf(j.priority(), true), "qos": j.qos(), "requeue": j.env(slurm.VarNoRequeue, "") == "", "required_nodes": "", "restart_cnt": j.restarts(),
			"resv_name": j.env("SLURM_JOB_RESERVATION", ""), "scheduled_nodes": "", "standard_error": stderr, "standard_input": "/dev/null", "standard_output": stdout,
			"stderr_expanded": stderr, "stdin_expanded": "/dev/null", "stdout_expanded": stdout, "start_time": stampOf(j.startMs()), "state_description": "", "state_reason": j.slurmReason(),
			"submit_time": stampOf(j.submitMs()), "tasks": numberOf(tasks, true), "time_limit": minutesOf(j.spec.Limits.Time),
			"tres_alloc_str": "", "tres_per_node": strings.TrimPrefix(j.gres(), "N/A"), "tres_req_str": j.tres(), "user_id": uid, "user_name": j.user(), "wckey": "",
		}
		if j.allocated() {
			m["tres_alloc_str"], m["gres_detail"] = j.tres(), j.gresDetail()
		}
		for _, f := range [][2]string{{"memory_per_node", "SLURM_MEM_PER_NODE"}, {"memory_per_cpu", "SLURM_MEM_PER_CPU"}, {"tasks_per_node", "SLURM_NTASKS_PER_NODE"}} {
			m[f[0]] = j.envNumber(f[1])
		}
		out = append(out, m.fill(rest...))
	}
	return out
}

// resources describes what a job holds. It is nil while the job waits.
func (j slurmJob) resources() any {
	if j.nodelist() == "" || j.pending() {
		return nil
	}
	var nodes []object
	per := j.cpuCount() / max(len(j.nodes), 1)
	memory, _ := strconv.ParseInt(j.env("SLURM_MEM_PER_NODE", "0"), 10, 64)
	for i, name := range j.nodes {
		nodes = append(nodes, object{"index": i, "name": name, "cpus": object{"count": per, "used": per}, "memory": object{"used": 0, "allocated": memory}, "sockets": []object{}})
	}
	return object{"select_type": []string{}, "cpus": j.cpuCount(), "threads_per_core": numberOf(1, true),
		"nodes": object{"count": len(j.nodes), "select_type": []string{}, "list": j.nodelist(), "whole": false, "allocation": nodes}}
}
