package grid

import (
	"math"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

func TestMessages(t *testing.T) {
	const refused = math.MinInt64
	for _, c := range []struct {
		meter   config.Meter
		message string
		want    int64
	}{
		{config.Meter{Unit: "W"}, "-1520.4\n", -1520},
		{config.Meter{Unit: "kW", Measures: config.MeasuresExport}, "1.5", -1500},
		{config.Meter{Unit: "MW", Path: "$.ENERGY.Power"}, `{"Time": "12:00", "ENERGY": {"Power": "0.25"}}`, 250_000},
		{config.Meter{Unit: "W", Path: "$.power"}, `{"power": null}`, refused},
		{config.Meter{Unit: "W", Path: "$.power"}, `{"volts": 230}`, refused},
		{config.Meter{Unit: "W"}, `{"power": 5}`, refused},
		{config.Meter{Unit: "kW"}, "1,5", refused},
		{config.Meter{Unit: "W", Path: "$.power"}, "\ufeff{\"power\": 7}\x00", 7},
		{config.Meter{Unit: "W"}, "1.5 kW", refused},
		{config.Meter{Unit: "W"}, "NaN", refused},
		{config.Meter{Unit: "W"}, "1e30", refused},
		{config.Meter{Unit: "W"}, "", refused},
	} {
		got, err := parseWatts(&c.meter, c.meter.AllPhases()[0], []byte(c.message))
		if err != nil {
			got = refused
		}
		if got != c.want {
			t.Errorf("%q: %d, %v; want %d", c.message, got, err, c.want)
		}
	}
}

func TestPhasesAddUp(t *testing.T) {
	began := time.Unix(1000, 0)
	sum := newPhaseSum(&config.Meter{Unit: "kW", Topic: "em", Phases: []config.Phase{{Path: "$.a"}, {Path: "$.b"}, {Topic: "l3"}}})
	for _, c := range []struct {
		second         time.Duration
		topic, message string
		watts          int64 // It is 0 for no reading.
		oldest         time.Duration
		trouble        bool
	}{
		{0, "em", `{"a": 1, "b": 2}`, 0, 0, false},
		{1, "l3", "-0.5", 2500, 0, false},
		{2, "em", `{"a": 4, "b": 2}`, 5500, 1, false},
		{3, "em", `{"a": 5}`, 6500, 1, true},
		{4, "l3", "1", 8000, 2, true},
		{60, "em", `{"a": 4, "b": 2}`, 7000, 4, true},
		{61, "l3", "1", 7000, 60, false},
	} {
		now := began.Add(c.second * time.Second)
		sum.add(now, c.topic, []byte(c.message))
		at, watts, whole := sum.total()
		if whole != (c.watts != 0) || (whole && (watts != c.watts || at.Sub(began) != c.oldest*time.Second)) {
			t.Errorf("at %d s: %d W from %v, whole: %t; want %d W from %d s", c.second, watts, at.Sub(began), whole, c.watts, c.oldest)
		}
		if err := sum.trouble(now, 30*time.Second); (err != nil) != c.trouble {
			t.Errorf("at %d s: trouble %v, want one: %t", c.second, err, c.trouble)
		}
	}
}
