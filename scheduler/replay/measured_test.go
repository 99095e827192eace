package replay

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestAMeasuredASICWithoutAProfilePaysForItsStart(t *testing.T) {
	scene := hall(t, "a1", 1, "{kind: Miner, name: steer, algorithms: [sha256d], devices: [netminer], args: [steer]}")
	asic := workload.Device{ID: "n1/0", Kind: workload.ASIC, Model: "a-new", Algorithm: "sha256d", Driver: "netminer", Health: workload.Healthy}
	readings := market.Readings{{Setting: market.Setting{Algorithm: "sha256d"}, Hashrate: 100e15, Watts: 2000}}
	s := state.New()
	for _, c := range []state.Command{
		{At: begin, Wall: begin, Raise: &state.SchemaRaised{To: state.SchemaVersion}},
		{Node: &state.NodeRegistered{Node: "n1", Site: "north", Devices: []workload.Device{asic}}},
		{Readings: &state.ReadingsChanged{Lists: []state.ReadingList{{Model: asic.Model, Readings: readings}}}},
	} {
		if err := s.Apply(s.Index+1, c).Err(); err != nil {
			t.Fatal(err)
		}
	}
	var err error
	if scene.Start, err = FleetOf(s.View(), begin); err != nil { // A play of past days starts so.
		t.Fatal(err)
	}
	if got := played(t, scene, Sluice).Hours[0].Risk; got != 10_000 {
		t.Errorf("got a warm-up of %d micro-USD, want 10000: three minutes at 0.2 USD/h", got)
	}
}
