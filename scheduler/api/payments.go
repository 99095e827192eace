package api

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/report/settle"
	"github.com/sluice-project/sluice/scheduler/store/books"
	"github.com/sluice-project/sluice/scheduler/store/books/payouts"
	"github.com/sluice-project/sluice/workload"
)

func (o *operator) ImportPayments(ctx context.Context, req *sluicev1.ImportPaymentsRequest) (*sluicev1.ImportPaymentsResponse, error) {
	kept, err := o.books()
	if err != nil {
		return nil, err
	}
	id, err := request(ctx, req.GetRequestId(), "import-payments")
	if err != nil {
		return nil, err
	}
	in, err := importRequestOf(id, req)
	if err != nil {
		return nil, err
	}
	v := o.core.View()
	plan, err := payouts.PlanImport(ctx, kept, v.Policy, v.Agreed(), in)
	if err != nil {
		return nil, err
	}
	for _, command := range plan.Commands {
		if _, _, err := o.commit(ctx, command); err != nil {
			return nil, err
		}
	}
	m := &sluicev1.ImportPaymentsResponse{ImportId: plan.ImportID, Known: plan.Known, Notes: plan.Notes}
	for _, p := range plan.Payments {
		m.Payments = append(m.Payments, payment(books.Lot{Entry: p}))
	}
	return m, nil
}

// importRequestOf checks the form of a request and converts it.
func importRequestOf(id string, req *sluicev1.ImportPaymentsRequest) (payouts.ImportRequest, error) {
	in := payouts.ImportRequest{
		RequestID: id, File: cmp.Or(req.GetFile(), "payments"), Data: req.GetData(),
		Pool: workload.PoolName(req.GetPool()), Wallet: req.GetWallet(), Entity: req.GetEntity(),
		Replace: req.GetReplace(), Alike: req.GetAlike(), AllowLarge: req.GetLarge(), DryRun: req.GetCheck(),
		Options: payouts.ReadOptions{
			Coin: req.GetCoin(), Zone: req.GetZone(), Amount: req.GetAmount(), Dates: req.GetDates(), Encoding: req.GetEncoding(),
			Where: map[string]string{}, Income: req.GetIncome(), NoIncome: req.GetNoIncome(), Kind: req.GetKind(),
		},
	}
	if len(in.Data) == 0 {
		in.Data = []byte(req.GetText())
	}
	if !slices.Contains([]string{"", "day-first", "month-first", "year-first"}, req.GetDates()) {
		return in, workload.Errorf(workload.Invalid, "dates: %q is not day-first, month-first or year-first", req.GetDates())
	}
	if in.Alike != "" && in.Alike != payouts.AlikeSame && in.Alike != payouts.AlikeSeparate {
		return in, workload.Errorf(workload.Invalid, "alike: %q is neither same nor separate", in.Alike)
	}
	if !slices.Contains([]string{"", ledger.Credited, ledger.Paid}, req.GetKind()) {
		return in, workload.Errorf(workload.Invalid, "kind: %.40q is neither credited nor paid", req.GetKind())
	}
	for _, w := range req.GetWhere() {
		column, value, ok := strings.Cut(w, "=")
		if !ok {
			return in, workload.Errorf(workload.Invalid, "where: %q is not COLUMN=VALUE", w)
		}
		in.Options.Where[column] = value
	}
	return in, nil
}

func payment(l books.Lot) *sluicev1.Payment {
	m := &sluicev1.Payment{AtMs: int64(l.At), Coin: string(l.Coin), Nano: l.Nano, Kind: l.Kind, Pool: string(l.Pool), Wallet: l.Wallet, Entity: l.Entity,
		Worker: l.Worker, Tx: l.Tx, Address: l.Address, File: l.File, Priced: l.Priced, FeeNano: l.Fee, ImportId: l.Import, IncomeNano: l.Change.Income}
	if l.Priced {
		m.Value, m.Price, m.PriceExact = int64(l.Value()), l.Price.Micro, l.Price.Exact
		m.IncomeValueMicro = int64(l.IncomeValue())
		m.Source = l.Price.Feed + " of " + l.Hour.Time().UTC().Format("2006-01-02 15:04") + " UTC"
	}
	return m
}

func (o *operator) ListPayments(ctx context.Context, req *sluicev1.ListPaymentsRequest) (*sluicev1.ListPaymentsResponse, error) {
	v := o.core.View()
	kept, err := o.books()
	if err != nil {
		return nil, err
	}
	if req.GetImportId() != "" {
		return paymentsOfImport(ctx, kept, req, v.Policy.Cluster().Currency)
	}
	from, to, err := o.dateRange(v, req.GetFrom(), req.GetTo())
	if err != nil {
		return nil, err
	}
	balances, doubts, err := kept.Balances(ctx, from.number(), to.number(), workload.CoinName(req.GetCoin()))
	if err != nil {
		return nil, err
	}
	m := &sluicev1.ListPaymentsResponse{From: from.String(), To: to.String(), Currency: v.Policy.Cluster().Currency, Settled: true, Notes: payouts.Notes(balances, doubts)}
	for _, b := range balances {
		m.Balances = append(m.Balances, poolBalance(b))
	}
	if req.GetBalancesOnly() {
		return m, nil
	}
	lots, err := kept.Payments(ctx, from.number(), to.number(), workload.CoinName(req.GetCoin()), payouts.MaxPayments)
	if err != nil {
		return nil, err
	}
	coins, err := payouts.Reconcile(ctx, kept, v.Policy, from.number(), to.number(), req.GetCoin(), lots, balances)
	if err != nil {
		return nil, err
	}
	for _, l := range lots {
		m.Payments = append(m.Payments, payment(l))
	}
	for _, c := range coins {
		m.Coins = append(m.Coins, coinStanding(c))
	}
	return m, nil
}

func poolBalance(b settle.Balance) *sluicev1.PoolBalance {
	return &sluicev1.PoolBalance{Pool: string(b.Pool), Coin: string(b.Coin), OpeningNano: b.Opening, CreditedNano: b.Credited, OtherNano: b.Other,
		UncreditedNano: b.Uncredited, PaidOutNano: b.PaidOut, FeeNano: b.Fees, ClosingNano: b.Closing, IncomeNano: b.Income, PoolFeeNano: b.PoolFee}
}

func coinStanding(r payouts.Reconciliation) *sluicev1.CoinStanding {
	m := &sluicev1.CoinStanding{Coin: r.Coin, Pool: r.Pool, ExpectedNano: r.Expected, WatchedNano: r.Measured, FeeNano: r.PolicyFee,
		PoolFeeNano: r.PoolFee, CreditedNano: r.Credited, PaidNano: r.Paid, Text: r.Summary}
	for _, c := range r.Causes {
		m.Parts = append(m.Parts, &sluicev1.StandingPart{What: c.Name, Nano: c.Nano})
	}
	for _, w := range r.Workers {
		m.Workers = append(m.Workers, &sluicev1.WorkerStanding{Pool: string(w.Pool), Worker: w.Worker, ExpectedNano: w.Expected,
			RefusedNano: w.Refused, SlowNano: w.Slow, Accepted: w.Accepted, Rejected: w.Rejected})
	}
	return m
}
