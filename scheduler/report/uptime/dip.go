package uptime

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// sameEvent is the longest pause between the starts of two stops that count as one event. A ramp or a fault
// reaches devices one after another, while yesterday's stop has nothing to do with today's dip.
const sameEvent = 15 * time.Minute

// Event joins the stops that have one cause and began together. It has the text of the first.
type Event struct {
	Stop
	// DeviceMillis and costWithin count only the time that somebody asked for.
	DeviceMillis int64
	costWithin   int64
	mixed        bool // The stops have different texts, which may name different nodes.
}

// Events explains a dip by the stops that overlap it. The event that cost most during the dip is first.
func Events(stops []Stop, dip Span) (events []Event) {
	byStart := slices.SortedStableFunc(slices.Values(stops), func(a, b Stop) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Detail, b.Detail), cmp.Compare(a.From, b.From))
	})
	for n, stop := range byStart {
		if n == 0 || !together(byStart[n-1], stop) {
			events = append(events, Event{Stop: Stop{Span: stop.Span, Cause: stop.Cause, Text: stop.Text}})
		}
		events[len(events)-1].add(stop, dip)
	}
	slices.SortStableFunc(events, func(a, b Event) int {
		return cmp.Or(cmp.Compare(b.costWithin, a.costWithin), cmp.Compare(b.DeviceMillis, a.DeviceMillis))
	})
	for n, e := range events {
		slices.SortFunc(e.Devices, workload.DeviceID.Compare)
		events[n].Devices = slices.Compact(e.Devices)
		if e.mixed {
			events[n].Text = "For example: " + e.Text
		}
	}
	return events
}

// together joins all jobs, because a busy cluster starts some all the time.
func together(earlier, later Stop) bool {
	return earlier.Cause == later.Cause && (later.Kind == InJob || later.From.Sub(earlier.From) <= sameEvent)
}

func (e *Event) add(stop Stop, dip Span) {
	e.mixed = e.mixed || stop.Text != e.Text
	e.Until = max(e.Until, stop.Until)
	e.Devices = append(e.Devices, stop.Devices...)
	e.Amount += stop.Amount
	e.Unpriced = e.Unpriced || stop.Unpriced
	e.DeviceMillis += int64(len(stop.Devices)) * stop.Overlap(dip)
	e.costWithin += workload.MulDiv(int64(stop.Amount), stop.Overlap(dip), stop.Millis(), workload.Down)
}
