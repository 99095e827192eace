package ledger

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestASheetLosesNothingInASnapshotOrAJoin(t *testing.T) {
	want := Sheet{
		At:          noon,
		Rows:        map[Key]*Sum{{Day: 1}: {Millis: 1, Booked: Booked{Revenue: 2}, Lost: 3, LostMoney: 4, Coins: 5, UnpricedCoins: 6}},
		Corrections: []Correction{{Hour: noon}},
		Payments:    []Payment{{Nano: 7}},
		Imports:     []Import{{ID: "i"}},
		Handed:      []DeliveredWork{{Day: 1}},
		Prices:      map[CoinHour]CoinPrice{{"c", 0}: {8, "0.0000081", "f"}, {"c", noon}: {9, "0.0000091", "f"}, {"d", noon}: {Micro: 1}},
	}
	restored := Sheet{At: want.At, Rows: want.Rows, Corrections: want.Corrections}
	External{Payments: want.Payments, Imports: want.Imports, Handed: want.Handed, Prices: PackPrices(want.Prices)}.Enter(&restored)
	for _, got := range []Sheet{{}, {Prices: map[CoinHour]CoinPrice{{"d", noon}: {Micro: 99}}}} {
		got.Join(&restored)
		expect.Equal(t, "joined", got, want)
	}
}

func TestDeliveredFiguresAddUp(t *testing.T) {
	f := Figures{1, 2, 3, 4, 5, 6}
	f.Add(f)
	expect.Equal(t, "sum", f, Figures{2, 4, 6, 8, 10, 12})
}

func TestWhichPaymentsOlderServersMisread(t *testing.T) {
	for p, want := range map[Payment]bool{
		{Kind: Other}: true, {Kind: Withdrawn}: true, {Kind: Charged}: true, {Kind: Sent}: true, {Kind: Sent, Tx: "a"}: false, {Kind: Paid}: false,
	} {
		expect.Equal(t, p.Kind+p.Tx, p.NeedsSettlement(), want)
	}
}
