package scheduler

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// A command that waits for the restarted server must not book the outage before the log knows of it.
func TestAnOutageEntersTheLogBeforeAnyCommand(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	register := func(s *Server) {
		t.Helper()
		node := &state.NodeRegistered{Node: "n1", Site: "north", Devices: []workload.Device{{ID: "n1/0", Kind: workload.GPU}}}
		err := again(func() error {
			_, _, err := s.cluster.Propose(t.Context(), state.Command{Actor: "node/n1", Node: node})
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	s := g.start("s1")
	wait.Until(g.t, "s1 leads", s.leads)
	register(s)
	g.stop["s1"]()
	stopped := part.Wall()
	restarted := stopped + 240*workload.HourMillis
	g.clock = part.NewClock(restarted, 1)
	s = g.start("s1")
	register(s)
	if from, until := s.cluster.View().Unseen("n1"); from == 0 || from > stopped || until < restarted {
		t.Errorf("unseen: got %d to %d, want at least %d to %d", from, until, stopped, restarted)
	}
}
