package policy

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

// The release that restores a backup reads its orders from the store.
func TestTheStoreKeepsOrdersForTheWayBack(t *testing.T) {
	const site = "kind: Site\nname: north\nzone: UTC\npower: {cap: 1MW}\n---\n"
	const call = "kind: Override\nname: x\nscope: {site: north}\npower: {to: 5kW}\nuntil: 2030-01-01T00:00:00Z\nreason: call\n"
	raised := func(version int) *homes {
		h := newHomes(t, version)
		h.folder(site + call)
		h.read()
		h.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion, Keep: true}})
		h.expect("call", 1)
		return h
	}
	for _, version := range []int{state.Version4, state.Version10} {
		h := raised(version)
		h.order("")
		h.expect("", 1)
		h.folder(call) // The same text again is a new order.
		h.expect("call", 1)
		h.order("")
		h.expect("", 0)

		h = raised(version)
		h.order("")
		// The copy neither holds its site back, nor counts as a fault without it.
		h.folder("kind: Tenant\nname: b\n", config.Key{Kind: config.KindSite, Name: "north"})
		h.expect("", 1)
		h.says("ok")
		h.folder("kind: Cluster\nname: default\nretire: [orders-in-etcd]\n")
		h.expect("", 0)
	}

	h := raised(state.Version10)
	d, _ := h.state.Policy.Get(x)
	h.must(state.Command{At: d.Override.Until, Wall: d.Override.Until, Quotes: &state.QuotesObserved{}})
	h.expect("call", 0)
}
