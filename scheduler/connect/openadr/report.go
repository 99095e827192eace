package openadr

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// Sender names a site in its reports.
type Sender struct {
	Client string
	Site   workload.SiteName
}

// Report is a report that is due.
type Report struct {
	// Name is the same on every server, so that a new leader finds the report at the VTN.
	Name        string
	Event       string
	From, Until workload.Instant

	request                   request
	unit                      string
	intervals                 []interval
	program, client, resource string
}

// Reports lists the reports that the events ask for and that fell due within the horizon. The notices
// tell of the requests that Sluice cannot answer, until their event is over.
func Reports(events []Event, conf *config.OpenADR, from Sender, now workload.Instant) (reports []Report, notices []Notice) {
	for i := range events {
		e := &events[i]
		if len(e.Requests) == 0 || !e.concerns(conf) || e.malformed != nil {
			continue
		}
		t, untimed := e.timeline(now)
		for _, r := range e.Requests {
			if listed(conf.Ignore, r.Type) || listed(conf.Ignore, r.Units) || !r.Targets.include(conf.Targets) {
				continue
			}
			unit, err := r.unit()
			err = cmp.Or(err, untimed)
			var due [][]interval
			if err == nil {
				due, err = r.due(t, instantOrZero(e.Created), now)
			}
			if err != nil && !e.overAt(now) {
				notices = append(notices, Notice{Event: e.ID, Err: err})
			}
			resource := cmp.Or(r.Targets.match(conf.Targets), string(from.Site))
			if r.Aggregate {
				resource = "AGGREGATED_REPORT"
			}
			for _, intervals := range due {
				report := Report{Event: e.ID, From: never, request: r, unit: unit, intervals: intervals, program: conf.Program, client: from.Client, resource: resource}
				for _, in := range intervals {
					report.From, report.Until = min(report.From, in.from), max(report.Until, in.until)
				}
				sum := sha256.Sum256(fmt.Appendln(nil, from, e.ID, resource, r.Reading, unit, report.From, report.Until))
				report.Name = fmt.Sprintf("sluice-%s-%x", strings.ToLower(r.Type), sum[:8])
				reports = append(reports, report)
			}
		}
	}
	return reports, notices
}

// Draw is the record of what a site drew in an interval.
type Draw struct {
	Millis     int64 // This much of the interval is on record.
	WattMillis int64
	Peak       int64 // It is in watts.
	Estimated  bool  // Nobody measured a part of it.
	Metered    bool  // All of it comes from the site's meter.
}

// object is a JSON object.
type object = map[string]any

// body returns the report as the VTN takes it. Version 3.0 needs programID, and 3.1 does not mind it.
func (r Report) body(drawn func(from, until workload.Instant) Draw) object {
	readingType, peak := "MEAN", r.request.Reading == "PEAK" && r.request.Type != usage
	var intervals []object
	metered := true
	for _, in := range r.intervals {
		d := drawn(in.from, in.until)
		metered = metered && (d.Metered || d.Millis == 0)
		intervals = append(intervals, object{
			"id":             in.id,
			"intervalPeriod": period{in.from.Time().UTC().Format(time.RFC3339Nano), formatDuration(in.until - in.from)},
			"payloads":       r.payloads(d, int64(in.until-in.from), peak),
		})
	}
	switch {
	case peak:
		readingType = "PEAK"
	case r.request.Type == usage && metered:
		readingType = "DIRECT_READ"
	case r.request.Type == usage:
		readingType = "SUMMED"
	}
	return object{
		"objectType": "REPORT", "programID": r.program, "eventID": r.Event, "clientName": r.client, "reportName": r.Name,
		"payloadDescriptors": []object{{"objectType": "REPORT_PAYLOAD_DESCRIPTOR", "payloadType": r.request.Type, "readingType": readingType, "units": r.unit}},
		"resources":          []object{{"resourceName": r.resource, "intervals": intervals}},
	}
}

// payloads returns the value of one interval. A gap in the record counts with the mean of the rest.
func (r Report) payloads(d Draw, millis int64, peak bool) []values {
	quality := func(word string) values { return values{"DATA_QUALITY", []any{word}} }
	if d.Millis == 0 {
		return []values{quality("MISSING")}
	}
	n := float64(d.WattMillis) / float64(d.Millis)
	switch {
	case peak:
		n = float64(d.Peak)
	case r.request.Type == usage:
		n *= float64(millis) / float64(workload.HourMillis)
	}
	n = math.Round(n*1000) / (1000 * wattsPerUnit[strings.TrimSuffix(r.unit, "H")])
	payloads := []values{{r.request.Type, []any{n}}}
	if d.Estimated || d.Millis < millis {
		payloads = append(payloads, quality("ESTIMATED"))
	}
	return payloads
}
