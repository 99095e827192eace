package nodeplan

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestSharesAreTighterWhereNoEarlierOneIsAsLow(t *testing.T) {
	old := Shares{{workload.Window{From: 10, Until: 20}, 5}}
	for _, c := range []struct {
		from, now workload.Instant
		part      workload.PPM
		want      bool
	}{{10, 0, 5, false}, {10, 0, 4, true}, {9, 0, 5, true}, {9, 10, 5, false}, {20, 0, 5, true}} {
		expect.Equal(t, fmt.Sprintf("%+v", c), Shares{{workload.Window{From: c.from, Until: 30}, c.part}}.Tighter(old, c.now), c.want)
	}
}
