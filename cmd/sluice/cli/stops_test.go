package cli

import (
	"context"
	"testing"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

type previewer struct {
	sluicev1.OperatorClient
	err error
}

func (p previewer) PreviewStops(context.Context, *sluicev1.PreviewStopsRequest, ...grpc.CallOption) (*sluicev1.StopPreview, error) {
	return nil, p.err
}

func TestAFailedPreviewWarnsUnlessItWasRefusedOrInterrupted(t *testing.T) {
	interrupted, interrupt := context.WithCancel(t.Context())
	interrupt()
	for name, c := range map[string]struct {
		ctx     context.Context
		err     error
		lines   []string
		refused bool
	}{
		"a failure": {t.Context(), workload.Errorf(workload.Unavailable, "no leader"),
			[]string{"warning: running jobs may stop; the server has not said which"}, false},
		"a refusal":       {t.Context(), workload.Errorf(workload.NotFound, "no such job"), nil, true},
		"an interruption": {interrupted, context.Canceled, nil, false},
	} {
		lines, refused := PreviewStops(c.ctx, previewer{err: c.err}, new(sluicev1.PreviewStopsRequest))
		expect.Equal(t, name, []any{lines, refused}, []any{c.lines, c.refused})
	}
}
