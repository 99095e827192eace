package slurm

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestANodelistIsRefusedBeforeItExpands(t *testing.T) {
	for name, list := range map[string]string{
		"a long prefix":     strings.Repeat("n", 100_000) + "[0-65535]",
		"a long padding":    "n[" + strings.Repeat("0", 100_000) + "-65535]",
		"a thousand ranges": "n" + strings.Repeat("[0-65535]", 1000),
	} {
		var err error
		allocations := testing.AllocsPerRun(1, func() { _, err = Expand(list) })
		if workload.KindOf(err) != workload.Invalid || allocations > 10_000 {
			t.Errorf("%s: got %.100v after %.0f allocations, want an early error of kind Invalid", name, err, allocations)
		}
	}
}
