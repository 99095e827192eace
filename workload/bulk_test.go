package workload

import (
	"maps"
	"reflect"
	"testing"
)

func TestASpecIsItsBulkItsTaskAndTheRest(t *testing.T) {
	for _, env := range []map[string]string{
		nil,
		{"A": "b"},
		{varTaskIndex: "3"},
		{varTaskIndex: "3", varTaskArray: "12", "A": "b"},
		{varTaskIndex: "", varTaskArray: "12"},
	} {
		want := Spec{Name: "sweep", Gang: Gang{GPUs: 2, Models: []ModelName{"h100"}}, After: []After{{Job: "1"}}, Checkpoint: Checkpoint{Dir: "/saves", Keep: 2},
			Run: Run{Command: []string{"true"}, Env: maps.Clone(env)}, Replica: &Replica{Service: "chat"}}
		shared, task := want.WithoutTask()
		if shared.Run.Env[varTaskIndex] != "" || shared.Run.Env[varTaskArray] != "" || !maps.Equal(want.Run.Env, env) {
			t.Errorf("of %v the tasks share %v, and the spec keeps %v", env, shared.Run.Env, want.Run.Env)
		}
		rest := shared.WithBulk(Bulk{})
		if got := rest.WithBulk(shared.Bulk()).WithTask(task); !reflect.DeepEqual(got, want) || rest.Bulk().Bytes() != 0 {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
