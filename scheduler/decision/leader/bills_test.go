package leader

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhichMonthsGetAStatement(t *testing.T) {
	const hour, day = workload.HourMillis, 24 * workload.HourMillis
	const february, march = 31 * day, 59 * day
	const flat, monthly, yearly = "", ", fixed: 1 USD/month", ", demandCharge: {price: 2 USD/kW, per: year}"
	january := []workload.Window{{From: day, Until: 2 * day}}
	for name, c := range map[string]struct {
		charge        string
		billing       ledger.Billing
		trimmed, late workload.Instant
		want          string
	}{
		"all is billed":            {monthly, ledger.Billing{Billed: march + day}, 0, hour - 1, "false []"},
		"an interval has ended":    {monthly, ledger.Billing{Billed: march + day}, 0, hour, "true []"},
		"new load":                 {monthly, ledger.Billing{Billed: march}, 0, 0, "true [March]"},
		"no charges":               {flat, ledger.Billing{Billed: march}, 0, hour, "false []"},
		"charges that were lifted": {flat, ledger.Billing{Billed: march, Charged: true}, 0, 0, "true [March]"},
		"a month has ended":        {flat, ledger.Billing{Billed: february}, 0, 0, "true [February March]"},
		"a change in January":      {monthly, ledger.Billing{Billed: march + day, Stale: january}, 0, 0, "true [January* March]"},
		"under a yearly peak":      {yearly, ledger.Billing{Billed: march + day, Stale: january}, 0, 0, "true [January* February* March*]"},
		"in a final month":         {monthly, ledger.Billing{Billed: march + day, Stale: january}, february, 0, "true [March]"},
	} {
		v := currentView(t, `{kind: Site, name: s, zone: UTC, power: {cap: 9kW}, tariff: t}`,
			`{kind: Site, name: unrecorded, zone: UTC, power: {cap: 9kW}, tariff: t}`,
			`{kind: Tariff, name: t, currency: USD, bands: [{price: 0 USD/kWh}]`+c.charge+`}`)
		key := config.Key{Kind: config.KindSite, Name: "s"}
		v.Pricing.Terms = map[string][]state.Terms{key.String(): {{Documents: v.Policy.Prices(key, "")}}}
		v.Book.SetLoad("s", ledger.Load{Interval: hour, Until: march + day, Trimmed: c.trimmed, Billing: c.billing})
		command, due := Bills(v, march+day+c.late, nil)
		var months []string // A star marks a correction.
		for _, site := range command.Quotes.Bills {
			expect.Equal(t, name+": keep from", site.KeepFrom, 0)
			for _, s := range site.Statements {
				months = append(months, s.From.Time().UTC().Month().String()+map[bool]string{true: "*"}[s.Correction])
			}
		}
		expect.Equal(t, name, fmt.Sprint(due, months), c.want)
	}
}
