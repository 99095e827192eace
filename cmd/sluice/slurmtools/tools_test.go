package slurmtools

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

var slurmNow = time.Date(2026, 11, 20, 12, 0, 0, 0, time.Local).UnixMilli()

func TestSlurmNamesOfGPUs(t *testing.T) {
	t.Parallel()
	f := fleetGPUs{}
	for _, model := range []string{"RTX 3080", "RTX 3080 Ti", "A100-SXM4-40GB", "Tesla V100-SXM2-16GB"} {
		f.add(model, "n01")
	}
	for typed, want := range map[string]string{
		"rtx3080": "RTX 3080,RTX 3080 Ti", "nvidia_geforce_rtx_3080": "RTX 3080", "NVIDIA-GeForce-RTX-3080-Ti": "RTX 3080 Ti", "nvidia_a100-sxm4-40gb": "A100-SXM4-40GB",
		"a100": "A100-SXM4-40GB", "tesla_v100-sxm2-16gb": "Tesla V100-SXM2-16GB", "nvidia": "", "h100": "",
		"a10": "", "a100-sxm": "A100-SXM4-40GB", "a100_40gb": "A100-SXM4-40GB",
	} {
		got := f.matchModels(typed)
		if len(got) == 2 && got[0] > got[1] {
			got[0], got[1] = got[1], got[0]
		}
		if strings.Join(got, ",") != want {
			t.Errorf("%s: %v, want %s", typed, got, want)
		}
	}
}

// An array looks the same whether or not the server has folded its indices.
func TestFoldedArraysShowTheSame(t *testing.T) {
	t.Parallel()
	job := func(id, index, why string, tasks ...int32) slurmJob {
		return newSlurmJob(&sluicev1.Job{Id: id, Phase: "queued", Reason: &sluicev1.Reason{Code: why}, Tasks: tasks,
			Spec: `{"run":{"env":{"SLURM_ARRAY_JOB_ID":"7","SLURM_ARRAY_TASK_ID":"` + index + `"}}}`}, time.UnixMilli(slurmNow))
	}
	show := func(jobs ...slurmJob) string {
		var out []string
		for _, j := range foldArrays(jobs, slurmJob.pending) {
			out = append(out, j.id()+" "+j.allReasons()+" "+j.indices())
		}
		return strings.Join(out, "\n")
	}
	apart := show(job("7", "0", "NEW"), job("8", "1", "NEW"), job("9", "2", "QUOTA"), job("10", "5", "NEW"))
	together := show(job("7", "0", "NEW", 0, 1, 5), job("9", "2", "QUOTA", 2))
	if want := "7_[0-2,5] Resources,AssocGrpGRES 0-2,5"; apart != want || together != want {
		t.Errorf("apart %q, together %q, want %q", apart, together, want)
	}
}
