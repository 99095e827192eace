package proof

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// An OpenADR event is one call, however many orders carry it out. Sluice may read an event, or a change of it, after
// its time has begun. The follower then writes edges into the past, and EventCall lets them replace the earlier ones.

// event holds the orders of one OpenADR event, as one edition of the policy has them.
type event struct {
	Subject
	orders   []config.Document
	modified workload.Instant // The VTN wrote the newest order's version then, or 0 if it does not say.
	response int64            // It is the contract's response time in ms.
	last     Edge             // It is the newest edge on record.
}

// eventOf returns the subject of the event that an Override is a step of.
func eventOf(d config.Document) (Subject, bool) {
	o := d.Override
	if o == nil || o.Event == nil || o.Power == nil || o.Scope == nil || o.Scope.Site == "" || *o.Scope != (config.Scope{Site: o.Scope.Site, Hall: o.Scope.Hall}) {
		return Subject{}, false
	}
	return Subject{Place: state.Place{Site: o.Scope.Site, Hall: o.Scope.Hall}, Kind: Called,
		Document: config.Key{Kind: config.KindOverride, Name: o.Event.Name()}, Event: o.Event.ID}, true
}

// eventsOf lists the events of a policy, in its order.
func eventsOf(set *config.Set) []*event {
	var out []*event
	known := map[Subject]*event{}
	for d := range set.OfKind(config.KindOverride) {
		subject, is := eventOf(d)
		if !is || set.Site(subject.Site) == nil {
			continue
		}
		e := known[subject]
		if e == nil {
			e = &event{Subject: subject, response: d.Override.Power.ResponseTime.Milliseconds(), last: Edge{Ends: true}}
			if s, there := set.Get(config.Key{Kind: config.KindSignal, Name: d.Override.Event.Signal}); there && s.Signal.OpenADR != nil {
				e.response = cmp.Or(e.response, s.Signal.OpenADR.ResponseTime.Milliseconds())
			}
			known[subject], out = e, append(out, e)
		}
		e.orders, e.modified = append(e.orders, d), max(e.modified, d.Override.Event.Modified)
	}
	return out
}

// begins returns when an order of an event begins to oblige. No event obliges before it exists.
func begins(o *config.Override) workload.Instant { return max(o.From, o.Event.Created) }

// firstBeginning returns when the earliest of the event's orders begins to oblige.
func (e *event) firstBeginning() workload.Instant {
	first := begins(e.orders[0].Override)
	for _, d := range e.orders {
		first = min(first, begins(d.Override))
	}
	return first
}

// orderAt returns the order that obliges at an instant. If there is none, paused says that the instant lies between
// two steps. An order of an older version counts only if it ended before the change: the leader withdraws the
// others in its next command.
func (e *event) orderAt(at workload.Instant) (found config.Document, paused bool) {
	var earlier, later bool
	for _, d := range e.orders {
		o := d.Override
		switch {
		case o.Event.Modified < e.modified && (o.Until == 0 || o.Until > e.modified):
		case o.Until != 0 && o.Until <= begins(o):
		case at < begins(o):
			later = true
		case !o.ActiveAt(at):
			earlier = true
		case found.Override == nil || overrules(o, found.Override):
			found = d
		}
	}
	return found, earlier && later
}

// overrules reports whether an order is of a newer version than another, or of the same version and lower.
func overrules(o, other *config.Override) bool {
	return cmp.Or(cmp.Compare(other.Event.Modified, o.Event.Modified), cmp.Compare(o.Power.To, other.Power.To)) < 0
}

// instants lists the instants from one and before another at which the event's terms may change, in order.
func (e *event) instants(from, until workload.Instant) []workload.Instant {
	all := []workload.Instant{e.modified}
	for _, d := range e.orders {
		all = append(all, begins(d.Override), d.Override.Until)
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(at workload.Instant) bool { return at == 0 || at < from || at >= until })
}

