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

var pathBelow = pattern.New(`^/([A-Za-z0-9._~-]+/)*$`)

// CleanPath reads the path below which a proxy offers the page: /sluice/. It becomes part of
// the page, so that nothing else is taken.
func CleanPath(path string) (string, error) {
	clean := path
	if !strings.HasPrefix(clean, "/") {
		clean = "/" + clean
	}
	if !strings.HasSuffix(clean, "/") {
		clean += "/"
	}
	if !pathBelow.MatchString(clean) || strings.Contains(clean, "/./") || strings.Contains(clean, "/../") {
		return "", workload.Errorf(workload.Invalid, "%q is not a path such as /sluice/", path).Hint("give the part of the address between host and page")
	}
	return clean, nil
}

// below has the page ask for its files and for the API where the proxy has them.
func (p *pages) below(path string) {
	f, ok := p.files[indexPage]
	if !ok || path == "/" {
		return
	}
	f.data = bytes.Replace(f.data, []byte(`<base href="/" />`), []byte(`<base href="`+path+`" />`), 1)
	sum := sha256.Sum256(f.data)
	f.tag, f.zip = `"`+hex.EncodeToString(sum[:16])+`"`, zipped(f.data)
	p.files[indexPage] = f
}

// belowPath serves the same with and without the path, as some proxies take it off.
func belowPath(path string, next http.Handler) http.Handler {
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
