package state

import "github.com/sluice-project/sluice/workload"

// PowerMetered reports the draw of sites and halls. The state keeps none of it. Proofs read it from the
// history.
type PowerMetered struct {
	Spans []Span `json:"spans"`
}

// Place is a site, one of its halls, or a group of their devices.
type Place struct {
	Site  workload.SiteName `json:"site"`
	Hall  workload.HallName `json:"hall,omitempty"`
	Group string            `json:"group,omitempty"` // It is "target NAME" or "transformer NAME".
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
	Low    int64            `json:"low"` // Low and High are in watts.
	High   int64            `json:"high"`
	// Rise is the largest excess over the lowest draw of the preceding minute. It is 0 without a ramp
	// limit.
	Rise int64 `json:"rise,omitempty"`
	// WattMillis is the energy. Estimated is the part that nobody measured, Mining the part that miners
	// drew, and Pooled the part that miners with a pool drew.
	WattMillis int64  `json:"wm"`
	Estimated  int64  `json:"estimated,omitempty"`
	Mining     int64  `json:"mining,omitempty"`
	Pooled     int64  `json:"pooled,omitempty"`
	Source     Source `json:"source,omitempty"`
	Count             // It is set for a Target's place, and is constant during the span.
}

// Until is the end of the span.
func (s Span) Until() workload.Instant { return s.From + workload.Instant(s.Millis) }

// Source says who measured a draw.
type Source int

const (
	FromDevices   Source = iota // The draw is the devices' own figures, times the PUE.
	FromMeter                   // A Signal read the site's meter.
	FromSimulated               // The draw comes from devices, some of them simulated.
)
