package rest

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Two questions, two answers. /healthz: would it help to start this server again? /readyz:
// can it answer those who ask now? Neither fails for what a restart or another server would
// not cure: who followed them would take down what still works.

// aliveTimeout is how long the state may be held by one reader or command.
const aliveTimeout = 5 * time.Second

// storeLate is how long the policy store may fail before readiness mentions it.
const storeLate = 30 * time.Second

type liveness struct {
	asking atomic.Bool // an earlier look has not come back
}

// healthy looks at the state as every answer does. A server that has left its group for good
// says so too, though it mostly ends by itself before.
func (h *Handler) healthy(w http.ResponseWriter, r *http.Request) {
	if h.o.Stopped != nil {
		if why := h.o.Stopped(); why != "" {
			http.Error(w, "this server takes no part any more: "+why, http.StatusServiceUnavailable)
			return
		}
	}
	seen := make(chan struct{})
	if h.alive.asking.CompareAndSwap(false, true) {
		go func() {
			defer h.alive.asking.Store(false)
			h.o.Core.View()
			close(seen)
		}()
	}
	ctx, cancel := context.WithTimeout(r.Context(), aliveTimeout)
	defer cancel()
	for {
		select {
		case <-seen:
		case <-ctx.Done():
			http.Error(w, "the state does not answer", http.StatusServiceUnavailable)
			return
		case <-time.After(10 * time.Millisecond): // somebody else's look
			if h.alive.asking.Load() {
				continue
			}
		}
		_, _ = w.Write([]byte("ok\n"))
		return
	}
}

// ready says whether this server can answer with something: it knows a leader, a policy is
// in force, and it has all that was decided. What people should know besides follows "ok".
func (h *Handler) ready(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), readyTimeout)
	defer cancel()
	if h.o.Core.Group(ctx).Leader == "" {
		http.Error(w, "no leader", http.StatusServiceUnavailable)
		return
	}
	if h.o.Core.View().Revision == 0 {
		http.Error(w, "no policy", http.StatusServiceUnavailable)
		return
	}
	if err := h.o.Core.CaughtUp(ctx); err != nil && workload.KindOf(err) != workload.Denied {
		http.Error(w, "behind the leader: "+err.Error(), http.StatusServiceUnavailable)
		return
	}
	text := "ok"
	if store, age, _ := h.o.Core.PolicyState(); age > storeLate && !strings.HasPrefix(store, "ok") {
		text = fmt.Sprintf("ok, but the policy store was last read %s ago: %s", age.Round(time.Second), store)
	}
	_, _ = w.Write([]byte(text + "\n"))
}

// Scrapes is the part of the HTTP face that may stand on the network by itself: metrics, for
// who shows a token, and health.
func (h *Handler) Scrapes() http.Handler {
	mux := http.NewServeMux()
	for _, path := range []string{"/metrics", "/metrics/devices", "/healthz", "/readyz"} {
		mux.Handle("GET "+path, h)
	}
	return mux
}
