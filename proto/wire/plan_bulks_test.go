package wire

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

// planOfTasks has a small job on its first device, and a task of an array on each of eight more.
func planOfTasks(size int) workload.NodePlan {
	small := workload.Spec{Name: "small", Run: workload.Run{Command: []string{"true"}}}
	plan := workload.NodePlan{Node: "n1", Assignments: []workload.Assignment{{Train: &workload.TrainOrder{Job: 1, Spec: small}}}}
	sweep := workload.Spec{Name: "sweep", Run: workload.Run{Command: []string{"true"}, Env: map[string]string{"CONFIG": strings.Repeat("x", size)}}}
	for i := range 8 {
		order := &workload.TrainOrder{Job: workload.JobID(2 + i), Spec: sweep.WithTask(workload.Task{Index: strconv.Itoa(i), Array: "2"})}
		plan.Assignments = append(plan.Assignments, workload.Assignment{Train: order})
	}
	return plan
}

func TestAPlanHoldsALargeDocumentOnce(t *testing.T) {
	const size = 600_000
	plan := planOfTasks(size)
	body, err := EncodePlan(plan, true)
	if err != nil || len(body) > size+10_000 {
		t.Fatalf("the plan has %d bytes (%v), want about %d", len(body), err, size)
	}
	if got, err := DecodePlan(body); err != nil || !reflect.DeepEqual(got, planOfTasks(size)) || !reflect.DeepEqual(got, plan) {
		t.Errorf("the plan does not read back: %v", err)
	}
	if _, err := DecodePlan([]byte(`{"assignments":[{}],"bulks":[{}],"bulk_uses":[{}]}`)); workload.KindOf(err) != workload.Invalid {
		t.Errorf("a bulk without a job: got %v, want an error of kind Invalid", err)
	}
}

func TestAnOlderAgentGetsAPlanThatItCanReceive(t *testing.T) {
	want, _ := json.Marshal(planOfTasks(100_000))
	if got, err := EncodePlan(planOfTasks(100_000), false); err != nil || !bytes.Equal(got, want) {
		t.Errorf("a plan that fits has %d bytes (%v), want the plain %d", len(got), err, len(want))
	}
	body, err := EncodePlan(planOfTasks(600_000), false)
	var got workload.NodePlan
	if err != nil || len(body) > olderMaxPlan || json.Unmarshal(body, &got) != nil {
		t.Fatalf("the plan has %d bytes (%v), want at most %d", len(body), err, olderMaxPlan)
	}
	if small, large := got.Assignments[0].Train.Spec.Run.Command, got.Assignments[1].Train.Spec.Run.Command; len(small) != 1 || len(large) != 0 {
		t.Errorf("got the commands %q and %q, want only the small job's", small, large)
	}
}
