package planner

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestACapacityHoldsUntilTheNodesOrTheRuleForRequestsChange(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*world)
		want   bool
	}{
		"a new job":             {func(w *world) { w.submit("job", 1, "1") }, true},
		"more memory":           {func(w *world) { w.reportCapacity("n1", 200, 16) }, false},
		"another GPU":           {func(w *world) { w.machine("n1", "north", 3) }, false},
		"a node without GPUs":   {func(w *world) { w.machine("n3", "north", 0) }, false},
		"a node less":           {func(w *world) { w.s.Nodes.Delete("n2") }, false},
		"a node for another":    {func(w *world) { w.machine("n3", "north", 0); w.s.Nodes.Delete("n2") }, false},
		"requests that are off": {func(w *world) { w.set(upgradedCluster) }, false},
	} {
		w := newWorld(t)
		w.machine("n1", "north", 2)
		w.machine("n2", "north", 0)
		capacity := CapacityOf(w.s.View(), w.s.Effective())
		c.change(w)
		expect.Equal(t, name, capacity.HasNodesOf(w.s.View()), c.want)
	}
}

func TestARefusedRequestNamesItsFieldAndTheMostToAskFor(t *testing.T) {
	script := func(s *workload.Spec) { s.Run.Script = "#!/bin/sh" }
	oddCPUs := func(s *workload.Spec) { s.Run.CPUs.Amount = 1005 } // It fits, and must not be rounded.
	for name, c := range map[string]struct {
		policy      string
		gpus        int
		edits       []func(*workload.Spec)
		field, most string
	}{
		"CPUs":                      {southSite, 1, []func(*workload.Spec){cpus(17), memory(1)}, "run.cpus", "cpus: 16"},
		"memory":                    {southSite, 1, []func(*workload.Spec){memory(101), oddCPUs}, "run.memory", "memory: 100GiB"},
		"a batch script":            {southSite, 1, []func(*workload.Spec){memory(101), script}, "run.memory", "--mem=102400M"},
		"too many GPUs in any case": {southSite, 3, []func(*workload.Spec){memory(101)}, "", ""},
		"requests that are off":     {upgradedCluster, 1, []func(*workload.Spec){memory(101)}, "", ""},
	} {
		w := newWorld(t, c.policy)
		w.machine("n1", "north", 2)
		spec := workload.Spec{Gang: workload.Gang{GPUs: c.gpus}}
		for _, edit := range c.edits {
			edit(&spec)
		}
		var field, most string
		if refusal := CapacityOf(w.s.View(), w.s.Effective()).CheckRequest(spec.Default()); refusal != nil {
			field = refusal.Field
			most, _, _ = strings.Cut(strings.TrimPrefix(refusal.Next, "ask for at most "), ";")
		}
		expect.Equal(t, name, []string{field, most}, []string{c.field, c.most})
	}
}
