package tariff

import (
	"cmp"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

func one(t *testing.T, text string) config.Document {
	t.Helper()
	docs, err := config.Parse("test.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return docs[0]
}

// at reads an instant with its offset.
func at(t *testing.T, text string) workload.Instant {
	t.Helper()
	u, err := time.Parse(time.RFC3339, text)
	if err != nil {
		t.Fatal(err)
	}
	return workload.InstantOf(u)
}

const nightTariff = `
kind: Tariff
name: t
currency: USD
bands:
  - {price: 0.03 USD/kWh, days: mon-fri, hours: "23:00-07:00"}
  - {price: 0.02 USD/kWh, days: "sat,sun"}
  - {price: 0.05 USD/kWh}
adders: [{name: network, price: 0.01 USD/kWh}, {name: credit, price: -0.002 USD/kWh}]
`

func priceAt(t *config.Tariff, at workload.Instant, zone *time.Location, feed *int64) (int64, bool) {
	step := RatesOf(t, zone).Price(at, func(string) (int64, bool) { return *cmp.Or(feed, new(int64)), feed != nil })
	return step.MicroPerKWh, step.Known
}

func TestTariffBands(t *testing.T) {
	tariff := one(t, nightTariff).Tariff
	for text, want := range map[string]int64{
		"2026-11-20T12:00:00+01:00": 58_000, // Friday noon
		"2026-11-20T22:59:59+01:00": 58_000,
		"2026-11-20T23:00:00+01:00": 38_000,
		"2026-11-21T06:59:00+01:00": 38_000, // Saturday morning belongs to Friday's night
		"2026-11-21T07:00:00+01:00": 28_000,
		"2026-11-23T06:59:00+01:00": 58_000, // Monday morning belongs to Sunday's night, which is no weekday's
		"2026-11-24T06:59:00+01:00": 38_000,
	} {
		if got, ok := priceAt(tariff, at(t, text), config.Zone("Europe/Berlin"), nil); !ok || got != want {
			t.Errorf("%s: %d %v, want %d", text, got, ok, want)
		}
	}
	feed := one(t, "kind: Tariff\nname: t\ncurrency: USD\nfeed: f\nadders: [{name: n, price: 0.01 USD/kWh}]\n").Tariff
	price := int64(-20_000)
	if got, ok := priceAt(feed, 0, time.UTC, &price); !ok || got != -10_000 {
		t.Errorf("%d %v", got, ok)
	}
	if _, ok := priceAt(feed, 0, time.UTC, nil); ok {
		t.Error("a price without its feed")
	}
}

// edgeZones change their clocks in different ways: by an hour, by half an
// hour, and back for Ramadan.
var edgeZones = map[string][]string{
	"Europe/Berlin":       {"2026-03-29", "2026-10-25"},
	"America/New_York":    {"2026-03-08", "2026-11-01"},
	"Australia/Lord_Howe": {"2026-04-05", "2026-10-04"},
	"Africa/Casablanca":   {"2026-02-15", "2026-03-22"},
	"Asia/Irkutsk":        {"2026-03-29", "2026-10-25"}, // changes no clock
	"Africa/Cairo":        {"2026-04-24", "2026-10-30"}, // changes at midnight
}

// TestNextChangeAtClockChanges compares the edges found with a walk minute by
// minute over the days around every change of the clocks.
func TestNextChangeAtClockChanges(t *testing.T) {
	tariff := one(t, `
kind: Tariff
name: t
currency: USD
bands:
  - {price: 0.03 USD/kWh, days: sun, hours: "01:45-02:15"}
  - {price: 0.04 USD/kWh, days: "sat,sun", hours: "23:30-00:30"}
  - {price: 0.05 USD/kWh, days: mon-sat, hours: "02:30-03:00"}
  - {price: 0.06 USD/kWh}
`).Tariff
	calendar := one(t, "kind: Calendar\nname: c\nreduce: {to: 1kW}\nwindow: {days: fri-sun, hours: \"00:30-02:30\"}\n").Calendar
	for name, days := range edgeZones {
		zone := config.Zone(name)
		if zone == time.UTC {
			t.Fatalf("%s is not known", name)
		}
		for _, day := range days {
			start, _ := time.ParseInLocation(time.DateOnly, day, zone)
			from := workload.InstantOf(start.Add(-30 * time.Hour))
			price := func(i workload.Instant) any { p, _ := priceAt(tariff, i, zone, nil); return p }
			active := func(i workload.Instant) any { return calendar.ActiveAt(i, zone) }
			walk(t, name+" tariff", from, price, func(i workload.Instant) (workload.Instant, bool) { return RatesOf(tariff, zone).NextChange(i) })
			walk(t, name+" calendar", from, active, func(i workload.Instant) (workload.Instant, bool) { return calendar.NextEdge(i, zone) })
		}
	}
}

// walk steps through 60 hours and expects each change where next said.
func walk(t *testing.T, name string, from workload.Instant, state func(workload.Instant) any, next func(workload.Instant) (workload.Instant, bool)) {
	t.Helper()
	const minute = 60_000
	changes := 0
	expected, ok := next(from)
	for i := from + minute; i < from+60*60*minute; i += minute {
		changed := state(i) != state(i-minute)
		if changed != (ok && i == expected) {
			t.Errorf("%s: at %s the state changed: %v, but the next change was said to be %s (%v)", name, i.Time(), changed, expected.Time(), ok)
			return
		}
		if changed {
			changes++
			expected, ok = next(i)
		}
	}
	if changes < 3 {
		t.Errorf("%s: only %d changes", name, changes)
	}
}

func TestClockChangeHours(t *testing.T) {
	tariff := one(t, "kind: Tariff\nname: t\ncurrency: USD\nbands: [{price: 1 USD/kWh, hours: \"02:00-03:00\"}, {price: 2 USD/kWh}]\n").Tariff
	count := func(zone, from, to string) (minutes int) {
		for i := at(t, from); i < at(t, to); i += 60_000 {
			if p, _ := priceAt(tariff, i, config.Zone(zone), nil); p == 1_000_000 {
				minutes++
			}
		}
		return minutes
	}
	if n := count("Europe/Berlin", "2026-03-28T23:00:00Z", "2026-03-29T22:00:00Z"); n != 0 {
		t.Errorf("the skipped hour has %d minutes", n)
	}
	if n := count("Europe/Berlin", "2026-10-24T22:00:00Z", "2026-10-25T23:00:00Z"); n != 120 {
		t.Errorf("the repeated hour has %d minutes", n)
	}
	if n := count("Australia/Lord_Howe", "2026-10-03T13:30:00Z", "2026-10-04T13:00:00Z"); n != 30 {
		t.Errorf("the half hour has %d minutes", n)
	}
}

func TestAContractHasSeasonsAndDays(t *testing.T) {
	set := config.NewSet(
		one(t, "{kind: Site, name: north, zone: Europe/Berlin, power: {cap: 1MW}, tariff: next}"),
		one(t, "{kind: Tariff, name: old, currency: USD, bands: [{price: 0.05 USD/kWh}]}"),
		one(t, `{kind: Tariff, name: next, currency: USD, from: 2027-01-01, until: 2027-12-31, otherwise: old,
  bands: [{price: 0.18 USD/kWh, days: mon-fri, hours: "16:00-21:00", months: jun-sep}, {price: 0.09 USD/kWh}],
  demandCharge: {price: 21 USD/kW, per: month, hours: "16:00-21:00", ratchet: {share: 80%}}, fixed: 500 USD/month}`))
	berlin := func(text string) workload.Instant {
		at, _ := time.ParseInLocation("2006-01-02 15:04", text, config.Zone("Europe/Berlin"))
		return workload.InstantOf(at)
	}
	site := set.Site("north")
	for at, want := range map[string]int64{"2026-12-31 23:59": 50_000, "2027-01-01 00:00": 90_000, "2027-05-31 17:00": 90_000,
		"2027-06-01 17:00": 180_000, "2027-06-05 17:00": 90_000, "2027-12-31 23:59": 90_000, "2028-01-01 00:00": 50_000} {
		if got, _ := priceAt(config.Effective{Rules: config.Rules{Set: set}}.TariffAt(site, berlin(at)), berlin(at), site.Location(), nil); got != want {
			t.Errorf("%s: %d, want %d", at, got, want)
		}
	}
	if next, _ := NextPrice(set, site, berlin("2026-12-31 12:00")); next != berlin("2027-01-01 00:00") {
		t.Errorf("the next price comes at %s", next.Time())
	}
	spans := set.Tariff("next").DemandCharge[0].Spans(workload.Window{From: berlin("2027-03-27 21:00"), Until: berlin("2027-04-01 00:00")}, site.Location())
	opens, closes := spans[0].From, spans[0].Until
	if opens != berlin("2027-03-28 16:00") || closes != berlin("2027-03-28 21:00") { // the clocks change that night
		t.Errorf("the window is from %s to %s", opens.Time(), closes.Time())
	}
}
