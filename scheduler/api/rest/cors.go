package rest

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// allowedOrigins are the sites whose pages may call the API from a browser (CORS). Such a page must send its own
// token, because the dashboard's session cookie is ignored for it.
type allowedOrigins []string

const anyOrigin = "*"

// parseOrigins validates origins and normalises them to the form that browsers send.
func parseOrigins(given []string) (allowedOrigins, error) {
	var all allowedOrigins
	for _, text := range given {
		text = strings.TrimSpace(text)
		if text == anyOrigin {
			all = append(all, text)
			continue
		}
		u, err := url.Parse(strings.ToLower(strings.TrimSuffix(text, "/")))
		if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Hostname() == "" || strings.Contains(u.Host, "*") || u.String() != u.Scheme+"://"+u.Host {
			return nil, workload.Errorf(workload.Invalid, "--origins: %.200q is not a valid origin", text).Hint("give scheme and host without a path, such as https://dash.example.org, or * for all")
		}
		all = append(all, strings.TrimSuffix(u.String(), map[string]string{"http": ":80", "https": ":443"}[u.Scheme]))
	}
	return all, nil
}

// withCORS answers preflight requests and lets the allowed origins reach the API. All other requests pass
// the protection against cross-site request forgery.
func (o allowedOrigins) withCORS(next http.Handler) http.Handler {
	protection := http.NewCrossOriginProtection()
	protection.SetDenyHandler(http.HandlerFunc(refuseOrigin))
	protected := protection.Handler(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		origin, header := r.Header.Get("Origin"), w.Header()
		preflight := r.Method == http.MethodOptions && r.Header.Get("Access-Control-Request-Method") != ""
		if !isAPIPath(r.URL.Path) || origin == "" || (!preflight && isSameOrigin(r)) {
			protected.ServeHTTP(w, r)
			return
		}
		header.Add("Vary", "Origin")
		if !slices.Contains(o, origin) && !slices.Contains(o, anyOrigin) {
			if preflight {
				refuseOrigin(w, r)
				return
			}
			protected.ServeHTTP(w, r)
			return
		}
		header.Set("Access-Control-Allow-Origin", origin)
		if preflight {
			header.Set("Access-Control-Allow-Methods", "GET, POST")
			// The wildcard admits the headers of tracers and generated clients. It never covers
			// Authorization.
			header.Set("Access-Control-Allow-Headers", "Authorization, Content-Type, Last-Event-ID, A-IM, If-None-Match, *")
			header.Set("Access-Control-Max-Age", "600")
			w.WriteHeader(http.StatusNoContent)
			return
		}
		header.Set("Access-Control-Expose-Headers", "Retry-After, Warning, ETag, IM, Link, Content-Disposition, Sluice-State-Age")
		r.Header.Del("Cookie")
		next.ServeHTTP(w, r)
	})
}

func isAPIPath(path string) bool {
	return strings.HasPrefix(path, "/api/") || strings.HasPrefix(path, "/allocation") || strings.HasPrefix(path, "/metrics")
}

// isSameOrigin reports whether the request comes from the dashboard itself, which may use its session
// cookie.
func isSameOrigin(r *http.Request) bool {
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" {
		return site == "same-origin"
	}
	_, host, _ := strings.Cut(r.Header.Get("Origin"), "://")
	return host == r.Host
}

func refuseOrigin(w http.ResponseWriter, r *http.Request) {
	err := workload.Errorf(workload.Denied, "this cross-origin request is not allowed")
	if origin := r.Header.Get("Origin"); origin != "" && isAPIPath(r.URL.Path) {
		err.Hint("an admin allows it by starting the servers with --origins %.200q", origin)
	}
	writeError(w, http.StatusForbidden, err)
}
