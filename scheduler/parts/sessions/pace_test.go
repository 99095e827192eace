package sessions

import (
	"strconv"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/nodeplan"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyALargeFleetIsSlowedDown(t *testing.T) {
	h := newHub(func() time.Duration { return 0 })
	h.lead()
	var last *session
	for i := range 1000 {
		if pace := h.pace.Load(); pace != 0 {
			t.Fatalf("%d nodes are asked for a pace of %d ms", i, pace)
		}
		last = &session{node: workload.NodeID(strconv.Itoa(i))}
		if err := h.join(last); err != nil {
			t.Fatal(err)
		}
	}
	pace := time.Duration(h.pace.Load()) * time.Millisecond
	if pace != 4*time.Second {
		t.Errorf("a thousand nodes are asked for a pace of %s", pace)
	}
	// A heartbeat may be an eighth late, and a leader that stood still must not blame its nodes.
	if nodeplan.Awake(nodeplan.SuspectAfter - pace - pace/8) {
		t.Error("a leader that counts as awake would suspect nodes that keep the pace")
	}
	h.leave(last)
	if h.pace.Load() != 0 {
		t.Error("the fleet has shrunk, and the pace stays")
	}
}
