// Package rest serves the API over HTTP, together with events, health checks, logins and the dashboard.
package rest

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/http"
	"strings"
	"time"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	"github.com/klauspost/compress/gzhttp"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/sluice-project/sluice/proto/gateway"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/login"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Core is what the HTTP side reads from the server directly. Everything else is a gRPC call.
type Core interface {
	// View returns an immutable copy of the state.
	View() *state.View
	// CaughtUp returns once View holds everything that was committed before the call.
	CaughtUp(ctx context.Context) error
	// Group describes the servers.
	Group(ctx context.Context) part.Group
	// PolicyState returns the policy store's status, the time since it was last read, and its invalid documents.
	PolicyState() (status string, age time.Duration, invalid []config.Issue)
	// Login returns the login provider, or nil if there is none.
	Login() *login.Provider
	// IssueLogin creates a token for a person who has logged in at the provider.
	IssueLogin(ctx context.Context, who login.Person) (token string, expires workload.Instant, err error)
}

// Options configures a Handler.
type Options struct {
	// Operator and Cluster answer the REST calls. Cluster may be nil.
	Operator sluicev1.OperatorServer
	Cluster  sluicev1.ClusterServer
	// Guard authenticates callers and checks their rights.
	Guard *identity.Guard
	// Interceptors run after the guard on every unary call. They must be those of the gRPC listener.
	Interceptors []grpc.UnaryServerInterceptor
	// Server holds further options for the in-memory gRPC server, such as tracing.
	Server []grpc.ServerOption
	// Core answers health checks and logins.
	Core Core
	// Stopped returns why this server has left its group, or "" while it takes part. It may be nil.
	Stopped func() string
	// Dist holds the built dashboard, with index.html at its root. It may be nil.
	Dist fs.FS
	// Metrics and DeviceMetrics answer /metrics and /metrics/devices. Set both or neither.
	Metrics, DeviceMetrics http.Handler
	// Path is the prefix under which a proxy offers the server, as CleanPath returns it. The default is "/".
	Path string
	// Origins are the sites whose pages may call the API from a browser.
	Origins []string
}

// Handler serves REST, events, metrics and the dashboard. Close it after the
// server that uses it.
type Handler struct {
	http.Handler
	o      Options
	loop   *loop
	client sluicev1.OperatorClient
	pages  *pages
	alive  liveness
	sent   sent
	served []string // patterns of all that is answered, of the gateway its root alone
}

// Limits of one HTTP request.
const (
	bodyTimeout  = time.Minute
	readyTimeout = 2 * time.Second
)

