package grid

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/headroom"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/report/proof"
	"github.com/sluice-project/sluice/workload"
)

const controlInterval = 500 * time.Millisecond

// LiveMeter joins the controller of a running Signal to its source and to the recorder of the draw.
type LiveMeter struct {
	mu sync.Mutex
	*headroom.Controller
	trouble error // It is the error of the connection or of the last message.
}

func (m *LiveMeter) setTrouble(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.trouble = err
}

// Report takes a reading of the meter.
func (m *LiveMeter) Report(at time.Time, watts int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.AddReading(at, watts)
}

// OpenMeter puts a Signal under control until CloseMeter. The caller supplies the readings.
func (s *Service) OpenMeter(signal config.Document) *LiveMeter {
	m := &LiveMeter{Controller: headroom.New(signal, s.Clock.Time())}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.meters[signal.Name] = m
	return m
}

// CloseMeter ends the control of a Signal. Its orders stay.
func (s *Service) CloseMeter(name string) {
	s.control.Lock()
	defer s.control.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.meters, name)
}

// readMeter passes on the readings of a Signal's meter until ctx ends.
func (s *Service) readMeter(ctx context.Context, d config.Document) {
	m := s.OpenMeter(d)
	defer s.CloseMeter(d.Name)
	read := s.listen
	if d.Signal.Meter.Prometheus != "" {
		read = s.poll
	}
	for pause := time.Duration(0); part.Wait(ctx, nil, pause); pause = retryEvery {
		m.setTrouble(read(ctx, d.Signal, m))
	}
}

// ControlMeters is the duty that keeps the orders of Signals in step with their meters.
func (s *Service) ControlMeters(ctx context.Context) time.Duration {
	for d := range s.log.View().Policy.OfKind(config.KindSignal) {
		if want, open := s.meterOrders(d.Name); open {
			s.syncOrders(ctx, d.Name, want, nil, "no cap holds at the meter")
		}
	}
	s.withdrawOrphans(ctx)
	return controlInterval
}

// meterOrders returns the orders that a Signal's meter asks for, and notes its fault.
func (s *Service) meterOrders(name string) (want map[string]*config.Override, open bool) {
	s.control.Lock()
	defer s.control.Unlock()
	s.mu.Lock()
	m := s.meters[name]
	s.mu.Unlock()
	if m == nil {
		return nil, false
	}
	v := s.log.View()
	want, fault := m.decide(v, s.Clock.At(v), s.Clock.Time())
	s.setFault(name, fault)
	return want, true
}

// decide returns the orders that should be in force, and why the meter cannot be followed.
func (m *LiveMeter) decide(v *state.View, market workload.Instant, now time.Time) (map[string]*config.Override, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	want, fault := m.Orders(v, market, now), m.trouble
	if !m.Silent(now) {
		return want, fault
	}
	switch {
	case fault != nil:
	case m.Prometheus != "":
		fault = workload.Errorf(workload.Unavailable, "no reading received from Prometheus in time").Hint("scrape the exporter more often than meter.stale")
	default:
		topics := strings.Join(newPhaseSum(m.Meter).topics(), ", ")
		fault = workload.Errorf(workload.Unavailable, "no reading received on topic %s in time", topics).Hint("check the meter, and meter.topic")
	}
	if len(want) == 0 {
		return want, fault
	}
	var bound int64
	for _, o := range want { // The order does not matter for a sum.
		bound += o.Power.To
	}
	if !m.AtGrid() || m.OtherPeak() == 0 {
		return want, workload.Errorf(workload.Unavailable, "%w; devices may draw %s, and the peak of other loads is unknown", fault, workload.FormatWatts(bound))
	}
	return want, workload.Errorf(workload.Unavailable, "%w; devices may draw only %s, as other loads may draw %s",
		fault, workload.FormatWatts(bound), workload.FormatWatts(m.OtherPeak()))
}

// applyMeters gives live meters the devices' draw. For a site or hall, it replaces that sum with the
// reading of a grid meter. While such a meter is silent, the sum serves as an estimate.
func (s *Service) applyMeters(samples []proof.Sample, at time.Time) []proof.Sample {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.meters { // Each has a place of its own, so the order does not matter.
		m.apply(samples, at)
	}
	return samples
}

func (m *LiveMeter) apply(samples []proof.Sample, at time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	place := m.Place()
	i := slices.IndexFunc(samples, func(l proof.Sample) bool { return l.Place == place })
	if i < 0 { // The place has no devices yet.
		m.AddDraw(at, 0)
		return
	}
	l := &samples[i]
	m.AddDraw(at, l.Watts)
	if !m.AtGrid() || m.Transformer != "" { // A transformer's record proves the ramp of its devices.
		return
	}
	if watts, fresh := m.Newest(at); fresh {
		l.Watts, l.Estimated, l.Source = max(watts, 0), 0, state.FromMeter
	} else {
		l.Estimated = l.Watts
	}
}
