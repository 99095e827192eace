package rest

import (
	"bytes"
	"net/http"
	"strconv"
)

// withCompression applies the compress middleware to GET requests, and adds the Content-Length of
// the result. The dashboard needs that header: it slows its polling as responses grow.
func withCompression(compress func(http.Handler) http.HandlerFunc, next http.Handler) http.HandlerFunc {
	compressing := compress(next)
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			next.ServeHTTP(w, r)
			return
		}
		buf := &bufferedWriter{ResponseWriter: w, code: http.StatusOK}
		compressing(buf, r)
		if buf.streaming {
			return
		}
		if w.Header().Get("Transfer-Encoding") == "" { // An empty stream has this header and never flushes.
			w.Header().Set("Content-Length", strconv.Itoa(buf.body.Len()))
		}
		w.WriteHeader(buf.code)
		_, _ = w.Write(buf.body.Bytes())
	}
}

// bufferedWriter holds a response back until it is complete. The first flush marks a stream, which then
// passes straight through.
type bufferedWriter struct {
	http.ResponseWriter
	code      int
	body      bytes.Buffer
	streaming bool
}

func (buf *bufferedWriter) WriteHeader(code int) {
	if buf.streaming {
		buf.ResponseWriter.WriteHeader(code)
		return
	}
	buf.code = code
}

func (buf *bufferedWriter) Write(data []byte) (int, error) {
	if buf.streaming {
		return buf.ResponseWriter.Write(data)
	}
	return buf.body.Write(data)
}

// Flush sends the buffered data and stops buffering.
func (buf *bufferedWriter) Flush() { _ = buf.FlushError() }

// FlushError is the form of Flush that http.ResponseController calls.
func (buf *bufferedWriter) FlushError() error {
	if !buf.streaming {
		buf.streaming = true
		buf.ResponseWriter.WriteHeader(buf.code)
		if _, err := buf.ResponseWriter.Write(buf.body.Bytes()); err != nil {
			return err
		}
		buf.body = bytes.Buffer{}
	}
	return http.NewResponseController(buf.ResponseWriter).Flush()
}

// Unwrap lets http.ResponseController set deadlines on the underlying writer.
func (buf *bufferedWriter) Unwrap() http.ResponseWriter { return buf.ResponseWriter }
