package proof

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const plainSite = "{kind: Site, name: north, zone: UTC, power: {halls: [{name: air}]}}"

func policyOf(t *testing.T, documents ...string) *config.Set {
	t.Helper()
	docs, err := config.Parse("test", []byte(strings.Join(documents, "\n---\n")))
	expect.NoError(t, err)
	return config.NewSet(docs...)
}

func TestWhatEachDocumentObligesASiteTo(t *testing.T) {
	type terms = map[Kind]Terms
	const vtn = `kind: Signal, openadr: {url: "https://vtn.example", program: p}, site: `
	const meter = `kind: Signal, meter: {broker: "mqtt://b.example", topic: t, unit: W, measures: import`
	const limit, share = "kind: Override, reason: r, power: {to: 1kW}, scope: ", "kind: Target, measure: devices, of: owned, use: training, "
	month := noon - 28*day - day/2
	offer := Terms{Baseline: 1000, Pay: Pay{PerKWh: config.Amount{Micro: 1_000_000, Currency: "USD"}}}
	for _, c := range []struct {
		keys string
		want terms
	}{
		{"kind: Site, zone: UTC, power: {cap: 1kW}", terms{Cap: {Watts: 1000, Period: month}}},
		{vtn + "north", terms{Standby: {}}},
		{vtn + "south", terms{}},
		{meter + ", import: 1kW}, site: north", terms{Cap: {Watts: 1000, Period: month}}},
		{meter + ", import: 1kW}, site: south", terms{}},
		{meter + ", import: 1kW, transformer: t}, site: north", terms{}},
		{meter + "}, site: north", terms{}},
		{"kind: Calendar, forbids: [mine]", terms{Ban: {}}},
		{"kind: Calendar, forbids: [pool]", terms{Ban: {Pools: true}}},
		{"kind: Calendar, site: south, forbids: [mine]", terms{}},
		{"kind: Calendar, site: north, floor: {power: 1kW}", terms{Least: {Watts: 1000}}},
		{"kind: Calendar, site: north, offer: {baseline: 1kW, pay: 1 USD/kWh}", terms{Offer: offer}},
		{limit + "{site: south}", terms{}},
		{limit + "{site: north, hall: air, rack: r}", terms{}},
		{"kind: Override, reason: r, freeze: true", terms{}},
		{share + "scope: {site: north}, min: 10%", terms{Share: {Share: 100_000, Period: month}}},
		{share + "scope: {site: north}, glide: [{date: 2026-02-01, min: 5%}, {date: 2026-03-01, min: 10%}]", terms{Share: {Share: 100_000, Period: month}}},
		{share + "scope: {site: north}, min: 10%, per: day", terms{}},
		{share + "scope: {site: south}, min: 10%", terms{}},
		{share + "min: 10%", terms{}},
		{"kind: Target, measure: power, of: owned, use: mining, scope: {site: north}, min: 10%", terms{}},
	} {
		got := terms{}
		for _, o := range InForce(policyOf(t, plainSite, "{name: x, "+c.keys+"}"), noon, func(workload.SiteName) *int64 { return nil }) {
			got[o.Kind] = o.Terms
		}
		expect.Equal(t, c.keys, got, c.want)
	}
}
