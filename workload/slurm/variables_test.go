package slurm

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Each tool reads its own variables, which the command line overrides.
func TestVariablesOfEachTool(t *testing.T) {
	env := []string{"SBATCH_TIMELIMIT=3", "SALLOC_TIMELIMIT=4", "SLURM_TIMELIMIT=5", "SLURM_NTASKS=2", "SLURM_NPROCS=7", "SLURM_JOB_NAME=zebra", "SBATCH_JOB_NAME=gnu"}
	for tool, want := range map[string]string{"": "3m0s  gnu", Salloc: "4m0s  prog", Srun: "5m0s 2 zebra"} {
		j, err := Compile(Input{Tool: tool, File: "prog", Script: []byte("#!/bin/sh\n"), Env: env, Options: []string{"-G1"}})
		if got := fmt.Sprint(j.Spec.Limits.Time, " ", j.Spec.Run.Env["SLURM_NTASKS"], " ", j.Spec.Run.Env["SLURM_JOB_NAME"]); err != nil || got != want {
			t.Errorf("%q: %s, %v; want %s", tool, got, err, want)
		}
		j, err = Compile(Input{Tool: tool, File: "prog", Script: []byte("#!/bin/sh\n"), Env: env, Options: []string{"-G1", "-t9"}})
		if err != nil || j.Spec.Limits.Time != 9*time.Minute {
			t.Errorf("%q: a variable goes before the command line: %s, %v", tool, j.Spec.Limits.Time, err)
		}
	}
}

// Among mutually exclusive options, a written one overrides a variable. Two written ones are an error.
func TestOptionsThatExcludeEachOther(t *testing.T) {
	for _, tt := range []struct{ script, env, line, want string }{
		{"", "SBATCH_MEM_PER_CPU=64", "--mem=1G", "mem=1024 cpu="},
		{"--mem=1G", "SBATCH_MEM_PER_CPU=64", "", "mem=1024 cpu="},
		{"--mem=1G", "", "--mem-per-cpu=2G", "command line: --mem-per-cpu: excludes --mem, which is given too (job.sh:2)"},
		{"", "SBATCH_MEM_PER_CPU=64 SBATCH_MEM_PER_NODE=64", "", "SBATCH_MEM_PER_CPU: --mem-per-cpu: excludes --mem, which is given too (SBATCH_MEM_PER_NODE)"},
		{"--mem=1G\n#SBATCH hetjob\n#SBATCH --mem-per-cpu=2G", "", "", "mem=1024 cpu="},
	} {
		script := "#!/bin/sh\n#SBATCH " + tt.script + "\n"
		j, err := Compile(Input{File: "job.sh", Script: []byte(script), Env: strings.Fields(tt.env), Options: strings.Fields(tt.line)})
		got := "mem=" + j.Spec.Run.Env["SLURM_MEM_PER_NODE"] + " cpu=" + j.Spec.Run.Env["SLURM_MEM_PER_CPU"]
		if err != nil {
			got = err.Error()
		}
		if got != tt.want {
			t.Errorf("%q %s %s: %s, want %s", tt.script, tt.env, tt.line, got, tt.want)
		}
	}
}

// A job that cannot be done in time is refused.
func TestDeadline(t *testing.T) {
	now := time.Date(2026, 3, 28, 13, 30, 0, 0, time.UTC)
	for options, want := range map[string]string{
		"--deadline=now+1hour -t 60":                     "",
		"--deadline=now+1hour -t 61":                     "Requested time limit is invalid",
		"--deadline=now+2hours -t 60 --begin=now+61":     "",
		"--deadline=now+2hours -t 60 --begin=now+2hours": "Incompatible begin and deadline",
		"--deadline=now+1hour -t 60 --begin=now+61":      "Requested time limit is invalid",
		"--deadline=now":                                 "Requested time limit is invalid",
	} {
		_, err := Compile(Input{File: "job.sh", Script: []byte("#!/bin/sh\n"), Options: strings.Fields("-G1 " + options), Now: now})
		if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %v, want %q", options, err, want)
		}
	}
}

