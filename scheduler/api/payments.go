package api

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/books"
	"github.com/sluice-project/sluice/scheduler/books/payouts"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// mostLots bounds one import and one answer.
const mostLots = 50_000

func (o *operator) ImportPayments(ctx context.Context, req *sluicev1.ImportPaymentsRequest) (*sluicev1.ImportPaymentsResponse, error) {
	m, err := o.importPayments(ctx, req)
	return answer(o, "ImportPayments", m, err)
}

func (o *operator) importPayments(ctx context.Context, req *sluicev1.ImportPaymentsRequest) (*sluicev1.ImportPaymentsResponse, error) {
	kept, err := o.kept()
	if err != nil {
		return nil, err
	}
	id, err := request(ctx, req.GetRequestId(), "import-payments")
	if err != nil {
		return nil, err
	}
	v := o.core.View()
	in := importer{policy: v.Policy, req: req, strange: map[string]bool{}}
	payments, notes, err := in.read()
	if err != nil {
		return nil, err
	}
	var undo *state.ImportUndone
	m := &sluicev1.ImportPaymentsResponse{Notes: notes}
	if req.GetReplace() != "" {
		old, err := kept.Import(ctx, req.GetReplace())
		if err != nil {
			return nil, err
		}
		undo = &state.ImportUndone{ID: old.ID, File: old.File, Because: "replaced by " + books.ImportID(id)}
	}
	payments, news, err := in.compare(ctx, kept, payments, m)
	if err != nil || req.GetCheck() || !news && undo == nil {
		return m, err
	}
	if v.Agreed() < state.Version11 && undo == nil { // older servers know a payment by its own words, and an import by its file
		payments = slices.DeleteFunc(payments, func(p ledger.Payment) bool { return p.Same != "" || p.Kind == ledger.Sent })
		m.ImportId = books.ImportID("file " + in.file())
	} else {
		m.ImportId = books.ImportID(id)
		for i := range payments {
			payments[i].Import = m.ImportId
		}
	}
	chunks := slices.Collect(slices.Chunk(payments, state.MostPayments))
	if len(chunks) == 0 && undo != nil {
		chunks = append(chunks, nil)
	}
	for n, some := range chunks {
		told := &state.PaymentsTold{Payments: some}
		if n == 0 { // should a later one fail, nothing counts twice
			told.Undo = undo
		}
		if _, _, err := o.commit(ctx, state.Command{Request: fmt.Sprintf("%s/%d", id, n), Payments: told}); err != nil {
			return nil, err
		}
	}
	return m, nil
}

// importer says of payments what policy knows: whose pool, wallet and coins they are.
type importer struct {
	policy  *config.Set
	req     *sluicev1.ImportPaymentsRequest
	entity  string
	strange map[string]bool // addresses of no wallet
}

func (in *importer) file() string { return cmp.Or(in.req.GetFile(), "payments") }

func (in *importer) read() ([]ledger.Payment, []string, error) {
	req, name := in.req, in.file()
	ask := payouts.ReadOptions{Coin: req.GetCoin(), Zone: req.GetZone(), Amount: req.GetAmount(), Dates: req.GetDates(), Encoding: req.GetEncoding(), Where: map[string]string{},
		Income: req.GetIncome(), NoIncome: req.GetNoIncome()}
	if !slices.Contains([]string{"", "day-first", "month-first", "year-first"}, ask.Dates) {
		return nil, nil, workload.Errorf(workload.Invalid, "dates: %q is neither day-first, month-first nor year-first", ask.Dates)
	}
	if a := req.GetAlike(); a != "" && a != alikeSame && a != alikeSeparate {
		return nil, nil, workload.Errorf(workload.Invalid, "alike: %q is neither same nor separate", a)
	}
	for _, w := range req.GetWhere() {
		column, value, ok := strings.Cut(w, "=")
		if !ok {
			return nil, nil, workload.Errorf(workload.Invalid, "where: %q is not COLUMN=VALUE", w)
		}
		ask.Where[column] = value
	}
	if req.GetPool() != "" {
		pool := in.policy.Pool(workload.PoolName(req.GetPool()))
		if pool == nil {
			return nil, nil, workload.Errorf(workload.NotFound, "there is no pool %q", req.GetPool()).Hint("sluice policy get Pool")
		}
		ask.Coin = cmp.Or(ask.Coin, string(pool.Coin))
	}
	if w := req.GetWallet(); w != "" && in.policy.Wallet(w) == nil {
		return nil, nil, workload.Errorf(workload.NotFound, "there is no wallet %q", w).Hint("sluice policy get Wallet")
	}
	data := req.GetData()
	if len(data) == 0 {
		data = []byte(req.GetText())
	}
	payments, notes, err := payouts.Read(name, data, ask)
	if err != nil {
		return nil, nil, err
	}
	if len(payments) > mostLots {
		return nil, nil, workload.Errorf(workload.Invalid, "%s has %d payments, and one import takes %d", name, len(payments), mostLots).Hint("export fewer months at once")
	}
	if in.entity, err = in.entityOf(); err != nil {
		return nil, nil, err
	}
	for i := range payments {
		if err := in.place(&payments[i], name); err != nil {
			return nil, nil, err
		}
	}
	for _, a := range slices.Sorted(maps.Keys(in.strange)) {
		notes = append(notes, fmt.Sprintf("%s is the address of no Wallet in the policy: are these coins yours?", a))
	}
	return payments, notes, nil
}

