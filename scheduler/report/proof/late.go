package proof

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// maxLate is how far back a new document may date its call. An older date marks a standing limit, not a missed call.
const maxLate = 2 * day

// writeLateCalls writes the past of the calls that the follower's policy adds to the one before: an Override whose
// time has begun or is over, and a Calendar's call whose window has begun.
func (f *Follower) writeLateCalls(before *config.Set, learned workload.Instant) {
	for site := range f.policy.OfKind(config.KindSite) {
		name := workload.SiteName(site.Name)
		if before.Site(name) == nil {
			continue
		}
		late := func(at workload.Instant, list func(*listing)) []Obligation {
			if at >= learned || at < learned-maxLate {
				return nil
			}
			l := listing{set: f.policy, site: site, name: name, at: at}
			list(&l)
			return slices.DeleteFunc(l.all, func(o Obligation) bool {
				return o.Kind != Called || slices.ContainsFunc(f.holds, func(held Obligation) bool { return held.Subject == o.Subject })
			})
		}
		for d := range f.policy.OfKind(config.KindOverride) {
			if _, ofEvent := eventOf(d); ofEvent {
				continue
			}
			if old, there := before.Get(d.Key()); there && old.Override.From == d.Override.From {
				continue
			}
			for _, o := range late(d.Override.From, func(l *listing) { l.override(d) }) {
				f.writeLate(o, workload.Window{From: d.Override.From, Until: d.Override.Until}, learned)
			}
		}
		for d := range f.policy.OfKind(config.KindCalendar) {
			zone := site.Site.Location()
			if old, there := before.Get(d.Key()); d.Calendar.Calls == nil || (there && old.Calendar.ActiveAt(learned, zone)) {
				continue
			}
			for _, w := range slices.Concat(d.Calendar.CallsBetween(learned, learned, zone)...) {
				if w.Until <= learned {
					continue
				}
				for _, o := range late(w.From, func(l *listing) { l.calendar(d, f.pricesAt(learned)) }) {
					f.writeLate(o, w, learned)
				}
			}
		}
	}
}

// writeLate writes the beginning of a call that lies in the past, and its end if that does too.
func (f *Follower) writeLate(o Obligation, w workload.Window, learned workload.Instant) {
	f.edges = append(f.edges, f.edge(o, w.From, learned, false))
	if w.Until != 0 && w.Until <= learned {
		f.edges = append(f.edges, Edge{Subject: o.Subject, At: w.Until, Ends: true})
	} else {
		f.holds = append(f.holds, o)
	}
}

// dueWithoutResponseTime returns when the draw must be down if the contract names no response time. An announced
// bound holds from its beginning, and so does one that Sluice learned of too late to answer. The result is 0 for a
// call without warning, whose verdict only states the delay.
func (e Edge) dueWithoutResponseTime(announced bool) workload.Instant {
	if announced || e.Learned > e.At.Add(planner.StopMargin) {
		return e.At
	}
	return 0
}
