package faultsim

import (
	"fmt"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// order parks some device by a person's word or freezes all decisions, or takes that back.
// The policy store, which is away for people here, never gets it: its next revision must
// not undo the order.
func (c *client) order() {
	w := c.w
	if w.o.Decide && w.chance(30) { // drawn plans know of no freeze
		g := state.GivenOrder{Name: freeze}
		if _, frozen := w.ordered[freeze]; !frozen {
			g.Override = &config.Override{Freeze: true, Reason: "looked into"}
		}
		c.giveOrder(g)
		return
	}
	id := pick(w, w.state.DeviceIDs())
	g := state.GivenOrder{Name: "device-" + string(id.Node()) + fmt.Sprintf("-%d", id.Slot())}
	if _, parked := w.ordered[g.Name]; !parked {
		g.Override = &config.Override{Scope: &config.Scope{Device: id}, Use: config.OverridePark, Reason: "looked at"}
	}
	c.giveOrder(g)
}

func (c *client) giveOrder(g state.GivenOrder) {
	c.ask(state.Command{Actor: "ann", Request: c.request(), Orders: &state.OrdersGiven{Orders: []state.GivenOrder{g}}})
}

// endOrders takes back what stands once faults are over. One whose fate was unknown may
// come to stand only then.
func (c *client) endOrders() {
	c.w.every(5*time.Second, func() bool {
		for _, name := range sorted(c.w.ordered) {
			c.giveOrder(state.GivenOrder{Name: name})
		}
		return true
	})
}

// checkOrders holds ruleOrders: what people ordered is in force, and what they took back
// is not, whatever revision of the store the log has taken since.
func (w *world) checkOrders(c state.Command, r state.Result) {
	w.checkFreeze(c)
	if c.Orders != nil && r.Error == "" && !r.Repeat {
		for _, g := range c.Orders.Orders {
			delete(w.ordered, g.Name)
			if g.Override != nil {
				w.ordered[g.Name] = orderedFor(g.Override)
			}
		}
		w.cover["order given"]++
	}
	if c.Orders == nil && c.Policy == nil {
		return
	}
	if c.Policy != nil && len(w.state.Orders) > 0 {
		w.cover["policy under orders"]++
	}
	standing := 0
	for d := range w.state.Policy.OfKind(config.KindOverride) {
		standing++
		if w.ordered[d.Name] != orderedFor(d.Override) {
			w.fail(ruleOrders, "Override/%s is in force and was taken back", d.Name)
		}
	}
	if standing != len(w.ordered) {
		w.fail(ruleOrders, "%d of %d orders are in force", standing, len(w.ordered))
	}
}

// orderedDevices is what people have ordered to rest, by the name of the order. A freeze
// names no device.
type orderedDevices map[string]workload.DeviceID

func orderedFor(o *config.Override) workload.DeviceID {
	if o.Scope == nil {
		return ""
	}
	return o.Scope.Device
}

// freeze is the order by which nothing changes but what is owed.
const freeze = "halt"

// checkFreeze holds ruleFrozen against plans that were made once a freeze was in force.
func (w *world) checkFreeze(c state.Command) {
	_, is := w.ordered[freeze]
	switch {
	case !is:
		w.frozen = 0
	case w.frozen == 0:
		w.frozen = w.state.Index
	}
	if c.Plan == nil || w.frozen == 0 || c.Plan.Basis < w.frozen {
		return
	}
	w.cover["stopped in a freeze"]++
	if len(c.Plan.Starts) > 0 {
		w.fail(ruleFrozen, "job %d is started", c.Plan.Starts[0].Job)
	}
	for _, m := range c.Plan.Moves {
		if m.Use.Kind != workload.Parked {
			w.fail(ruleFrozen, "%s is moved to %s", m.Device, m.Use)
		}
	}
}
