package api

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestAWaitingMinerNamesItsOwnRamp(t *testing.T) {
	docs, err := config.Parse("p", []byte("kind: Site\nname: s\nzone: UTC\npower: {ramp: 9kW/min, halls: [{name: a, ramp: 2kW/min}, {name: b}]}\n"))
	if err != nil {
		t.Fatal(err)
	}
	v := state.New()
	v.Policy = config.NewSet(docs...)
	for hall, want := range map[workload.HallName]string{"a": "hall a allows 2000 W", "b": "site s allows 9000 W"} {
		d := state.Device{Site: "s", Hall: hall, Use: workload.Use{Kind: workload.Draining}, Assigned: workload.Use{Kind: workload.Mining}}
		if got := rampSentence(v, d); got != " It waits for its turn: the ramp of "+want+" a minute." {
			t.Errorf("hall %s: %q", hall, got)
		}
		d.Use = d.Assigned
		if rampSentence(v, d) != "" {
			t.Errorf("hall %s: a miner that runs waits", hall)
		}
	}
}
