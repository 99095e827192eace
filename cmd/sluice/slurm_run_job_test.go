package main

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/cmd/sluice/slurmcmd"
	"github.com/sluice-project/sluice/scheduler/model/config"
)

// A step in another job runs there or nowhere: a job of its own would show other devices.
func TestStepsGoToTheJobThatIsNamed(t *testing.T) {
	t.Parallel()
	f := newSlurmFront(t, "slurm")
	for id, want := range map[string]string{"101": "Invalid job id specified", "99999": "Invalid job id specified", "x": "Invalid job id specified", "107": "jobs of an array"} {
		if out, errs, code := f.run("srun", "--jobid="+id, "--overlap", "true"); code == 0 || out != "" || !strings.Contains(errs, want) {
			t.Errorf("--jobid=%s: %d %q %q, want %s", id, code, out, errs, want)
		}
	}
	for _, args := range [][]string{
		{"srun", "--jobid=105", "--overlap", "--qos=high", "-l", "prog", "-x", "a b"},
		{"srun", "--jobid", "105", "--label", "prog", "-x", "a b"},
	} {
		if out, errs, code := f.run(args...); code != 3 || errs != "" || !strings.HasPrefix(out, "105  sh -c ") || !strings.Contains(out, " --label ") || strings.Contains(out, "--qos") || !strings.HasSuffix(out, " -- prog -x a b") {
			t.Errorf("%q: %d %q %q", args, code, out, errs)
		}
	}
	f.env["SLURM_JOB_ID"], f.env[slurmcmd.AllocationVar] = "105", "105"
	if out, errs, code := f.run("srun", "prog"); code != 3 || !strings.HasPrefix(out, "105  sh -c ") {
		t.Errorf("srun in an allocation: %d %q %q", code, out, errs)
	}
}

// A job that is handed in held may not start before its hold arrives, nor wait after its release.
func TestHeldJobsNeverStart(t *testing.T) {
	t.Parallel()
	f := newFake(t, "")
	front := frontOf(t, f)
	if out, errs, code := front.run("sbatch", "--parsable", "-H", "-G1", "--wrap", "true"); code != 0 {
		t.Fatalf("%d %q %q", code, out, errs)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	j := f.jobs[len(f.jobs)-1]
	spec, err := config.ParseJob("job", []byte(j.GetSpecYaml()))
	if err != nil || !strings.Contains(f.submitted, `"notBefore"`) || !j.GetHeld() || spec.NotBefore != 0 {
		t.Errorf("handed in as %s, then held %v, not before %d: %v", f.submitted, j.GetHeld(), spec.NotBefore, err)
	}
}
