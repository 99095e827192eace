package proof

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Edge says that an obligation has these terms from an instant on, or that it ends.
type Edge struct {
	Subject
	Terms
	At   workload.Instant `json:"at"`
	Ends bool             `json:"ends,omitempty"`
	// Pause says that an event which ends here has a later step.
	Pause bool `json:"pause,omitempty"`
	// Learned is when the terms reached the log, if that was after At. Modified is then the last change of their event.
	Learned  workload.Instant `json:"learned,omitempty"`
	Modified workload.Instant `json:"modified,omitempty"`
	// Due is when the draw must be within a call's bound, or 0 if the contract does not say.
	Due workload.Instant `json:"due,omitempty"`
	// Lead is how many ms earlier the planner may have begun to lower the draw. It is 0 for an unforeseen call.
	Lead int64 `json:"lead,omitempty"`
	// Order names the Override behind a step of an event.
	Order string `json:"order,omitempty"`
	// Index is an entry of the log after which the document read as Text.
	Index  uint64 `json:"index,omitempty"`
	Text   string `json:"text,omitempty"`
	Actor  string `json:"actor,omitempty"` // It is the person who gave the order.
	Reason string `json:"reason,omitempty"`
	Zone   string `json:"zone,omitempty"` // It is the site's time zone.
}

// Source returns the document that sets the terms.
func (e Edge) Source() config.Key {
	return config.Key{Kind: e.Document.Kind, Name: cmp.Or(e.Order, e.Document.Name)}
}

// Entry is what one entry of the log adds to the record.
type Entry struct {
	Index uint64
	Edges []Edge
	Spans []state.Span
}

// Follower finds the edges of obligations as the log is applied. An edge has the time that its calendar
// or order gives it, even between two entries, while no server ran, or before Sluice knew of it.
type Follower struct {
	policy *config.Set // It is the policy as written, in each contract's currency.
	orders []state.Order
	energy map[workload.SiteName]ledger.Energy // It is set only if a calendar depends on prices.
	index  uint64

	events []*event
	holds  []Obligation     // The orders of events are left out.
	next   workload.Instant // Before then, only a log entry can change an obligation.
	ahead  map[calendarAt]workload.Instant
	edges  []Edge
}

type calendarAt struct {
	calendar *config.Calendar
	zone     string
}

const day = 24 * workload.HourMillis

// Follow returns a follower that starts at a state. Its first entry repeats the obligations in force,
// for a record that lacks the earlier time.
func Follow(s *state.State) *Follower {
	f := &Follower{policy: config.NewSet()}
	if s.At > 0 {
		f.adopt(s, true)
	}
	return f
}

// Applied is called after each command, with the state that it led to. It returns one entry, or none.
func (f *Follower) Applied(s *state.State, c state.Command) []Entry {
	for f.next != 0 && f.next <= s.At {
		f.findEdges(f.next, true)
	}
	if s.At > 0 && (s.Policy != f.policy || (f.energy != nil && c.Quotes != nil)) {
		f.adopt(s, false)
	}
	f.index = s.Index
	e := Entry{Index: s.Index, Edges: f.edges}
	f.edges = nil
	if c.Metered != nil {
		e.Spans = c.Metered.Spans
	}
	if len(e.Edges)+len(e.Spans) == 0 {
		return nil
	}
	return []Entry{e}
}

// adopt adopts a state's policy and prices from its instant on. If the follower resumes at that state, the
// past is on record already.
func (f *Follower) adopt(s *state.State, resumes bool) {
	before := f.policy
	f.policy, f.orders, f.index, f.energy = s.Policy, s.Orders, s.Index, nil
	for d := range f.policy.OfKind(config.KindCalendar) {
		if d.Calendar.Strike != nil && f.energy == nil && s.Book != nil {
			f.energy = map[workload.SiteName]ledger.Energy{}
			for site, e := range s.Book.Energy { // The loop fills a map, so order does not matter.
				f.energy[site] = ledger.Energy{Now: e.Now, Ahead: slices.Clone(e.Ahead)}
			}
		}
	}
	if !resumes {
		f.writeLateCalls(before, s.At)
	}
	f.adoptEvents(s.At, resumes)
	f.findEdges(s.At, false)
}

