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

// object is a part of the document.
type object = map[string]any

// openAPI serves the description of the REST face. What is generated from the protos knows
// calls and messages; that errors have a form of their own, that a token is needed, and what
// is not a call of gRPC, it does not.
type openAPI struct {
	core Core
	path string // below which the page is reached; ends in a slash
	once sync.Once
	v2   []byte // Swagger 2
	v3   []byte
	err  error
}

// serve answers with one of the two forms. Neither holds anything of the cluster.
func (o *openAPI) serve(form *[]byte) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		o.once.Do(func() {
			if o.v2, o.err = describeREST(sluicev1.OpenAPI, o.core.Group(r.Context()).Version, o.path); o.err == nil {
				o.v3, o.err = openAPI3(o.v2)
			}
		})
		if o.err != nil {
			writeError(w, http.StatusInternalServerError, o.err)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(*form)
	}
}

// describeREST completes the generated description, in Swagger 2.
func describeREST(generated []byte, version, path string) ([]byte, error) {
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
	generated = bytes.ReplaceAll(generated, []byte("#/definitions/googleRpcStatus"), []byte("#/definitions/Failure")) // of streams, too
	if err := json.Unmarshal(generated, &doc); err != nil {
		return nil, err
	}
	doc.Info = object{"title": "Sluice", "version": version, "license": object{"name": "Apache-2.0"},
		"description": aboutREST}
	if path != "/" {
		doc.BasePath = path[:len(path)-1]
	}
	doc.Schemes = object{"token": object{"type": "apiKey", "in": "header", "name": "Authorization", "description": "Bearer, a space, and the token"}}
	doc.Security = []object{{"token": []string{}}}
	doc.Tags = slices.DeleteFunc(doc.Tags, func(tag any) bool { // services without a REST form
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
	asSent(doc.Definitions)
	for _, methods := range doc.Paths {
		for verb, call := range methods {
			if c, ok := call.(object); ok {
				describeCall(c)
				describeAnswer(verb, c, doc.Definitions)
				if answers, ok := c["responses"].(object); ok {
					answers["default"] = failed
				}
			}
		}
	}
	for path, r := range besides {
		doc.Paths[path] = r.describe(failed)
	}
	return json.MarshalIndent(doc, "", " ")
}
