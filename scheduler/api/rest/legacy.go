package rest

import (
	"context"
	"net/http"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload/legacy"
)

// addWarning adds the header by which HTTP APIs announce a deprecation.
func addWarning(w http.ResponseWriter, text string) { w.Header().Add("Warning", `299 - "`+text+`"`) }

// forwardWarnings copies a call's warnings into the response.
func forwardWarnings(ctx context.Context, w http.ResponseWriter, _ proto.Message) error {
	md, _ := runtime.ServerMetadataFromContext(ctx)
	for _, text := range md.HeaderMD.Get(wire.WarningHeader) {
		addWarning(w, text)
	}
	return nil
}

// useLegacy reports whether the cluster keeps a behaviour that a request depends on, and warns if so.
func (h *Handler) useLegacy(w http.ResponseWriter, r *http.Request, b legacy.Behaviour) bool {
	if h.opts.Core == nil || !h.opts.Core.View().Keeps(b) {
		return false
	}
	addWarning(w, b.Warning())
	caller, _ := h.authenticate(r) // The description of the API needs no token.
	// This call only notes the use for the admin.
	_, _ = h.opts.Operator.ListLegacy(identity.WithCaller(r.Context(), caller), &sluicev1.ListLegacyRequest{Use: string(b)})
	return true
}

// serveOpenAPI serves the description in the form that the cluster's users expect.
func (h *Handler) serveOpenAPI(docs *openAPI) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		document := &docs.v3
		if h.useLegacy(w, r, legacy.Swagger2) {
			document = &docs.v2
		}
		docs.serve(document)(w, r)
	}
}
