package api

import (
	"context"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/store/books"
	"github.com/sluice-project/sluice/scheduler/store/books/payouts"
	"github.com/sluice-project/sluice/workload"
)

func (o *operator) ListImports(ctx context.Context, _ *sluicev1.ListImportsRequest) (*sluicev1.ListImportsResponse, error) {
	kept, err := o.books()
	if err != nil {
		return nil, err
	}
	all, err := kept.Imports(ctx)
	m := &sluicev1.ListImportsResponse{}
	for _, i := range all {
		m.Imports = append(m.Imports, paymentImport(i))
	}
	return m, err
}

func paymentImport(i books.Import) *sluicev1.PaymentImport {
	nano := map[workload.CoinName]int64{}
	for _, l := range i.Lots {
		nano[l.Coin] = workload.AddClamped(nano[l.Coin], l.Nano)
	}
	return &sluicev1.PaymentImport{Id: i.ID, File: i.File, By: i.By, AtMs: int64(i.At), Payments: int64(len(i.Lots)), Coins: coins(nano),
		FirstMs: int64(i.First), LastMs: int64(i.Last), Undone: i.Undone, UndoneBy: i.UndoneBy, UndoneAtMs: int64(i.UndoneAt), Because: i.Because}
}

func (o *operator) UndoImport(ctx context.Context, req *sluicev1.UndoImportRequest) (*sluicev1.PaymentImport, error) {
	if len(req.GetBecause()) > maxNote {
		return nil, workload.Errorf(workload.Invalid, "because: is longer than %d bytes", maxNote)
	}
	id, err := request(ctx, req.GetRequestId(), "undo-import")
	if err != nil {
		return nil, err
	}
	kept, err := o.books()
	if err != nil {
		return nil, err
	}
	i, err := kept.Import(ctx, req.GetId())
	if err != nil {
		return nil, err
	}
	if !i.Undone {
		undo := &state.ImportUndone{ID: i.ID, File: i.File, Because: req.GetBecause()}
		if _, _, err := o.commit(ctx, state.Command{Request: id, Payments: &state.PaymentsReported{Undo: undo}}); err != nil {
			return nil, err
		}
		if i, err = kept.Import(ctx, i.ID); err != nil {
			return nil, err
		}
	}
	m := paymentImport(i)
	m.Staying, err = payouts.StillBooked(ctx, kept, i)
	return m, err
}

// paymentsOfImport lists what one file told, whether it counts or not.
func paymentsOfImport(ctx context.Context, kept *books.Books, req *sluicev1.ListPaymentsRequest, currency string) (*sluicev1.ListPaymentsResponse, error) {
	if req.GetFrom()+req.GetTo()+req.GetCoin() != "" {
		return nil, workload.Errorf(workload.Invalid, "the payments of one import cannot be filtered").Hint("leave out the days and the coin")
	}
	i, err := kept.Import(ctx, req.GetImportId())
	if err != nil {
		return nil, err
	}
	m := &sluicev1.ListPaymentsResponse{From: date(i.First.Time().UTC()).String(), To: date(i.Last.Time().UTC()).String(), Currency: currency, Settled: true}
	for _, l := range i.Lots {
		m.Payments = append(m.Payments, payment(l))
	}
	return m, nil
}
