package api

import (
	"cmp"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/books"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/state"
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
	mined.Add(ledger.Key{Hour: november, Day: 20261101, Whose: ledger.Whose{Site: "s", Use: workload.Mining, Coin: "BTC"}}, ledger.Sum{Millis: 1, Coins: 50_000_000})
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
		`there is no pool "q"`: {Text: text, Pool: "q"}, "of which coin": {Text: text}, "is not COLUMN=VALUE": {Text: text, Where: []string{"x"}}, "neither day-first": {Text: text, Dates: "x"},
	} {
		if _, err := op.ImportPayments(t.Context(), req); err == nil || !strings.Contains(wire.FromStatus(err).Error(), text) {
			t.Errorf("%v, want %s", err, text)
		}
	}
}

// The difference is made of what was measured and told, to the last unit; the rest is not
// known, and said so.
func TestWhyPaidIsNotMined(t *testing.T) {
	docs, err := config.Parse("p.yaml", []byte(paidPolicy))
	if err != nil {
		t.Fatal(err)
	}
	solo, err := config.Parse("p.yaml", []byte(strings.Replace(paidPolicy, "FPPS", "SOLO", 1)))
	if err != nil {
		t.Fatal(err)
	}
	handed := []ledger.Handed{{Coin: "BTC", Pool: "p", Figures: ledger.Figures{Expected: 1000, Slow: 10, Refused: 20}}, {Coin: "KAS", Pool: "q", Figures: ledger.Figures{Expected: 9, Refused: 9}}}
	for _, c := range []struct {
		policy                     []config.Document
		handed                     []ledger.Handed
		mined, credited, paid, fee int64
		want, parts                string
	}{
		{docs, nil, 0, 5, 5, 0, "is not known", ""},
		{docs, nil, 1000, 0, 0, 0, "no payment", ""},
		{docs, nil, 1000, 950, 950, 0, "5.00 % less than mined: -0.00000005 not known (it may be its unpaid balance, shares that nobody counted)", "not known -50"},
		{docs, nil, 1000, 0, 1100, 0, "10.00 % more than mined: +0.0000001 not known (it may be payments of days before", "not known 100"},
		{docs, handed, 1000, 950, 950, 0, "5.00 % less than mined: -0.00000002 refused shares, -0.00000001 miners slower than counted, -0.00000002 not known", "refused shares -20, miners slower than counted -10, not known -20"},
		{docs, nil, 1000, 990, 990, 30, "1.00 % less than mined: -0.00000001 fee", "fee -10"},
		{solo, handed, 1000, 0, 3000, 0, "200.00 % more than mined: -0.00000002 refused shares, -0.00000001 miners slower than counted, +0.00000203 luck", "refused shares -20, miners slower than counted -10, luck 2030"},
		{docs, nil, 1_000_000_000, 1_000_000_000, 400_000_000, 0, "as mined; the pool holds 0.6", ""},
	} {
		s := &sluicev1.CoinStanding{Coin: "BTC", ExpectedNano: c.mined, CreditedNano: c.credited, PaidNano: c.paid, PoolFeeNano: c.fee}
		if explainStanding(config.NewSet(c.policy...), s, c.handed, nil); !strings.Contains(s.GetText(), c.want) {
			t.Errorf("%+v: %s", c, s.GetText())
		}
		var parts []string
		sum := int64(0)
		for _, p := range s.GetParts() {
			parts = append(parts, fmt.Sprint(p.GetWhat(), " ", p.GetNano()))
			sum += p.GetNano()
		}
		if got := strings.Join(parts, ", "); got != c.parts || len(parts) > 0 && sum != cmp.Or(c.credited, c.paid)-c.mined {
			t.Errorf("parts %q, want %q", got, c.parts)
		}
	}
}

// Workers are named that bring clearly less than is counted, the worst first.
func TestWorkersThatStandOut(t *testing.T) {
	h := func(worker string, refused, slow int64) ledger.Handed {
		return ledger.Handed{Coin: "BTC", Pool: "p", Worker: worker, Figures: ledger.Figures{Expected: 1000, Refused: refused, Slow: slow}}
	}
	got := outstanding("BTC", []ledger.Handed{h("well", 5, 5), h("fast", 30, -50), h("refused", 30, 0), h("slow", 1, 400), {Coin: "KAS", Worker: "other", Figures: ledger.Figures{Expected: 1, Refused: 1}}})
	if len(got) != 2 || got[0].GetWorker() != "slow" || got[1].GetWorker() != "refused" {
		t.Errorf("%v", got)
	}
}
