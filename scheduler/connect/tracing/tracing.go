// Package tracing sends a server's spans to an OpenTelemetry collector, if one is configured. A nil
// Tracer does nothing and costs nothing.
//
// The libraries are in the program already, as the embedded etcd has them.
package tracing

import (
	"context"
	"log/slog"
	"net/url"
	"sync"
	"time"

	"go.opentelemetry.io/contrib/instrumentation/google.golang.org/grpc/otelgrpc"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"
	"google.golang.org/grpc"
	"google.golang.org/grpc/stats"

	"github.com/sluice-project/sluice/workload"
)

// Tracer sends spans. Its methods may be called on nil.
type Tracer struct {
	provider *sdk.TracerProvider
	tracer   trace.Tracer
	grpc     []otelgrpc.Option
}

// closeTimeout bounds the flush of the last spans.
const closeTimeout = 2 * time.Second

// New sends to an address such as http://127.0.0.1:4317, by OTLP over gRPC; an empty one
// gives nil. Headers, certificates and sampling are taken from the variables OTEL_* that
// OpenTelemetry defines. Whether anybody listens shows only with the first spans.
func New(ctx context.Context, address, server, version string, log *slog.Logger) (*Tracer, error) {
	if address == "" {
		return nil, nil
	}
	if u, err := url.Parse(address); err != nil || u.Host == "" || u.Port() == "" || (u.Scheme != "http" && u.Scheme != "https") {
		return nil, workload.Errorf(workload.Invalid, "traces: %.200q is not a valid collector URL", address).Hint("write it as http://127.0.0.1:4317, or https:// for one with TLS")
	}
	exporter, err := otlptracegrpc.New(ctx, otlptracegrpc.WithEndpointURL(address))
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "cannot export traces to %s: %w", address, err)
	}
	otel.SetErrorHandler(&errorLogger{log: log, address: address})
	res := resource.NewSchemaless(attribute.String("service.name", "sluice-server"), attribute.String("service.instance.id", server), attribute.String("service.version", version))
	t := &Tracer{provider: sdk.NewTracerProvider(sdk.WithBatcher(exporter), sdk.WithResource(res))}
	t.tracer = t.provider.Tracer("github.com/sluice-project/sluice")
	t.grpc = []otelgrpc.Option{otelgrpc.WithTracerProvider(t.provider), otelgrpc.WithPropagators(propagation.TraceContext{}), otelgrpc.WithFilter(isTraced)}
	return t, nil
}

// isTraced filters out the routine calls between servers and agents.
func isTraced(call *stats.RPCTagInfo) bool {
	switch call.FullMethodName {
	case "/sluice.v1.Peer/Describe", "/sluice.v1.Peer/GetTime", "/sluice.v1.AgentService/AwaitLeader",
		"/sluice.v1.AgentService/Session", "/sluice.v1.AgentService/Attend", "/sluice.v1.Operator/Watch":
		return false
	}
	return true
}

// errorLogger logs export errors, at most once in errorLogInterval.
type errorLogger struct {
	log     *slog.Logger
	address string
	mu      sync.Mutex
	last    time.Time
}

const errorLogInterval = 10 * time.Minute

func (c *errorLogger) Handle(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.last) > errorLogInterval {
		c.last = time.Now()
		c.log.Warn("traces cannot be sent; trying again", "to", c.address, "err", err)
	}
}

// ServerOptions trace the calls that a server answers, DialOptions those that it makes.
func (t *Tracer) ServerOptions() []grpc.ServerOption {
	if t == nil {
		return nil
	}
	return []grpc.ServerOption{grpc.StatsHandler(otelgrpc.NewServerHandler(t.grpc...))}
}

func (t *Tracer) DialOptions() []grpc.DialOption {
	if t == nil {
		return nil
	}
	return []grpc.DialOption{grpc.WithStatsHandler(otelgrpc.NewClientHandler(t.grpc...))}
}

// Span is a timed operation. The zero Span does nothing.
type Span struct{ span trace.Span }

// Start begins a span within that of the context, if any.
func (t *Tracer) Start(ctx context.Context, name string) (context.Context, Span) {
	if t == nil {
		return ctx, Span{}
	}
	ctx, s := t.tracer.Start(ctx, name)
	return ctx, Span{s}
}

// Count adds a number to the span.
func (s Span) Count(key string, n int64) {
	if s.span != nil {
		s.span.SetAttributes(attribute.Int64("sluice."+key, n))
	}
}

// End ends the span, and marks it as failed if err is not nil.
func (s Span) End(err error) {
	if s.span == nil {
		return
	}
	if err != nil {
		s.span.SetStatus(codes.Error, err.Error())
	}
	s.span.End()
}

// Close flushes the remaining spans, within closeTimeout.
func (t *Tracer) Close() error {
	if t == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	_ = t.provider.Shutdown(ctx) // A missing collector is no reason to fail.
	return nil
}
