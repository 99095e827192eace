package rest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"mime"
	"net/http"
	"time"

	"github.com/klauspost/compress/gzhttp"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

const (
	filesOperation = "Operator_ReadJobFiles"
	tarType        = "application/x-tar"
)

// servePlainFiles sends a job's files as a tar archive. The archive is an attachment, so that no browser shows a
// job's file as a page. The handler aborts the connection if the archive breaks off or has the wrong digest.
func (h *Handler) servePlainFiles(w http.ResponseWriter, r *http.Request, e endpoint, pathParams map[string]string) error {
	msg, err := e.buildRequest(r, pathParams)
	if err != nil {
		return err
	}
	req := msg.(*sluicev1.ReadJobFilesRequest)
	ctx, cancel := context.WithCancel(callContext(r))
	defer cancel()
	stream, err := h.client.ReadJobFiles(ctx, req)
	if err != nil {
		return err
	}
	m, err := stream.Recv()
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", tarType)
	w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": "job-" + req.GetId() + ".tar"}))
	w.Header().Set(gzhttp.HeaderNoCompression, "true")
	out, digest := http.NewResponseController(w), sha256.New()
	for ; err == nil; m, err = stream.Recv() {
		_ = out.SetWriteDeadline(time.Now().Add(writeTimeout)) // Some writers do not support deadlines.
		if _, err := w.Write(m.GetData()); err != nil || out.Flush() != nil {
			break
		}
		_ = out.SetWriteDeadline(time.Time{}) // A slow disk may delay the next piece.
		digest.Write(m.GetData())
		if want := m.GetSha256(); len(want) > 0 && bytes.Equal(digest.Sum(nil), want) {
			return nil
		}
	}
	panic(http.ErrAbortHandler)
}
