package scheduler

import (
	"bytes"
	"encoding/binary"
	"io"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/test/wait"
)

// Who begins ever more large messages and ends none is cut off; others at the same address are
// served, and may send large ones again once those are gone.
func TestUnfinishedMessagesAreBounded(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	s := g.start("s1")
	wait.Until(g.t, "s1 leads", s.leads)
	call := func(body io.Reader) (*http.Response, error) {
		conn := &http.Transport{TLSClientConfig: identity.ClientTLS(s.keys.Trust()), ForceAttemptHTTP2: true}
		t.Cleanup(conn.CloseIdleConnections)
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://"+s.GRPCAddr()+"/sluice.v1.Operator/SubmitJob", body)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Content-Type", "application/grpc")
		req.Header.Set("Te", "trailers")
		return conn.RoundTrip(req)
	}
	const calls, length = 20, 4<<20 - 100
	var cut atomic.Int64
	var open []*io.PipeWriter
	for range calls {
		r, w := io.Pipe()
		open = append(open, w)
		go func() {
			resp, err := call(r)
			if err == nil {
				_ = resp.Body.Close()
			}
			cut.Add(1)
			_ = r.CloseWithError(io.ErrClosedPipe)
		}()
		go func() { _, _ = w.Write(unfinished(length, length-1)) }()
	}
	wait.Until(g.t, "most are cut off", func() bool { return cut.Load() >= calls-9 }) // eight are 32 MiB
	whole := func(length int) bool {
		resp, err := call(bytes.NewReader(unfinished(length, length)))
		if err != nil {
			return false
		}
		defer resp.Body.Close()
		return resp.Header.Get("Grpc-Status") != "" // it was read
	}
	if !whole(1000) {
		t.Error("a small request from the same address is cut off")
	}
	for _, w := range open {
		_ = w.CloseWithError(io.ErrUnexpectedEOF)
	}
	for end := time.Now().Add(time.Minute); !whole(3 << 20); {
		if time.Now().After(end) {
			t.Fatal("a large request is cut off though no other is left")
		}
	}
}

// unfinished is a message of gRPC of a length, of which only some bytes are there.
func unfinished(length, there int) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{0}, uint32(length)), make([]byte, there)...)
}
