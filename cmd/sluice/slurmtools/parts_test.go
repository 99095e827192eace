package slurmtools

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload/slurm"
)

// partedJob returns a job with a head and two workers that share its node, as the servers list it.
func partedJob(running bool) slurmJob {
	m := &sluicev1.Job{Id: "155", Name: "head", Phase: "queued", Gpus: 8,
		Spec: `{"name":"head","gang":{"gpus":8,"per_node":4},"run":{"command":["sluice"],"script":"#!/bin/sh","env":{"SLURM_JOB_NAME":"head","SLURM_JOB_USER":"ann","SLURM_NTASKS":"1","SLURM_MEM_PER_NODE":"4096",` +
			`"SLUICE_BATCH_PARTS":"1x2@0-0:0+0;8x3@0-1:0+4","SLURM_HET_SIZE":"2","SLURM_JOB_NAME_HET_GROUP_1":"work","SLURM_JOB_PARTITION_HET_GROUP_1":"gpu"}}}`}
	if running {
		m.Phase = "active"
		m.Attempts = []*sluicev1.Attempt{{Number: 1, Phase: "running", StartedMs: 1, Devices: []string{"n1/0", "n1/1", "n1/2", "n1/3", "n2/0", "n2/1", "n2/2", "n2/3"}}}
	}
	return newSlurmJob(m, time.Now())
}

func TestPartsAreListed(t *testing.T) {
	row := func(j slurmJob) string {
		cells := []string{j.id(), j.rawID(), j.name(), j.partition(), j.taskCount(), fmt.Sprint(j.cpuCount()), fmt.Sprint(j.nodeCount()), j.gres(), j.memory(), j.nodelist(), j.partIDs()}
		return strings.Join(cells, " ")
	}
	for running, want := range map[bool][]string{
		false: {"155+0 155 head sluice 1 2 1 N/A 0  155,155+1", "155+1 155+1 work gpu 8 24 2 gres/gpu:4 0  155,155+1"},
		true:  {"155+0 155 head sluice 1 2 1 N/A 0 n1 155,155+1", "155+1 155+1 work gpu 8 24 2 gres/gpu:4 0 n[1-2] 155,155+1"},
	} {
		var got []string
		for _, j := range expandParts([]slurmJob{partedJob(running)}) {
			got = append(got, row(j))
		}
		if !slices.Equal(got, want) {
			t.Errorf("running %v:\n%s, want\n%s", running, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
}

// An id selects these lines.
func TestPartsAreNamed(t *testing.T) {
	for typed, want := range map[string]string{"155": "155+0 155+1", "155+0": "155+0", "155+1": "155+1", "155+1.batch": "155+1", "155+2": "", "155+x": "", "156+1": "", "155+": ""} {
		var got []string
		for _, j := range expandParts([]slurmJob{partedJob(true)}) {
			if slices.ContainsFunc(slurm.JobRefs(typed), j.matches) {
				got = append(got, j.id())
			}
		}
		if text := strings.Join(got, " "); text != want {
			t.Errorf("%s means %q, want %q", typed, text, want)
		}
	}
	// --whole-hetjob changes the selection.
	for line, want := range map[string]string{"-j 155": "155+0 155+1", "-j 155 --whole-hetjob=no": "155+0", "-j 155+1": "155+1", "-j 155+1 --whole-hetjob": "155+0 155+1", "-j 155+1 --whole-hetjob=no": "155+1"} {
		a := newApp(World{Env: func(string) string { return "" }, Now: time.Now})
		given, _, err := a.parseArgs("sacct", strings.Fields(line), sacctOptions)
		if err != nil {
			t.Fatal(err)
		}
		has, err := a.sacctFilter(given)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, j := range expandParts([]slurmJob{partedJob(true)}) {
			if !slices.ContainsFunc(has, func(has func(slurmJob) bool) bool { return !has(j) }) {
				got = append(got, j.id())
			}
		}
		if text := strings.Join(got, " "); text != want {
			t.Errorf("sacct %s shows %q, want %q", line, text, want)
		}
	}
	if err := checkWholeJobs("scancel", slurm.JobRefs("12,155+1")); err == nil || !strings.Contains(err.Error(), "155+1") {
		t.Errorf("a part is cancelled alone: %v", err)
	}
}
