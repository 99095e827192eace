package nodeplan

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/tariff"
	"github.com/sluice-project/sluice/workload"
)

// peakLine is a window of a demand charge.
type peakLine struct {
	workload.Window
	watts int64 // This draw at the meter raises no bill.
}

// peakLines lists the coming windows of a site's demand charges, each with the draw that raises no bill. Only the
// leader can weigh a new peak, so a node without one keeps these lines as caps.
func (o outlookView) peakLines(z zone) (lines []peakLine) {
	policy := o.view.Effective()
	site := policy.Site(z.site)
	if z != (zone{site: z.site}) || site == nil || !slices.ContainsFunc(policy.Contracts(site), tariff.Periodic) {
		return nil
	}
	name := config.Key{Kind: config.KindTariff, Name: site.Tariff}.String()
	add := func(d tariff.Demand, within workload.Window) {
		for _, span := range d.Spans(within) {
			span.Name = name
			lines = append(lines, peakLine{Window: span, watts: d.Free()})
		}
	}
	source, ahead := tariff.Source{View: o.view, Policy: policy}, workload.Window{From: o.At, Until: o.At + o.horizon}
	present := source.Contract(z.site, o.At).DemandsAt(o.At)
	for _, d := range present {
		if !d.Counts(o.At) { // Otherwise the present orders have weighed this charge.
			add(d, ahead)
		}
	}
	if o.horizon != weekHorizon {
		return lines
	}
	for _, d := range source.Contract(z.site, ahead.Until).DemandsAt(ahead.Until) { // A new season may bring another charge.
		same := func(p tariff.Demand) bool { return p.Item.Key == d.Item.Key && p.Item.Index == d.Item.Index }
		if !slices.ContainsFunc(present, same) {
			add(d, ahead.Clip(d.Window))
		}
	}
	return lines
}

// withEdgesOf adds the starts and ends of some lines to a list of instants, in order.
func withEdgesOf(lines []peakLine, edges []workload.Instant) []workload.Instant {
	for _, l := range lines {
		edges = append(edges, l.From, l.Until)
	}
	slices.Sort(edges)
	return slices.Compact(edges)
}

// lowestLine lowers a cap to the lines that hold at an instant. A negative cap is none.
func lowestLine(lines []peakLine, at workload.Instant, limit int64, by string) (int64, string) {
	for _, l := range lines {
		if l.From <= at && at < l.Until && (limit < 0 || l.watts < limit) {
			limit, by = l.watts, l.Name
		}
	}
	return limit, by
}
