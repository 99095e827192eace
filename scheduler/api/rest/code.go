package rest

import (
	"encoding/json"
	"net/http"
	"time"

	"github.com/sluice-project/sluice/proto/gateway"
	"github.com/sluice-project/sluice/proto/wire"
)

const (
	codePath = "/api/v1/code"
	// codeTimeout lets the largest snapshot arrive at 2 Mbit/s.
	codeTimeout = 10 * time.Minute
)

// serveCode stores a snapshot of code. The store bounds the body's size.
func (h *Handler) serveCode(w http.ResponseWriter, r *http.Request) {
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(codeTimeout)) // Some writers do not support deadlines.
	digest, err := wire.UploadCode(callContext(r), h.loopback.conn, r.URL.Query().Get("tenant"), r.Body)
	if err != nil {
		writeError(w, gateway.HTTPStatus(err), err)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(map[string]string{"digest": digest}) // The client may have disconnected.
}
