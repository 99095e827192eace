package proof

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAPauseSplitsACallsTime(t *testing.T) {
	c := Call{Steps: []Edge{{At: 1}, {At: 2}, {At: 3, Ends: true}, {At: 5}}, Until: 8}
	expect.Equal(t, "windows", c.windows(), []stretch{{workload.Window{From: 1, Until: 3}, 0}, {workload.Window{From: 5, Until: 8}, 3}})
}
