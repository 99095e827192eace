package faultsim

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/connect/openadr"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

// meter is a site's live meter at the grid.
type meter struct {
	// others is the draw of all that Sluice does not control, in watts.
	others series
	// read returns the next reading.
	read   func() float64
	silent bool
}

// followSignals stands for the connections to meters and utilities. The Signals of a run never change.
func (s *server) followSignals() {
	for d := range s.View().Policy.OfKind(config.KindSignal) {
		at := s.w.sites[slices.IndexFunc(s.w.sites, func(at *site) bool { return at.name == d.Signal.Site })]
		if d.Signal.Meter != nil {
			s.repeat("readings", s.readMeter(d, at.meter))
		} else {
			s.repeat("events", s.pollEvents(d, at))
		}
	}
}

func (s *server) readMeter(signal config.Document, m *meter) part.Pass {
	live := s.grid.OpenMeter(signal)
	return func(context.Context) time.Duration {
		if !m.silent {
			live.Report(s.w.wall().Time(), int64(m.read()))
		}
		return 2 * time.Second
	}
}

func (s *server) pollEvents(signal config.Document, at *site) part.Pass {
	ven := s.grid.NewVEN(signal.Name, signal.Signal)
	return func(ctx context.Context) time.Duration {
		if !at.utilityDown {
			ven.Order(ctx, at.events, false)
		}
		return 5 * time.Second
	}
}

// shedEvent returns an OpenADR event with an interval for each level.
func shedEvent(id string, created, modified, start workload.Instant, each time.Duration, levels ...int) openadr.Event {
	var intervals []string
	for i, level := range levels {
		intervals = append(intervals, fmt.Sprintf(`{"id": %d, "payloads": [{"type": "SIMPLE", "values": [%d]}]}`, i, level))
	}
	text := fmt.Appendf(nil, `{"id": %q, "programID": "44", "createdDateTime": %q, "modificationDateTime": %q,
		"intervalPeriod": {"start": %q, "duration": "PT%dS"}, "intervals": [%s]}`,
		id, instantText(created), instantText(modified), instantText(start), each/time.Second, strings.Join(intervals, ","))
	var e openadr.Event
	must(json.Unmarshal(text, &e))
	return e
}

func instantText(at workload.Instant) string { return at.Time().UTC().Format(time.RFC3339) }
