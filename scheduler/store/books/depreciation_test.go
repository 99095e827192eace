package books

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestDepreciation(t *testing.T) {
	// Each model costs 1 USD an hour. The life of "old" ends with 1 November, and that of "new" begins then.
	docs, err := config.Parse("p.yaml", []byte(`{kind: DeviceProfile, model: A30, hardware: {price: 35040 USD, life: 4y}}
---
{kind: DeviceProfile, model: old, hardware: {price: 8760 USD, life: 1y, from: 2025-11-02}}
---
{kind: DeviceProfile, model: new, hardware: {price: 8760 USD, life: 1y, from: 2026-11-02}}`))
	if err != nil {
		t.Fatal(err)
	}
	type span struct {
		day    workload.Instant // 0 is 1 November.
		model  workload.ModelName
		use    workload.UseKind
		tenant workload.TenantName
		hours  int64
		fix    int
	}
	const job, parked = workload.Training, workload.Parked
	for name, c := range map[string]struct {
		spans    []span
		want     map[string]workload.Money // It is in USD, by use and tenant.
		unpriced []string
	}{
		"users share parked, offline and unknown time": {
			spans: []span{{0, "A30", job, "a", 3, 0}, {0, "A30", workload.Mining, "", 1, 0}, {0, "A30", parked, "", 4, 0}, {0, "A30", workload.Offline, "", 4, 0}, {1, "A30", workload.Unknown, "", 4, 0}},
			want:  map[string]workload.Money{"training/a": 12, "mining/": 4}},
		"shares make one card": {
			spans: []span{{0, "A30 1of4", job, "a", 4, 0}, {0, "A30 1of4", parked, "", 12, 0}},
			want:  map[string]workload.Money{"training/a": 4}},
		"a MIG card counts once": {
			spans: []span{{0, "A30", parked, "", 4, 0}, {0, "A30 MIG 2g.12gb", job, "a", 4, 0}, {0, "A30 MIG 1g.6gb", job, "b", 8, 0}, {0, "A30", job, "c", 4, 0}},
			want:  map[string]workload.Money{"training/a": 2, "training/b": 2, "training/c": 4}},
		"a life ends": {
			spans: []span{{0, "old", job, "a", 5, 0}, {1, "old", job, "b", 7, 0}},
			want:  map[string]workload.Money{"training/a": 5, "training/b": 0}},
		"an unused model begins its life": {
			spans: []span{{0, "new", parked, "", 5, 0}, {1, "new", parked, "", 7, 0}, {1, "A30", job, "a", 1, 0}},
			want:  map[string]workload.Money{"idle/": 7, "training/a": 1}},
		"a late report for a closed month adds nothing": {
			spans: []span{{1, "A30", workload.Unknown, "", -5, 202610}, {1, "A30", job, "a", 5, 202610}},
			want:  map[string]workload.Money{"training/a": 0}},
		"a model has no price": {
			spans: []span{{0, "V100", job, "a", 5, 0}, {0, "V100 1of2", job, "a", 5, 0}},
			want:  map[string]workload.Money{"training/a": 0}, unpriced: []string{"V100"}},
	} {
		t.Run(name, func(t *testing.T) {
			b := opened(t, t.TempDir())
			sheet := &ledger.Sheet{At: start + 72*hour}
			for _, s := range c.spans {
				k := key(start+s.day*24*hour, s.use, 0)
				k.Model, k.Tenant, k.Fix = s.model, s.tenant, s.fix
				sheet.Add(k, ledger.Sum{Millis: s.hours * workload.HourMillis})
			}
			b.Applied(1, sheet)
			q := Question{From: 20261101, To: 20261130, Hardware: config.NewSet(docs...)}
			costs, _, err := b.FullCosts(t.Context(), q)
			expect.NoError(t, err)
			got := map[string]workload.Money{}
			var total workload.Money
			for _, cost := range costs {
				got[cost.Use+"/"+cost.Tenant] = cost.Depreciation / 1_000_000
				total += cost.Depreciation
			}
			expect.Equal(t, "depreciation in USD", got, c.want)
			for _, q.By = range [][]Key{nil, {"hour"}, {"model", "use"}} {
				var sum workload.Money
				for _, r := range ask(t, b, q) {
					sum += r.Depreciation
				}
				expect.Equal(t, fmt.Sprint("sum by ", q.By), sum, total)
			}
			models, err := b.ModelsWithoutPrice(t.Context(), q)
			expect.NoError(t, err)
			expect.Equal(t, "models without a price", models, c.unpriced)
		})
	}
}
