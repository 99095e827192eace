// Package rest serves the API over HTTP, together with events, health checks, logins and the dashboard.
package rest

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	"github.com/klauspost/compress/gzhttp"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/sluice-project/sluice/proto/gateway"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/auth/login"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

// Core is what the HTTP side reads from the server directly. Everything else is a gRPC call.
type Core interface {
	// View returns an immutable copy of the state.
	View() *state.View
	// CaughtUp returns once View holds everything that was committed before the call.
	CaughtUp(ctx context.Context) error
	// Group describes the cluster's servers and names their leader.
	Group(ctx context.Context) part.Group
	// PolicyState returns the policy store's status, the time since it was last read, and its invalid documents.
	PolicyState() (store workload.Condition, age time.Duration, invalid []config.Issue)
	// Login returns the login provider, or nil if there is none.
	Login() *login.Provider
	// IssueLogin creates a token for a person who has logged in at the provider.
	IssueLogin(ctx context.Context, who login.Person) (token string, expires workload.Instant, err error)
	// RedeemLink exchanges the token of a sign-in link for a browser's.
	RedeemLink(ctx context.Context, link string) (token string, expires workload.Instant, err error)
}

// Options configures a Handler.
type Options struct {
	// These services answer the REST calls. Cluster, Code and Data may be nil.
	Operator sluicev1.OperatorServer
	Cluster  sluicev1.ClusterServer
	Code     sluicev1.CodeServer
	Data     sluicev1.DataServer
	// Guard authenticates callers and checks their rights.
	Guard *identity.Guard
	// Interceptors run after the guard on every unary call. They must be those of the gRPC listener.
	Interceptors []grpc.UnaryServerInterceptor
	// Server holds further options for the in-memory gRPC server, such as tracing.
	Server []grpc.ServerOption
	// Core gives direct access to the server, for health checks and logins.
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

// Handler serves REST, events, metrics and the dashboard. Close it after the HTTP server that uses it.
type Handler struct {
	http.Handler
	opts     Options
	loopback *loopback
	client   sluicev1.OperatorClient
	assets   *assets
	probing  atomic.Bool // This is true while a health check waits for the state.
	deltas   deltaCache
	turns    identity.Turns
	patterns []string // These are the patterns of all routes.
}

// These timeouts limit one HTTP request.
const (
	bodyTimeout  = time.Minute
	readyTimeout = 2 * time.Second
)

// NewHandler builds the routes and starts the in-memory gRPC server. The API and the metrics need a
// person's token. Health checks, the OpenAPI documents, the manual and the dashboard's files hold no cluster data and
// need none.
func NewHandler(o Options) (*Handler, error) {
	allowed, err := parseOrigins(o.Origins)
	if err != nil {
		return nil, err
	}
	compress, err := gzhttp.NewWrapper(gzhttp.EnableZstd(false), gzhttp.ExceptContentTypes([]string{gateway.StreamType}))
	if err != nil {
		return nil, err
	}
	l, err := newLoopback(o.Operator, o.Cluster, o.Code, o.Data, o.Guard, o.Interceptors, o.Server)
	if err != nil {
		return nil, err
	}
	o.Path = cmp.Or(o.Path, "/")
	h := &Handler{opts: o, loopback: l, client: sluicev1.NewOperatorClient(l.conn)}
	if h.assets, err = readAssets(o.Dist); err != nil {
		return nil, err
	}
	h.assets.setBase(o.Path)
	gatewayMux := runtime.NewServeMux(
		runtime.WithMarshalerOption(runtime.MIMEWildcard, gateway.Marshaler{}),
		// The gateway forwards Authorization by itself. Any other gRPC metadata is set here.
		runtime.WithIncomingHeaderMatcher(func(string) (string, bool) { return "", false }),
		runtime.WithMetadata(func(_ context.Context, r *http.Request) metadata.MD {
			return metadata.Pairs(identity.ClientKey, clientKind(r), wire.ProgressHeader, url.QueryEscape(r.Header.Get(wire.ProgressHeader)))
		}),
		runtime.WithOutgoingHeaderMatcher(func(name string) (string, bool) { return name, name == wire.AgeHeader }),
		runtime.WithErrorHandler(func(_ context.Context, _ *runtime.ServeMux, _ runtime.Marshaler, w http.ResponseWriter, _ *http.Request, err error) {
			writeError(w, gateway.HTTPStatus(err), explainParseError(err))
		}),
		runtime.WithForwardResponseOption(forwardWarnings),
		runtime.WithRoutingErrorHandler(writeRoutingError),
		runtime.WithDisablePathLengthFallback(),
		runtime.WithMiddlewares(h.gatewayMiddleware),
	)
	if err := errors.Join(gateway.RegisterOperatorHandler(context.Background(), gatewayMux, l.conn), gateway.RegisterClusterHandler(context.Background(), gatewayMux, l.conn),
		gateway.RegisterDataHandler(context.Background(), gatewayMux, l.conn)); err != nil {
		return nil, err
	}
	mux := http.NewServeMux()
	route := func(pattern string, next http.Handler) {
		mux.Handle(pattern, next)
		h.patterns = append(h.patterns, pattern)
	}
	route("GET /healthz", http.HandlerFunc(h.serveHealth))
	route("GET /readyz", http.HandlerFunc(h.serveReady))
	route("/api/", h.requireToken(h.takeTurns(withCompression(compress, h.deltas.withDeltas(gatewayMux)))))
	docs := &openAPI{core: o.Core, path: o.Path}
	route("GET /api/openapi.json", h.limitByAddress(withCompression(compress, h.withValidation(h.serveOpenAPI(docs)))))
	route("GET /api/swagger.json", h.limitByAddress(withCompression(compress, h.withValidation(docs.serve(&docs.v2)))))
	route("GET /api/v1/events", h.requireToken(h.withValidation(h.serveEvents)))
	route("GET /api/v1/cluster/snapshot", h.requireToken(h.withValidation(h.serveSnapshot)))
	route("POST "+codePath, h.requireToken(h.withValidation(h.serveCode)))
	route("POST "+piecePath, h.requireToken(h.withValidation(h.servePiece)))
	route("GET "+traefikPath, h.requireToken(h.withValidation(h.serveTraefik)))
	route("GET "+prometheusPath, h.requireToken(h.withValidation(h.servePrometheus)))
	route("GET /allocation", h.requireToken(h.withValidation(h.serveAllocation)))
	route("GET /allocation/compute", h.requireToken(h.withValidation(h.serveAllocation)))
	if o.Metrics != nil {
		route("GET /metrics", h.requireToken(h.requireFleetAccess(o.Metrics)))
		route("GET /metrics/devices", h.requireToken(h.requireFleetAccess(compress(o.DeviceMetrics))))
	}
	route("GET /api/login", http.HandlerFunc(h.serveProvider))
	route("GET /login", h.limitByAddress(h.serveLogin))
	route("GET "+callbackPath, h.limitByAddress(h.serveCallback))
	route("POST /session", h.requireToken(http.HandlerFunc(h.serveSession)))
	route("POST /session/link", h.limitByAddress(h.serveLink))
	route("POST /logout", h.limitByAddress(h.serveLogout))
	route("/", h.assets)
	h.Handler = withHardening(withPrefix(o.Path, allowed.withCORS(mux)))
	return h, nil
}

// Conn returns the in-memory gRPC connection through which the handler calls the services.
func (h *Handler) Conn() grpc.ClientConnInterface { return h.loopback.conn }

// Close ends the in-memory connection and every stream on it.
func (h *Handler) Close() error { return h.loopback.close() }

// withHardening sets the security headers of every response, and limits the size and read time of every request
// body.
func withHardening(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		header := w.Header()
		header.Set("X-Content-Type-Options", "nosniff")
		header.Set("X-Frame-Options", "DENY")
		header.Set("Referrer-Policy", "no-referrer")
		header.Set("Cross-Origin-Opener-Policy", "same-origin")
		header.Set("Cross-Origin-Resource-Policy", "same-origin")
		// The dashboard's component library writes styles at run time. Scripts come only from our own
		// files.
		header.Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; "+
			"font-src 'self'; connect-src 'self'; base-uri 'self'; form-action 'none'; frame-ancestors 'none'")
		header.Set("Cache-Control", "no-store")
		if r.ProtoMajor == 1 && len(r.TransferEncoding) > 0 {
			// A proxy may have used a different length for this body. Closing the connection prevents
			// request smuggling.
			header.Set("Connection", "close")
		}
		if encoding := r.Header.Get("Content-Encoding"); encoding != "" && !strings.EqualFold(encoding, "identity") {
			// A compressed body is refused unread, because it costs the sender far less than the server.
			header.Set("Accept-Encoding", "identity")
			writeError(w, http.StatusUnsupportedMediaType, workload.Errorf(workload.Invalid, "Content-Encoding %.40q is not supported", encoding).Hint("send the body uncompressed"))
			return
		}
		if r.Body != nil && r.Body != http.NoBody {
			if !strings.HasSuffix(r.URL.Path, codePath) && !strings.HasSuffix(r.URL.Path, piecePath) {
				r.Body = http.MaxBytesReader(w, r.Body, gateway.MaxBody)
			}
			_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(bodyTimeout)) // Some writers do not support deadlines.
		}
		next.ServeHTTP(w, r)
	})
}
