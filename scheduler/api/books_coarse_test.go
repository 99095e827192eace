package api

import (
	"context"
	"log/slog"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/store/books"
	"github.com/sluice-project/sluice/test/expect"
)

// headerRecorder keeps the headers that a handler sets.
type headerRecorder struct {
	grpc.ServerTransportStream
	header metadata.MD
}

func (r *headerRecorder) SetHeader(md metadata.MD) error {
	r.header = metadata.Join(r.header, md)
	return nil
}

func TestEveryReportWarnsWhileTheHistoryIsRead(t *testing.T) {
	f := newFake(t)
	kept, err := books.Open(t.TempDir())
	expect.NoError(t, err)
	defer kept.Close()
	f.books = kept
	kept.From(f.state.Index, f.state.Seeds)
	op := NewOperator(f.core(), slog.New(slog.DiscardHandler))
	reports := map[string]func(context.Context) (any, error){
		"books":  func(ctx context.Context) (any, error) { return op.GetBooks(ctx, &sluicev1.GetBooksRequest{}) },
		"bridge": func(ctx context.Context) (any, error) { return op.GetBridge(ctx, &sluicev1.GetBridgeRequest{}) },
		"costs": func(ctx context.Context) (any, error) {
			return op.GetTenantCosts(ctx, &sluicev1.GetTenantCostsRequest{})
		},
	}
	for _, reading := range []bool{true, false} {
		for name, ask := range reports {
			answer := &headerRecorder{}
			_, err := ask(grpc.NewContextWithServerTransportStream(t.Context(), answer))
			expect.NoError(t, err)
			warned := strings.Contains(strings.Join(answer.header.Get(wire.WarningHeader), ""), "still reading the history")
			expect.Equal(t, name+" warns", warned, reading)
		}
		if reading {
			expect.NoError(t, kept.Filled(kept.Missing()))
		}
	}
}
