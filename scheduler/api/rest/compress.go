package rest

import (
	"bytes"
	"net/http"
	"strconv"
)

// compressed applies the compress middleware to GET requests, and adds the Content-Length of
// the result. The dashboard needs that header: it slows its polling as responses grow.
func compressed(compress func(http.Handler) http.HandlerFunc, next http.Handler) http.HandlerFunc {
	compressing := compress(next)
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			next.ServeHTTP(w, r)
			return
		}
		h := &heldBack{ResponseWriter: w, code: http.StatusOK}
		compressing(h, r)
		if h.streams {
			return
		}
		if w.Header().Get("Transfer-Encoding") == "" { // An empty stream has this header and never flushes.
			w.Header().Set("Content-Length", strconv.Itoa(h.body.Len()))
		}
		w.WriteHeader(h.code)
		_, _ = w.Write(h.body.Bytes())
	}
}

// heldBack keeps an answer until it is whole, unless it is a stream: that flushes.
type heldBack struct {
	http.ResponseWriter
	code    int
	body    bytes.Buffer
	streams bool
}

func (h *heldBack) WriteHeader(code int) {
	if h.streams {
		h.ResponseWriter.WriteHeader(code)
		return
	}
	h.code = code
}

func (h *heldBack) Write(data []byte) (int, error) {
	if h.streams {
		return h.ResponseWriter.Write(data)
	}
	return h.body.Write(data)
}

// Flush lets go of what was kept, and of all that comes.
func (h *heldBack) Flush() { _ = h.FlushError() }

// FlushError is Flush as http.ResponseController asks for it.
func (h *heldBack) FlushError() error {
	if !h.streams {
		h.streams = true
		h.ResponseWriter.WriteHeader(h.code)
		if _, err := h.ResponseWriter.Write(h.body.Bytes()); err != nil {
			return err
		}
		h.body = bytes.Buffer{}
	}
	return http.NewResponseController(h.ResponseWriter).Flush()
}

// Unwrap lets deadlines be set.
func (h *heldBack) Unwrap() http.ResponseWriter { return h.ResponseWriter }
