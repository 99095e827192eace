package api

import (
	"cmp"
	"context"

	"github.com/sluice-project/sluice/proto/sluicev1"
	nodeplan "github.com/sluice-project/sluice/scheduler/decision/nodeplan"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/metering"
	"github.com/sluice-project/sluice/workload"
)

func (o *operator) GetPower(ctx context.Context, req *sluicev1.GetPowerRequest) (*sluicev1.Power, error) {
	n, err := hoursOf(req.GetHours(), maxTimelineHours)
	if err != nil {
		return nil, err
	}
	v := o.core.View()
	now, _ := o.clock(v)
	from := now - workload.Instant(n)*workload.HourMillis
	m := &sluicev1.Power{FromMs: int64(from), ToMs: int64(now), Currency: v.Policy.Cluster().Currency, StopMs: nodeplan.MinerGrace.Milliseconds()}
	spans, record := o.core.Draws.Since(from)
	for _, at := range spans {
		m.AtMs = append(m.AtMs, int64(at))
	}
	for _, d := range o.core.Draws.Summary(v).Draws(now) {
		z := &sluicev1.PowerZone{Site: string(d.Site), Hall: string(d.Hall), Rack: string(d.Rack), NowW: d.Watts, CapW: d.CapW, CapBy: d.CapBy,
			ShedW: d.Sheddable, SilentW: d.Silent, EstimatedW: d.Estimated(), Devices: d.Devices}
		past := record(d.Place)
		if metering.Excess(d.Watts, d.CapW) > 0 {
			z.OverSinceMs = int64(cmp.Or(past.OverSince, now))
		}
		for _, r := range past.Spans {
			z.Watts, z.Caps = append(z.Watts, r.Watts), append(z.Caps, r.CapW)
		}
		m.Zones = append(m.Zones, z)
	}
	m.Orders = o.powerOrders(ctx, v, now)
	o.core.Book(func(b *ledger.Book) { m.Energy = priceSteps(b, from) })
	m.Lines = o.priceLines(v)
	return m, nil
}

// priceLines reads the newest decision: before the first one there are none.
func (o *operator) priceLines(v *state.View) []*sluicev1.PriceLine {
	r := o.core.Round().Round
	if r == nil || r.Board.View.Edition() != v.Edition() {
		return nil
	}
	var out []*sluicev1.PriceLine
	for _, l := range r.Board.PriceLines() {
		out = append(out, &sluicev1.PriceLine{Site: string(l.Site), Hall: string(l.Hall), Model: string(l.Model), Devices: l.Devices,
			ParksAboveMicroPerKwh: l.Parks, StartsBelowMicroPerKwh: l.Starts})
	}
	return out
}
