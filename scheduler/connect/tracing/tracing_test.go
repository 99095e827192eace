package tracing

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"sync"
	"testing"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	traces "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
)

// fakeCollector keeps the spans that it is sent.
type fakeCollector struct {
	collector.UnimplementedTraceServiceServer
	mu    sync.Mutex
	spans []*traces.Span
}

func (c *fakeCollector) Export(_ context.Context, r *collector.ExportTraceServiceRequest) (*collector.ExportTraceServiceResponse, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, of := range r.ResourceSpans {
		for _, s := range of.ScopeSpans {
			c.spans = append(c.spans, s.Spans...)
		}
	}
	return &collector.ExportTraceServiceResponse{}, nil
}

func listen(t *testing.T, s *grpc.Server) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = s.Serve(l) }() // Stop ends it.
	t.Cleanup(s.Stop)
	return l.Addr().String()
}

// A call between two servers and what the second does for it are one trace.
func TestACollectorGetsTheSpans(t *testing.T) {
	got := &fakeCollector{}
	to := grpc.NewServer()
	collector.RegisterTraceServiceServer(to, got)
	tr, err := New(t.Context(), "http://"+listen(t, to), "s1", "1.0.0", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	asked := grpc.NewServer(append(tr.ServerOptions(), grpc.UnaryInterceptor(func(ctx context.Context, req any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
		ctx, span := tr.Start(ctx, "propose")
		span.Count("index", 7)
		span.End(errors.New("refused"))
		return next(ctx, req)
	}))...)
	grpc_health_v1.RegisterHealthServer(asked, health.NewServer())
	conn, err := grpc.NewClient(listen(t, asked), append(tr.DialOptions(), grpc.WithTransportCredentials(insecure.NewCredentials()))...)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := grpc_health_v1.NewHealthClient(conn).Check(t.Context(), &grpc_health_v1.HealthCheckRequest{}); err != nil {
		t.Fatal(err)
	}
	asked.GracefulStop()
	if err := tr.Close(); err != nil {
		t.Fatal(err)
	}
	got.mu.Lock()
	defer got.mu.Unlock()
	var names []string
	for _, s := range got.spans {
		names = append(names, s.Name)
		if !slices.Equal(s.TraceId, got.spans[0].TraceId) {
			t.Errorf("%s is of another trace", s.Name)
		}
		if s.Name == "propose" && (s.Status.GetMessage() != "refused" || len(s.Attributes) != 1) {
			t.Errorf("%v", s)
		}
	}
	slices.Sort(names)
	if !slices.Equal(names, []string{"grpc.health.v1.Health/Check", "grpc.health.v1.Health/Check", "propose"}) {
		t.Errorf("spans: %q", names)
	}
}

func TestOffCostsNothing(t *testing.T) {
	none, err := New(t.Context(), "", "s1", "", nil)
	if err != nil || none != nil || none.ServerOptions() != nil || none.DialOptions() != nil || none.Close() != nil {
		t.Fatalf("%v, %v", none, err)
	}
	ctx := t.Context()
	if n := testing.AllocsPerRun(100, func() {
		_, s := none.Start(ctx, "propose")
		s.Count("index", 7)
		s.End(nil)
	}); n != 0 {
		t.Errorf("a span that nobody asked for takes %v pieces of memory", n)
	}
	for _, address := range []string{"127.0.0.1:4317", "http://collector", "file:///x:1"} {
		if _, err := New(ctx, address, "s1", "", nil); err == nil {
			t.Errorf("%s was taken", address)
		}
	}
}