// NewHandler returns the HTTP face. Everything below /api/ and /metrics needs a
// person's token; /healthz, /readyz, the description and the pages, which hold no data, do not.
func NewHandler(o Options) (*Handler, error) {
	allowed, err := readOrigins(o.Origins)
	if err != nil {
		return nil, err
	}
	compress, err := gzhttp.NewWrapper(gzhttp.EnableZstd(false), gzhttp.ExceptContentTypes([]string{gateway.StreamType}))
	if err != nil {
		return nil, err
	}
	l, err := newLoop(o.Operator, o.Cluster, o.Guard, o.Interceptors, o.Server)
	if err != nil {
		return nil, err
	}
	o.Path = cmp.Or(o.Path, "/")
	h := &Handler{o: o, loop: l, client: sluicev1.NewOperatorClient(l.conn)}
	if h.pages, err = readPages(o.Dist); err != nil {
		return nil, err
	}
	h.pages.below(o.Path)
	rest := runtime.NewServeMux(
		runtime.WithMarshalerOption(runtime.MIMEWildcard, gateway.Marshaler{}),
		// Authorization is passed on by the gateway itself; nothing else of a
		// request may become metadata.
		runtime.WithIncomingHeaderMatcher(func(string) (string, bool) { return "", false }),
		runtime.WithMetadata(func(_ context.Context, r *http.Request) metadata.MD {
			return metadata.Pairs(identity.ClientKey, program(r))
		}),
		runtime.WithOutgoingHeaderMatcher(func(string) (string, bool) { return "", false }),
		runtime.WithErrorHandler(func(_ context.Context, _ *runtime.ServeMux, _ runtime.Marshaler, w http.ResponseWriter, _ *http.Request, err error) {
			writeError(w, gateway.HTTPStatus(err), plainer(err))
		}),
		runtime.WithRoutingErrorHandler(routingError),
		runtime.WithDisablePathLengthFallback(),
		runtime.WithMiddlewares(h.understood),
	)
	if err := errors.Join(gateway.RegisterOperatorHandler(context.Background(), rest, l.conn), gateway.RegisterClusterHandler(context.Background(), rest, l.conn)); err != nil {
		return nil, err
	}
	mux := http.NewServeMux()
	on := func(pattern string, next http.Handler) {
		mux.Handle(pattern, next)
		h.served = append(h.served, pattern)
	}
	on("GET /healthz", http.HandlerFunc(h.healthy))
	on("GET /readyz", http.HandlerFunc(h.ready))
	on("/api/", h.people(compressed(compress, h.sent.short(rest))))
	description := &openAPI{core: o.Core, path: o.Path}
	on("GET /api/openapi.json", h.counted(compressed(compress, strict(description.serve(&description.v3)))))
	on("GET /api/swagger.json", h.counted(compressed(compress, strict(description.serve(&description.v2)))))
	on("GET /api/v1/events", h.people(strict(h.events)))
	on("GET /api/v1/cluster/snapshot", h.people(strict(h.snapshot)))
	on("GET /allocation", h.people(strict(h.allocation)))
	on("GET /allocation/compute", h.people(strict(h.allocation)))
	if o.Metrics != nil {
		on("GET /metrics", h.people(h.fleetWide(o.Metrics)))
		on("GET /metrics/devices", h.people(h.fleetWide(compress(o.DeviceMetrics))))
	}
	on("GET /api/login", http.HandlerFunc(h.provider))
	on("GET /login", h.counted(h.login))
	on("GET "+callbackPath, h.counted(h.loggedIn))
	on("POST /session", h.people(http.HandlerFunc(h.session)))
	on("POST /logout", h.counted(h.logout))
	on("/", h.pages)
	h.Handler = guarded(belowPath(o.Path, allowed.admit(mux)))
	return h, nil
}

// Patterns lists the routes of the handler. The single pattern "/api/" stands for all gRPC calls.
func (h *Handler) Patterns() []string { return h.served }

// Conn returns the in-memory gRPC connection through which the handler calls the services.
func (h *Handler) Conn() grpc.ClientConnInterface { return h.loop.conn }

// Close ends the in-memory connection and every stream on it.
func (h *Handler) Close() error { return h.loop.close() }

// guarded sets the headers of every answer and bounds every body.
func guarded(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		head := w.Header()
		head.Set("X-Content-Type-Options", "nosniff")
		head.Set("X-Frame-Options", "DENY")
		head.Set("Referrer-Policy", "no-referrer")
		head.Set("Cross-Origin-Opener-Policy", "same-origin")
		head.Set("Cross-Origin-Resource-Policy", "same-origin")
		// The page's component library writes styles at run time; scripts come
		// from our own files alone.
		head.Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; "+
			"font-src 'self'; connect-src 'self'; base-uri 'self'; form-action 'none'; frame-ancestors 'none'")
		head.Set("Cache-Control", "no-store")
		if r.ProtoMajor == 1 && len(r.TransferEncoding) > 0 {
			// A proxy may have gone by another length: what follows such a body is not taken
			// for a request.
			head.Set("Connection", "close")
		}
		if packed := r.Header.Get("Content-Encoding"); packed != "" && !strings.EqualFold(packed, "identity") {
			// Before a byte of it is read, as it costs whoever packed it next to nothing.
			head.Set("Accept-Encoding", "identity")
			writeError(w, http.StatusUnsupportedMediaType, workload.Errorf(workload.Invalid, "a body packed by %.40q is not read", packed).Hint("send it as it is"))
			return
		}
		if r.Body != nil && r.Body != http.NoBody {
			r.Body = http.MaxBytesReader(w, r.Body, gateway.MaxBody)
			_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(bodyTimeout)) // not all writers can
		}
		next.ServeHTTP(w, r)
	})
}
