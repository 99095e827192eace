package rest

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/klauspost/compress/gzhttp"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

const (
	logsOperation  = "Operator_JobLogs"
	plainParameter = "plain"
)

// servePlainLog sends a log as the job wrote it. Plain text has no end marker, so the handler aborts the
// connection if the log breaks off. Clients such as curl then report an error.
func (h *Handler) servePlainLog(w http.ResponseWriter, r *http.Request, e endpoint, pathParams map[string]string) error {
	msg, err := e.buildRequest(r, pathParams)
	if err != nil {
		return err
	}
	req := msg.(*sluicev1.JobLogsRequest)
	ctx, cancel := context.WithCancel(callContext(r))
	defer cancel()
	stream, err := h.client.JobLogs(ctx, req)
	if err != nil {
		return err
	}
	m, err := stream.Recv()
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Accel-Buffering", "no") // Proxies must not buffer the lines.
	w.Header().Set(gzhttp.HeaderNoCompression, "true")
	out := http.NewResponseController(w)
	for next := req.GetOffset(); err == nil; m, err = stream.Recv() {
		if m.GetEnd() {
			return nil
		}
		_ = out.SetWriteDeadline(time.Now().Add(writeTimeout)) // Some writers do not support deadlines.
		if gap := m.GetOffset() - next; gap > 0 {
			fmt.Fprintf(w, "[%d bytes of the log were not kept]\n", gap)
		}
		if _, err := w.Write(m.GetData()); err != nil || out.Flush() != nil {
			return nil // The client has disconnected.
		}
		_ = out.SetWriteDeadline(time.Time{}) // A job may be silent for hours.
		next = m.GetOffset() + int64(len(m.GetData()))
	}
	panic(http.ErrAbortHandler)
}
