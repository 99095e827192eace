package api

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/store/books"
	"github.com/sluice-project/sluice/scheduler/store/books/payouts"
	"github.com/sluice-project/sluice/workload"
)

// booking is a cluster whose books follow its log.
type booking struct{ *fake }

func (b booking) Propose(ctx context.Context, c state.Command) (uint64, state.Result, error) {
	if c.Needs() > b.state.Agreed() {
		return 0, state.Result{}, workload.Errorf(workload.Conflict, "the cluster was not raised")
	}
	index, r, err := b.fake.Propose(ctx, c)
	b.books.Applied(index, b.state.TakeSheet())
	return index, r, err
}

func withBooks(t *testing.T, version int) sluicev1.OperatorServer {
	return withBooksAndPolicy(t, version, paidPolicy)
}

func withBooksAndPolicy(t *testing.T, version int, policy string) sluicev1.OperatorServer {
	f := newFake(t)
	docs, err := config.Parse("p.yaml", []byte(policy))
	if err == nil {
		f.books, err = books.Open(t.TempDir())
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.books.Close() })
	f.must(state.Command{Policy: &state.PolicyChanged{Revision: 200, Documents: config.NewSet(docs...)}})
	f.state.Schema = version
	f.state.KeepSheet()
	core := f.core()
	core.Log = booking{f}
	return NewOperator(core, slog.New(slog.DiscardHandler))
}

func refusal(err error) string {
	if err == nil {
		return ""
	}
	err = wire.FromStatus(err)
	return err.Error() + " > " + workload.NextOf(err)
}

func TestAWrongImportIsPutRight(t *testing.T) {
	op := withBooks(t, state.SchemaVersion)
	type request = sluicev1.ImportPaymentsRequest
	const wallet = "Date (UTC),Value,Txid\n2026-11-13 08:00:00,2000000,aa\n2026-11-15 08:00:00,1110000,bb\n"
	do := func(req *request, asks, lots string) *sluicev1.ImportPaymentsResponse {
		t.Helper()
		req.Coin = "BTC"
		m, err := op.ImportPayments(t.Context(), req)
		if got := refusal(err); !strings.Contains(got, asks) || (asks == "" && got != "") {
			t.Fatalf("%q, want %q", got, asks)
		}
		l, err := op.ListPayments(t.Context(), &sluicev1.ListPaymentsRequest{From: "2026-11"})
		var got []string
		for _, p := range l.GetPayments() {
			got = append(got, payouts.FormatCoins(p.GetNano()))
		}
		if err != nil || strings.Join(got, " ") != lots {
			t.Fatalf("%v, %v, want %s", got, err, lots)
		}
		return m
	}
	do(&request{File: "w", Text: wallet, Amount: "Value (coins)"}, "more than all miners together", "")
	wrong := do(&request{File: "w", Text: wallet, Amount: "Value (coins)", Large: true}, "", "2000000 1110000").GetImportId()
	do(&request{File: "w", Text: wallet, Amount: "Value (sats)"}, "--replace "+wrong, "2000000 1110000")
	do(&request{File: "w", Text: wallet, Amount: "Value (sats)", Replace: wrong, Check: true}, "", "2000000 1110000")
	right := do(&request{File: "w", Text: wallet, Amount: "Value (sats)", Replace: wrong}, "", "0.02 0.0111").GetImportId()
	if m := do(&request{File: "w", Text: wallet, Amount: "Value (sats)", Entity: "other"}, "", "0.02 0.0111"); m.GetImportId() != "" || !strings.Contains(fmt.Sprint(m.GetNotes()), "--replace "+right) {
		t.Errorf("%v", m)
	}

	// An exchange has its own number for the second one.
	const exchange = "ID,Time (UTC),Type,Amount\nL1,2026-11-15 09:00:00,Deposit,0.0111\n"
	do(&request{File: "x", Text: exchange}, "may be booked already", "0.02 0.0111")
	do(&request{File: "x", Text: exchange, Alike: "same"}, "", "0.02 0.0111")
	do(&request{File: "x", Text: exchange}, "", "0.02 0.0111") // that is settled
	m, err := op.UndoImport(t.Context(), &sluicev1.UndoImportRequest{Id: right, Because: "not ours"})
	if err != nil || !m.GetUndone() || m.GetStaying() != 1 || m.GetBecause() != "not ours" {
		t.Fatal(m, err)
	}
	do(&request{File: "y", Text: "Time (UTC),Amount,Txid\n2026-11-15 09:00:00,0.5,L1\n", Alike: "separate"}, "", "0.5 0.0111")
	do(&request{File: "z", Text: "Time (UTC),Amount,Txid\n2026-11-15 09:00:00,0.5,L1\n"}, "", "0.5 0.0111")

	if l, err := op.ListPayments(t.Context(), &sluicev1.ListPaymentsRequest{ImportId: wrong}); err != nil || len(l.GetPayments()) != 2 {
		t.Error(l, err)
	}
	if _, err := op.UndoImport(t.Context(), &sluicev1.UndoImportRequest{Id: "none"}); !strings.Contains(refusal(err), "sluice payment imports") {
		t.Error(err)
	}
}

