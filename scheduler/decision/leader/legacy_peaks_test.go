package leader

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestThePeakTermsOfAnOlderCluster(t *testing.T) {
	const hour, day = workload.HourMillis, 24 * workload.HourMillis
	for _, c := range []struct {
		keys string
		at   workload.Instant
		want ledger.PeakTerms
	}{
		{`per: year`, 0, ledger.PeakTerms{Until: 365 * day, Fixed: 12e6}},
		{`per: month, ratchet: {share: 80%}`, 0, ledger.PeakTerms{Until: 31 * day, Fixed: 1e6, Ratchet: 800_000, Months: 11}},
		{`per: month, hours: "08:00-20:00"`, 0, ledger.PeakTerms{Until: 31 * day, Fixed: 1e6, Opens: 8 * hour, Closes: 20 * hour}},
		{`per: month, hours: "08:00-20:00"`, 9 * hour, ledger.PeakTerms{Until: 31 * day, Fixed: 1e6, Closes: 20 * hour}},
		{`per: month, hours: "08:00-20:00"`, 31*day - hour, ledger.PeakTerms{Until: 31 * day, Fixed: 1e6, Opens: 31 * day, Closes: 31 * day}},
	} {
		v := currentView(t, `{kind: Site, name: s, zone: UTC, power: {cap: 9kW}, tariff: t}`,
			`{kind: Tariff, name: t, currency: USD, bands: [{price: 0 USD/kWh}], fixed: 1 USD/month, demandCharge: {price: 2 USD/kW, `+c.keys+`}}`)
		c.want.Span, c.want.MicroPerKW = hour/4, 2e6
		got := peakTerms(v, c.at)["s"]
		expect.Equal(t, c.keys, got[0], c.want)
		expect.Equal(t, "the next period", got[1].From, c.want.Until)
		v.Book.SetPeak("s", got[0], got[1])
		expect.Equal(t, "once the book has them", peakTerms(v, c.at), nil)
	}
}
