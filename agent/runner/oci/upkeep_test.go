package oci

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func TestARegistryIsLeftAloneForAsLongAsItAsks(t *testing.T) {
	for status, want := range map[int]time.Duration{http.StatusTooManyRequests: 6 * time.Hour, http.StatusServiceUnavailable: 6 * time.Hour, http.StatusNotFound: 0, http.StatusForbidden: 0} {
		var asked atomic.Int64
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			asked.Add(1)
			w.Header().Set("Retry-After", "21600")
			w.WriteHeader(status)
		}))
		err := Puller{Store: Store{Dir: t.TempDir()}}.Pull(t.Context(), strings.TrimPrefix(server.URL, "http://")+"/lab/train@sha256:"+strings.Repeat("a", 64), nil)
		server.Close()
		if wait, passes := Retryable(err); wait != want || passes != (want > 0) || asked.Load() != 1 {
			t.Errorf("%d: wait %s, passes %v after %d requests: %v", status, wait, passes, asked.Load(), err)
		}
	}
}

func TestRetryAfter(t *testing.T) {
	now := time.Date(2026, 1, 15, 12, 0, 0, 0, time.UTC)
	for header, want := range map[string]time.Duration{"120": 2 * time.Minute, "Thu, 15 Jan 2026 13:00:00 GMT": time.Hour, "Thu, 15 Jan 2026 11:00:00 GMT": 0,
		"18446744073709551615": 24 * time.Hour, "-5": 0, "soon": 0, "": 0} {
		if got := retryAfter(header, now); got != want {
			t.Errorf("%q: %s, want %s", header, got, want)
		}
	}
}
