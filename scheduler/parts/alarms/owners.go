package alarms

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/connect/notify"
	"github.com/sluice-project/sluice/workload"
)

// syncOwners gives a receiver to each owner of an active alert. It removes the receivers of other
// owners once their last message no longer delays a next one.
func (o *outbox) syncOwners(standing []notify.Notice, wall workload.Instant) {
	if o.owners == nil {
		return
	}
	seated := map[string]*receiver{}
	for _, d := range o.receivers {
		if d.Owners {
			seated[d.id], d.alerts = d, nil
		}
	}
	for _, n := range standing {
		r, has := o.owners.For(n.Owner)
		if !has {
			continue
		}
		d := seated[r.Digest()]
		if d == nil {
			d = &receiver{Route: r, id: r.Digest()}
			seated[d.id], o.receivers = d, append(o.receivers, d)
		}
		if d.alerts == nil {
			d.alerts = map[string]bool{}
		}
		d.alerts[n.Key] = true
	}
	o.receivers = slices.DeleteFunc(o.receivers, func(d *receiver) bool {
		done := d.Owners && d.alerts == nil && !d.busy && !within(o.Routes[d.id].Sent, d.Every, wall)
		if done {
			delete(o.Routes, d.id)
		}
		return done
	})
}

// subscribes reports whether a route receives an alert. An owner receives only the alerts of their own jobs,
// and only while those are active.
func (d *receiver) subscribes(key string, about notify.Category) bool {
	if d.Owners {
		return d.alerts[key]
	}
	return slices.Contains(d.About, about) || (slices.Contains(d.About, notify.Warning) && gradedByLoss(key))
}
