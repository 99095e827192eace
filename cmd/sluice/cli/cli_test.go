package cli

import (
	"errors"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestEveryKindHasItsExitCode(t *testing.T) {
	want := map[workload.Kind]int{workload.Internal: 1, workload.Invalid: 7, workload.NotFound: 3, workload.Conflict: 4,
		workload.Unavailable: 6, workload.NotLeader: 6, workload.Denied: 5, workload.Exhausted: 1}
	for kind, code := range want {
		if got := CodeOf(workload.Errorf(kind, "x")); got != code {
			t.Errorf("%v: %d, want %d", kind, got, code)
		}
	}
	if CodeOf(nil) != 0 || CodeOf(errors.New("x")) != 1 || CodeOf(Usagef("x")) != 2 {
		t.Error("nil, plain or usage error")
	}
}

func TestClean(t *testing.T) {
	if got := Clean("a\x1b[31m\u202eb\n"); got != "a\uFFFD[31m\uFFFDb\uFFFD" {
		t.Errorf("%q", got)
	}
}
