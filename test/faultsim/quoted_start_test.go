package faultsim

import (
	"testing"
	"time"
)

// The leader starts a new job that fits for any gain, while a round keeps its plan if the gain is small beside the fleet.
func TestAQuoteForeseesTheStartOfAJobThatBarelyPays(t *testing.T) {
	s := newScenario(t, 1)
	s.write(realMiners)
	north := s.north("halls: [{name: east, cap: 596W}, {name: west}]")
	thirsty := g2
	thirsty.modes = map[string]mode{"kheavyhash": {1.9e9, 380}}
	s.addNode("n1", north, "west", a1.times(4)...)
	s.addNode("n2", north, "east", g1.times(3)...)
	s.addNode("n3", north, "east", a1.times(2)...)
	s.addNode("n4", north, "east", thirsty)
	s.start()
	s.playFor(12 * time.Minute)

	spec := trainingJob(1, 32_000)
	spec.Name, spec.Limits.Time = endlessPrefix+spec.Name, quotedTime
	spec.Value.Currency, spec.Value.Deadline = "USD", s.wall().Add(30*time.Minute)
	quote, _ := s.quote(spec)
	s.submit(spec)
	s.playFor(atOnce)
	if got := s.gpusOf("default"); got != 1 || quote.GetWaits() != "" {
		t.Errorf("got %d GPUs in jobs after the quoted wait %q, want 1 and no wait", got, quote.GetWaits())
	}
}