func (f *Follower) pricesAt(at workload.Instant) Prices {
	return func(site workload.SiteName) *int64 {
		step := f.energy[site].Now
		for _, s := range f.energy[site].Ahead {
			if s.At <= at {
				step = s
			}
		}
		if !step.Known {
			return nil
		}
		return &step.MicroPerKWh
	}
}

// findEdges writes the edges of an instant. They are foreseen if time alone brings them about.
func (f *Follower) findEdges(at workload.Instant, foreseen bool) {
	now := slices.DeleteFunc(InForce(f.policy, at, f.pricesAt(at)), func(o Obligation) bool {
		_, ofEvent := eventOf(o.doc)
		return ofEvent || o.Kind == Standby
	})
	is, was := bySubject(now), bySubject(f.holds)
	for _, o := range f.holds {
		if goesOn := is[o.Subject]; goesOn == nil || goesOn.Period != o.Period {
			f.edges = append(f.edges, Edge{Subject: o.Subject, At: at, Ends: true})
		}
	}
	for _, o := range now {
		if old := was[o.Subject]; old == nil || old.Terms != o.Terms || (old.doc.Body() != o.doc.Body() && !old.doc.Equal(o.doc)) {
			f.edges = append(f.edges, f.edge(o, at, at, foreseen))
		}
	}
	f.findEventEdges(at, foreseen)
	f.holds, f.next = now, f.nextEdge(at)
}

func bySubject(all []Obligation) map[Subject]*Obligation {
	out := make(map[Subject]*Obligation, len(all))
	for i := range all {
		out[all[i].Subject] = &all[i]
	}
	return out
}

// edge returns the edge at which terms begin. Sluice learned of them at or after that instant, or foresaw them.
func (f *Follower) edge(o Obligation, at, learned workload.Instant, foreseen bool) Edge {
	e := Edge{Subject: o.Subject, Terms: o.Terms, At: at, Index: f.index, Text: string(config.Render(o.doc)), Zone: f.policy.Site(o.Site).Zone}
	if learned > at {
		e.Learned = learned
	}
	if o.Kind == Called && foreseen {
		e.Lead = planner.LongestLead(f.policy.Cluster()).Milliseconds()
	}
	switch {
	case o.Kind == Called && o.Response > 0:
		e.Due = at + workload.Instant(o.Response)
	case o.Kind == Called:
		e.Due = e.dueWithoutResponseTime(foreseen)
	}
	switch {
	case o.doc.Calendar != nil:
		e.Reason = o.doc.Calendar.Reference
	case o.doc.Override != nil:
		e.Reason = o.doc.Override.Reason
		if i := slices.IndexFunc(f.orders, func(given state.Order) bool { return given.Name == o.doc.Name }); i >= 0 {
			e.Actor = f.orders[i].Actor
		}
	}
	return e
}

// nextEdge returns the first later instant at which time alone may change an obligation.
func (f *Follower) nextEdge(at workload.Instant) workload.Instant {
	next, ahead := at+day, map[calendarAt]workload.Instant{}
	soon := func(edge workload.Instant) {
		if edge > at {
			next = min(next, edge)
		}
	}
	for site := range f.policy.OfKind(config.KindSite) {
		name, zone := workload.SiteName(site.Name), site.Site.Location()
		_, midnight := config.PeriodOf("day", at, zone)
		soon(midnight)
		for _, s := range f.energy[name].Ahead {
			soon(s.At)
		}
		for d := range f.policy.OfKind(config.KindCalendar) {
			if !d.Calendar.Applies(name, site.Site) {
				continue
			}
			key := calendarAt{d.Calendar, site.Site.Zone}
			edge := f.ahead[key] // It is cached, because the search may cover a year.
			if edge <= at {
				var more bool
				if edge, more = d.Calendar.NextEdge(at, zone); !more {
					edge = at + day
				}
			}
			ahead[key] = edge
			soon(edge)
			for _, windows := range d.Calendar.CallsBetween(at, at, zone) { // Two calls may be adjacent and pay differently.
				for _, w := range windows {
					soon(w.From)
					soon(w.Until)
				}
			}
		}
	}
	for d := range f.policy.OfKind(config.KindOverride) {
		soon(d.Override.From)
		soon(d.Override.Until)
		if e := d.Override.Event; e != nil {
			soon(e.Created)
		}
	}
	f.ahead = ahead
	return next
}
