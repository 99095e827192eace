package rest

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/klauspost/compress/gzhttp"

	"github.com/sluice-project/sluice/scheduler/web/manual"
	"github.com/sluice-project/sluice/workload"
)

// assets holds the dashboard's files in memory. Their ETags are content hashes, so browsers can revalidate
// them.
type assets struct {
	files map[string]asset // Each key is a path with a leading slash.
}

type asset struct {
	data        []byte
	contentType string
	etag        string
	gzipped     func() []byte // This returns the compressed data.
}

// gzipOnce returns a function that compresses data at its first call and keeps the result. Anybody may
// fetch the files without a token, so a request must not cost a compression.
func gzipOnce(data []byte) func() []byte {
	return sync.OnceValue(func() []byte {
		var out bytes.Buffer
		z, _ := gzip.NewWriterLevel(&out, gzip.BestCompression) // The level is valid.
		_, _ = z.Write(data)                                    // Writing to a buffer cannot fail.
		_ = z.Close()
		return out.Bytes()
	})
}

const indexPage = "/index.html"

func readAssets(dist fs.FS) (*assets, error) {
	a := &assets{files: map[string]asset{}}
	if dist == nil {
		return a, nil
	}
	err := fs.WalkDir(dist, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := fs.ReadFile(dist, name)
		if err != nil {
			return err
		}
		contentType := mime.TypeByExtension(path.Ext(name))
		if contentType == "" {
			contentType = "application/octet-stream"
		}
		sum := sha256.Sum256(data)
		a.files["/"+name] = asset{data: data, contentType: contentType, etag: `"` + hex.EncodeToString(sum[:16]) + `"`, gzipped: gzipOnce(data)}
		return nil
	})
	return a, err
}

func (a *assets) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		writeError(w, http.StatusMethodNotAllowed, workload.Errorf(workload.Invalid, "method %.20q is not allowed for dashboard pages", r.Method))
		return
	}
	if strings.HasPrefix(r.URL.Path+"/", manual.Prefix) {
		manual.Serve(w, r)
		return
	}
	f, ok := a.files[r.URL.Path]
	if !ok && !strings.HasPrefix(r.URL.Path, "/assets/") { // The dashboard routes all other paths in the browser.
		f, ok = a.files[indexPage]
	}
	if !ok {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.WriteHeader(http.StatusNotFound)
		_, _ = w.Write([]byte("There is no such page here. The API is below /api/v1/.\n"))
		return
	}
	w.Header().Set("Content-Type", f.contentType)
	w.Header().Set("Cache-Control", "no-cache")
	w.Header().Set("Vary", "Accept-Encoding")
	if len(f.data) >= gzhttp.DefaultMinSize && headerAccepts(r, "Accept-Encoding", "gzip") {
		w.Header().Set("Content-Encoding", "gzip")
		w.Header().Set("ETag", strings.TrimSuffix(f.etag, `"`)+`-gzip"`)
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(f.gzipped()))
		return
	}
	w.Header().Set("ETag", f.etag)
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(f.data))
}
