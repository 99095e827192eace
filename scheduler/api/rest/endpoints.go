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
)

// endpoint is a call as the description has it. Requests are checked against the description, so
// the two cannot disagree, and a new call needs no line here.
type endpoint struct {
	OperationID string
	Parameters  []parameter

	method protoreflect.MethodDescriptor // nil: it is no call of gRPC
}

type parameter struct {
	Name, In, Type string
	Enum           []string
}

// endpoints has every endpoint by "METHOD /path".
var endpoints = sync.OnceValues(func() (map[string]endpoint, error) {
	text, err := describeREST(sluicev1.OpenAPI, "", "/")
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
	for path, methods := range doc.Paths { // into a map: order does not matter
		for verb, r := range methods {
			r.method = methodOf(r.OperationID)
			table[strings.ToUpper(verb)+" "+path] = r
		}
	}
	return table, nil
})

// methodOf finds the call of gRPC behind an operation, such as Operator_ListJobs; nil where there is none.
func methodOf(operationID string) protoreflect.MethodDescriptor {
	d, _ := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName("sluice.v1." + strings.Replace(operationID, "_", ".", 1)))
	method, _ := d.(protoreflect.MethodDescriptor)
	return method
}

// wildcards turns the gateway's patterns into the description's paths: {id=*} into {id}.
var wildcards = strings.NewReplacer("=**}", "}", "=*}", "}")

// understood checks a request to the gateway, and answers those for CSV and plain text.
func (h *Handler) understood(next runtime.HandlerFunc) runtime.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request, inPath map[string]string) {
		pattern, _ := runtime.HTTPPattern(r.Context())
		e, ok := checked(w, r, r.Method+" "+wildcards.Replace(pattern.String()))
		if !ok {
			return
		}
		var err error
		switch q := r.URL.Query(); {
		case e.tabular() && q.Get(formatParameter) == "csv":
			err = h.serveCSV(w, r, e, inPath)
		case e.tabular() && q.Has(tableParameter):
			err = workload.Errorf(workload.Invalid, "table: only CSV has tables").Hint("ask with format=csv")
		case e.OperationID == logsOperation && q.Get(plainParameter) == "true":
			err = h.servePlainLog(w, r, e, inPath)
		default:
			next(w, r, inPath)
		}
		if err != nil {
			writeError(w, gateway.HTTPStatus(err), err)
		}
	}
}

// strict checks the parameters of a path that the HTTP face answers by itself.
func strict(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if _, ok := checked(w, r, r.Pattern); ok {
			next(w, r)
		}
	}
}

// checked gives a request's parameters their described spelling, or answers with an error.
func checked(w http.ResponseWriter, r *http.Request, key string) (endpoint, bool) {
	table, err := endpoints()
	e, found := table[key]
	if err == nil && !found {
		err = workload.Errorf(workload.Internal, "%s is served and not described", key)
	}
	if err == nil {
		err = e.respell(r)
	}
	if err != nil {
		writeError(w, gateway.HTTPStatus(err), err)
	}
	return e, err == nil
}

// tabular reports a call whose answer can be had as CSV.
func (e endpoint) tabular() bool {
	return slices.ContainsFunc(e.Parameters, func(p parameter) bool { return p.Name == tableParameter && p.Enum != nil })
}

// request builds the message of a call from its address, as the gateway does.
func (e endpoint) request(r *http.Request, inPath map[string]string) (proto.Message, error) {
	req, err := newMessage(e.method.Input())
	if err != nil {
		return nil, err
	}
	values := r.URL.Query()
	for name, value := range inPath { // into a map: order does not matter
		values.Set(name, value)
	}
	if err := runtime.PopulateQueryParameters(req, values, utilities.NewDoubleArray(nil)); err != nil {
		return nil, plainer(workload.Errorf(workload.Invalid, "%v", err))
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
