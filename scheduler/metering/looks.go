package metering

import (
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/proof"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Looks returns what tells the draw of every site and hall, as the status and the page show it, and
// that of transformers and of the Targets that promise a share.
func Looks(sampler Sampler) func(*state.View, workload.Instant) []proof.Look {
	return func(v *state.View, now workload.Instant) (looks []proof.Look) {
		f := NewSnapshot(v, sampler)
		for _, d := range f.Draws(now) {
			if d.Rack != "" || d.Site == "" || d.Devices == 0 {
				continue
			}
			l := proof.Look{Place: state.Place{Site: d.Site, Hall: d.Hall}, Watts: d.Watts, Estimated: d.estimated, Mining: d.mining, Pooled: d.pooled}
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
func (f *Snapshot) lookAt(group state.Place, belongs func(*state.Device) bool) proof.Look {
	l := proof.Look{Place: group}
	var parts drawParts
	solo := map[workload.CoinName]bool{}
	for _, d := range f.View.Devices.All() { // sums: order does not matter
		if belongs(&d) {
			s := f.Sample(d)
			watts, estimated := f.Watts(d, s)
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
func (f *Snapshot) partsOf(d *state.Device, s *workload.Sample, watts int64, estimated bool, solo map[workload.CoinName]bool) drawParts {
	p := drawParts{sim: d.Sim}
	if estimated || d.Use.Kind == workload.Unknown {
		p.estimated = watts
	}
	if d.Use.Kind != workload.Mining && s.Hashrate <= 0 && !d.Unstopped() {
		return p
	}
	alone, known := solo[d.Work.Coin]
	if !known {
		alone = market.Solo(f.View.Policy, d.Work.Coin)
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
