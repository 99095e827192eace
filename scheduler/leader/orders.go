package leader

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/state"
)

// Orders live in the log. An Override in etcd is on its way there, with the other documents of
// its folder or from somebody's hand: the log takes it once, and the leader removes it.

// takeOver lists the Overrides of the store that the log has not dealt with.
func takeOver(v *state.View, s config.Snapshot) (out []state.TakenOrder) {
	for _, o := range s.Orders {
		if awaited(v, o) {
			out = append(out, state.TakenOrder{Name: o.Name, Override: o.Override, Seen: o.Seen, Actor: o.Actor, Comment: o.Comment, At: o.At})
		}
	}
	return out
}

// awaited reports an Override that is new to the log, or in force since before the cluster was
// raised. Any other is an old copy.
func awaited(v *state.View, o config.PostedOrder) bool {
	_, known := v.Order(o.Name)
	_, inForce := v.Policy.Get(o.Key())
	return (o.Revision > v.Revision && !o.Unreadable) || (inForce && !known)
}

// Done lists the Overrides that may leave the store. An unreadable text stays for its author.
func Done(v *state.View, s config.Snapshot) []config.PostedOrder {
	if !v.HoldsOrders() || s.Regressed {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.Orders), func(o config.PostedOrder) bool { return o.Unreadable || awaited(v, o) })
}

// endedKept is how many orders that were taken back the log remembers at least.
const endedKept = 1000

// ForgetOrders returns the command that forgets the oldest orders that were taken back. They
// outrank older words that may still wait in the store, so the leader must have read the store
// since: seen is the log's index then.
func ForgetOrders(v *state.View, seen uint64) (state.Command, bool) {
	var ended []state.StoredOrder
	for _, o := range v.Orders {
		if o.Override == nil && o.Below == nil && o.Index <= seen {
			ended = append(ended, state.StoredOrder{Name: o.Name, Index: o.Index})
		}
	}
	if !v.HoldsOrders() || len(ended) < 2*endedKept {
		return state.Command{}, false
	}
	slices.SortStableFunc(ended, func(a, b state.StoredOrder) int { return cmp.Compare(a.Index, b.Index) })
	return state.Command{Actor: "scheduler", Stored: &state.OrdersStored{Orders: ended[:endedKept]}}, true
}
