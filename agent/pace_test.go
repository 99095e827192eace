package agent

import (
	"testing"
	"time"

	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/wait"
)

// A node slows down as soon as the leader asks, goes on telling samples, and obeys meanwhile.
func TestHeartbeatsKeepTheLeadersPace(t *testing.T) {
	t.Parallel()
	const pace = 800 * time.Millisecond
	l := newLeader(t)
	l.pace = pace
	a := run(t, config(t.TempDir(), l.address))
	wait.Until(t, "the node knows the pace", func() bool {
		known := make(chan bool, 1)
		a.Call(t.Context(), func() { known <- a.session.Pace() == pace })
		return <-known
	})
	from := time.Now().UnixMilli() + 1
	l.send(private, nil, minerOf(0, 5))
	l.await("started", "n1/0", 5)
	var beats []*pb.Heartbeat
	wait.Until(t, "three heartbeats have come", func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		beats = beats[:0]
		for _, b := range l.beats {
			if b.WallMs > from {
				beats = append(beats, b)
			}
		}
		return len(beats) >= 3 && l.samples["n1/0"] != nil
	})
	for i, b := range beats[1:] {
		if apart := time.Duration(b.WallMs-beats[i].WallMs) * time.Millisecond; apart < pace/2 {
			t.Errorf("heartbeats %d and %d are %s apart", beats[i].Seq, b.Seq, apart)
		}
	}
}
