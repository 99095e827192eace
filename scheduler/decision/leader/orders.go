package leader

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload/legacy"
)

// Orders live in the log. An Override in etcd is only in transit: it was applied with the other
// documents of its folder, or written by hand. The log takes it once, and the leader removes it.

// pendingOrders lists the store's Overrides that the log has not processed.
func pendingOrders(v *state.View, s config.Snapshot) (out []state.TakenOrder) {
	for _, o := range s.Orders {
		if isPending(v, o) {
			out = append(out, state.TakenOrder{Name: o.Name, Override: o.Override, Seen: o.Seen, Actor: o.Actor, Comment: o.Comment, At: o.At})
		}
	}
	return out
}

// isPending reports whether an Override is new to the log, or has been in force since before the
// cluster's version was raised. Any other is a stale copy.
func isPending(v *state.View, o config.PostedOrder) bool {
	_, known := v.Order(o.Name)
	_, inForce := v.Policy.Get(o.Key())
	return (o.Revision > v.Revision && !o.Unreadable) || (inForce && !known)
}

// ProcessedOrders lists the Overrides that may be deleted from the store. An unreadable one stays for its author.
func ProcessedOrders(v *state.View, s config.Snapshot) []config.PostedOrder {
	if !v.Has(state.FeatureOrdersInLog) || s.Regressed {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.Orders), func(o config.PostedOrder) bool { return o.Unreadable || isPending(v, o) || servesTheWayBack(v, o) })
}

// servesTheWayBack reports whether an Override stays in the store for the release from which the cluster was
// upgraded. That release reads its orders there, and its restore leaves a filled store as it is. So an order of
// the backup stays until its end, even if somebody has withdrawn it since. A later version that has taken its
// place stays while it is in force.
func servesTheWayBack(v *state.View, o config.PostedOrder) bool {
	if !v.Keeps(legacy.OrdersInEtcd) || o.Override == nil || (o.Override.Until != 0 && o.Override.Until <= v.At) {
		return false
	}
	_, inForce := v.Policy.Get(o.Key())
	return inForce || o.Revision <= v.Upgrade.Revision
}

// withdrawnKept is the minimum number of withdrawn orders that the log remembers.
const withdrawnKept = 1000

// ForgetOrders returns the command that deletes the oldest withdrawn orders. They outrank older orders
// that may still wait in the store, so the leader must have read the store after them. seen is the log
// index at that read.
func ForgetOrders(v *state.View, seen uint64) (state.Command, bool) {
	var ended []state.StoredOrder
	for _, o := range v.Orders {
		if o.Override == nil && o.Below == nil && o.Index <= seen {
			ended = append(ended, state.StoredOrder{Name: o.Name, Index: o.Index})
		}
	}
	if !v.Has(state.FeatureOrdersInLog) || len(ended) < 2*withdrawnKept {
		return state.Command{}, false
	}
	slices.SortStableFunc(ended, func(a, b state.StoredOrder) int { return cmp.Compare(a.Index, b.Index) })
	return state.Command{Actor: "scheduler", Stored: &state.OrdersStored{Orders: ended[:withdrawnKept]}}, true
}
