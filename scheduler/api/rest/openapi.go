package rest

import (
	"bytes"
	"encoding/json"
	"net/http"
	"slices"
	"sync"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
)

// object is a JSON object in an OpenAPI document.
type object = map[string]any

// openAPI serves the API's description as Swagger 2 and as OpenAPI 3. It builds both at the first request.
type openAPI struct {
	core Core
	path string // This is the path prefix, which ends in a slash.
	once sync.Once
	v2   []byte
	v3   []byte
	err  error
}

// serve returns a handler for one of the two documents. Neither contains cluster data.
func (o *openAPI) serve(document *[]byte) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		o.once.Do(func() {
			o.v2, o.err = buildSwagger(sluicev1.OpenAPI, o.core.Group(r.Context()).Version, o.path)
			if o.err == nil {
				o.v3, o.err = convertToOpenAPI3(o.v2)
			}
		})
		if o.err != nil {
			writeError(w, http.StatusInternalServerError, o.err)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(*document)
	}
}

// buildSwagger completes the Swagger 2 document that is generated from the protos. It adds the error
// format, the token and the routes that are not gRPC calls.
func buildSwagger(generated []byte, version, path string) ([]byte, error) {
	var doc struct {
		Swagger     string            `json:"swagger"`
		Info        object            `json:"info"`
		BasePath    string            `json:"basePath,omitempty"`
		Tags        []any             `json:"tags,omitempty"`
		Consumes    []string          `json:"consumes"`
		Produces    []string          `json:"produces"`
		Schemes     object            `json:"securityDefinitions"`
		Security    []object          `json:"security"`
		Paths       map[string]object `json:"paths"`
		Definitions object            `json:"definitions"`
	}
	generated = bytes.ReplaceAll(generated, []byte("#/definitions/googleRpcStatus"), []byte("#/definitions/Failure")) // This also covers the errors in streams.
	if err := json.Unmarshal(generated, &doc); err != nil {
		return nil, err
	}
	doc.Info = object{"title": "Sluice", "version": version, "license": object{"name": "Apache-2.0"},
		"description": apiOverview}
	if path != "/" {
		doc.BasePath = path[:len(path)-1]
	}
	doc.Schemes = object{"token": object{"type": "apiKey", "in": "header", "name": "Authorization", "description": "Bearer, a space, and the token"}}
	doc.Security = []object{{"token": []string{}}}
	doc.Tags = slices.DeleteFunc(doc.Tags, func(tag any) bool { // These services have no REST routes.
		name := tag.(object)["name"]
		return name == "AgentService" || name == "Peer"
	})
	text := object{"type": "string"}
	delete(doc.Definitions, "googleRpcStatus")
	delete(doc.Definitions, "protobufAny")
	doc.Definitions["Failure"] = object{"type": "object", "required": []string{"kind", "text", "next"},
		"properties": object{"kind": object{"type": "string", "enum": wire.ErrorKinds()}, "text": text, "next": object{"type": "string", "description": "the next step for a person; may be empty"}}}
	doc.Definitions["Error"] = object{"type": "object", "required": []string{"error"}, "properties": object{"error": object{"$ref": "#/definitions/Failure"}}}
	failed := object{"description": "It failed, and nothing was changed.", "schema": object{"$ref": "#/definitions/Error"}}
	fixInt64Types(doc.Definitions)
	for _, methods := range doc.Paths {
		for verb, call := range methods {
			if op, ok := call.(object); ok {
				describeCall(op)
				describeResponse(verb, op, doc.Definitions)
				if responses, ok := op["responses"].(object); ok {
					responses["default"] = failed
				}
			}
		}
	}
	for path, r := range httpRoutes {
		doc.Paths[path] = r.describe(failed)
	}
	return json.MarshalIndent(doc, "", " ")
}
