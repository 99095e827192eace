package grid

import (
	"context"
	"sync"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/grid/mqtt"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/workload"
)

const controlInterval = 500 * time.Millisecond

// followMeter keeps one order on a site's draw in step with its meter.
func (s *Service) followMeter(ctx context.Context, name string, signal *config.Signal) {
	m := &surplus{Meter: signal.Meter, began: time.Now()}
	s.mu.Lock()
	s.meters[signal.Site] = m
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.meters, signal.Site)
	}()

	var trouble error // It is the connection's or last message's error. s.mu guards it and m.
	note := func(err error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		trouble = err
	}
	var listening sync.WaitGroup
	defer listening.Wait()
	listening.Go(func() {
		for pause := time.Duration(0); part.Wait(ctx, nil, pause); pause = retryEvery {
			note(s.listen(ctx, signal, func() { note(nil) }, func(message []byte) {
				watts, err := m.parseWatts(message)
				s.mu.Lock()
				defer s.mu.Unlock()
				trouble = err
				if err == nil {
					m.addReading(time.Now(), watts)
				}
			}))
		}
	})

	key := config.Key{Kind: config.KindOverride, Name: config.SignalOrder(name)}
	for part.Wait(ctx, nil, controlInterval) {
		v, now := s.log.View(), time.Now()
		held, want := int64(-1), map[string]*config.Override{}
		if d, there := v.Policy.Get(key); there && d.Override.Power != nil && d.Override.Scope != nil && d.Override.Scope.Site == signal.Site {
			held, want[key.Name] = d.Override.Power.To, d.Override
		}
		limit, _ := v.Policy.With(config.Edit{Delete: &key}).SiteCap(signal.Site, s.Clock.At(v), prices(v)(signal.Site))

		s.mu.Lock()
		watts, why := m.bound(now, held, limit)
		err := trouble
		if err == nil && m.silent(now) {
			err = workload.Errorf(workload.Unavailable, "no reading came on %s for %s", m.Topic, workload.FormatSpan(m.stale())).Hint("look at the meter, and at meter.topic")
		}
		s.mu.Unlock()

		s.setFault(name, err)
		switch {
		case watts < 0:
			want = nil
		case watts != held:
			want[key.Name] = capOrder(signal, watts, why)
		}
		s.syncOrders(ctx, name, want, nil, "no cap holds at the meter")
	}
}

func (s *Service) listen(ctx context.Context, signal *config.Signal, subscribed func(), each func([]byte)) error {
	password, err := s.password(signal)
	if err != nil {
		return err
	}
	t, err := s.transport(signal)
	if err != nil {
		return err
	}
	return mqtt.Listen(ctx, mqtt.Broker{URL: signal.Meter.Broker, User: signal.User, Password: password, Dial: t.DialContext, TLS: t.TLSClientConfig}, signal.Meter.Topic, subscribed, each)
}
