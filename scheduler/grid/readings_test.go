package grid

import (
	"math"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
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
		got, err := (&surplus{Meter: &c.meter}).parseWatts([]byte(c.message))
		if err != nil {
			got = refused
		}
		if got != c.want {
			t.Errorf("%q: %d, %v; want %d", c.message, got, err, c.want)
		}
	}
}

// A site with solar power and other loads, second by second. Devices obey 2 s after an order and tell
// their draw 2 s late; the meter speaks every second or every five.
func TestSurplusSettlesWithinTenSeconds(t *testing.T) {
	const device, others = 300, 2000
	sun := func(second int) int64 { return []int64{9000, 4000, 12_000, 1000, 7000}[second/60] }
	for _, every := range []int{1, 5} {
		began := time.Unix(0, 0)
		m := &surplus{Meter: &config.Meter{Measures: config.MeasuresImport, Import: new(int64(0))}, began: began}
		bounds, draws, orders := []int64{-1, -1}, []int64{15_000, 15_000}, 0
		for second := range 300 {
			now, draw := began.Add(time.Duration(second)*time.Second), int64(15_000)
			if obeyed := bounds[second]; obeyed >= 0 {
				draw = min(draw, obeyed/device*device)
			}
			draws = append(draws, draw)
			m.addDraw(now, draws[second])
			grid := draw + others - sun(second)
			if second%every == 0 {
				m.addReading(now, grid)
			}
			held := bounds[second+1]
			bound, _ := m.bound(now, held, -1)
			bounds = append(bounds, bound)
			if bound != held {
				orders++
			}
			if spare := max(sun(second)-others, 0); second%60 >= 10 && (draw > spare || draw <= spare-device) {
				t.Fatalf("a reading every %d s: at %d s devices draw %d W of a surplus of %d W", every, second, draw, spare)
			}
		}
		if orders != 5 {
			t.Errorf("a reading every %d s: %d orders for 5 states of the sun: %v", every, orders, bounds)
		}
	}
}

func TestBoundAtTheMeter(t *testing.T) {
	began := time.Unix(0, 0)
	for _, c := range []struct {
		name        string
		meter       config.Meter
		after       time.Duration
		held, limit int64
		want        int64
	}{
		{"a call holds for other loads too", config.Meter{Measures: config.MeasuresImport}, 5 * time.Second, -1, 10_000, 7000},
		{"the lower of call and import", config.Meter{Measures: config.MeasuresImport, Import: new(int64(8000))}, 5 * time.Second, -1, 10_000, 5000},
		{"other loads take it all", config.Meter{Measures: config.MeasuresImport}, 5 * time.Second, 4000, 1000, 0},
		{"no cap, no order", config.Meter{Measures: config.MeasuresImport}, 5 * time.Second, 7000, -1, -1},
		{"solar alone", config.Meter{Measures: config.MeasuresSolar, Step: 2000}, 0, -1, 1000, 8000},
		{"silent: the surplus is gone", config.Meter{Measures: config.MeasuresSolar, Import: new(int64(500))}, time.Minute, 9000, -1, 500},
		{"silent: no rise", config.Meter{Measures: config.MeasuresImport, Import: new(int64(8000))}, time.Minute, 5000, -1, 5000},
		{"silent without import: it stays", config.Meter{Measures: config.MeasuresImport}, time.Minute, 7000, 10_000, 7000},
	} {
		m := &surplus{Meter: &c.meter, began: began}
		m.addDraw(began, 6000)
		m.addReading(began, 9000)
		if got, _ := m.bound(began.Add(c.after), c.held, c.limit); got != c.want {
			t.Errorf("%s: %d W, want %d", c.name, got, c.want)
		}
	}
}

func TestARiseWaitsForItsHold(t *testing.T) {
	began, held := time.Unix(0, 0), int64(-1)
	m := &surplus{Meter: &config.Meter{Measures: config.MeasuresSolar, Hold: time.Minute}, began: began}
	for _, c := range []struct{ second, sun, want int64 }{{0, 9000, 9000}, {1, 2000, 2000}, {2, 9000, 2000}, {60, 9000, 2000}, {61, 9000, 9000}, {200, 9100, 9000}} {
		now := began.Add(time.Duration(c.second) * time.Second)
		m.addReading(now, c.sun)
		if held, _ = m.bound(now, held, -1); held != c.want {
			t.Errorf("at %d s: %d W, want %d", c.second, held, c.want)
		}
	}
}
