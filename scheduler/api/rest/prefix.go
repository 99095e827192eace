package rest

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"strings"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

var validPrefix = pattern.New(`^/([A-Za-z0-9._~-]+/)*$`)

// CleanPath normalises the prefix under which a proxy offers the server, such as /sluice/. It accepts only
// plain path characters, because the prefix is written into index.html.
func CleanPath(path string) (string, error) {
	clean := path
	if !strings.HasPrefix(clean, "/") {
		clean = "/" + clean
	}
	if !strings.HasSuffix(clean, "/") {
		clean += "/"
	}
	if !validPrefix.MatchString(clean) || strings.Contains(clean, "/./") || strings.Contains(clean, "/../") {
		return "", workload.Errorf(workload.Invalid, "%q is not a path such as /sluice/", path).Hint("give only the URL's path prefix, without scheme or host")
	}
	return clean, nil
}

// setBase makes the dashboard request its files and the API under the prefix.
func (a *assets) setBase(path string) {
	f, ok := a.files[indexPage]
	if !ok || path == "/" {
		return
	}
	f.data = bytes.Replace(f.data, []byte(`<base href="/" />`), []byte(`<base href="`+path+`" />`), 1)
	sum := sha256.Sum256(f.data)
	f.etag, f.gzipped = `"`+hex.EncodeToString(sum[:16])+`"`, gzipOnce(f.data)
	a.files[indexPage] = f
}

// withPrefix serves every route with and without the prefix, because some proxies strip it.
func withPrefix(path string, next http.Handler) http.Handler {
	if path == "/" {
		return next
	}
	bare := strings.TrimSuffix(path, "/")
	stripped := http.StripPrefix(bare, next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == bare:
			http.Redirect(w, r, path, http.StatusPermanentRedirect)
		case strings.HasPrefix(r.URL.Path, path):
			stripped.ServeHTTP(w, r)
		default:
			next.ServeHTTP(w, r)
		}
	})
}
