package alarms

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/notify"
	"github.com/sluice-project/sluice/workload"
)

// seatOwners gives each owner of a standing matter a desk. It clears away the desks of other owners,
// once their last letter holds no next one back.
func (o *outbox) seatOwners(standing []notify.Notice, wall workload.Instant) {
	if o.owners == nil {
		return
	}
	seated := map[string]*desk{}
	for _, d := range o.desks {
		if d.Owners {
			seated[d.id], d.matters = d, nil
		}
	}
	for _, n := range standing {
		r, has := o.owners.For(n.Owner)
		if !has {
			continue
		}
		d := seated[r.Digest()]
		if d == nil {
			d = &desk{Route: r, id: r.Digest()}
			seated[d.id], o.desks = d, append(o.desks, d)
		}
		if d.matters == nil {
			d.matters = map[string]bool{}
		}
		d.matters[n.Key] = true
	}
	o.desks = slices.DeleteFunc(o.desks, func(d *desk) bool {
		done := d.Owners && d.matters == nil && !d.busy && !within(o.Routes[d.id].Sent, d.Every, wall)
		if done {
			delete(o.Routes, d.id)
		}
		return done
	})
}

// hears reports whether a matter is of the kind that a route is told. An owner hears of their own
// jobs alone, and only while the matter stands.
func (d *desk) hears(key string, about notify.About) bool {
	if d.Owners {
		return d.matters[key]
	}
	return slices.Contains(d.About, about)
}
