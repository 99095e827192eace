package change

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

func TestAnOrderForARackWaitsForTheRaise(t *testing.T) {
	order := config.Document{Kind: config.KindOverride, Name: "pdu",
		Override: &config.Override{Scope: &config.Scope{Site: "s", Hall: "h", Rack: "r"}, Use: config.OverridePark, Reason: "r"}}
	for _, version := range []int{state.Version11, state.Version12} {
		s := state.New()
		s.Schema = version
		err := Change{After: config.NewSet(order)}.CheckVersion(s.View())
		if got, want := err != nil, version < state.Version12; got != want {
			t.Errorf("at version %d: got %v, want refused = %v", version, err, want)
		}
	}
}

func TestAnOrderThatMatchesNoDeviceIsTakenWithANote(t *testing.T) {
	c, err := Parse(state.New().View(), "", "{kind: Override, name: early, scope: {node: n9}, use: park, reason: r}", nil)
	want := []string{"Override/early matches no device: the fleet has no node n9"}
	if err != nil || !slices.Equal(c.Notes, want) {
		t.Errorf("got %q, %v; want %q", c.Notes, err, want)
	}
}
