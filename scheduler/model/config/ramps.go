package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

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

// Ramp limits how fast the draw of a site, hall or transformer may rise.
type Ramp struct {
	Name  string            // Name is a label such as "hall tank".
	Limit int64             // Limit is in watts per minute at the meter.
	Hall  workload.HallName // Hall is set only for a hall's ramp.
	feeds []string
}

// Whole reports whether the ramp applies to the whole site.
func (r Ramp) Whole() bool { return r.feeds == nil }

// Covers reports whether the ramp holds for a rack of its site.
func (r Ramp) Covers(hall workload.HallName, rack workload.RackName) bool {
	return r.Whole() || slices.Contains(r.feeds, string(hall)) || slices.Contains(r.feeds, string(hall)+"/"+string(rack))
}

// AsRamp returns the transformer's ramp, whose limit may be 0.
func (t *Transformer) AsRamp() Ramp {
	return Ramp{"transformer " + t.Name, t.Ramp, "", append([]string{}, t.Feeds...)}
}

// Transformer returns the site's transformer of a name, or nil.
func (s *Site) Transformer(name string) *Transformer {
	if s == nil {
		return nil
	}
	if i := slices.IndexFunc(s.Power.Transformers, func(t Transformer) bool { return t.Name == name }); i >= 0 {
		return &s.Power.Transformers[i]
	}
	return nil
}

// HasTransformerWithoutRamp reports a transformer that servers before version 12 refuse.
func (s *Set) HasTransformerWithoutRamp() bool {
	for d := range s.OfKind(KindSite) {
		if d.Site != nil && slices.ContainsFunc(d.Site.Power.Transformers, func(t Transformer) bool { return t.Ramp == 0 }) {
			return true
		}
	}
	return false
}

// Ramps lists the ramps of the named site, its own first. A site without a document has none.
func (s *Site) Ramps(name workload.SiteName) (out []Ramp) {
	if s == nil {
		return nil
	}
	if s.Power.Ramp > 0 {
		out = append(out, Ramp{"site " + string(name), s.Power.Ramp, "", nil})
	}
	for _, t := range s.Power.Transformers {
		if t.Ramp > 0 {
			out = append(out, t.AsRamp())
		}
	}
	for _, h := range s.Power.Halls {
		if h.Ramp > 0 {
			out = append(out, Ramp{"hall " + string(h.Name), h.Ramp, h.Name, []string{string(h.Name)}})
		}
	}
	return out
}
