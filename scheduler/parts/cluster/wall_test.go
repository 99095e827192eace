package cluster

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

// servers returns a comparison with servers whose clocks are ahead by these seconds.
func servers(seconds ...time.Duration) *comparison {
	c := &comparison{alone: len(seconds) == 0, servers: map[string]time.Duration{}, nodes: map[workload.NodeID]time.Duration{}}
	for i, offset := range seconds {
		c.servers[fmt.Sprint("s", i)] = offset * time.Second
	}
	return c
}

func (c *comparison) andNodes(seconds ...time.Duration) *comparison {
	for i, offset := range seconds {
		c.nodes[workload.NodeID(fmt.Sprint("n", i))] = offset * time.Second
	}
	return c
}

func TestTheMajorityJudgesAClock(t *testing.T) {
	type look struct {
		steady, wall time.Duration // All three are in seconds.
		others       *comparison   // It is nil between comparisons.
		lead         time.Duration
	}
	alone, nobodyAnswers := servers(), &comparison{}
	troubledPeer := servers(-240)
	troubledPeer.troubled = map[string]bool{"s0": true}
	for name, looks := range map[string][]look{
		"in step":                          {{0, 0, alone, 0}, {10, 10, nil, 0}, {20, 21, nil, 0}},
		"alone, set ahead for good":        {{0, 0, alone, 0}, {1, 3601, nil, 3600}, {2, 3602, alone, 3600}, {16, 3616, alone, 0}, {17, 3617, nil, 0}},
		"alone, set ahead and back":        {{0, 0, alone, 0}, {1, 100, nil, 99}, {2, 2, nil, 0}},
		"alone, set back and then ahead":   {{0, 1000, alone, 0}, {1, 901, nil, 0}, {2, 905, nil, 3}},
		"alone and suspended":              {{0, 0, alone, 0}, {3600, 3600, nil, 0}},
		"alone against one node":           {{0, 0, servers().andNodes(-50), 0}},
		"alone against two nodes":          {{0, 0, servers().andNodes(-50, -50), 50}, {60, 60, servers().andNodes(-50, -50), 50}},
		"jumps ahead of the others":        {{0, 0, servers(0, 0), 0}, {1, 101, nil, 100}, {60, 160, servers(-100, -100), 100}, {61, 61, nil, 0}},
		"jumps behind the others":          {{0, 500, servers(0, 0), 0}, {1, 261, nil, -240}, {60, 320, servers(240, 240), -240}, {61, 561, nil, 0}},
		"starts ahead":                     {{0, 0, servers(-3, -3), 3}},
		"starts behind, and is set right":  {{0, 0, servers(90, 90), -90}, {1, 91, nil, 0}},
		"stays wrong while the others die": {{0, 0, servers(90, 90), -90}, {600, 600, nobodyAnswers, -90}},
		"all are set at once":              {{0, 0, servers(0, 0), 0}, {1, 91, servers(0, 0), 90}, {3, 93, servers(0, 0), 0}},
		"another server is wrong":          {{0, 0, servers(0, -50), 0}, {1, 1, servers(0, 50), 0}},
		"most nodes are wrong":             {{0, 0, servers(0, 0).andNodes(-50, -50, -50, -50), 0}},
		"a tie after a majority":           {{0, 0, servers(0, 0), 0}, {5, 5, servers(-240), 0}},
		"a tie from the start":             {{0, 0, servers(-240), 240}, {1, 1, troubledPeer, 0}},
		"a node breaks the tie":            {{0, 0, servers(240), 0}, {5, 5, servers(240).andNodes(240), -240}},
	} {
		var w wallWatch
		for i, l := range looks {
			w.read = func() reading { return reading{l.wall * time.Second, l.steady * time.Second} }
			if l.others != nil {
				w.compare(w.read(), *l.others)
			}
			if got, want := w.lead(), l.lead*time.Second; got != want {
				t.Errorf("%s, look %d: got a lead of %s, want %s", name, i, got, want)
			}
		}
	}
}

func TestOnlyTheWrongClockIsBlamed(t *testing.T) {
	w := wallWatch{read: func() reading { return reading{} }}
	w.compare(reading{}, *servers(240, 240).andNodes(240, 240, 300))
	if got, want := w.wrongNodes(), (map[workload.NodeID]time.Duration{"n2": time.Minute}); !maps.Equal(got, want) || w.serverLead("s0") != 0 {
		t.Errorf("by a server that is behind: got the nodes %v and %s for a server, want %v and 0s", got, w.serverLead("s0"), want)
	}
	if err := w.refusal(); workload.KindOf(err) != workload.Unavailable {
		t.Errorf("a server that is behind: got %v, want a refusal", err)
	}
	w.compare(reading{}, *servers().andNodes(240, 240))
	if refusal, trouble := w.refusal(), w.trouble(); refusal != nil || trouble == nil {
		t.Errorf("a lone server that is behind: got the refusal %v and the trouble %v, want only a trouble", refusal, trouble)
	}
	w.compare(reading{}, *servers(0, -240))
	if got := w.serverLead("s1"); got != -4*time.Minute {
		t.Errorf("another server: got a lead of %s, want -4m0s", got)
	}
}

func TestACommandFromTheFutureIsRefused(t *testing.T) {
	for lead, refused := range map[time.Duration]bool{-time.Hour: false, time.Second: false, 48 * time.Hour: true} {
		command, err := state.Encode(state.Command{Wall: part.Wall().Add(lead), Server: &state.ServerAnnounced{ID: "s2"}})
		if err != nil {
			t.Fatal(err)
		}
		if err := checkStamp(command, "s2"); (err != nil) != refused {
			t.Errorf("%s ahead: got %v, want refused: %t", lead, err, refused)
		}
	}
}