// adoptEvents replaces the follower's events by those of its policy. Unless it resumes at a state, it writes the past
// of events that are new or changed.
func (f *Follower) adoptEvents(at workload.Instant, resumes bool) {
	before := map[Subject]*event{}
	for _, e := range f.events {
		before[e.Subject] = e
	}
	all := eventsOf(f.policy)
	for _, e := range all {
		old := before[e.Subject]
		delete(before, e.Subject)
		switch {
		case resumes:
		case old == nil:
			f.writePast(e, e.firstBeginning(), at)
		case e.modified > old.modified:
			e.last = old.last
			f.writePast(e, e.modified, at)
		default:
			e.last = old.last
		}
	}
	for _, e := range f.events {
		if before[e.Subject] != nil && (!e.last.Ends || e.last.Pause) {
			f.edges = append(f.edges, Edge{Subject: e.Subject, At: at, Ends: true})
		}
	}
	f.events = all
}

// writePast writes the edges of an event from an instant up to the one at which Sluice learned of them.
func (f *Follower) writePast(e *event, from, learned workload.Instant) {
	for _, at := range e.instants(from, learned) {
		e.last = f.eventEdge(e, at, learned, false)
		f.edges = append(f.edges, e.last)
	}
}

// findEventEdges writes an edge for each event whose terms change at an instant.
func (f *Follower) findEventEdges(at workload.Instant, foreseen bool) {
	for _, e := range f.events {
		if edge := f.eventEdge(e, at, at, foreseen); !edge.repeats(e.last) || edge.Pause != e.last.Pause {
			e.last, f.edges = edge, append(f.edges, edge)
		}
	}
}

// eventEdge returns an event's terms from an instant on.
func (f *Follower) eventEdge(e *event, at, learned workload.Instant, foreseen bool) Edge {
	d, paused := e.orderAt(at)
	edge := Edge{Subject: e.Subject, At: at, Ends: true, Pause: paused}
	if o := d.Override; o != nil {
		edge = f.edge(Obligation{e.Subject, Terms{Watts: o.Power.To, Response: e.response}, d}, at, learned, foreseen)
		edge.Order = d.Name
		issued := o.Event.Created
		if o.Event.Modified <= at {
			issued = max(issued, o.Event.Modified)
		}
		switch {
		case issued != 0 && e.response > 0:
			edge.Due = max(at, issued+workload.Instant(e.response))
		case issued != 0:
			edge.Due = edge.dueWithoutResponseTime(issued.Add(planner.StopMargin) <= at)
		case foreseen:
			edge.Due = at
		}
	}
	if learned > at {
		edge.Learned, edge.Modified = learned, min(e.modified, learned)
	}
	return edge
}

// repeats reports whether an edge of an event demands the same as another.
func (e Edge) repeats(other Edge) bool { return e.Ends == other.Ends && e.Terms == other.Terms }

// EventCall joins the edges of one event, in the order of the log. It has no steps if the event never obliged.
func EventCall(edges []Edge) Call {
	var steps []Edge
	replaced := map[workload.Instant]Edge{}
	for _, e := range edges {
		if e.At < e.Modified && e.Learned != edges[0].Learned {
			continue // An event that is read once more does not change the time before its own last change.
		}
		for len(steps) > 0 && steps[len(steps)-1].At >= e.At {
			last := steps[len(steps)-1]
			replaced[last.At], steps = last, steps[:len(steps)-1]
		}
		if old, there := replaced[e.At]; there && !e.Ends && e.repeats(old) {
			e = old // Sluice knew these terms earlier.
		}
		switch n := len(steps); {
		case n == 0 && e.Ends:
		case n > 0 && e.repeats(steps[n-1]):
			steps[n-1].Pause = e.Pause
		default:
			steps = append(steps, e)
		}
	}
	if n := len(steps); n > 0 && steps[n-1].Ends && !steps[n-1].Pause {
		return Call{Steps: steps[:n-1], Until: steps[n-1].At}
	}
	return Call{Steps: steps}
}
