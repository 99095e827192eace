package faultsim

import (
	"bytes"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// billedSite has one load of any size, and no nodes.
type billedSite struct {
	scenario
	zone string
}

func newBilledSite(t *testing.T, version int, zone, start, tariff string) *billedSite {
	b := &billedSite{newScenario(t, 1), zone}
	b.began, b.version, b.leaping, b.only = b.at(start), version, true, []string{"prices"}
	b.start()
	b.setTariff(tariff)
	return b
}

// at reads a local day, with or without a time.
func (b *billedSite) at(text string) workload.Instant {
	at, err := time.ParseInLocation("2006-01-02 15:04"[:len(text)], text, config.Zone(b.zone))
	if err != nil {
		b.t.Fatal(err)
	}
	return workload.InstantOf(at)
}

func (b *billedSite) setTariff(keys string) {
	b.t.Helper()
	b.write("{kind: Site, name: s, zone: " + b.zone + ", power: {cap: 1MW}, tariff: t}\n---\nkind: Tariff\nname: t\ncurrency: USD\n" + keys)
	b.lead()
}

// load holds a steady load until a time.
func (b *billedSite) load(kW int64, until string) {
	b.state.Book.Set("n/0", ledger.Doing{Site: "s", Use: workload.Use{Kind: workload.Mining}, Watts: 1000 * kW})
	for end := b.at(until); b.wall() < end; b.lead() {
		b.moveBooks(min(end, b.wall()+11*workload.HourMillis))
	}
}

// moveBooks lets time pass before the leader looks.
func (b *billedSite) moveBooks(to workload.Instant) {
	b.now = to.Sub(b.began)
	b.do(state.Command{Noted: &state.DeedNoted{}})
}

func (b *billedSite) lead() { b.leapTo(b.wall()) }

// want compares the cost of energy and the charges of some days.
func (b *billedSite) want(from, until, want string) {
	b.t.Helper()
	var hours []ledger.Hour
	for _, h := range b.state.Book.HoursSince(0) {
		if h.At >= b.at(from) && h.At < b.at(until) {
			hours = append(hours, h)
		}
	}
	total := ledger.Total(hours...)
	if got := workload.Decimal(int64(total.Energy), 2) + " + " + workload.Decimal(int64(total.Peaks), 2); got != want {
		b.t.Errorf("%s to %s: got %s, want %s", from, until, got, want)
	}
}

func (b *billedSite) backdate(from, until string) {
	b.do(state.Command{Backdated: &state.TermsBackdated{Spans: []state.Backdate{{Of: config.Key{Kind: config.KindSite, Name: "s"}, From: b.at(from), Until: b.at(until)}}}})
	b.lead()
}

const freeEnergy = "bands: [{price: 0 USD/kWh}]\n"

// June draws 10 kW, but 40 kW for an hour of one night and 20 kW for an hour of one evening: 7,240 kWh.
// May had an hour at 80 kW.
func TestEachKindOfCharge(t *testing.T) {
	for _, c := range []struct{ name, tariff, want string }{
		{"an adder by hour", `adders: [{name: evening, price: 0.10 USD/kWh, hours: "17:00-21:00"}]`, "121.00 + 0.00"},
		{"called days", `charges: [{price: 0.5 USD/kWh, dates: [2026-06-10]}]`, "135.00 + 0.00"},
		{"a levy by hour", `charges: [{price: 0.1 USD/kWh, use: mining, hours: "00:00-01:00"}]`, "30.00 + 0.00"},
		{"two demand charges", `demandCharge: [{price: 2 USD/kW, per: month}, {price: 5 USD/kW, per: month, hours: "16:00-21:00"}]`, "0.00 + 180.00"},
		{"one peak over two windows", `charges: [{price: 1 USD/kW, windows: [{days: sun}, {hours: "16:00-21:00"}]}]`, "0.00 + 20.00"},
		{"a window off the quarter hour", `charges: [{price: 3 USD/kW, peak: 5m, hours: "02:55-04:00"}]`, "0.00 + 120.00"},
		{"a long interval", `charges: [{price: 1 USD/kW, peak: 2h}]`, "0.00 + 25.00"},
		{"daily peaks", `charges: [{price: 1 USD/kW, per: day}]`, "0.00 + 340.00"},
		{"the mean of three peaks", `charges: [{price: 3 USD/kW, meanOf: 3}]`, "0.00 + 70.00"},
		{"the mean of fewer days", `charges: [{price: 1 USD/kW, meanOf: 3, dates: [06-10, 06-18]}]`, "0.00 + 30.00"},
		{"tiers of the peak", `charges: [{price: 3 USD/kW, upTo: 25kW}, {price: 1 USD/kW, above: 25kW}]`, "0.00 + 90.00"},
		{"a ratchet", `charges: [{price: 1 USD/kW, months: jun-sep, ratchet: {share: 65%}}]`, "0.00 + 52.00"},
		{"a ratchet on the winter", `charges: [{price: 1 USD/kW, ratchet: {share: 65%, season: dec-mar}}]`, "0.00 + 40.00"},
		{"a minimum out of season", `charges: [{price: 1 USD/kW, months: may, minimum: 50kW}]`, "0.00 + 0.00"},
		{"the released ratchet out of season", `demandCharge: {price: 1 USD/kW, per: month, months: may, ratchet: {share: 50%}}`, "0.00 + 40.00"},
		{"tiers of energy", `charges: [{price: 0.1 USD/kWh, upTo: 5MWh}, {price: 0.05 USD/kWh, above: 5MWh}]`, "612.00 + 0.00"},
		{"a tier that is not reached", `charges: [{price: 0.1 USD/kWh, upTo: 9MWh}, {price: 0.5 USD/kWh, above: 9MWh}]`, "724.00 + 0.00"},
		{"tiers by day and by peak", `charges: [{price: 0.1 USD/kWh, above: 100kWh/day, upTo: 100kWh/kW}]`, "100.00 + 0.00"},
		{"a tier of some hours", `charges: [{price: 0.1 USD/kWh, hours: "17:00-21:00", upTo: 724kWh}]`, "72.40 + 0.00"},
		{"a tier that the hours share", `charges: [{price: 0.1 USD/kWh, hours: "17:00-21:00", upTo: 724kWh, of: all}]`, "12.10 + 0.00"},
		{"fees", "fixed: 100 USD/month\ncharges: [{price: 2 USD/day}, {price: 365 USD/year}, {price: 9 USD/month, months: jan}]", "0.00 + 190.00"},
		{"promised power", `charges: [{price: 2 USD/kW-month, power: 50kW}, {price: -8 USD/MW-h, power: 10kW, days: mon-fri, hours: "05:00-09:00"}]`, "0.00 + 92.96"},
		{"a tax", "tax: 10%\ncharges: [{price: 0.1 USD/kWh}, {price: 0.1 USD/kWh, upTo: 1MWh}, {price: 1 USD/kW}, {price: 10 USD/month}]", "906.40 + 55.00"},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newBilledSite(t, state.SchemaVersion, "America/New_York", "2026-05-31", freeEnergy+c.tariff)
			b.load(80, "2026-05-31 01:00")
			b.load(10, "2026-06-10 02:00")
			b.load(40, "2026-06-10 03:00")
			b.load(10, "2026-06-18 18:00")
			b.load(20, "2026-06-18 19:00")
			b.load(10, "2026-07-02")
			b.want("2026-06-01", "2026-07-01", c.want)
		})
	}
}

