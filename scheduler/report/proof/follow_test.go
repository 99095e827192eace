package proof

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

// stateAtNoon has plainSite and some other documents.
func stateAtNoon(t *testing.T, documents ...string) *state.State {
	s := state.New()
	s.At, s.Policy, s.Book = noon, policyOf(t, append(documents, plainSite)...), ledger.New(noon)
	return s
}

// timesOf tells edges in seconds after noon.
func timesOf(edges []Edge) string {
	var words []string
	for _, e := range edges {
		word := "from"
		if e.Pause {
			word = "pause"
		} else if e.Ends {
			word = "end"
		}
		words = append(words, fmt.Sprintf("%s %d", word, (e.At-noon)/1000))
	}
	return strings.Join(words, ", ")
}

func callFrom(seconds int, reason string) string {
	return fmt.Sprintf("{kind: Override, name: call, power: {to: 1kW}, from: %q, reason: %s}", stamp(seconds), reason)
}

func TestAFollowerResumesAtItsStateAndPassesOnSpans(t *testing.T) {
	s := stateAtNoon(t, order(1, -60, 600, -90, -90), callFrom(60, "grid"))
	s.Orders = []state.Order{{Name: "call", Actor: "ann"}}
	f := Follow(s)
	first := f.Applied(s, state.Command{})[0].Edges
	expect.Equal(t, "the event in force", timesOf(first), "from 0")
	expect.Equal(t, "its order", first[0].Source().Name, "step--60")
	expect.Equal(t, "its lead", first[0].Lead, 0)
	expect.Equal(t, "a command without news", f.Applied(s, state.Command{}), nil)
	s.Index = 7
	spans := drew(1, 2)
	expect.Equal(t, "a measurement", f.Applied(s, state.Command{Metered: &state.PowerMetered{Spans: spans}}), []Entry{{Index: 7, Spans: spans}})
	s.Index, s.At = 8, afterNoon(60)
	call := f.Applied(s, state.Command{})[0].Edges[0]
	expect.Equal(t, "the call's origin", []any{call.Index, call.Actor, call.Reason}, []any{uint64(7), "ann", "grid"})
	expect.Equal(t, "the call's lead", call.Lead, planner.LongestLead(s.Policy.Cluster()).Milliseconds())
}

func TestACallWithAStrikeFollowsEachNewPrice(t *testing.T) {
	s := stateAtNoon(t, "{kind: Calendar, name: c, site: north, reduce: {to: 1kW}, strike: {low: 1 USD/kWh, high: 9 USD/kWh}}")
	f := Follow(s) // An unknown price allows the call.
	var edges []Edge
	for i, price := range []int64{999_999, 1_000_000, 9_000_000, 9_000_001} {
		s.At = afterNoon(i + 1)
		s.Book.SetEnergy("north", []ledger.Step{{MicroPerKWh: price, Known: true}})
		for _, e := range f.Applied(s, state.Command{Quotes: &state.QuotesObserved{}}) {
			edges = append(edges, e.Edges...)
		}
	}
	expect.Equal(t, "edges", timesOf(edges), "from 0, end 1, from 2, end 4")
}
