package grid

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/connect/mqtt"
	"github.com/sluice-project/sluice/scheduler/connect/prometheus"
	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

const (
	maxWatts   = 1e10
	queryEvery = time.Second
)

// listen passes on the readings of an MQTT meter until the connection fails.
func (s *Service) listen(ctx context.Context, signal *config.Signal, m *LiveMeter) error {
	password, err := s.password(signal)
	if err != nil {
		return err
	}
	t, err := s.transport(signal)
	if err != nil {
		return err
	}
	sum := newPhaseSum(signal.Meter)
	broker := mqtt.Broker{URL: signal.Meter.Broker, User: signal.User, Password: password, Dial: t.DialContext, TLS: t.TLSClientConfig}
	return mqtt.Listen(ctx, broker, sum.topics(), func() { m.setTrouble(nil) }, func(topic string, message []byte) {
		now := time.Now()
		sum.add(now, topic, message)
		m.setTrouble(sum.trouble(now, m.Stale()))
		if at, watts, whole := sum.total(); whole {
			m.Report(at, watts)
		}
	})
}

// poll passes on the readings of a Prometheus query until one fails.
func (s *Service) poll(ctx context.Context, signal *config.Signal, m *LiveMeter) error {
	password, err := s.password(signal)
	if err != nil {
		return err
	}
	t, err := s.transport(signal)
	if err != nil {
		return err
	}
	defer t.CloseIdleConnections()
	server := prometheus.Server{URL: signal.Meter.Prometheus, User: signal.User, Password: password, Transport: t}
	var taken float64
	for pause := time.Duration(0); part.Wait(ctx, nil, pause); pause = queryEvery {
		sample, err := server.Sum(ctx, signal.Meter.Query, int(cmp.Or(signal.Meter.Series, 1)))
		if err != nil {
			return err
		}
		watts, valid := toWatts(signal.Meter, sample.Value)
		if !valid {
			return workload.Errorf(workload.Invalid, "the query gives %g, which is not a power reading", sample.Value).Hint("correct meter.query or meter.unit")
		}
		m.setTrouble(nil)
		if sample.Taken != taken {
			taken = sample.Taken
			m.Report(time.Now().Add(-sample.Age), watts)
		}
	}
	return ctx.Err()
}

// phaseSum adds up the newest value of each phase of an MQTT meter.
type phaseSum struct {
	meter  *config.Meter
	began  time.Time // The first message came then.
	phases []phaseValue
}

type phaseValue struct {
	config.Phase
	at    time.Time
	watts int64
	err   error // It is the error of the last message.
}

func newPhaseSum(m *config.Meter) *phaseSum {
	sum := &phaseSum{meter: m}
	for _, p := range m.AllPhases() {
		sum.phases = append(sum.phases, phaseValue{Phase: p})
	}
	return sum
}

func (s *phaseSum) topics() (topics []string) {
	for _, p := range s.phases {
		if !slices.Contains(topics, p.Topic) {
			topics = append(topics, p.Topic)
		}
	}
	return topics
}

func (s *phaseSum) add(now time.Time, topic string, message []byte) {
	if s.began.IsZero() {
		s.began = now
	}
	for i := range s.phases {
		p := &s.phases[i]
		if p.Topic != topic {
			continue
		}
		watts, err := parseWatts(s.meter, p.Phase, message)
		p.err = err
		if err == nil {
			p.at, p.watts = now, watts
		}
	}
}

// total returns the sum and the time of its oldest part. The sum is whole once every phase has a value.
func (s *phaseSum) total() (at time.Time, watts int64, whole bool) {
	at = s.phases[0].at
	for _, p := range s.phases {
		watts += p.watts
		if p.at.Before(at) {
			at = p.at
		}
	}
	return at, watts, !at.IsZero()
}

// trouble names the first phase that cannot be read, or that is silent while others report.
func (s *phaseSum) trouble(now time.Time, stale time.Duration) error {
	for _, p := range s.phases {
		if p.err != nil {
			return p.err
		}
		if now.Sub(p.at) > stale && now.Sub(s.began) > stale {
			return workload.Errorf(workload.Unavailable, "no reading received on topic %s for %s", p.Topic, workload.FormatSpan(stale)).Hint("check the meter, and meter.phases")
		}
	}
	return nil
}

// parseWatts reads the power of one phase in a meter's message.
func parseWatts(m *config.Meter, p config.Phase, message []byte) (int64, error) {
	message = bytes.Trim(message, "\ufeff\x00") // Strip a byte-order mark and a C string's terminator.
	text, err := tabular.SelectJSON(string(message), p.Path)
	switch {
	case err != nil && !json.Valid(message):
		return 0, workload.Errorf(workload.Invalid, "a message on %s contains %.60q, which is not JSON", p.Topic, message).Hint("for a bare number leave meter.path out")
	case err != nil:
		return 0, workload.Errorf(workload.Invalid, "a message on %s has no value at %s", p.Topic, p.Path).Hint("check a message, and correct meter.path")
	}
	n, err := strconv.ParseFloat(strings.Trim(text, "\" \t\r\n"), 64)
	watts, valid := toWatts(m, n)
	if err != nil || !valid {
		return 0, workload.Errorf(workload.Invalid, "a message on %s contains %.60q, which is not a power reading", p.Topic, text).Hint("for a message in JSON give meter.path, and for several numbers meter.phases")
	}
	return watts, nil
}

// toWatts converts a meter's number to the power from the grid, or to that of the solar plant.
func toWatts(m *config.Meter, n float64) (watts int64, valid bool) {
	n *= map[string]float64{"W": 1, "kW": 1e3, "MW": 1e6}[m.Unit]
	if m.Measures == config.MeasuresExport {
		n = -n
	}
	return int64(math.Round(n)), math.Abs(n) <= maxWatts
}
