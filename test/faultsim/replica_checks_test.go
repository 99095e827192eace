package faultsim

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

func TestOverloadedReplicasStay(t *testing.T) {
	s := newServed(t, 2, 2)
	s.chat.demand = 3
	s.keepServing(2, 5*time.Minute)
}

func TestTheLastReplicasStayListedThroughASilence(t *testing.T) {
	s := newServed(t, 2, 2)
	replicas := s.serving(s.chat)
	for _, p := range replicas {
		p.hung = s.now
	}
	s.playFor(time.Minute)
	if got := len(s.state.Endpoints(s.record())); got != 2 {
		t.Errorf("got %d listed replicas, want 2", got)
	}
	for _, p := range replicas {
		p.hung = 0
	}
	s.keepServing(2, time.Minute)
}

func TestReplicasThatHangTogetherGoOneAtATime(t *testing.T) {
	for _, deadlocks := range []bool{false, true} {
		s := newServed(t, 3, 3)
		struck := s.now
		for _, p := range s.serving(s.chat) {
			p.hung, p.engine.deadlocks = struck, deadlocks
		}
		s.playFor(4 * time.Minute)
		s.wantServing(3)
		earliest := struck + workload.DefaultStallTimeout - time.Second
		for i, p := range s.serving(s.chat) {
			if p.began < earliest {
				t.Errorf("deadlock %t: got successor %d at %s, want it from %s on", deadlocks, i, p.began, earliest)
			}
			earliest = p.began + loadingTime
		}
	}
}

func TestReplicasThatFreezeWithoutLoadAreReplaced(t *testing.T) {
	s := newServed(t, 3, 3)
	for _, p := range s.serving(s.chat) {
		p.hung, p.engine.deadlocks, p.engine.hidesLoad = s.now, true, true
	}
	s.playFor(4 * time.Minute)
	s.wantServing(3)
}

func TestIdleReplicasWithAStaleLoadStay(t *testing.T) {
	s := newServed(t, 2, 2)
	s.chat.demand = 2
	s.keepServing(2, 10*time.Second)
	s.chat.demand = 0
	s.keepServing(2, 3*time.Minute)
}
