package wire

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/workload/legacy"
)

func TestAReleasedServerGetsItsOwnBehaviours(t *testing.T) {
	for body, want := range map[string][]legacy.Behaviour{
		`{"assignments":[{"train":{"job":1}}]}`:                     legacy.OnNodes,
		`{"assignments":[{"train":{"job":1,"apart":true}}]}`:        {legacy.PlainTorchrun},
		`{"assignments":[{"train":{"job":1}}],"names_legacy":true}`: nil,
	} {
		plan, err := DecodePlan([]byte(body))
		if err != nil {
			t.Fatal(err)
		}
		if got := plan.Assignments[0].Train.Legacy; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", body, got, want)
		}
	}
}
