package tariff

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestABillingMonthBeginsOnTheReadingDay(t *testing.T) {
	for _, c := range []struct {
		day      int
		at, want string
	}{
		{0, "2026-01-14", "2026-01-01 2026-02-01"},
		{15, "2026-01-14", "2025-12-15 2026-01-15"},
		{15, "2026-01-15", "2026-01-15 2026-02-15"},
		{31, "2026-03-01", "2026-02-28 2026-03-31"},
	} {
		at, _ := config.Date(c.at).Begins(time.UTC)
		month := MonthOf(&config.Site{Zone: "UTC", BillingDay: c.day}, at)
		if got := string(config.DateOf(month.From, time.UTC) + " " + config.DateOf(month.Until, time.UTC)); got != c.want {
			t.Errorf("day %d on %s: got %s, want %s", c.day, c.at, got, c.want)
		}
	}
}

// The site draws 9 kW until 15 January, and then 1 kW for the billing month's 17 + 14 days.
func TestABillCoversItsBillingMonth(t *testing.T) {
	for charges, want := range map[string]workload.Money{
		"{price: 10 USD/kW}, {price: 5 USD/month}":                         15e6,
		"{price: 31 USD/kW, months: jan}, {price: 62 USD/kW, months: feb}": 45e6,
		"{price: 10 USD/kW, ratchet: {share: 50%}}":                        45e6,
		"{price: 1 USD/kWh, upTo: 100kWh}":                                 100e6,
	} {
		set := policyWith(t, "{kind: Tariff, name: t, currency: USD, charges: [{price: 0.1 USD/kWh}, "+charges+"]}")
		set.Site("s").BillingDay = 15
		s := state.New()
		s.Apply(1, state.Command{At: newYear, Raise: &state.SchemaRaised{To: state.SchemaVersion}})
		s.Apply(2, state.Command{Policy: &state.PolicyChanged{Revision: 1, Documents: set}})
		s.Book.StartLoad("s", hour/4, nil)
		month := MonthOf(set.Site("s"), newYear+20*24*hour)
		s.Book.Set("d", ledger.Doing{Site: "s", Watts: 9000})
		s.Book.Advance(month.From)
		s.Book.Set("d", ledger.Doing{Site: "s", Watts: 1000})
		s.Book.Advance(month.Until)
		var got workload.Money
		for _, bill := range (Source{View: s}).Contract("s", month.Until-1).Bills(month) {
			got += bill.Amount
		}
		if got != want {
			t.Errorf("%s: got %d, want %d", charges, got, want)
		}
	}
}

func TestADayWithoutAMidnightStillContainsItsInstants(t *testing.T) {
	zone, err := time.LoadLocation("America/Santiago")
	expect.NoError(t, err)
	first := workload.InstantOf(time.Date(2024, 9, 7, 22, 0, 0, 0, zone))
	for at := first; at < first+4*hour; at += hour / 2 {
		if day := periodOf("day", at, zone); at < day.From || at >= day.Until {
			t.Errorf("got the day %v, want one that contains %v", day, at)
		}
	}
}

func TestALoopOverMonthsCanEndEarly(t *testing.T) {
	for month := range Months(&config.Site{Zone: "UTC"}, workload.Window{From: february.From, Until: february.Until + 1}) {
		expect.Equal(t, "the first month", month, february)
		break
	}
}

func TestASeasonDoesNotLowerAYearlyPrice(t *testing.T) {
	expect.Equal(t, "59 days at 30 kW", februaryBill(winterContract(t, `{price: 365 USD/kW, per: year, months: feb}`)), "1770.00")
}
