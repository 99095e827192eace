package slurm

import (
	"fmt"
	"testing"
)

// The distribution decides which node gets each task of a step.
func TestDistribution(t *testing.T) {
	for value, want := range map[string]string{
		"block": "[0 0 0 1 1]", "*": "[0 0 0 1 1]", "block:cyclic": "[0 0 0 1 1]", "pack": "[0 0 0 1 1]", "block:*:fcyclic,NoPack": "[0 0 0 1 1]",
		"cyclic": "[0 1 0 1 0]", "Cyclic:Block": "[0 1 0 1 0]", "plane=2": "[0 0 1 1 0]",
	} {
		d, _, err := parseDistribution(value)
		if got := fmt.Sprint(d.Order([]int{3, 2})); err != nil || got != want {
			t.Errorf("%s: %s, %v; want %s", value, got, err, want)
		}
	}
	for _, value := range []string{"", "blocker", "block:cyclicer", "block:block:block:block", "**", ",", ",pack", "block,packer", "plane=0", "plane=x", "cyclic=2"} {
		if d, _, err := parseDistribution(value); err == nil {
			t.Errorf("%q is taken as %+v", value, d)
		}
	}
	if got := fmt.Sprint(Distribution{Plane: 4}.Counts(10, 2)); got != "[6 4]" {
		t.Errorf("ten tasks in planes of four on two nodes: %s", got)
	}
}