// A cluster that may go back to its release still takes payments, and lists them by their file.
func TestImportsBeforeTheRaise(t *testing.T) {
	op := withBooks(t, state.Version10)
	m, err := op.ImportPayments(t.Context(), &sluicev1.ImportPaymentsRequest{File: "w", Coin: "BTC", Text: "Time (UTC),Amount,Txid\n2026-11-15 09:00,0.5,aa\n2026-11-16 09:00,-0.5,bb\n"})
	if err != nil {
		t.Fatal(err)
	}
	if l, err := op.ListImports(t.Context(), nil); err != nil || len(l.GetImports()) != 1 || l.GetImports()[0].GetId() != m.GetImportId() {
		t.Error(l, err)
	}
}

func TestThePlanReadsTheRateOfAFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "eurofxref-hist.csv")
	if err := os.WriteFile(file, []byte("Date,USD,JPY,CZK,DKK,GBP,\n2000-01-03,1.178,182.18,24.3,7.46,0.876,\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	rate := func(name, column, more string) string {
		return fmt.Sprintf("---\n{kind: Feed, name: %s, sources: [{file: %s, column: %s}], currency: %[3]s, gate: {stale: 20000d}%s}\n", name, file, column, more)
	}
	power := func(money string) string {
		return "{kind: Feed, name: spot, sources: [{value: 80}], unit: " + money + "/MWh, fx: r}\n"
	}
	for want, text := range map[string]string{
		"1 EUR = 1.1780 USD (Feed/r)":            power("EUR") + rate("r", "USD", ""),
		"does not convert GBP into USD":          power("GBP") + rate("r", "USD", ""),
		"1 GBP = 1.3447 USD (Feed/r via Feed/d)": power("GBP") + rate("r", "GBP", ", unit: EUR/GBP, via: d") + rate("d", "USD", ""),
	} {
		op := NewOperator(newFake(t).core(), slog.New(slog.DiscardHandler))
		m, err := op.PlanPolicy(identity.WithCaller(t.Context(), identity.Caller{Name: "ann", Roles: []identity.Role{identity.Admin}}), &sluicev1.PlanPolicyRequest{Document: text})
		if err != nil || !strings.Contains(strings.Join(m.GetNotes(), "\n"), want) {
			t.Errorf("%q, %v, want %s", m.GetNotes(), err, want)
		}
	}
}

func TestThePeriodBefore(t *testing.T) {
	for days, want := range map[string]string{
		"2026-11-09 2026-11-15": "2026-11-02 2026-11-08", "2026-06-01 2026-06-07": "2026-05-25 2026-05-31", "2026-11-01 2026-11-30": "2026-10-01 2026-10-31",
		"2026-03-01 2026-03-30": "2026-02-01 2026-02-28", "2026-11-01 2026-11-18": "2026-10-01 2026-10-18", "2026-01-01 2026-12-31": "2025-01-01 2025-12-31",
		"2026-11-09 2026-11-09": "2026-11-02 2026-11-02", "2026-11-09 2026-11-12": "2026-11-02 2026-11-05", "2026-11-09 2026-11-18": "2026-10-26 2026-11-04",
	} {
		first, _ := time.Parse(time.DateOnly, days[:10])
		last, _ := time.Parse(time.DateOnly, days[11:])
		if got := periodBefore([2]date{date(first), date(last)}); got[0].String()+" "+got[1].String() != want {
			t.Errorf("%s: %s, want %s", days, got, want)
		}
	}
}
