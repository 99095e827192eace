package part

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"path"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/workload"
)

const (
	// panicTTL is how long the incident of a panic stays open.
	panicTTL = time.Hour
	// logEvery keeps code that always panics from filling the server's log.
	logEvery = time.Minute
	// restartDelay is the pause of a loop after a panic.
	restartDelay = time.Minute
)

// Panics confines a panic to the call or loop in which it occurs, and reports it as a fault of the server.
// Code that applies the log must not run under it: a half-applied command has to end the server.
// A nil Panics recovers nothing.
type Panics struct {
	Server string
	Logger *slog.Logger

	mu     sync.Mutex
	latest map[string]time.Time // latest holds the newest panic of each method or loop.
	logged map[string]time.Time
}

// recoverable reports whether a gRPC method leaves the server's state whole if it panics. The handlers of
// Operator read immutable views, and change the cluster only through the log or etcd.
func recoverable(method string) bool {
	switch method {
	case sluicev1.Cluster_GetMembers_FullMethodName, sluicev1.Cluster_GetAuthority_FullMethodName, sluicev1.Peer_Examine_FullMethodName, sluicev1.Peer_Describe_FullMethodName:
		return true
	}
	return strings.HasPrefix(method, "/sluice.v1.Operator/")
}

// Unary is an interceptor that turns the panic of a recoverable call into its error.
func (p *Panics) Unary(ctx context.Context, req any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (_ any, err error) {
	if recoverable(info.FullMethod) {
		defer p.catch(path.Base(info.FullMethod), func(failure error) { err = wire.ToStatus(failure) })
	}
	return next(ctx, req)
}

// Stream is like Unary, for streams.
func (p *Panics) Stream(server any, stream grpc.ServerStream, info *grpc.StreamServerInfo, next grpc.StreamHandler) (err error) {
	if recoverable(info.FullMethod) {
		defer p.catch(path.Base(info.FullMethod), func(failure error) { err = wire.ToStatus(failure) })
	}
	return next(server, stream)
}

// Do calls read, and returns an error if it panics.
func (p *Panics) Do(name string, read func()) (err error) {
	defer p.catch(name, func(failure error) { err = failure })
	read()
	return nil
}

// Handler reports the panics of an HTTP handler. It aborts the response, of which a part may be sent already.
func (p *Panics) Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if p.Do("HTTP", func() { next.ServeHTTP(w, r) }) != nil {
			panic(http.ErrAbortHandler)
		}
	})
}

// Restarting returns a loop that starts the given one again after each panic. It does not cover the
// goroutines of Run and Follow, so it belongs around the innermost loop.
func (p *Panics) Restarting(name string, loop Loop) Loop {
	return func(ctx context.Context) error {
		for {
			var err error
			if p.Do(name, func() { err = loop(ctx) }) == nil {
				return err
			}
			if !Wait(ctx, nil, restartDelay) {
				return ctx.Err()
			}
		}
	}
}

// catch must be deferred. Only the server's log gets the panic's value, which may hold another tenant's data.
func (p *Panics) catch(name string, fail func(error)) {
	if p == nil {
		return
	}
	value := recover()
	switch value {
	case nil:
		return
	case http.ErrAbortHandler: // A handler ends its response on purpose.
		panic(value)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.latest == nil {
		p.latest, p.logged = map[string]time.Time{}, map[string]time.Time{}
	}
	if time.Since(p.logged[name]) >= logEvery {
		p.logged[name] = time.Now()
		p.Logger.Error("recovered from a panic", "in", name, "value", value, "stack", string(debug.Stack()))
	}
	p.latest[name] = time.Now()
	fail(workload.Errorf(workload.Internal, "%s failed because of a bug in Sluice", name).Hint("%s", p.nextStep()))
}

func (p *Panics) nextStep() string {
	return fmt.Sprintf("report the bug with the stack trace from the log of server %s: journalctl -u sluice-server", p.Server)
}

// AddStatus adds the recent panics to a server's description, from which the leader raises incidents.
func (p *Panics) AddStatus(_ context.Context, _ *sluicev1.DescribeRequest, d *sluicev1.DescribeResponse) {
	for _, f := range p.Faults() {
		d.Faults = append(d.Faults, &sluicev1.Finding{Check: f.Check, Verdict: "fail", Text: f.Text, Next: f.Next})
	}
}

// Faults lists the recent panics.
func (p *Panics) Faults() (faults []incident.Fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(p.latest)) {
		if time.Since(p.latest[name]) >= panicTTL {
			continue
		}
		faults = append(faults, incident.Fault{
			Check: p.Server + " " + name,
			Text:  name + " failed within the last hour because of a bug in Sluice",
			Next:  p.nextStep(),
		})
	}
	return faults
}
