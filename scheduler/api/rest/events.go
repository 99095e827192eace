package rest

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/sluice-project/sluice/proto/gateway"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload/workers"
)

const (
	heartbeatInterval = 15 * time.Second // This is shorter than the idle timeout of common proxies.
	writeTimeout      = 30 * time.Second
)

// serveEvents sends the Watch stream as server-sent events. An event's id is its log index. A client that
// reconnects is told to list everything again. An event named "end" says why the stream ends.
func (h *Handler) serveEvents(w http.ResponseWriter, r *http.Request) {
	var receiving workers.Group
	defer receiving.Wait()
	ctx, cancel := context.WithCancel(callContext(r))
	defer cancel()
	stream, err := h.client.Watch(ctx, &sluicev1.WatchRequest{})
	if err != nil {
		writeError(w, gateway.HTTPStatus(err), err)
		return
	}
	first, err := stream.Recv()
	if err != nil {
		writeError(w, gateway.HTTPStatus(err), err)
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no") // Proxies must not buffer the events.
	out := http.NewResponseController(w)
	send := func(format string, args ...any) bool {
		_ = out.SetWriteDeadline(time.Now().Add(writeTimeout)) // Some writers do not support deadlines.
		_, err := fmt.Fprintf(w, format, args...)
		return err == nil && out.Flush() == nil
	}
	brief := r.URL.Query().Get("brief") == "true"
	event := func(m *sluicev1.WatchResponse) bool {
		if brief { // The lists of a busy fleet take half a megabyte a minute.
			m = &sluicev1.WatchResponse{LogIndex: m.GetLogIndex(), Plan: m.GetPlan(), MarketMs: m.GetMarketMs(), Resync: true}
		}
		return send("id: %d\ndata: %s\n\n", m.GetLogIndex(), wire.JSON(m))
	}
	if !send("retry: 2000\n\n") || !event(first) {
		return
	}
	messages := make(chan *sluicev1.WatchResponse)
	var ended error // Read this only after messages is closed.
	receiving.Go(func() {
		defer close(messages)
		for {
			m, err := stream.Recv()
			if err != nil {
				ended = err
				return
			}
			select {
			case messages <- m:
			case <-ctx.Done():
				return
			}
		}
	})
	beat := time.NewTicker(heartbeatInterval)
	defer beat.Stop()
	for {
		select {
		case m, ok := <-messages:
			if !ok && ended != nil {
				send("event: end\ndata: %s\n\n", wire.ErrorJSON(ended))
			}
			if !ok || !event(m) {
				return
			}
		case <-beat.C:
			if !send(": still here\n\n") {
				return
			}
		}
	}
}
