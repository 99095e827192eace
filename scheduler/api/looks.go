package api

import (
	"context"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/proof"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Looks returns what tells the draw of every site and hall, as the status and the page show it, and
// that of transformers and of the Targets that promise a share.
func Looks(core Core) func(*state.View, workload.Instant) []proof.Look {
	o := &operator{core: core}
	return func(v *state.View, now workload.Instant) (looks []proof.Look) {
		f := o.fleet(v)
		for _, d := range f.draws(now) {
			if d.rack != "" || d.site == "" || d.devices == 0 {
				continue
			}
			l := proof.Look{Place: state.Place{Site: d.site, Hall: d.hall}, Watts: d.watts, Estimated: d.estimated, Mining: d.mining, Pooled: d.pooled}
			if d.sim {
				l.Source = state.FromSimulated
			}
			looks = append(looks, l)
		}
		for d := range v.Policy.OfKind(config.KindTarget) {
			if proof.Promises(d.Target) {
				census := proof.Census{Target: d.Target}
				l := f.lookAt(proof.PlaceOf(d), census.Add)
				l.Count = census.Count()
				looks = append(looks, l)
			}
		}
		for d := range v.Policy.OfKind(config.KindSite) {
			site := workload.SiteName(d.Name)
			for _, r := range d.Site.Ramps(site) {
				if at := proof.Under(site, r); at.Group != "" {
					looks = append(looks, f.lookAt(at, func(d *state.Device) bool { return d.Site == site && r.Covers(d.Hall, d.Rack) }))
				}
			}
		}
		return looks
	}
}

// lookAt tells what a group of devices draws.
func (f *fleet) lookAt(group state.Place, belongs func(*state.Device) bool) proof.Look {
	l := proof.Look{Place: group}
	var parts drawParts
	solo := map[workload.CoinName]bool{}
	for _, d := range f.v.Devices.All() { // sums: order does not matter
		if belongs(&d) {
			s := f.sample(d)
			watts, estimated := f.watts(d, s)
			l.Watts += watts
			parts.add(f.partsOf(&d, &s, watts, estimated, solo))
		}
	}
	if l.Estimated, l.Mining, l.Pooled = parts.estimated, parts.mining, parts.pooled; parts.sim {
		l.Source = state.FromSimulated
	}
	return l
}

// drawParts are those of a draw that a proof tells apart.
type drawParts struct {
	estimated, mining, pooled int64
	sim                       bool
}

// partsOf says as what a device's draw counts. A device mines if it hashes, whatever it was told.
// Of a silent device nobody knows it: its draw is estimated, and no more is said.
func (f *fleet) partsOf(d *state.Device, s *workload.Sample, watts int64, estimated bool, solo map[workload.CoinName]bool) drawParts {
	p := drawParts{sim: d.Sim}
	if estimated || d.Use.Kind == workload.Unknown {
		p.estimated = watts
	}
	if d.Use.Kind != workload.Mining && s.Hashrate <= 0 && !d.Unstopped() {
		return p
	}
	alone, known := solo[d.Work.Coin]
	if !known {
		alone = market.Solo(f.v.Policy, d.Work.Coin)
		solo[d.Work.Coin] = alone
	}
	if p.mining = watts; !alone {
		p.pooled = watts
	}
	return p
}

func (p *drawParts) add(q drawParts) {
	p.estimated, p.mining, p.pooled, p.sim = p.estimated+q.estimated, p.mining+q.mining, p.pooled+q.pooled, p.sim || q.sim
}

// recall gives the day's log of a server that has just started what the record has of sites and halls.
func (o *operator) recall(ctx context.Context, now workload.Instant) error {
	kept := o.core.Power()
	if kept == nil {
		return nil
	}
	q, from := kept.Read(ctx), now-now%spanMillis-24*workload.HourMillis
	calls := byPlace(q.Calls("", from, now, maxCalls))
	blank := proof.Periods(from, now, spanMillis)
	draws := make([][]draw, len(blank))
	for _, c := range q.Places() {
		if c.Group != "" {
			continue
		}
		periods := proof.Periods(from, now, spanMillis)
		proof.Fill(periods, q.Spans(c.Place)(from, now), nil)
		for i, bound := range proof.Lowest(periods, calls[c.Place]) {
			if p := periods[i]; p.Known > 0 {
				draws[i] = append(draws[i], draw{place: place{site: c.Site, hall: c.Hall}, watts: p.High, capW: bound})
			}
		}
	}
	for i, some := range draws {
		if some != nil {
			o.power.note(blank[i].From, some)
		}
	}
	o.power.note(now, nil) // whether a place is still over its cap, the next look says
	return q.Err()
}

func byPlace(calls []proof.Call) map[state.Place][]proof.Call {
	out := map[state.Place][]proof.Call{}
	for _, c := range calls {
		out[c.Steps[0].Place] = append(out[c.Steps[0].Place], c)
	}
	return out
}
