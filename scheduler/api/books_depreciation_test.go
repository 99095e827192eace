package api

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/store/books"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestDepreciationComesOnRequest(t *testing.T) {
	f := newFake(t)
	docs, err := config.Parse("p.yaml", []byte("{kind: DeviceProfile, model: H100, hardware: {price: 8760 USD, life: 1y}}"))
	expect.NoError(t, err)
	_, err = f.source.Apply(t.Context(), config.Batch{Edits: []config.Edit{{Put: &docs[0]}}}, config.AnyRevision)
	expect.NoError(t, err)
	f.books, err = books.Open(t.TempDir())
	expect.NoError(t, err)
	defer f.books.Close()
	const november, usd = 1_793_491_200_000, 1_000_000
	sheet := &ledger.Sheet{At: november + workload.HourMillis}
	for _, model := range []workload.ModelName{"H100", "V100"} {
		sheet.Add(ledger.Key{Hour: november, Day: 20261101, Dimensions: ledger.Dimensions{Site: "s", Use: workload.Training, Tenant: "a", Model: model}},
			ledger.Sum{Millis: workload.HourMillis, Booked: ledger.Booked{Revenue: 5 * usd, Energy: usd}})
	}
	f.books.Applied(1, sheet)
	op := NewOperator(f.core(), slog.New(slog.DiscardHandler))
	for _, asked := range []bool{false, true} {
		pnl, err := op.GetBooks(t.Context(), &sluicev1.GetBooksRequest{From: "2026-11", Depreciation: asked})
		expect.NoError(t, err)
		costs, err := op.GetTenantCosts(t.Context(), &sluicev1.GetTenantCostsRequest{From: "2026-11", Depreciation: asked})
		expect.NoError(t, err)
		for _, text := range []string{string(wire.JSON(pnl)), string(wire.JSON(costs))} {
			expect.Equal(t, "depreciation in "+text, strings.Contains(text, "depreciation"), asked)
			expect.Equal(t, "V100 in "+text, strings.Contains(text, `"models_without_price":["V100"]`), asked)
		}
		expect.Equal(t, "net", pnl.Total.Net, 8*usd)
		if !asked {
			expect.Equal(t, "margin", costs.Total.Margin, 8*usd)
			continue
		}
		expect.Equal(t, "net after depreciation", pnl.Total.GetNetAfterDepreciation(), 7*usd)
		expect.Equal(t, "margin after depreciation", costs.Total.Margin, 7*usd)
	}
}
