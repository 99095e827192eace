package nodeplan

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Shares say which part of its mining a node may keep under the caps above it. They depend on what the other nodes
// do, so they can go out of date while the node's own orders stay.
type Shares []share

// SharesOf returns the shares of a node's site, hall and rack.
func (o *Outlook) SharesOf(v *state.View, id workload.NodeID) Shares {
	node := v.Nodes.At(id)
	return o.on(v).of(node).sharesOf(node)
}

func (o outlookView) sharesOf(node state.Node) (shares Shares) {
	for _, z := range o.zonesOf(node) {
		shares = append(shares, o.shares(z)...)
	}
	return shares
}

// zonesOf lists the zones whose caps a node keeps by itself.
func (o outlookView) zonesOf(node state.Node) []zone {
	zones := append(make([]zone, 0, 3), zone{site: node.Site})
	if node.Hall != "" {
		zones = append(zones, zone{site: node.Site, hall: node.Hall})
	}
	if rack, whole := o.rackOf(node); whole {
		zones = append(zones, rack)
	}
	return zones
}

// Tighter reports whether some window begins with a smaller part than earlier shares have for that time.
func (s Shares) Tighter(than Shares, now workload.Instant) bool {
	for _, next := range s {
		at := max(next.From, now)
		covers := func(old share) bool { return old.From <= at && at < old.Until && old.part <= next.part }
		if !slices.ContainsFunc(than, covers) {
			return true
		}
	}
	return false
}