func TestExports(t *testing.T) {
	for list, want := range map[string]string{
		"ALL": `["ALL"]`, "all,A=1": `["ALL" "A=1"]`, "none": `["NONE"]`, "A,B=x y": `["A" "B=x y"]`,
		`ALL,"A=1,2",B`: `["ALL" "A=1,2" "B"]`, `'A=1,2'`: `["A=1,2"]`, `A="1,2",B=3`: `["A=\"1,2\"" "B=3"]`, `A="1,2`: `["A=\"1,2"]`, "": `[""]`,
	} {
		if got := fmt.Sprintf("%q", Exports(list)); got != want {
			t.Errorf("%s: %s, want %s", list, got, want)
		}
	}
}

// srun accepts bundled single-letter options, like any other program.
func TestLettersInARow(t *testing.T) {
	for line, want := range map[string]string{
		"-vvlN2 prog": "2 true 2 false", "-lK prog": "0 true 0 true", "-K1 prog": "0 false 0 true", "-lN 3 prog": "3 true 0 false",
	} {
		s, err := ParseStep(strings.Fields(line))
		if got := fmt.Sprint(s.NodeCount, s.Label, s.Verbose, s.KillBad); err != nil || got != want || len(s.Argv) != 1 {
			t.Errorf("%s: %s %q, %v; want %s", line, got, s.Argv, err, want)
		}
	}
	// Options from variables always have a value.
	if s, err := ParseStep(strings.Fields("--label=1 --container-mount-home=1 prog")); err != nil || fmt.Sprint(s.Own, s.Options) != "[--label] [--container-mount-home]" {
		t.Errorf("%q %q, %v", s.Own, s.Options, err)
	}
	if _, err := ParseStep([]string{"-lZ", "prog"}); err == nil {
		t.Error("-lZ is taken")
	}
}

// The file of --multi-prog lies where srun is called, and not always on the nodes.
func TestProgramsAreReadByTheCaller(t *testing.T) {
	s, err := ParseStep(strings.Fields("-l --multi-prog roles : -l --multi-prog more"))
	if err != nil {
		t.Fatal(err)
	}
	err = s.ReadPrograms(func(file string) ([]byte, error) { return []byte("* " + file), nil })
	if got := fmt.Sprint(s.Name, s.Inner()); err != nil || !strings.HasPrefix(got, "roles[--label -- sh -c ") || !strings.Contains(got, "exec roles;;") || !strings.Contains(got, ": --label -- sh -c ") || !strings.Contains(got, "exec more;;") {
		t.Errorf("%s, %v", got, err)
	}
}

// Programs look for an option in the help before they use it.
func TestHelpNamesTheOptions(t *testing.T) {
	for tool, names := range map[string][]string{"sbatch": {"-N, --nodes=", "--wrap=", "--requeue[="}, Srun: {"-l, --label", "--het-group=", "--container-image=", "--mpi="}, Salloc: {"-t, --time="}} {
		for _, name := range names {
			if help := Help(tool); !strings.Contains(help, name) {
				t.Errorf("%s --help has no %s", tool, name)
			}
			long, _, _ := strings.Cut(name[strings.Index(name, "--"):], "=")
			if usage := Usage(tool); !strings.HasPrefix(usage, "Usage: "+tool+" [--") || !strings.Contains(usage, "["+long) || strings.Count(usage, "\n") != 1 {
				t.Errorf("%s --usage has no %s", tool, long)
			}
		}
	}
}

func TestAScriptLearnsTheSubmittersPythonEnvironment(t *testing.T) {
	for _, env := range []string{"", "/home/ann/venv"} {
		j, err := Compile(Input{File: "job.sh", Script: []byte("#!/bin/sh\ntrue\n"), Dir: "/home/ann", Env: []string{"PATH=/bin"}, PythonEnv: env})
		if got, set := j.Spec.Run.Env[workload.VarPythonEnv]; err != nil || got != env || set != (env != "") {
			t.Errorf("got %q (set: %t) and %v, want %q", got, set, err, env)
		}
	}
}
