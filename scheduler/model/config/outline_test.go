package config

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// An outline parses as a job, whatever the job contains, and reveals nothing private.
func TestOutlineIsAJobWithoutItsSecrets(t *testing.T) {
	for _, name := range []string{"train", "a: b # c", "\"', \\ \x01\n- x", "*no", "~", "état \u2028"} {
		s := workload.Spec{Name: "train", Tenant: "research", Gang: workload.Gang{GPUs: 8, PerNode: 4}, Limits: workload.Limits{Time: 90 * time.Second},
			Run: workload.Run{Command: []string{"canary"}, Workdir: "/canary", Script: "#!/canary", Env: map[string]string{"KEY": "canary", "SLURM_JOB_NAME": name, "SLURM_JOB_USER": "ann"}}}
		text := Outline(s)
		got, err := ParseJob("job", []byte(text))
		if err != nil || strings.Contains(text, "canary") {
			t.Fatalf("%q: %v\n%s", name, err, text)
		}
		if got.Run.Env["SLURM_JOB_NAME"] != name || got.Run.Env["SLURM_JOB_USER"] != "ann" || got.Gang.GPUs != 8 || got.Gang.PerNode != 4 || got.Limits.Time != 90*time.Second {
			t.Errorf("%q reads as %+v", name, got)
		}
		if same := Outlined(s); !reflect.DeepEqual(same, got) {
			t.Errorf("%q: lists show %+v, and the document %+v", name, same, got)
		}
	}
}
