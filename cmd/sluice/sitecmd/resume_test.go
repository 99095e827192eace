package sitecmd

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

func TestResumeEndsOnlyThePresentCallsOfItsPlace(t *testing.T) {
	site := config.Scope{Site: "north"}
	call := func(name string, scope config.Scope, from workload.Instant) config.Document {
		return config.Document{Kind: config.KindOverride, Name: name, Override: &config.Override{Scope: &scope, Power: &config.PowerTo{To: 1}, From: from}}
	}
	docs := []config.Document{call("curtail-north-evening", site, 5), call("curtail-north-tomorrow", site, 50),
		call("curtail-north-tank", config.Scope{Site: "north", Hall: "tank"}, 0), call(config.SignalOrder("grid"), site, 0)}
	for now, want := range map[workload.Instant]string{1: "curtail-north", 10: "curtail-north-evening"} {
		if got := curtailmentsToEnd(docs, site, now); !slices.Equal(got, []string{want}) {
			t.Errorf("at %d: got %q, want %s", now, got, want)
		}
	}
}