// entityOf is the legal entity whose coins they are: that of all sites, where nobody says.
func (in *importer) entityOf() (string, error) {
	if in.req.GetEntity() != "" {
		return in.req.GetEntity(), nil
	}
	names := map[string]bool{}
	for d := range in.policy.OfKind(config.KindSite) {
		names[d.Site.LegalEntity] = true
	}
	all := slices.Sorted(maps.Keys(names))
	switch len(all) {
	case 0:
		return "", nil
	case 1:
		return all[0], nil
	}
	return "", workload.Errorf(workload.Invalid, "whose coins are they? The sites have several legal entities").Hint("--entity NAME, of %q", all)
}

// place finds pool and wallet of a payment.
func (in *importer) place(p *ledger.Payment, file string) error {
	p.File, p.Entity, p.Wallet, p.Pool = file, in.entity, in.req.GetWallet(), workload.PoolName(in.req.GetPool())
	var pools []string
	for d := range in.policy.OfKind(config.KindPool) {
		if d.Pool.Coin == p.Coin {
			pools = append(pools, d.Name)
		}
	}
	switch {
	case p.Pool != "" || p.Wallet != "" || len(pools) == 0:
	case len(pools) > 1:
		return workload.Errorf(workload.Invalid, "which pool paid these %s?", p.Coin).Hint("--pool NAME, of %s; or --wallet NAME where a wallet exported them", strings.Join(pools, ", "))
	default:
		p.Pool = workload.PoolName(pools[0])
	}
	if p.Address != "" {
		for d := range in.policy.OfKind(config.KindWallet) {
			if d.Wallet.Address == p.Address || d.Name == p.Address {
				p.Wallet = d.Name
				return nil
			}
		}
		in.strange[p.Address] = true
		return nil
	}
	if pool := in.policy.Pool(p.Pool); pool != nil && p.Wallet == "" && p.Kind == ledger.Paid {
		p.Wallet = pool.Wallet
	}
	return nil
}

func payment(l books.Lot) *sluicev1.Payment {
	m := &sluicev1.Payment{AtMs: int64(l.At), Coin: string(l.Coin), Nano: l.Nano, Kind: l.Kind, Pool: string(l.Pool), Wallet: l.Wallet, Entity: l.Entity,
		Worker: l.Worker, Tx: l.Tx, Address: l.Address, File: l.File, Priced: l.Priced, FeeNano: l.Fee, ImportId: l.Import}
	if l.Priced {
		m.Value, m.Price, m.PriceExact = int64(l.Value()), l.Price.Micro, l.Price.Exact
		m.Source = l.Price.Feed + " of " + l.Hour.Time().UTC().Format("2006-01-02 15:04") + " UTC"
	}
	return m
}

func (o *operator) ListPayments(ctx context.Context, req *sluicev1.ListPaymentsRequest) (*sluicev1.ListPaymentsResponse, error) {
	m, err := o.listPayments(ctx, req)
	return answer(o, "ListPayments", m, err)
}

func (o *operator) listPayments(ctx context.Context, req *sluicev1.ListPaymentsRequest) (*sluicev1.ListPaymentsResponse, error) {
	v := o.core.View()
	kept, err := o.kept()
	if err != nil {
		return nil, err
	}
	if req.GetImportId() != "" {
		return paymentsOfImport(ctx, kept, req, v.Policy.Cluster().Currency)
	}
	from, to, err := o.daysOf(v, req.GetFrom(), req.GetTo())
	if err != nil {
		return nil, err
	}
	lots, err := kept.Payments(ctx, from.number(), to.number(), workload.CoinName(req.GetCoin()), mostLots)
	if err != nil {
		return nil, err
	}
	m := &sluicev1.ListPaymentsResponse{From: from.String(), To: to.String(), Currency: v.Policy.Cluster().Currency}
	standings := map[string]*sluicev1.CoinStanding{}
	of := func(coin string) *sluicev1.CoinStanding {
		if standings[coin] == nil {
			standings[coin] = &sluicev1.CoinStanding{Coin: coin}
		}
		return standings[coin]
	}
	for _, l := range lots {
		m.Payments = append(m.Payments, payment(l))
		s := of(string(l.Coin))
		s.PoolFeeNano = workload.AddClamped(s.PoolFeeNano, l.Fee)
		if l.Kind == ledger.Credited {
			s.CreditedNano = workload.AddClamped(s.CreditedNano, l.Nano)
		} else {
			s.PaidNano = workload.AddClamped(s.PaidNano, l.Nano)
		}
	}
	mined, err := kept.Ask(ctx, books.Question{From: from.number(), To: to.number(), By: []books.Key{"coin"}, Where: map[books.Key]string{"kind": "real", "use": string(workload.Mining)}})
	if err != nil {
		return nil, err
	}
	for _, r := range mined {
		if req.GetCoin() == "" || r.Keys[0] == req.GetCoin() {
			of(r.Keys[0]).ExpectedNano = r.Coins
		}
	}
	pools, workers, err := kept.Handed(ctx, from.number(), to.number())
	if err != nil {
		return nil, err
	}
	for _, coin := range slices.Sorted(maps.Keys(standings)) {
		s := standings[coin]
		explainStanding(v.Policy, s, pools, workers)
		m.Coins = append(m.Coins, s)
	}
	return m, nil
}
