package slurmtools

import (
	"encoding/json"
	"fmt"
	"reflect"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// Jobs are read from their specs, which match their documents but are cheaper to parse. The cost is
// counted in allocations, as timings say little on a busy machine.
func TestListsAreReadFromSpecs(t *testing.T) {
	s := workload.Spec{Name: "train", Tenant: "research", Gang: workload.Gang{GPUs: 8, PerNode: 4}, Limits: workload.Limits{Attempts: 1},
		Run: workload.Run{Command: []string{"sluice", "slurm", "batch", "--"}, Workdir: "/data", Script: "#!/bin/sh", Env: map[string]string{}}}
	for i := range 20 {
		s.Run.Env[fmt.Sprint("SLURM_", i)] = "a value"
	}
	s = s.Default()
	text, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	quick, slow := &sluicev1.Job{Spec: string(text)}, &sluicev1.Job{SpecYaml: slurmDocument(s)}
	if a, b := specOf(quick), specOf(slow); !reflect.DeepEqual(a.Run, b.Run) || !reflect.DeepEqual(a.Gang, b.Gang) || a.Name != b.Name {
		t.Errorf("the spec says %+v, and the document %+v", a, b)
	}
	few := testing.AllocsPerRun(20, func() { specOf(quick) })
	many := testing.AllocsPerRun(20, func() { specOf(slow) })
	if few*5 > many {
		t.Errorf("a spec takes %.0f allocations and a document %.0f", few, many)
	}
}
