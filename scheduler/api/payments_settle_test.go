package api

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/store/books/export"
)

// Each pair of files gives the same income, note or question in both orders.
func TestTwoFilesOfTheSameCoins(t *testing.T) {
	type file = sluicev1.ImportPaymentsRequest
	const policy = paidPolicy + "---\n{kind: Pool, name: q, coin: BTC, endpoints: ['stratum+tcp://127.0.0.1:1'], scheme: FPPS, fee: 2%, wallet: w}\n"
	pool := func(name, text string) *file { return &file{Pool: name, Text: text} }
	wallet := func(amount string) *file {
		return &file{Wallet: "w", Text: "time,amount,txid\n2026-11-02 10:00," + amount + ",aa\n"}
	}
	earnings := pool("p", "date,profit\n2026-11-01,0.3\n2026-11-02,0.4\n")
	statement := pool("p", "time,type,amount\n2026-11-01 01:00,Mining,0.7\n2026-11-02 09:00,Withdrawal,-1\n")
	for name, c := range map[string]struct {
		a, b            *file
		version         int
		income, message string
	}{
		"another pool's payout":              {a: earnings, b: pool("q", "date,amount,txid\n2026-11-03,0.7,aa\n"), income: "1.4"},
		"another pool's equal credits":       {a: earnings, b: pool("q", earnings.Text), income: "1.4"},
		"a payout above the credits":         {a: earnings, b: pool("p", "date,amount,txid\n2026-11-03,0.9,aa\n"), income: "0.9"},
		"a payout before the credits":        {a: earnings, b: pool("p", "date,amount,txid\n2026-10-30,0.1,aa\n"), income: "0.8"},
		"a payout without a transaction":     {a: earnings, b: pool("p", "date,amount,address\n2026-11-03,0.5,bc1qa\n"), income: "0.7"},
		"a payout by the user's word":        {a: earnings, b: &file{Pool: "p", Kind: "paid", Text: "date,amount\n2026-11-03,0.5\n"}, income: "0.7"},
		"a payout with only a date":          {a: pool("p", "time,profit\n2026-11-03 01:00,0.7\n"), b: pool("p", "date,payout\n2026-11-03,0.7\n"), income: "0.7"},
		"a receipt of an unknown pool":       {a: earnings, b: wallet("0.5"), income: "1.2", message: "which pool paid it?"},
		"a withdrawal above the credits":     {a: statement, b: wallet("0.99"), income: "1"},
		"a withdrawal that arrives nowhere":  {a: statement, b: pool("q", earnings.Text), income: "1.4"},
		"the closer amount arrives":          {a: statement, b: &file{Wallet: "w", Text: "time,amount,txid\n2026-11-02 10:00,0.96,aa\n2026-11-03 10:00,0.999,bb\n"}, income: "1.96"},
		"a wallet that only sent":            {a: &file{Wallet: "w", Text: "time,amount\n2026-11-02 09:50,-0.5\n"}, b: wallet("0.499"), income: "0"},
		"an arrival that lost much":          {a: statement, b: wallet("0.9"), income: "1.6", message: "a similar amount left"},
		"a withdrawal before the raise":      {a: statement, b: wallet("0.7"), version: state.Version11, income: "0.7", message: "cluster raise"},
		"two withdrawals in one transaction": {a: pool("p", "time,type,amount,txid\n2026-11-01 01:00,FPPS,0.7,\n2026-11-02 09:00,Withdrawal,-0.3,aa\n2026-11-02 09:00,Withdrawal,-0.4,aa\n"), b: wallet("0.7"), income: "0.7"},
		"a reward that was paid out":         {a: pool("p", "date,type,amount,txid\n2026-11-01,Payout,0.7,bb\n2026-11-02,Referral,0.1,aa\n"), b: wallet("0.1"), income: "0.7"},
		"a payout less its fee":              {a: pool("p", "date,payout\n2026-11-02,0.5\n"), b: wallet("0.499"), message: "--alike same"},
		"a revised credit":                   {a: earnings, b: pool("p", "date,profit\n2026-11-01,0.3\n2026-11-02,0.1\n"), message: "--alike same"},
	} {
		for _, files := range [][]*file{{c.a, c.b}, {c.b, c.a}} {
			op := withBooksAndPolicy(t, cmp.Or(c.version, state.SchemaVersion), policy)
			var messages []string
			for i, f := range files {
				f.File, f.Coin, f.Zone = fmt.Sprint(i, ".csv"), "BTC", "UTC"
				m, err := op.ImportPayments(t.Context(), f)
				if err != nil && c.income != "" {
					t.Errorf("%s: got %s, want an import", name, refusal(err))
				}
				messages = slices.Concat(messages, m.GetNotes(), []string{refusal(err)})
			}
			if !strings.Contains(strings.Join(messages, "\n"), c.message) {
				t.Errorf("%s: got %q, want %q", name, messages, c.message)
			}
			m, err := op.ListPayments(t.Context(), &sluicev1.ListPaymentsRequest{From: "2026", BalancesOnly: true})
			var income int64
			for _, b := range m.GetBalances() {
				income += b.GetIncomeNano()
			}
			if got := export.Coins(income); err != nil || (c.income != "" && got != c.income) {
				t.Errorf("%s: got an income of %s and the error %v, want %s", name, got, err, c.income)
			}
		}
	}
}
