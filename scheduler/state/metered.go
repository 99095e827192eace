package state

import "github.com/sluice-project/sluice/workload"

// PowerMetered tells what sites and halls drew. The state keeps none of it: it stands in the
// history, and proofs are made of it.
type PowerMetered struct {
	Spans []Span `json:"spans"`
}

// Place is a site, one of its halls, or a group of their devices.
type Place struct {
	Site  workload.SiteName `json:"site"`
	Hall  workload.HallName `json:"hall,omitempty"`
	Group string            `json:"group,omitempty"` // "target NAME" or "transformer NAME"
}

// Count says how many devices a Target counts, and how many of them serve its use.
type Count struct {
	Counted int64 `json:"counted,omitempty"`
	Serving int64 `json:"serving,omitempty"`
}

// Span is the draw of a place at the meter, over a stretch of market time. A span lies within
// one minute, or its draw is constant.
type Span struct {
	Place
	From   workload.Instant `json:"from"`
	Millis int64            `json:"ms"`
	Low    int64            `json:"low"` // watts
	High   int64            `json:"high"`
	// Rise is the most that the draw stood above the lowest of the minute before; 0 where no ramp holds.
	Rise int64 `json:"rise,omitempty"`
	// WattMillis is the energy. Nobody measured the part Estimated; miners drew the part
	// Mining, and those with a pool the part Pooled.
	WattMillis int64  `json:"wm"`
	Estimated  int64  `json:"estimated,omitempty"`
	Mining     int64  `json:"mining,omitempty"`
	Pooled     int64  `json:"pooled,omitempty"`
	Source     Source `json:"source,omitempty"`
	Count             // at the place of a Target; the same throughout the span
}

// Until is the end of the span.
func (s Span) Until() workload.Instant { return s.From + workload.Instant(s.Millis) }

// Source says who measured a draw.
type Source int

const (
	FromDevices   Source = iota // their own figures, times the PUE
	FromMeter                   // the site's meter, by a Signal
	FromSimulated               // devices, of which some are simulated
)
