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

// meter joins the controller of a running Signal to its source and to the recorder of the draw.
type meter struct {
	mu sync.Mutex
	*headroom.Controller
	trouble error // It is the error of the connection or of the last message.
}

func (m *meter) setTrouble(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.trouble = err
}

func (m *meter) addReading(at time.Time, watts int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.AddReading(at, watts)
}

// followMeter keeps a Signal's orders in step with its meter.
func (s *Service) followMeter(ctx context.Context, name string, signal *config.Signal) {
	m := &meter{Controller: headroom.New(config.Document{Kind: config.KindSignal, Name: name, Signal: signal}, time.Now())}
	s.mu.Lock()
	s.meters[name] = m
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.meters, name)
	}()

	read := s.listen
	if signal.Meter.Prometheus != "" {
		read = s.poll
	}
	var reading sync.WaitGroup
	defer reading.Wait()
	reading.Go(func() {
		for pause := time.Duration(0); part.Wait(ctx, nil, pause); pause = retryEvery {
			m.setTrouble(read(ctx, signal, m))
		}
	})

	for part.Wait(ctx, nil, controlInterval) {
		v := s.log.View()
		want, fault := m.decide(v, s.Clock.At(v))
		s.setFault(name, fault)
		s.syncOrders(ctx, name, want, nil, "no cap holds at the meter")
	}
}

// decide returns the orders that should be in force, and why the meter cannot be followed.
func (m *meter) decide(v *state.View, market workload.Instant) (map[string]*config.Override, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	want, fault := m.Orders(v, market, now), m.trouble
	if !m.Silent(now) {
		return want, fault
	}
	switch {
	case fault != nil:
	case m.Prometheus != "":
		fault = workload.Errorf(workload.Unavailable, "no reading came from Prometheus in time").Hint("scrape the exporter more often than meter.stale")
	default:
		topics := strings.Join(newPhaseSum(m.Meter).topics(), ", ")
		fault = workload.Errorf(workload.Unavailable, "no reading came on %s in time", topics).Hint("look at the meter, and at meter.topic")
	}
	if len(want) == 0 {
		return want, fault
	}
	var bound int64
	for _, o := range want { // The order does not matter for a sum.
		bound += o.Power.To
	}
	if !m.AtGrid() || m.OtherPeak() == 0 {
		return want, workload.Errorf(workload.Unavailable, "%w; devices may draw %s, and no peak of other loads is known", fault, workload.FormatWatts(bound))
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

func (m *meter) apply(samples []proof.Sample, at time.Time) {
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
