package rest

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// origins are the sites whose pages may call the API from a browser (CORS). Such a page shows
// a token of its own: the dashboard's session never counts for it.
type origins []string

const anyOrigin = "*"

// readOrigins spells origins as browsers send them.
func readOrigins(given []string) (origins, error) {
	var all origins
	for _, text := range given {
		if text = strings.TrimSpace(text); text == anyOrigin {
			all = append(all, text)
			continue
		}
		u, err := url.Parse(strings.ToLower(strings.TrimSuffix(text, "/")))
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || strings.Contains(u.Host, "*") || u.String() != u.Scheme+"://"+u.Host {
			return nil, workload.Errorf(workload.Invalid, "--origins: %.200q is no origin", text).Hint("give scheme and host without a path, such as https://dash.example.org, or * for all")
		}
		all = append(all, strings.TrimSuffix(u.String(), map[string]string{"http": ":80", "https": ":443"}[u.Scheme]))
	}
	return all, nil
}

// admit answers preflights and lets the allowed origins reach the API. All other requests go
// through the protection against forged ones.
func (o origins) admit(next http.Handler) http.Handler {
	protection := http.NewCrossOriginProtection()
	protection.SetDenyHandler(http.HandlerFunc(refuseOrigin))
	protected := protection.Handler(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		origin, head := r.Header.Get("Origin"), w.Header()
		preflight := r.Method == http.MethodOptions && r.Header.Get("Access-Control-Request-Method") != ""
		if !forPrograms(r.URL.Path) || origin == "" || !preflight && ownPage(r) {
			protected.ServeHTTP(w, r)
			return
		}
		head.Add("Vary", "Origin")
		if !slices.Contains(o, origin) && !slices.Contains(o, anyOrigin) {
			if preflight {
				refuseOrigin(w, r)
				return
			}
			protected.ServeHTTP(w, r)
			return
		}
		head.Set("Access-Control-Allow-Origin", origin)
		if preflight {
			head.Set("Access-Control-Allow-Methods", "GET, POST")
			// The star lets the headers of tracers and generated clients pass; it never covers Authorization.
			head.Set("Access-Control-Allow-Headers", "Authorization, Content-Type, Last-Event-ID, A-IM, If-None-Match, *")
			head.Set("Access-Control-Max-Age", "600")
			w.WriteHeader(http.StatusNoContent)
			return
		}
		head.Set("Access-Control-Expose-Headers", "Retry-After, ETag, IM, Link, Content-Disposition")
		r.Header.Del("Cookie")
		next.ServeHTTP(w, r)
	})
}

func forPrograms(path string) bool {
	return strings.HasPrefix(path, "/api/") || strings.HasPrefix(path, "/allocation") || strings.HasPrefix(path, "/metrics")
}

// ownPage reports a request of the dashboard itself, which keeps its session.
func ownPage(r *http.Request) bool {
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" {
		return site == "same-origin"
	}
	_, host, _ := strings.Cut(r.Header.Get("Origin"), "://")
	return host == r.Host
}

func refuseOrigin(w http.ResponseWriter, r *http.Request) {
	err := workload.Errorf(workload.Denied, "a page of another origin may not send this request")
	if origin := r.Header.Get("Origin"); origin != "" && forPrograms(r.URL.Path) {
		err.Hint("an admin allows it by starting the servers with --origins %.200q", origin)
	}
	writeError(w, http.StatusForbidden, err)
}
