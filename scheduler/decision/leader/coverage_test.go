package leader

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestALapseBeginsWhereTheLastLeaderWasSeen(t *testing.T) {
	const logged = workload.Instant(1_700_000_000_000)
	s := state.New()
	s.Apply(1, state.Command{At: logged, Raise: &state.SchemaRaised{To: state.Version12}})
	s.Apply(2, state.Command{Node: &state.NodeRegistered{Node: "n1", Devices: []workload.Device{{ID: "n1/0"}}}})
	v := s.View()
	after := func(seconds workload.Instant) Now { return Now{Market: logged + seconds*1000, Speed: 1} }

	var follower Coverage
	for second := range workload.Instant(61) { // The log is quiet for a minute.
		follower.Observe(v, after(second))
	}
	if _, needed := follower.Lapse(v, after(65)); needed {
		t.Error("a failover of 5 s: got a lapse, want none")
	}
	follower.Observe(v, after(100))
	if c, needed := follower.Lapse(v, after(100)); !needed || c.At != after(60).Market {
		t.Errorf("40 s without a leader: got %v from %d, want a lapse from %d", needed, c.At, after(60).Market)
	}
	var restarted Coverage
	if c, needed := restarted.Lapse(v, after(100)); !needed || c.At != logged {
		t.Errorf("a restart: got %v from %d, want a lapse from %d", needed, c.At, logged)
	}
	if restarted.Lapsed(v, Now{Market: after(100).Market, Speed: 60}) {
		t.Error("100 s of a fast market clock: got a lapse, want none")
	}
	restarted.Resume(after(100))
	if restarted.Lapsed(v, after(101)) {
		t.Error("after Resume: got a lapse, want none")
	}
}
