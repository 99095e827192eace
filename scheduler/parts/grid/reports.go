package grid

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sort"
	"time"

	"github.com/sluice-project/sluice/scheduler/connect/openadr"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/proof"
	"github.com/sluice-project/sluice/workload"
)

const (
	// recordDelay is how long a report waits for the record of its last interval.
	recordDelay = 2 * time.Minute
	// reportingTime is how long one poll may go on sending reports, while no event is read.
	reportingTime = 2 * time.Second
	reportBackoff = time.Minute
)

// DrawReader returns the recorded spans of a place that overlap a time range, in ascending order.
type DrawReader func(ctx context.Context, p state.Place, from, until workload.Instant) ([]state.Span, error)

// ReportFrom gives the service the record that OpenADR reports come from. It must be called before Lead.
func (s *Service) ReportFrom(read DrawReader) { s.readDraw = read }

// reporter remembers what became of the reports that are due. The VTN holds the lasting record: a new
// leader asks it.
type reporter struct {
	sent   map[string]bool         // The key is a report's name.
	failed map[string]failedReport // The key is a report's name.
	asked  map[string]bool         // The VTN has listed its reports of these events.
}

type failedReport struct {
	err error
	at  time.Time
}

// report sends the reports that are due. It returns notices of those that it cannot send.
func (v *VEN) report(ctx context.Context, events []openadr.Event) []openadr.Notice {
	if !v.log.View().Has(state.FeatureGridReports) { // Until then, no Signal can decline a report.
		return nil
	}
	sender := openadr.Sender{Client: cmp.Or(v.signal.OpenADR.ClientName, v.signal.User, v.name), Site: v.signal.Site}
	due, notices := openadr.Reports(events, v.signal.OpenADR, sender, v.now())
	v.reports.keep(due)
	began := time.Now()
	for _, r := range due {
		if !v.reports.sent[r.Name] && time.Since(v.reports.failed[r.Name].at) > reportBackoff && time.Since(began) < reportingTime {
			if err := v.send(ctx, r); err != nil {
				v.reports.failed[r.Name] = failedReport{fmt.Errorf("its report was not sent: %w", err), time.Now()}
				v.reports.asked[r.Event] = false // The report may have arrived all the same.
				began = time.Time{}              // The next poll tries the next one.
			}
		}
		if f, failed := v.reports.failed[r.Name]; failed && !v.reports.sent[r.Name] {
			notices = append(notices, openadr.Notice{Event: r.Event, Err: f.err})
		}
	}
	return notices
}

// keep forgets all reports but these.
func (r *reporter) keep(due []openadr.Report) {
	if r.sent == nil {
		*r = reporter{map[string]bool{}, map[string]failedReport{}, map[string]bool{}}
	}
	names, events := map[string]bool{}, map[string]bool{}
	for _, report := range due {
		names[report.Name], events[report.Event] = true, true
	}
	maps.DeleteFunc(r.sent, func(name string, _ bool) bool { return !names[name] })
	maps.DeleteFunc(r.failed, func(name string, _ failedReport) bool { return !names[name] })
	maps.DeleteFunc(r.asked, func(event string, _ bool) bool { return !events[event] })
}

// send sends a report, unless the VTN has it or its draw is not on record yet.
func (v *VEN) send(ctx context.Context, r openadr.Report) error {
	if !v.reports.asked[r.Event] {
		names, err := v.client.Sent(ctx, r)
		if err != nil {
			return err
		}
		v.reports.asked[r.Event] = true
		for _, name := range names {
			v.reports.sent[name] = true
		}
	}
	if v.reports.sent[r.Name] {
		return nil
	}
	spans, err := v.readDraw(ctx, state.Place{Site: v.signal.Site}, r.From, r.Until)
	if err != nil {
		return err
	}
	recorded := len(spans) > 0 && spans[len(spans)-1].Until() >= r.Until
	if !recorded && int64(v.now()-r.Until) < recordDelay.Milliseconds()*v.Clock.Speed() {
		return nil
	}
	err = v.client.Send(ctx, r, func(from, until workload.Instant) openadr.Draw { return drawBetween(spans, from, until) })
	v.reports.sent[r.Name] = err == nil
	return err
}

// drawBetween adds up ascending spans, as a proof does.
func drawBetween(spans []state.Span, from, until workload.Instant) openadr.Draw {
	first := sort.Search(len(spans), func(i int) bool { return spans[i].Until() > from })
	end := sort.Search(len(spans), func(i int) bool { return spans[i].From >= until })
	periods := []proof.Period{{From: from, Until: until}}
	proof.Fill(periods, slices.Values(spans[first:max(first, end)]), nil)
	p := periods[0]
	simulated := p.Sources&(1<<state.FromSimulated) != 0
	return openadr.Draw{Millis: p.Known, WattMillis: p.WattMillis, Peak: p.High, Estimated: p.Estimated > 0 || simulated, Metered: p.Sources == 1<<state.FromMeter}
}
