package rest

import (
	"errors"
	"io"
	"net/http"
	"strconv"

	"github.com/sluice-project/sluice/proto/gateway"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// serveSnapshot sends a backup as a file. If the backup breaks off, it aborts the connection, so that no
// client mistakes a part for the whole.
func (h *Handler) serveSnapshot(w http.ResponseWriter, r *http.Request) {
	history := false
	if text := r.URL.Query().Get("history"); text != "" {
		var err error
		if history, err = strconv.ParseBool(text); err != nil {
			writeError(w, http.StatusBadRequest, workload.Errorf(workload.Invalid, "history: %.40q is not true or false", text))
			return
		}
	}
	stream, err := sluicev1.NewClusterClient(h.loopback.conn).SaveSnapshot(callContext(r), &sluicev1.SaveSnapshotRequest{History: history})
	var m *sluicev1.SaveSnapshotResponse
	if err == nil {
		m, err = stream.Recv()
	}
	if err != nil {
		writeError(w, gateway.HTTPStatus(err), err)
		return
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Disposition", `attachment; filename="sluice.snapshot"`)
	for ; err == nil; m, err = stream.Recv() {
		if _, err := w.Write(m.GetData()); err != nil {
			return // The client has disconnected.
		}
	}
	if !errors.Is(err, io.EOF) {
		panic(http.ErrAbortHandler)
	}
}
