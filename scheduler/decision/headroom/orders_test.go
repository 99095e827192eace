package headroom

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnAnnouncedCapCountsShortlyBeforeItsTime(t *testing.T) {
	docs, err := config.Parse("test", []byte(`{kind: Signal, name: m, site: north, meter: {broker: "mqtt://b.example", topic: t, unit: W, measures: import}}
---
{kind: Site, name: north, zone: UTC, power: {halls: [{name: a}]}}
---
{kind: Override, name: call, power: {to: 4kW}, from: "2028-02-29T12:00:00Z", until: "2028-02-29T12:01:00Z", reason: grid}`))
	if err != nil {
		t.Fatal(err)
	}
	s, begins := state.New(), time.Date(2028, 2, 29, 12, 0, 0, 0, time.UTC)
	s.Apply(1, state.Command{Policy: &state.PolicyChanged{Revision: 1, Documents: config.NewSet(docs...)}})
	c := New(docs[0], begins)
	for seconds, want := range map[time.Duration]int64{-16: none, -15: 4000, 59: 4000, 60: none} {
		if got := c.limit(s.View(), workload.InstantOf(begins.Add(seconds*time.Second))); got != want {
			t.Errorf("at %d s: got %d W, want %d W", int(seconds), got, want)
		}
	}
}

// metered returns the controller of a meter with some keys. Its site has a GPU in each of two halls behind one transformer.
func metered(t *testing.T, keys string, documents ...string) (*Controller, *state.View) {
	t.Helper()
	docs, err := config.Parse("test", []byte(strings.Join(append([]string{
		`{kind: Signal, name: m, site: north, meter: {broker: "mqtt://b.example", topic: t, unit: W, ` + keys + `}}`,
		`{kind: Site, name: north, zone: UTC, power: {cap: 20kW, halls: [{name: a, cap: 5kW}, {name: b}],
  transformers: [{name: t, feeds: [a, b]}]}}`,
		`{kind: DeviceProfile, model: g, training: {speed: 1, power: 1100W}, idle: 100W}`,
	}, documents...), "\n---\n")))
	expect.NoError(t, err)
	v := state.New()
	v.Schema, v.Policy = state.SchemaVersion, config.NewSet(docs...)
	for _, hall := range []workload.HallName{"a", "b"} {
		v.Devices.Put(workload.DeviceID(hall+"/0"), state.Device{Device: workload.Device{Kind: workload.GPU, Model: "g"}, Site: "north", Hall: hall})
	}
	return New(docs[0], second(0)), v
}

func TestTheLimitAtAMeterIsTheLowestThatAppliesThere(t *testing.T) {
	for keys, want := range map[string]int64{
		"measures: import":                               20_000,
		"measures: import, import: 9kW":                  9000,
		"measures: import, import: 30kW":                 20_000,
		"measures: import, hall: a":                      5000,
		"measures: import, hall: b, import: 30kW":        30_000,
		"measures: import, transformer: t, import: 30kW": 30_000,
		"measures: solar":                                0,
	} {
		c, v := metered(t, keys)
		expect.Equal(t, keys, c.limit(v, 0), want)
	}
}

func TestACallLowersTheLimitOnlyAtItsPricesAndHours(t *testing.T) {
	c, v := metered(t, "measures: import", `{kind: Calendar, name: call, site: north, reduce: {to: 0W},
  strike: {low: 1 USD/kWh, high: 9 USD/kWh}, window: {hours: "01:00-02:00"}}`)
	v.Book = ledger.New(0)
	for price, want := range map[int64]int64{1: 20_000, 2_000_000: 0} {
		v.Book.SetEnergy("north", []ledger.Step{{MicroPerKWh: price, Known: true}})
		expect.Equal(t, "just before its start", c.limit(v, workload.HourMillis-1), want)
		expect.Equal(t, "just before its end", c.limit(v, 2*workload.HourMillis-1), want)
	}
}

func TestAnOrderIsWrittenAgainOnlyIfItsFiguresDiffer(t *testing.T) {
	want := config.Override{
		Scope: &config.Scope{Site: "north"},
		Power: &config.PowerTo{To: 19_000, Fallback: new(int64(16_000)), OtherPeak: 4000},
	}
	for given, stays := range map[string]bool{
		"scope: {site: north}, power: {to: 19kW, fallback: 16kW, otherPeak: 4kW}": true,
		"scope: {site: north}, power: {to: 18kW, fallback: 16kW, otherPeak: 4kW}": false,
		"scope: {site: north}, power: {to: 19kW, fallback: 15kW, otherPeak: 4kW}": false,
		"scope: {site: north}, power: {to: 19kW, fallback: 16kW, otherPeak: 3kW}": false,
		"scope: {site: south}, power: {to: 19kW, fallback: 16kW, otherPeak: 4kW}": false,
		"scope: {site: north}, use: park":                                         false,
		"power: {to: 19kW}":                                                       false,
	} {
		c, v := metered(t, "measures: import, otherPeak: 4kW")
		c.AddDraw(second(0), 6000)
		expect.Equal(t, "before a reading", c.Orders(v, 0, second(0)), nil)
		c.AddReading(second(0), 7000)
		_, v = metered(t, "measures: import", "{kind: Override, name: signal-m, reason: earlier, "+given+"}")
		want.Reason = "the meter reads 7000 W from the grid, and 20000 W may come from the grid"
		if stays {
			want.Reason = "earlier"
		}
		expect.Equal(t, given, *c.Orders(v, 0, second(0))["signal-m"], want)
		v.Schema = state.Version11
		expect.Equal(t, "for older servers", *c.Orders(v, 0, second(0))["signal-m"].Power, config.PowerTo{To: 19_000})
	}
}

func TestATransformersSharesOutlastALeaderAndMoveSeldom(t *testing.T) {
	const order = "{kind: Override, name: signal-m-feed%d, scope: {site: north, hall: %s}, power: {to: %dW}, reason: r}"
	c, v := metered(t, "measures: import, transformer: t, import: 1200W", fmt.Sprintf(order, 1, "a", 660), fmt.Sprintf(order, 2, "b", 540))
	expect.Equal(t, "place", c.Place(), state.Place{Site: "north", Group: "transformer t"})
	sharesAt := func(s int) [2]int64 {
		orders := c.Orders(v, 0, second(s))
		return [2]int64{orders["signal-m-feed1"].Power.To, orders["signal-m-feed2"].Power.To}
	}
	expect.Equal(t, "off by a twentieth", sharesAt(0), [2]int64{660, 540})
	job := v.Devices.Ref("a/0")
	job.Assigned.Kind, job.Work.Watts = workload.Training, 900
	expect.Equal(t, "right after a job's start", sharesAt(9), [2]int64{660, 540})
	expect.Equal(t, "at the next split", sharesAt(10), [2]int64{900, 300})
	*c.Import = 1100
	expect.Equal(t, "under a lower bound", sharesAt(11), [2]int64{900, 200})
	*c.Import, v.Devices.Ref("b/0").Use.Kind = 1300, workload.Offline
	expect.Equal(t, "with 400 W left over", sharesAt(12), [2]int64{1100, 200})
}