const monthlyCharges = freeEnergy + "demandCharge: {price: 10 USD/kW, per: month}\nfixed: 300 USD/month\n"

func TestEqualDaysBearEqualShares(t *testing.T) {
	// India's months begin within an hour, and Paraguay skipped the first midnight of October 2023.
	for _, zone := range []string{"UTC", "Asia/Kolkata", "America/Asuncion"} {
		b := newBilledSite(t, state.SchemaVersion, zone, "2023-09-30", monthlyCharges)
		b.load(10, "2023-11-29")
		b.want("2023-11-02", "2023-11-05", "0.00 + 40.00")
		b.load(30, "2023-12-02")
		b.want("2023-11-02", "2023-11-05", "0.00 + 60.00")
		b.want("2023-11-27", "2023-11-30", "0.00 + 60.00")
		b.want("2023-11-01", "2023-12-01", "0.00 + 600.00")
	}
}

func TestPartOfAMonthBearsItsShare(t *testing.T) {
	b := newBilledSite(t, state.SchemaVersion, "UTC", "2026-06-28", monthlyCharges+"charges: [{price: 0.1 USD/kWh, upTo: 1MWh}]")
	b.load(10, "2026-07-01")
	b.want("2026-06-01", "2026-07-01", "10.00 + 40.00")
	b.load(10, "2026-07-16 12:00")
	b.want("2026-07-01", "2026-08-01", "50.00 + 200.00")
}

func TestDevicesPayTheTierThatTheSiteIsIn(t *testing.T) {
	b := newBilledSite(t, state.SchemaVersion, "Asia/Kolkata", "2026-06-01", "charges: [{price: 0.1 USD/kWh, upTo: 9MWh}, {price: 0.5 USD/kWh, above: 9MWh}]")
	b.load(10, "2026-06-30 23:45")
	if got, _ := b.state.EnergyPrice("s"); got != 100_000 {
		t.Errorf("got a price of %d, want 100000", got)
	}
	b.load(10, "2026-07-01")
	b.load(10, "2026-07-02 00:30")
	b.want("2026-05-31", "2026-07-03", "744.50 + 0.00")
}

func TestATariffPaysForItsOwnDays(t *testing.T) {
	b := newBilledSite(t, state.SchemaVersion, "UTC", "2026-06-01", monthlyCharges)
	b.load(10, "2026-06-11")
	b.setTariff(freeEnergy + "charges: [{price: 20 USD/kW}]") // The new price goes on measuring the same peak.
	b.load(30, "2026-06-21")
	b.setTariff(freeEnergy)
	b.load(90, "2026-07-01")
	b.want("2026-06-01", "2026-06-11", "0.00 + 200.00")
	b.want("2026-06-11", "2026-07-01", "0.00 + 200.00")
}

