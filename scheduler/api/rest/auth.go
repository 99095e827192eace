package rest

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"strings"

	"google.golang.org/grpc/metadata"

	"github.com/sluice-project/sluice/proto/gateway"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/workload"
)

// people lets those pass who show a good token. What they may do is decided
// behind it, by the same guard as for gRPC.
func (h *Handler) people(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		bySession(r)
		if shown := r.Header["Authorization"]; len(shown) == 1 && strings.HasPrefix(shown[0], "Bearer Bearer ") {
			// Swagger 2 has callers write the scheme, and a client generated from OpenAPI 3 adds it again.
			shown[0] = strings.TrimPrefix(shown[0], "Bearer ")
		}
		release, err := h.o.Guard.Take(tokenOf(r), addressOf(r))
		if err != nil {
			writeError(w, gateway.HTTPStatus(err), err)
			return
		}
		defer release()
		if r.Body != nil && r.Body != http.NoBody {
			body, answered := h.o.Guard.Held.Body(addressOf(r), r.Body)
			defer answered()
			r.Body = body
		}
		if _, err := h.person(r); err != nil {
			if code := gateway.HTTPStatus(err); code == http.StatusServiceUnavailable {
				writeError(w, code, err) // nothing is wrong with the token: who asks again will be let in
				return
			}
			w.Header().Set("WWW-Authenticate", `Bearer realm="sluice"`)
			writeError(w, http.StatusUnauthorized, err)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// fleetWide keeps figures of the whole fleet from a tenant's people, and from tokens without a role.
func (h *Handler) fleetWide(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		caller, err := h.person(r)
		if err = cmp.Or(err, caller.SeesFleet()); err != nil {
			writeError(w, http.StatusForbidden, err)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// counted bounds what strangers may ask.
func (h *Handler) counted(next http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		release, err := h.o.Guard.Take("", addressOf(r))
		if err != nil {
			writeError(w, gateway.HTTPStatus(err), err)
			return
		}
		defer release()
		next(w, r)
	})
}

func (h *Handler) person(r *http.Request) (identity.Caller, error) {
	shown := r.Header.Values("Authorization")
	if len(shown) == 0 {
		return identity.Caller{}, workload.Errorf(workload.Denied, "this needs a token").
			Hint("set SLUICE_TOKEN, or use the page's link with its token")
	}
	scheme, token, _ := strings.Cut(shown[0], " ")
	if len(shown) != 1 || !strings.EqualFold(scheme, "bearer") {
		return identity.Caller{}, workload.Errorf(workload.Denied, "authorization must be one bearer token")
	}
	return h.o.Guard.Person(strings.TrimSpace(token))
}

func tokenOf(r *http.Request) string {
	_, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	return strings.TrimSpace(token)
}

// addressOf is whom a request counts for. A proxy on this machine says for whom it asks:
// what it adds stands last.
func addressOf(r *http.Request) string {
	at, err := net.ResolveTCPAddr("tcp", r.RemoteAddr) // no name is looked up: it is an address
	if err != nil {
		return r.RemoteAddr
	}
	if told := r.Header.Get("X-Forwarded-For"); told != "" && at.IP.IsLoopback() {
		if ip := net.ParseIP(strings.TrimSpace(told[strings.LastIndexByte(told, ',')+1:])); ip != nil {
			at.IP = ip
		}
	}
	return identity.AddressOf(at)
}

// program is with what a request was made: browsers say so of each of a page's.
func program(r *http.Request) string {
	switch {
	case r.Header.Get("Sec-Fetch-Site") != "":
		return "page"
	case strings.HasPrefix(r.UserAgent(), "sluice/"):
		return "cli"
	}
	return "rest"
}

// behind is the context of a call to the services behind this face, for who made the request.
func behind(r *http.Request) context.Context {
	return metadata.AppendToOutgoingContext(r.Context(), "authorization", r.Header.Get("Authorization"), identity.ClientKey, program(r))
}
