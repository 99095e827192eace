package api

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/test/released"
)

// TestReleasedMetrics keeps names, kinds and labels of metrics for the boards and alerts
// that ask for them. test/released/record wrote them down from a running release.
func TestReleasedMetrics(t *testing.T) {
	s := hall(t)
	_, body, _ := s.do("GET", "/metrics", identity.Viewer, "")
	released.Each(t, func(t *testing.T, r released.Release) { holdMetrics(t, string(r.Read(t, "metrics.txt")), body) })
}

func holdMetrics(t *testing.T, recorded, body string) {
	for line := range strings.Lines(recorded) {
		words := strings.Fields(line)
		name, kind, labels := words[0], words[1], words[2:]
		if !strings.Contains(body, "\n# TYPE "+name+" "+kind+"\n") {
			t.Errorf("%s is no %s any more", name, kind)
			continue
		}
		series := name
		if kind == "histogram" {
			series += "_count"
		}
		from := strings.Index(body, "\n"+series)
		if from < 0 {
			t.Errorf("%s has no series", name)
			continue
		}
		first, _, _ := strings.Cut(body[from+1:], "\n")
		for _, label := range labels {
			if !strings.Contains(first, label+`="`) {
				t.Errorf("%s has lost its label %s: %s", name, label, first)
			}
		}
	}
}
