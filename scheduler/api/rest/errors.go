package rest

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	"google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/proto/gateway"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// gatewayParseError matches the gateway's message about a parameter of the wrong type.
var gatewayParseError = pattern.New(`^parsing field "(\w+)": strconv\.Parse(\w+): parsing (".*"): (.*)$`)

// explainParseError rewrites the gateway's errors about unreadable requests for people. It returns other
// errors unchanged.
func explainParseError(err error) error {
	text := status.Convert(err).Message()
	if m := gatewayParseError.FindStringSubmatch(text); m != nil {
		want := "a whole number"
		switch {
		case m[2] == "Bool":
			want = "true or false"
		case m[4] != "invalid syntax":
			want = "in the range of its field"
		}
		return workload.Errorf(workload.Invalid, "%s: %s is not %s", m[1], m[3], want).Hint("GET /api/openapi.json lists every field")
	}
	if strings.Contains(text, "http: request body too large") {
		return workload.Errorf(workload.Invalid, "the request is larger than %d MiB", gateway.MaxBody>>20)
	}
	return err
}

// writeRoutingError answers a request that matches no route of the gateway.
func writeRoutingError(_ context.Context, _ *runtime.ServeMux, _ runtime.Marshaler, w http.ResponseWriter, r *http.Request, code int) {
	switch code {
	case http.StatusNotFound:
		writeError(w, code, workload.Errorf(workload.NotFound, "path %.200q not found", r.URL.Path).Hint("GET /api/openapi.json lists every path"))
	case http.StatusMethodNotAllowed:
		writeError(w, code, workload.Errorf(workload.Invalid, "method %.20q is not allowed for %.200q", r.Method, r.URL.Path).Hint("GET /api/openapi.json lists every path"))
	default:
		writeError(w, code, workload.Errorf(workload.Invalid, "invalid path %.200q", r.URL.Path))
	}
}

// writeError sends an error as JSON, with WWW-Authenticate or Retry-After where they apply.
func writeError(w http.ResponseWriter, code int, err error) {
	if code == http.StatusUnauthorized && w.Header().Get("WWW-Authenticate") == "" {
		w.Header().Set("WWW-Authenticate", `Bearer realm="sluice"`)
	}
	if wait := workload.WaitOf(wire.FromStatus(err)); wait > 0 {
		w.Header().Set("Retry-After", strconv.FormatInt(int64((wait+time.Second-1)/time.Second), 10))
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_, _ = w.Write(append(wire.ErrorJSON(err), '\n'))
}
