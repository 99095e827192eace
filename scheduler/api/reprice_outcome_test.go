package api

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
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
