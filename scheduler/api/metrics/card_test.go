package metrics

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestDCGMLabelsHaveTheCardsIndex(t *testing.T) {
	d := &state.Device{Device: workload.Device{ID: "n1/5", Card: workload.Card{Index: 2, BusID: "00000000:18:00.0"}}}
	if got, want := string(appendDCGMLabels(nil, &sampledDevice{Device: d})), `gpu="2",`; !strings.HasPrefix(got, want) {
		t.Errorf("got %s, want it to begin with %s", got, want)
	}
}
