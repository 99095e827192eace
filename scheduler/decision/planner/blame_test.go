package planner

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

// A target that no job counts for moves nothing: the share of the coin is named.
func TestTheRuleThatBindsIsNamed(t *testing.T) {
	w := newWorld(t, "\nkind: Coin\nname: KAS\nalgorithm: kheavyhash\nhashprice: {feed: kas}\nrisk: {maxShare: 60%}\n",
		"\nkind: Target\nname: ai-share\nmeasure: devices\nof: owned\nuse: training\nmin: 50%\n")
	w.node("n1", "north", "g1", 10)
	w.run()
	w.wantReason("RVN", workload.CodeTarget)
	for _, id := range w.s.DeviceIDs() {
		d := w.s.Devices.At(id)
		if nameUse(d.Assigned) != "RVN" {
			continue
		}
		x, err := w.round.ExplainDevice(id)
		if err != nil {
			t.Fatal(err)
		}
		said := d.Reason.Sentence("USD")
		for _, alt := range x.Alternatives {
			said += "; " + alt.Reason.Sentence("USD")
		}
		if strings.Contains(said, "ai-share") || !strings.Contains(said, "Coin/KAS") {
			t.Errorf("%s: %s", id, said)
		}
	}
}
