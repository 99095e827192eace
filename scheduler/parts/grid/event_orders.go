package grid

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/scheduler/connect/openadr"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// maxOrders bounds the orders of one signal that are not over. Later limits become orders as earlier
	// ones end.
	maxOrders = 200
	// maxPastOrders bounds those that are over. They bound nothing, and serve the proofs.
	maxPastOrders = 600
)

// eventPlanner works out which orders a Signal's events need.
//
// The orders carry the contract's times, even if Sluice learns of them late. Once it knows an event, only
// a change by the VTN rewrites the past, and only back to the time of that change. For example, an event
// that a cancelled one had outranked begins at the cancellation.
type eventPlanner struct {
	name   string
	signal *config.Signal
	// idle has the time of modification of each event that needed no order at the last poll.
	idle map[string]workload.Instant
}

// eventPlan holds the orders of a Signal by name. All its other orders are to be withdrawn.
type eventPlan struct {
	want    map[string]*config.Override
	stay    map[string]bool
	notices []openadr.Notice
}

// orderedEvent is what the log has of one event.
type orderedEvent struct {
	standing  []state.Order
	withdrawn bool // An earlier order was withdrawn.
}

func isOver(until, now workload.Instant) bool { return until != 0 && until <= now }

// orderPrefix begins the names of an event's orders. An order's start ends its name.
func (p *eventPlanner) orderPrefix(event string) string {
	return (&config.Event{Signal: p.name, ID: event}).Name() + "-"
}

// plan compares the log's orders with the events. Unless withEvents is set, the cluster's version lacks
// Override.Event, and with it any use for orders that are over.
func (p *eventPlanner) plan(orders []state.Order, events []openadr.Event, now workload.Instant, withEvents bool) eventPlan {
	limits, notices := openadr.Limits(events, p.signal.OpenADR, now)
	out := eventPlan{want: map[string]*config.Override{}, stay: map[string]bool{}, notices: notices}
	ordered, limitsOf := p.byEvent(orders), map[string][]openadr.Limit{}
	for _, l := range limits {
		limitsOf[l.Event] = append(limitsOf[l.Event], l)
	}
	unreadable := map[string]bool{}
	for _, n := range notices {
		unreadable[n.Event] = n.Unreadable
		for _, o := range ordered[p.orderPrefix(n.Event)].standing {
			if n.Unreadable && !isOver(o.Override.Until, now) {
				out.stay[o.Name] = true
			}
		}
	}

	var coming, late []openadr.Limit
	var past []state.Order
	idle := map[string]workload.Instant{}
	for i := range events {
		id, modified := events[i].ID, events[i].ModifiedAt()
		known := ordered[p.orderPrefix(id)]
		settled := p.settled(id, modified, known, now, withEvents)
		unsettled := after(settled, limitsOf[id], known.standing)
		if len(unsettled) == 0 {
			if !unreadable[id] {
				idle[id] = modified
				markEnd(out.want, known.standing, settled, now)
			}
			continue
		}
		for _, l := range unsettled {
			if isOver(l.Until, now) {
				late = append(late, l)
			} else {
				coming = append(coming, l)
			}
		}
		for _, o := range known.standing {
			if isOver(o.Override.Until, settled) && !isOver(o.Override.Until, now-openadr.Horizon) {
				past = append(past, o)
			}
		}
	}
	p.idle = idle

	byStart := func(a, b openadr.Limit) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.Event, b.Event))
	}
	slices.SortFunc(coming, byStart)
	wanted := coming[:min(len(coming), maxOrders)]
	if withEvents {
		slices.SortFunc(late, byStart)
		wanted = append(wanted, late[max(len(late)-maxPastOrders, 0):]...)
		slices.SortStableFunc(past, func(a, b state.Order) int { return cmp.Compare(b.Override.Until, a.Override.Until) })
		for _, o := range past[:min(len(past), maxPastOrders)] {
			out.stay[o.Name] = true
		}
	}
	for _, l := range wanted {
		o := capOrder(p.signal, l.Watts, l.Why)
		o.From, o.Until = l.From, l.Until
		if withEvents {
			l.Whole.Signal = p.name
			o.Event = &l.Whole
		}
		out.want[p.orderPrefix(l.Event)+strconv.FormatInt(int64(l.From), 36)] = o
	}
	return out
}

// markEnd tells the proof of a change that was read late and leaves no limit. Each order that held after the change
// becomes one that ends with it. A mere withdrawal would end the proof only now.
func markEnd(want map[string]*config.Override, standing []state.Order, changed, now workload.Instant) {
	for _, o := range standing {
		if changed < now && o.Override.From < now && !isOver(o.Override.Until, changed) {
			ended, event := *o.Override, *o.Override.Event
			event.Modified = changed
			ended.From, ended.Until, ended.Event = min(ended.From, changed-1), changed, &event
			want[o.Name] = &ended
		}
	}
}

// byEvent groups the Signal's orders by the prefix of their names.
func (p *eventPlanner) byEvent(orders []state.Order) map[string]orderedEvent {
	events := map[string]orderedEvent{}
	for _, o := range orders {
		if o.Actor != config.SignalActor+p.name {
			continue
		}
		prefix := o.Name[:strings.LastIndex(o.Name, "-")+1]
		e := events[prefix]
		if o.Override == nil {
			e.withdrawn = true
		} else {
			e.standing = append(e.standing, o)
		}
		events[prefix] = e
	}
	return events
}

// settled returns the instant up to which an event's orders stay as they were given. It is 0 for a new event.
func (p *eventPlanner) settled(id string, modified workload.Instant, known orderedEvent, now workload.Instant, withEvents bool) workload.Instant {
	version, seen := p.idle[id]
	for _, o := range known.standing {
		if o.Override.Event == nil || !withEvents {
			return now
		}
		version, seen = max(version, o.Override.Event.Modified), true
	}
	switch {
	case seen && modified > version:
		return min(modified, now)
	case seen || known.withdrawn:
		return now
	}
	return 0
}

// after returns an event's limits from an instant on. If an order held at that instant, they begin with
// it, so that the order keeps its name.
func after(settled workload.Instant, limits []openadr.Limit, standing []state.Order) (out []openadr.Limit) {
	start := settled
	for _, o := range standing {
		if o.Override.From <= settled && !isOver(o.Override.Until, settled) {
			start = o.Override.From
		}
	}
	for _, l := range limits {
		if !isOver(l.Until, start) {
			l.From = max(l.From, start)
			out = append(out, l)
		}
	}
	return out
}
