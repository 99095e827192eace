package state

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// A table does what the map does that it stands for, and copies of both, taken at
// any moment and changed after it, never see each other.
func TestTableIsAMap(t *testing.T) {
	type pair struct {
		table *Table[workload.JobID, Job]
		model map[workload.JobID]Job
	}
	rapid.Check(t, func(t *rapid.T) {
		all := []pair{{&Table[workload.JobID, Job]{}, map[workload.JobID]Job{}}}
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			p := all[rapid.IntRange(0, len(all)-1).Draw(t, "which")]
			id := workload.JobID(rapid.IntRange(1, 600).Draw(t, "id")) // some share a shard
			switch rapid.IntRange(0, 4).Draw(t, "what") {
			case 0, 1:
				j := Job{ID: id, Failures: rapid.Int().Draw(t, "value")}
				p.table.Put(id, j)
				p.model[id] = j
			case 2:
				p.table.Delete(id)
				delete(p.model, id)
			case 3:
				all = append(all, pair{p.table.Clone(), maps.Clone(p.model)})
			case 4:
				for id := range p.table.Keys() { // as the state's own loops do
					j := p.table.At(id)
					j.Failures++
					p.table.Put(id, j)
				}
				for id, j := range p.model {
					j.Failures++
					p.model[id] = j
				}
			}
			for _, p := range all {
				if got, want := asText(t, p.table), asText(t, p.model); got != want || p.table.Len() != len(p.model) {
					t.Fatalf("the table of %d is %s, the map of %d %s", p.table.Len(), got, len(p.model), want)
				}
				again := new(Table[workload.JobID, Job])
				if err := json.Unmarshal([]byte(asText(t, p.table)), again); err != nil || asText(t, again) != asText(t, p.table) || again.Len() != p.table.Len() {
					t.Fatalf("read back: %v, %s", err, asText(t, again))
				}
				if j, ok := p.table.Get(id); ok != p.table.Has(id) || j.Failures != p.model[id].Failures || j.ID != p.model[id].ID {
					t.Fatalf("job %d is %+v, %v", id, j, ok)
				}
			}
		}
	})
	var none *Table[workload.JobID, Job]
	if none.Len() != 0 || none.Has(1) || none.At(1).ID != 0 || none.Clone().Len() != 0 {
		t.Error("a nil table is not empty")
	}
	for range none.All() {
		t.Error("a nil table has entries")
	}
}

func TestANilTableReadsAsEmpty(t *testing.T) {
	var none *Table[string, int]
	expect.Equal(t, "length", none.Len(), 0)
	expect.Equal(t, "keys", slices.Collect(none.Keys()), nil)
	expect.Equal(t, "entries", len(maps.Collect(none.Refs())), 0)
}

func TestATableReadsAndWritesTheJSONOfAMap(t *testing.T) {
	var table Table[string, int]
	table.Put("old", 1)
	expect.NoError(t, json.Unmarshal([]byte(`{"a":2}`), &table))
	expect.Equal(t, "JSON", asJSON(t, &table), `{"a":2}`)
}

func TestALoopOverATableCanEndEarly(t *testing.T) {
	s := founded(t).s
	var none *Table[workload.NodeID, Node]
	calls := 0
	stop := func() bool {
		calls++
		return false
	}
	s.Nodes.Keys()(func(workload.NodeID) bool { return stop() })
	s.Nodes.Since(none)(func(_, _ *Node) bool { return stop() })
	none.Since(s.Nodes)(func(_, _ *Node) bool { return stop() })
	s.DeviceScopes()(func(config.Scope) bool { return stop() })
	expect.Equal(t, "calls in four loops", calls, 4)
}
