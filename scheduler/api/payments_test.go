package api

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/store/books"
	"github.com/sluice-project/sluice/workload"
)

const paidPolicy = `kind: Site
name: s
zone: UTC
power: {cap: 1kW}
legalEntity: Example & Sons
---
kind: Coin
name: BTC
algorithm: sha256d
price: {feed: usd}
difficulty: {feed: net}
block: {reward: 3.125}
---
kind: Pool
name: p
coin: BTC
endpoints: ["stratum+tcp://127.0.0.1:3333"]
scheme: FPPS
fee: 2%
wallet: w
---
kind: Wallet
name: w
coin: BTC
address: bc1qa
---
kind: Feed
name: usd
sources: [{value: 100000}]
currency: USD
---
kind: Feed
name: net
sources: [{value: 100000000000000}]
unit: difficulty
`

// What a pool exports becomes lots, with whose they are and beside what was mined; the
// same file again adds nothing.
func TestPaymentsFromAPoolsExport(t *testing.T) {
	f := newFake(t)
	kept, err := books.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer kept.Close()
	f.books = kept
	docs, err := config.Parse("p.yaml", []byte(paidPolicy))
	if err != nil {
		t.Fatal(err)
	}
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	f.must(state.Command{Policy: &state.PolicyChanged{Revision: 200, Documents: config.NewSet(docs...)}})
	const hour, november = workload.Instant(workload.HourMillis), workload.Instant(1_793_491_200_000)
	mined := &ledger.Sheet{At: november + 60*24*hour, Prices: map[ledger.CoinHour]ledger.CoinPrice{{Coin: "BTC", At: november + 3*24*hour}: {Micro: 100_000_000_000, Feed: "usd"}}}
	mined.Add(ledger.Key{Hour: november, Day: 20261101, Dimensions: ledger.Dimensions{Site: "s", Use: workload.Mining, Coin: "BTC"}}, ledger.Sum{Millis: 1, Coins: 50_000_000})
	kept.Applied(1, mined)
	op := NewOperator(f.core(), slog.New(slog.DiscardHandler))
	ask := func(req *sluicev1.ImportPaymentsRequest) *sluicev1.ImportPaymentsResponse {
		t.Helper()
		req.File = "payouts.csv"
		m, err := op.ImportPayments(t.Context(), req)
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	const text = "Date,Amount,Address,Status,TXID\n2026-11-04,0.049,bc1qa,Paid,tx5\n2026-11-09,0.001,bc1qz,Paid,tx6\n"
	m := ask(&sluicev1.ImportPaymentsRequest{Text: text, Pool: "p"})
	if len(m.GetPayments()) != 2 || m.GetKnown() != 0 || m.GetPayments()[0].GetWallet() != "w" || m.GetPayments()[0].GetEntity() != "Example & Sons" {
		t.Errorf("%v", m)
	}
	if notes := strings.Join(m.GetNotes(), "\n"); !strings.Contains(notes, "bc1qz is the address of no Wallet") || !strings.Contains(notes, "as F2Pool writes them") {
		t.Errorf("notes: %s", notes)
	}
	// The state hands them to the books of a server, which a fake has none of.
	var told []ledger.Payment
	for _, p := range m.GetPayments() {
		told = append(told, ledger.Payment{At: workload.Instant(p.GetAtMs()), Coin: "BTC", Nano: p.GetNano(), Kind: p.GetKind(), Pool: "p", Wallet: p.GetWallet(), Tx: p.GetTx()})
	}
	kept.Applied(2, &ledger.Sheet{Payments: told})
	if m := ask(&sluicev1.ImportPaymentsRequest{Text: text, Pool: "p", Check: true}); m.GetKnown() != 2 {
		t.Errorf("%d are known", m.GetKnown())
	}
	l, err := op.ListPayments(t.Context(), &sluicev1.ListPaymentsRequest{From: "2026-11"})
	if err != nil || len(l.GetPayments()) != 2 || len(l.GetCoins()) != 1 {
		t.Fatal(l, err)
	}
	if p := l.GetPayments()[0]; p.GetValue() != 4_900_000_000 || p.GetSource() != "usd of 2026-11-04 00:00 UTC" || l.GetPayments()[1].GetPriced() {
		t.Errorf("%v", l.GetPayments())
	}
	if s := l.GetCoins()[0]; s.GetExpectedNano() != 50_000_000 || s.GetPaidNano() != 50_000_000 || s.GetFeeNano() != 1_020_408 || s.GetText() != "as mined" {
		t.Errorf("%v", s)
	}
	for text, req := range map[string]*sluicev1.ImportPaymentsRequest{
		`there is no pool "q"`: {Text: text, Pool: "q"}, "cannot determine the coin": {Text: text}, "is not COLUMN=VALUE": {Text: text, Where: []string{"x"}}, "not day-first": {Text: text, Dates: "x"},
	} {
		if _, err := op.ImportPayments(t.Context(), req); err == nil || !strings.Contains(wire.FromStatus(err).Error(), text) {
			t.Errorf("%v, want %s", err, text)
		}
	}
}
