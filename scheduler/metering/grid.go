package metering

import (
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/proof"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// GridSamples samples the draw for signed proofs. It covers sites, halls,
// transformers and the Targets that promise a share.
func (r *Recorder) GridSamples(v *state.View, now workload.Instant) (looks []proof.Sample) {
	snap, summary := NewSnapshot(v, r.source), r.Summary(v)
	for _, d := range summary.Draws(now) {
		if d.Rack != "" || d.Site == "" || d.Devices == 0 {
			continue
		}
		l := proof.Sample{Place: state.Place{Site: d.Site, Hall: d.Hall}, Watts: d.Watts, Estimated: d.estimated, Mining: d.mining, Pooled: d.pooled}
		if d.sim {
			l.Source = state.FromSimulated
		}
		looks = append(looks, l)
	}
	for d := range v.Policy.OfKind(config.KindTarget) {
		if proof.Promises(d.Target) {
			census := proof.Census{Target: d.Target}
			l := snap.groupDraw(proof.PlaceOf(d), census.Add)
			l.Count = census.Count()
			looks = append(looks, l)
		}
	}
	for d := range v.Policy.OfKind(config.KindSite) {
		site := workload.SiteName(d.Name)
		for _, ramp := range d.Site.Ramps(site) {
			if at := proof.RampPlace(site, ramp); at.Group != "" {
				looks = append(looks, snap.groupDraw(at, func(d *state.Device) bool { return d.Site == site && ramp.Covers(d.Hall, d.Rack) }))
			}
		}
	}
	return looks
}

// groupDraw samples the draw of a group of devices.
func (snap *Snapshot) groupDraw(group state.Place, belongs func(*state.Device) bool) proof.Sample {
	l := proof.Sample{Place: group}
	var parts drawParts
	for _, d := range snap.View.Devices.Refs() { // The order does not matter for sums.
		if belongs(d) {
			s := snap.Sample(d)
			watts, estimated := snap.Watts(d, s)
			l.Watts += watts
			parts.add(snap.partsOf(d, &s, watts, estimated))
		}
	}
	l.Estimated, l.Mining, l.Pooled = parts.estimated, parts.mining, parts.pooled
	if parts.sim {
		l.Source = state.FromSimulated
	}
	return l
}

// drawParts are the parts of a draw that a proof lists separately.
type drawParts struct {
	estimated, mining, pooled int64
	sim                       bool
}

// partsOf classifies a device's draw. A device that hashes counts as mining, whatever its order. A
// silent device's draw counts only as estimated.
func (snap *Snapshot) partsOf(d *state.Device, s *workload.Sample, watts int64, estimated bool) drawParts {
	p := drawParts{sim: d.Sim}
	if estimated || d.Use.Kind == workload.Unknown {
		p.estimated = watts
	}
	if d.Use.Kind != workload.Mining && s.Hashrate <= 0 && !d.Unstopped() {
		return p
	}
	alone, known := snap.solo[d.Work.Coin]
	if !known {
		alone = market.Solo(snap.View.Policy, d.Work.Coin)
		snap.solo[d.Work.Coin] = alone
	}
	p.mining = watts
	if !alone {
		p.pooled = watts
	}
	return p
}

func (p *drawParts) add(q drawParts) {
	p.estimated += q.estimated
	p.mining += q.mining
	p.pooled += q.pooled
	p.sim = p.sim || q.sim
}
