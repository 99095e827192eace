package slurm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestRequestOptionsAreThoseThatTheJobUses(t *testing.T) {
	for options, want := range map[string]string{
		"--mem=900G":                          "--mem=30720M",
		"--mem-per-gpu=900G":                  "--mem-per-gpu=30720M",
		"-n 4 --mem-per-cpu=100G":             "--mem-per-cpu=7680M",
		"-n 4 -c 16":                          "--cpus-per-task=2",
		"--cpus-per-gpu=16":                   "--cpus-per-gpu=10",
		"-c 16 --mem=900G":                    "--cpus-per-task=10 and --mem=30720M",
		"-n 11 -c 1":                          "10 CPUs per node, for all tasks together",
		"--mem=20G --gpus=1 : -n 1 --mem=20G": "30720M for all components on a node together",
	} {
		j, err := compile(t, "", strings.Fields(options)...)
		if err != nil {
			t.Fatal(err)
		}
		to := j.Spec.Request()
		to.Memory.Amount = min(to.Memory.Amount, 30<<30)
		to.CPUs.Amount = min(to.CPUs.Amount, 10_000)
		if got := RequestOptions(j.Spec, to); got != want {
			t.Errorf("%s: got %q, want %q", options, got, want)
		}
	}
}

func TestAJobRequestsOnlyWhatItStates(t *testing.T) {
	for _, options := range []string{"", "-n 8", "--exclusive", "--gpus=4 --ntasks-per-gpu=2", "--mem=0"} {
		j, err := compile(t, "", strings.Fields(options)...)
		if got := j.Spec.Request(); err != nil || got != (workload.Request{}) || j.AllMemory != (options == "--mem=0") {
			t.Errorf("%q: got %s, all memory %t and the error %v, want nothing", options, got, j.AllMemory, err)
		}
	}
}

func TestAHeterogeneousJobSaysThatItLosesAPartialRequest(t *testing.T) {
	j, err := compile(t, "", strings.Fields("--gpus=1 -c 4 --mem-per-gpu=8G : --gpus=1")...)
	got := fmt.Sprint(j.Warnings)
	if err != nil || !strings.Contains(got, "--mem is missing in some components") || !strings.Contains(got, "--cpus-per-task is missing") {
		t.Errorf("got %s and the error %v, want a warning for each option", got, err)
	}
}

func TestOnlyARequestThatSomeComponentsLackIsLost(t *testing.T) {
	for options, want := range map[string][]string{
		"--gpus=1 : --gpus=1":                             nil,
		"--gpus=1 -c 4 --mem=8G : --gpus=1 -c 4 --mem=8G": nil,
		"--gpus=1 -c 4 : --gpus=1 -c 4 --mem=8G":          {"--mem"},
		"--gpus=1 -c 4 --mem=8G : --gpus=1 --mem=8G":      {"--cpus-per-task"},
		"--gpus=1 --mem=0 : --gpus=1 --mem=8G":            nil,
	} {
		j, err := compile(t, "", strings.Fields(options)...)
		var got []string
		for _, w := range j.Warnings {
			if strings.HasPrefix(w.Text, "is missing in some components") {
				got = append(got, w.Option)
			}
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got warnings for %q and the error %v, want them for %q", options, got, err, want)
		}
	}
}
