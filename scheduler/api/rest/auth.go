package rest

import (
	"context"
	"net"
	"net/http"
	"strings"

	"google.golang.org/grpc/metadata"

	"github.com/sluice-project/sluice/proto/gateway"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"
)

// requireToken applies the rate limit and passes on requests with a valid token. The gRPC guard checks the
// caller's rights later.
func (h *Handler) requireToken(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		useSessionCookie(r)
		if values := r.Header["Authorization"]; len(values) == 1 && strings.HasPrefix(values[0], "Bearer Bearer ") {
			// Under Swagger 2 callers write the scheme themselves, and a client generated from OpenAPI 3
			// adds it again.
			values[0] = strings.TrimPrefix(values[0], "Bearer ")
		}
		release, err := h.opts.Guard.Take(tokenOf(r), clientAddress(r))
		if err != nil {
			writeError(w, gateway.HTTPStatus(err), err)
			return
		}
		defer release()
		if r.Body != nil && r.Body != http.NoBody {
			body, done := h.opts.Guard.Held.Body(clientAddress(r), r.Body)
			defer done()
			r.Body = body
		}
		if _, err := h.authenticate(r); err != nil {
			if code := gateway.HTTPStatus(err); code == http.StatusServiceUnavailable {
				writeError(w, code, err) // The token may be valid, so the client should retry.
				return
			}
			w.Header().Set("WWW-Authenticate", `Bearer realm="sluice"`)
			writeError(w, http.StatusUnauthorized, err)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// requireFleetAccess refuses callers who may not see the whole fleet, such as members of a tenant and
// tokens without a role.
func (h *Handler) requireFleetAccess(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		caller, err := h.authenticate(r)
		if err == nil {
			err = caller.CheckFleetAccess()
		}
		if err != nil {
			writeError(w, http.StatusForbidden, err)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// limitByAddress applies the rate limit to a route that needs no token.
func (h *Handler) limitByAddress(next http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		release, err := h.opts.Guard.Take("", clientAddress(r))
		if err != nil {
			writeError(w, gateway.HTTPStatus(err), err)
			return
		}
		defer release()
		next(w, r)
	})
}

// authenticate returns the person whose bearer token the request carries.
func (h *Handler) authenticate(r *http.Request) (identity.Caller, error) {
	values := r.Header.Values("Authorization")
	if len(values) == 0 {
		return identity.Caller{}, workload.Errorf(workload.Denied, "this request needs a token").
			Hint("set SLUICE_TOKEN, or use the dashboard's link with its token")
	}
	scheme, token, _ := strings.Cut(values[0], " ")
	if len(values) != 1 || !strings.EqualFold(scheme, "bearer") {
		return identity.Caller{}, workload.Errorf(workload.Denied, "the authorization header must contain exactly one bearer token")
	}
	return h.opts.Guard.Person(strings.TrimSpace(token))
}

func tokenOf(r *http.Request) string {
	_, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	return strings.TrimSpace(token)
}

// clientAddress returns the address that the rate limit charges. It trusts X-Forwarded-For only from a
// proxy on this machine, and uses the last entry, which that proxy added.
func clientAddress(r *http.Request) string {
	addr, err := net.ResolveTCPAddr("tcp", r.RemoteAddr) // RemoteAddr is numeric, so this needs no DNS.
	if err != nil {
		return r.RemoteAddr
	}
	if forwarded := r.Header.Get("X-Forwarded-For"); forwarded != "" && addr.IP.IsLoopback() {
		if ip := net.ParseIP(strings.TrimSpace(forwarded[strings.LastIndexByte(forwarded, ',')+1:])); ip != nil {
			addr.IP = ip
		}
	}
	return identity.AddressOf(addr)
}

// clientKind names the program that made a request, for the audit trail. Only browsers send
// Sec-Fetch-Site.
func clientKind(r *http.Request) string {
	switch {
	case r.Header.Get("Sec-Fetch-Site") != "":
		return "page"
	case strings.HasPrefix(r.UserAgent(), "sluice/"):
		return "cli"
	}
	return "rest"
}

// callContext returns the context for a gRPC call on behalf of the request's sender.
func callContext(r *http.Request) context.Context {
	return metadata.AppendToOutgoingContext(r.Context(), "authorization", r.Header.Get("Authorization"), identity.ClientKey, clientKind(r))
}
