// Package part holds what the parts of a server share: the log, the clocks and a way to run loops.
// A part has New, Run for work on every server, and Lead for work during a leader's term.
package part

import (
	"context"
	"log/slog"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sluice-project/sluice/scheduler/connect/tracing"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

// Log is the replicated log as a part sees it. A part that needs more of the cluster names
// those methods in an interface of its own.
type Log interface {
	// View is a consistent copy of the state; it must not be changed.
	View() *state.View
	// Changed returns a channel that the next change closes. Take it before the view.
	Changed() <-chan struct{}
	// Propose commits a command, forwarding it to the leader if necessary. If the state refuses the
	// command, the error has the refusal's kind.
	Propose(ctx context.Context, c state.Command) (index uint64, r state.Result, err error)
}

// Accounts is a source of the present ledger.
type Accounts interface {
	// Book lets f read the accounts. f must not change them.
	Book(f func(*ledger.Book))
}

// Env tells every part in which server it runs.
type Env struct {
	Self      string // Self is the server's name.
	Cluster   string // Cluster is a name, which other clusters may have too.
	ClusterID string // ClusterID marks what belongs to this cluster.
	Version   string // Version is the program's version.
	Dir       string // Dir is the data directory.
	Demo      bool   // A demo needs neither downgrades nor backups.
	Clock     *Clock
	Logger    *slog.Logger
	Panics    *Panics
	Traces    *tracing.Tracer // Traces is nil if tracing is off.
}

// Loop is work that goes on until its context ends. A loop with nothing left to do returns nil.
type Loop func(context.Context) error

// Run runs loops side by side. The first error ends all of them.
func Run(ctx context.Context, loops ...Loop) error {
	all, ctx := errgroup.WithContext(ctx)
	for _, loop := range loops {
		all.Go(func() error { return loop(ctx) })
	}
	return all.Wait()
}

// Wait waits for the channel or the time limit. It returns false if ctx ends first.
func Wait(ctx context.Context, happens <-chan struct{}, limit time.Duration) bool {
	late := time.NewTimer(limit)
	defer late.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-happens:
	case <-late.C:
	}
	return true
}

// Await waits until the state satisfies a condition.
func Await(ctx context.Context, log Log, ok func(*state.View) bool) error {
	for {
		changed := log.Changed()
		if ok(log.View()) {
			return nil
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-changed:
		}
	}
}

// Clip truncates a text from a node or a person before it enters the log.
func Clip(s string) string { return s[:min(len(s), 512)] }
