package faultsim

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
)

func TestTheNextJobStartsWithinSecondsOfASlowCleanup(t *testing.T) {
	playJudged(t, true, func(s scenario, north *site) {
		m := s.addNode("n1", north, "", g1.times(2)...).machines[1]
		m.cleanup = 26 * time.Second
		s.addEndless("default", 2, payingBid)
		s.playFor(time.Minute)
		s.addEndless("default", 2, 3*payingBid)
		s.playFor(time.Minute)
		s.check()
		expect.Equal(t, "attempts", len(s.state.Jobs.At(2).Attempts), 1)
		if got := m.proc.began - m.cleanAt; got > 5*time.Second {
			t.Errorf("got a start %s after the cleanup, want at most 5 s", got)
		}
	})
}
