package whatif

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyAChangeThatEndsHasATotal(t *testing.T) {
	const aiTarget = "kind: Target\nname: ai\nmeasure: devices\nof: owned\nuse: training\n"
	now := workload.InstantOf(time.Date(2026, 1, 15, 12, 31, 0, 0, time.UTC))
	site, err := config.Parse("site.yaml", []byte("{kind: Site, name: north, zone: UTC, power: {cap: 1MW}}"))
	if err != nil {
		t.Fatal(err)
	}
	s := state.New()
	s.Apply(1, state.Command{At: now, Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	s.Apply(2, state.Command{At: now, Policy: &state.PolicyChanged{Revision: 1, Documents: config.NewSet(site...)}})
	const ban = "kind: Calendar\nname: ban\nforbids: [mine]\nwindow: {hours: \"13:00-15:00\"}\n"
	for documents, ends := range map[string]string{
		ban:                             "",
		ban + "until: 2026-01-17":       "2026-01-17T15:00:00Z",
		ban + "dates: [\"2026-01-20\"]": "2026-01-20T15:00:00Z",
		ban + "until: 2026-01-17\n---\n" + aiTarget + "min: 10%": "",
		aiTarget + "min: 10%\nuntil: 2026-01-16":                 "2026-01-17T00:00:00Z",
	} {
		c, err := change.Parse(s.View(), "test.yaml", documents, nil)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if term, ok := effectPeriodOf(s.Policy, c, now); ok {
			got = term.ends.Time().UTC().Format(time.RFC3339)
		}
		if got != ends {
			t.Errorf("%s\nends at %q, want %q", documents, got, ends)
		}
	}
}