func TestAChangedWindowKeepsTheMonthsPeak(t *testing.T) {
	b := newBilledSite(t, state.SchemaVersion, "UTC", "2026-06-01", freeEnergy+"charges: [{price: 1 USD/kW}]")
	b.load(100, "2026-06-02")
	b.setTariff(freeEnergy + "charges: [{price: 1 USD/kW, except: [12-25]}]")
	b.load(10, "2026-07-01")
	b.want("2026-06-01", "2026-07-01", "0.00 + 100.00")
}

func TestAYearlyPeakIsMadeUpInItsMonth(t *testing.T) {
	b := newBilledSite(t, state.SchemaVersion, "UTC", "2026-01-01", freeEnergy+"demandCharge: {price: 365 USD/kW, per: year}")
	b.load(1, "2026-02-10")
	b.load(3, "2026-03-01")
	b.want("2026-01-01", "2026-02-01", "0.00 + 31.00")
	b.want("2026-01-01", "2026-03-01", "0.00 + 177.00")
	b.setTariff(freeEnergy + "demandCharge: {price: 730 USD/kW, per: year}")
	b.backdate("2026-01-01", "2026-02-01")
	b.want("2026-01-01", "2026-03-01", "0.00 + 270.00")
}

func TestACorrectionMeasuresAnotherWindow(t *testing.T) {
	b := newBilledSite(t, state.SchemaVersion, "UTC", "2026-06-01", monthlyCharges)
	b.load(50, "2026-06-01 00:15")
	b.load(10, "2026-06-02 17:00")
	b.load(20, "2026-06-02 17:15")
	b.load(10, "2026-08-01")
	b.setTariff(freeEnergy + `demandCharge: {price: 1 USD/kW, per: month, hours: "16:00-21:00"}`)
	b.want("2026-06-01", "2026-07-01", "0.00 + 800.00")
	b.backdate("2026-06-01", "2026-07-01")
	b.want("2026-06-01", "2026-07-01", "0.00 + 20.00")
	b.want("2026-07-01", "2026-08-01", "0.00 + 400.00")
	if _, some := leader.Bills(b.state.View(), b.state.At, nil); some {
		t.Error("got further bills, want none once the books are right")
	}
}

func TestAMonthClosesOnlyWithItsLastBills(t *testing.T) {
	b := newBilledSite(t, state.SchemaVersion, "UTC", "2026-06-29", monthlyCharges)
	b.load(10, "2026-06-30")
	b.moveBooks(b.at("2026-07-01"))
	closeJune := func() error {
		return b.try(state.Command{Closed: &state.MonthClosed{Month: 202606, Digest: "d", Through: b.state.Index}}).Err()
	}
	if err := closeJune(); workload.KindOf(err) != workload.Conflict {
		t.Errorf("before the bills: got %v, want a conflict", err)
	}
	b.lead()
	if err := closeJune(); err != nil {
		t.Errorf("after the bills: got %v, want no error", err)
	}
}

func TestBillsThatACorrectionOvertookAreDropped(t *testing.T) {
	b := newBilledSite(t, state.SchemaVersion, "UTC", "2026-06-01", monthlyCharges)
	b.load(10, "2026-06-30")
	b.moveBooks(b.at("2026-07-01"))
	overtaken, _ := leader.Bills(b.state.View(), b.state.At, nil)
	b.setTariff(freeEnergy)
	b.backdate("2026-06-01", "2026-07-01")
	b.do(overtaken)
	b.want("2026-06-01", "2026-07-01", "0.00 + 0.00")
}

// The peaks last a quarter of an hour, so the hourly means of the old books do not show them.
func TestTheRaiseKeepsThePeaksOfEarlierReleases(t *testing.T) {
	b := newBilledSite(t, state.Version11, "UTC", "2026-05-01", monthlyCharges)
	b.load(60, "2026-05-01 00:15")
	b.load(10, "2026-06-05")
	b.load(40, "2026-06-05 00:15")
	b.load(10, "2026-06-20 10:07")
	var snapshot bytes.Buffer
	if err := b.state.Save(&snapshot); err != nil || bytes.Contains(snapshot.Bytes(), []byte(`"loads"`)) {
		t.Fatalf("got a load profile or %v, want a snapshot that older servers read", err)
	}
	b.do(state.Command{Raise: &state.SchemaRaised{To: state.Version12}})
	b.load(10, "2026-07-01")
	b.want("2026-05-01", "2026-06-01", "0.00 + 900.00")
	b.want("2026-06-01", "2026-07-01", "0.00 + 700.00")
	b.setTariff(freeEnergy + "demandCharge: {price: 1 USD/kW, per: month}")
	b.backdate("2026-05-01", "2026-07-01")
	b.want("2026-05-01", "2026-07-01", "0.00 + 100.00")
}
