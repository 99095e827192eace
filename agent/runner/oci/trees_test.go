package oci

import (
	"archive/tar"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/runner/oci/ocitest"
	"github.com/sluice-project/sluice/test/expect"
)

func isDir(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.IsDir()
}

func removeStale(t *testing.T, s Store, after time.Duration, mounted ...string) {
	t.Helper()
	if err := s.RemoveStale(mounted, time.Now().Add(after)); err != nil {
		t.Fatal(err)
	}
}

func TestAnOutdatedImageServesUntilItIsReplaced(t *testing.T) {
	const day = 24 * time.Hour
	l := newLayout(t)
	s, image := importLayers(l, l.layer(true, tar.Header{Name: "a"}))
	ref := "127.0.0.1:1/x@sha256:" + image.Digest
	old := ocitest.Outdate(t, image.Root)

	expect.Equal(t, "a pull without a registry", Puller{Store: s}.Pull(t.Context(), ref, nil), nil)
	removeStale(t, s, 30*day)
	expect.Equal(t, "outdated", s.Outdated(ref), true)
	expect.Equal(t, "tree before the replacement", mustOpen(t, s, ref).Root, old)

	markUsed(old, time.Now().Add(-30*day))
	if _, err := s.Import(l.dir); err != nil {
		t.Fatal(err)
	}
	expect.Equal(t, "tree after the replacement", mustOpen(t, s, ref).Root, image.Root)
	removeStale(t, s, time.Minute)
	expect.Equal(t, "old tree while a start may have opened it", isDir(old), true)
	removeStale(t, s, day, old)
	expect.Equal(t, "old tree while a job runs from it", isDir(old), true)
	removeStale(t, s, 2*day)
	target, _ := filepath.EvalSymlinks(old)
	expect.Equal(t, "tree that an earlier release finds", target, image.Root)
}

func TestIdleAccountLayersExpire(t *testing.T) {
	l := newLayout(t)
	s, image := importLayers(l, l.layer(true, tar.Header{Name: "a"}))
	idle := image.Root + ".1.1"
	busy := image.Root + ".2.2"
	grants := filepath.Join(filepath.Dir(image.Root), tenantsDir)
	for _, dir := range []string{idle, busy, grants} {
		os.Mkdir(dir, 0o755)
	}
	removeStale(t, s, keepAccountLayer-time.Hour)
	expect.Equal(t, "idle layer before its time", isDir(idle), true)
	removeStale(t, s, keepAccountLayer+time.Hour, busy)
	for dir, want := range map[string]bool{idle: false, busy: true, grants: true, image.Root: true} {
		expect.Equal(t, filepath.Base(dir), isDir(dir), want)
	}
}

func TestALayerIsIdleFromItsLastMount(t *testing.T) {
	l := newLayout(t)
	s, image := importLayers(l, l.layer(true, tar.Header{Name: "a"}))
	layer := image.Root + ".1.1"
	expect.NoError(t, os.Mkdir(layer, 0o755))
	removeStale(t, s, keepAccountLayer, layer)
	removeStale(t, s, keepAccountLayer+time.Hour)
	expect.Equal(t, "the layer an hour after its job", isDir(layer), true)
}

// serve offers the layout's blobs as a registry does, and counts the requests.
func (l *scribe) serve(requests *atomic.Int64) (address string) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		if strings.Contains(r.URL.Path, "/manifests/") {
			w.Header().Set("Content-Type", "application/vnd.oci.image.manifest.v1+json")
		}
		_, digest, _ := strings.Cut(r.URL.Path, "sha256:")
		http.ServeFile(w, r, filepath.Join(l.dir, "blobs", "sha256", digest))
	}))
	l.t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func TestAReplacementDownloadsOnlyAnOutdatedImageAndHoldsUpNoFirstPull(t *testing.T) {
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	l := newLayout(t)
	digest := l.image(l.layer(true, tar.Header{Name: "a"}))
	var requests atomic.Int64
	ref := l.serve(&requests) + "/team/llm@sha256:" + digest
	p := Puller{Store: Store{Dir: t.TempDir()}}
	expect.Equal(t, "a missing image is outdated", p.Store.Outdated(ref), false)
	expect.NoError(t, p.Pull(t.Context(), ref, nil))
	requests.Store(0)
	expect.NoError(t, p.Replace(t.Context(), ref, nil))
	expect.Equal(t, "the requests for a current image", requests.Load(), 0)

	ocitest.Outdate(t, mustOpen(t, p.Store, ref).Root)
	_, unlock, err := p.Store.claim(t.Context(), ".pull-"+digest)
	expect.NoError(t, err)
	defer unlock()
	expect.NoError(t, p.Replace(t.Context(), ref, nil))
	expect.Equal(t, "the replaced image is outdated", p.Store.Outdated(ref), false)
}
