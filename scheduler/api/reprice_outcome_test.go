package api

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestACorrectionSaysWhatRisesOrFalls(t *testing.T) {
	site, coin := config.Key{Kind: config.KindSite, Name: "north"}, config.Key{Kind: config.KindCoin, Name: "KAS"}
	got := []string{correctionOf(site, 0, "USD").GetText(), correctionOf(site, 1e6, "USD").GetText(), correctionOf(coin, -1e6, "USD").GetText()}
	expect.Equal(t, "texts", got, []string{"the cost of electricity at north is unchanged", "the cost of electricity at north rises by 1.00 USD",
		"the mining revenue of KAS falls by 1.00 USD"})
}

func TestOnlyAGrownGuaranteeGetsANote(t *testing.T) {
	for late, want := range map[int64][]string{0: nil, 2: {"the guarantee of acme has grown by 2 GPUs"}} {
		m := &sluicev1.RepriceResponse{}
		addOutcomes(m, []state.Repriced{{Of: config.Key{Kind: config.KindTenant, Name: "acme"}, LateGPUs: late}}, "USD")
		expect.Equal(t, "notes", len(m.GetNotes()), len(want))
		wantParts(t, strings.Join(m.GetNotes(), "\n"), want...)
	}
}

func TestACorrectionSumsOnlyItsSitesEnergyOrItsCoinsRevenue(t *testing.T) {
	f, op := working(t)
	f.advance(2 * time.Hour)
	f.observe()
	var energy, revenue workload.Money
	span := workload.Window{From: start, Until: f.now}
	f.Book(func(b *ledger.Book) {
		for h := range b.Ended(span) {
			for _, l := range h.Lines {
				energy += l.Energy
				revenue += l.Revenue
			}
		}
	})
	expect.Equal(t, "the hall has mined", energy > 0 && revenue > 0, true)
	for of, want := range map[config.Key]workload.Money{
		{Kind: config.KindSite, Name: "hall-1"}: energy, {Kind: config.KindSite, Name: "KAS"}: 0,
		{Kind: config.KindCoin, Name: "KAS"}: revenue, {Kind: config.KindCoin, Name: "hall-1"}: 0,
	} {
		expect.Equal(t, of.String(), op.(*operator).pricedAmount(pricedHours{of: of, span: span}), want)
	}
}
