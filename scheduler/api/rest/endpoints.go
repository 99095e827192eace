package rest

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	"github.com/grpc-ecosystem/grpc-gateway/v2/utilities"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/sluice-project/sluice/proto/gateway"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

// endpoint is one operation of the OpenAPI document. Requests are checked against that document, so the
// two cannot disagree, and a new call needs no code here.
type endpoint struct {
	OperationID string
	Parameters  []parameter

	method protoreflect.MethodDescriptor // This is nil for a route that is not a gRPC call.
}

type parameter struct {
	Name, In, Type string
	Enum           []string
}

// endpoints returns all endpoints, with keys such as "GET /api/v1/jobs".
var endpoints = sync.OnceValues(func() (map[string]endpoint, error) {
	text, err := buildSwagger(sluicev1.OpenAPI, "", "/")
	if err != nil {
		return nil, err
	}
	var doc struct {
		Paths map[string]map[string]endpoint
	}
	if err := json.Unmarshal(text, &doc); err != nil {
		return nil, err
	}
	table := map[string]endpoint{}
	for path, methods := range doc.Paths { // The result is a map, so the order does not matter.
		for verb, r := range methods {
			r.method = methodOf(r.OperationID)
			table[strings.ToUpper(verb)+" "+path] = r
		}
	}
	return table, nil
})

// methodOf returns the gRPC method of an operation such as Operator_ListJobs, or nil if it has none.
func methodOf(operationID string) protoreflect.MethodDescriptor {
	d, _ := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName("sluice.v1." + strings.Replace(operationID, "_", ".", 1)))
	method, _ := d.(protoreflect.MethodDescriptor)
	return method
}

// wildcardReplacer turns the gateway's patterns into OpenAPI paths, for example {id=*} into {id}.
var wildcardReplacer = strings.NewReplacer("=**}", "}", "=*}", "}")

// gatewayMiddleware validates a request's parameters. It answers requests for CSV, plain logs and archives itself,
// and passes the others to the gateway.
func (h *Handler) gatewayMiddleware(next runtime.HandlerFunc) runtime.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request, pathParams map[string]string) {
		pattern, _ := runtime.HTTPPattern(r.Context())
		e, ok := h.validateRequest(w, r, r.Method+" "+wildcardReplacer.Replace(pattern.String()))
		if !ok {
			return
		}
		var err error
		switch q := r.URL.Query(); {
		case e.hasCSV() && q.Get(formatParameter) == "csv":
			err = h.serveCSV(w, r, e, pathParams)
		case e.hasCSV() && q.Has(tableParameter):
			err = workload.Errorf(workload.Invalid, "table: is supported only for CSV output").Hint("add format=csv")
		case e.OperationID == logsOperation && q.Get(plainParameter) == "true":
			err = h.servePlainLog(w, r, e, pathParams)
		case e.OperationID == filesOperation && q.Get(plainParameter) == "true":
			err = h.servePlainFiles(w, r, e, pathParams)
		default:
			next(w, r, pathParams)
		}
		if err != nil {
			writeError(w, gateway.HTTPStatus(err), err)
		}
	}
}

// withValidation validates the parameters of a route that bypasses the gateway.
func (h *Handler) withValidation(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if _, ok := h.validateRequest(w, r, r.Pattern); ok {
			next(w, r)
		}
	}
}

// validateRequest finds the request's endpoint and normalises its query. If that fails, it sends the error
// and returns false.
func (h *Handler) validateRequest(w http.ResponseWriter, r *http.Request, key string) (endpoint, bool) {
	table, err := endpoints()
	e, found := table[key]
	if err == nil && !found {
		err = workload.Errorf(workload.Internal, "endpoint %s is missing from the API description", key)
	}
	if err == nil {
		err = e.normalizeQuery(r, sync.OnceValue(func() bool { return h.useLegacy(w, r, legacy.LenientRequests) }))
	}
	if err != nil {
		writeError(w, gateway.HTTPStatus(err), err)
	}
	return e, err == nil
}

// hasCSV reports whether the endpoint can respond with CSV.
func (e endpoint) hasCSV() bool {
	return slices.ContainsFunc(e.Parameters, func(p parameter) bool { return p.Name == tableParameter && p.Enum != nil })
}

// buildRequest builds the gRPC request from the URL's path and query, as the gateway does.
func (e endpoint) buildRequest(r *http.Request, pathParams map[string]string) (proto.Message, error) {
	req, err := newMessage(e.method.Input())
	if err != nil {
		return nil, err
	}
	values := r.URL.Query()
	for name, value := range pathParams { // The result is a map, so the order does not matter.
		values.Set(name, value)
	}
	if err := runtime.PopulateQueryParameters(req, values, utilities.NewDoubleArray(nil)); err != nil {
		return nil, explainParseError(workload.Errorf(workload.Invalid, "%v", err))
	}
	return req, nil
}

func newMessage(d protoreflect.MessageDescriptor) (proto.Message, error) {
	t, err := protoregistry.GlobalTypes.FindMessageByName(d.FullName())
	if err != nil {
		return nil, err
	}
	return t.New().Interface(), nil
}
