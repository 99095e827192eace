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

// servePlainLog sends a log as the job wrote it. Text has no room for an end mark, so a log
// that breaks off takes its connection with it, and curl ends with an error.
func (h *Handler) servePlainLog(w http.ResponseWriter, r *http.Request, e endpoint, inPath map[string]string) error {
	asked, err := e.request(r, inPath)
	if err != nil {
		return err
	}
	req := asked.(*sluicev1.JobLogsRequest)
	ctx, cancel := context.WithCancel(behind(r))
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
	w.Header().Set("X-Accel-Buffering", "no") // proxies shall not collect lines
	w.Header().Set(gzhttp.HeaderNoCompression, "true")
	out := http.NewResponseController(w)
	for next := req.GetOffset(); err == nil; m, err = stream.Recv() {
		if m.GetEnd() {
			return nil
		}
		_ = out.SetWriteDeadline(time.Now().Add(writeTimeout)) // not all writers can
		if gap := m.GetOffset() - next; gap > 0 {
			fmt.Fprintf(w, "[%d bytes of the log were not kept]\n", gap)
		}
		if _, err := w.Write(m.GetData()); err != nil || out.Flush() != nil {
			return nil // the reader has gone
		}
		_ = out.SetWriteDeadline(time.Time{}) // a job may be silent for hours
		next = m.GetOffset() + int64(len(m.GetData()))
	}
	panic(http.ErrAbortHandler)
}
