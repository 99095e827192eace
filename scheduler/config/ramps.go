package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Supplies reports whether a transformer feeds a place.
func (t Transformer) Supplies(hall workload.HallName, rack workload.RackName) bool {
	return slices.Contains(t.Feeds, string(hall)) || slices.Contains(t.Feeds, string(hall)+"/"+string(rack))
}

func (s *Site) checkTransformers(bad report) {
	for i, t := range s.Power.Transformers {
		at := fmt.Sprintf("power.transformers[%d]", i)
		if slices.ContainsFunc(s.Power.Transformers[:i], func(o Transformer) bool { return o.Name == t.Name }) {
			bad(at+".name", "a second transformer named %q", t.Name)
		}
		for j, place := range t.Feeds {
			name, rack, racked := strings.Cut(place, "/")
			switch hall := s.Hall(workload.HallName(name)); {
			case hall == nil:
				bad(fmt.Sprintf("%s.feeds[%d]", at, j), "the site has no hall named %q", name)
			case racked && !slices.ContainsFunc(hall.Racks, func(r Rack) bool { return string(r.Name) == rack }):
				bad(fmt.Sprintf("%s.feeds[%d]", at, j), "hall %q lists no rack named %q", name, rack)
			}
		}
	}
}
