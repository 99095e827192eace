package oci

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

func TestAStaleCDISpecificationIsNotUsed(t *testing.T) {
	cdi, libs := t.TempDir(), t.TempDir()
	old := filepath.Join(libs, "libcuda.so.570.86.15")
	spec := "cdiVersion: 0.5.0\nkind: nvidia.com/gpu\ndevices: [{name: GPU-a}]\ncontainerEdits: {mounts: [{hostPath: " + old + ", containerPath: /lib/libcuda.so.1}]}\n"
	for file, text := range map[string]string{filepath.Join(cdi, "nvidia.yaml"): spec, old: "", filepath.Join(libs, "libcuda.so.1"): ""} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	host := Host{CDI: []string{cdi}, Dev: t.TempDir(), Libs: []string{libs}, Bin: t.TempDir()}
	mounts := func(path string) bool {
		e, err := GPUs(host.Current(), []string{"GPU-a"}, map[string]string{"GPU-a": os.DevNull})
		return err == nil && slices.ContainsFunc(e.Mounts, func(m Mount) bool { return m.Source == path })
	}
	if err := host.Stale(); err != nil || !mounts(old) {
		t.Fatalf("a current specification is not used: %v", err)
	}
	if err := os.Remove(old); err != nil {
		t.Fatal(err)
	}
	if next := workload.NextOf(host.Stale()); next != "nvidia-ctk cdi generate --output="+filepath.Join(cdi, "nvidia.yaml") {
		t.Errorf("next: %q", next)
	}
	if mounts(old) || !mounts(filepath.Join(libs, "libcuda.so.1")) {
		t.Error("the container does not get the present driver")
	}
}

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
