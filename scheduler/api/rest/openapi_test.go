package rest

import (
	"encoding/json"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
)

// swaggerDocument is the Swagger document as clients read it.
type swaggerDocument struct {
	Swagger     string
	Info        struct{ Description string }
	Paths       map[string]map[string]swaggerOperation
	Definitions map[string]swaggerSchema
}

type swaggerOperation struct {
	OperationID string
	Summary     string
	Parameters  []struct {
		Name, In, Description string
		Required              bool
		swaggerSchema
		Schema *swaggerSchema
	}
	Responses map[string]struct {
		Description string
		Schema      *swaggerSchema
	}
	Security *[]any
}

type swaggerSchema struct {
	Type, Format string
	Ref          string `json:"$ref"`
	Items        *swaggerSchema
	AllOf        []swaggerSchema
	Properties   map[string]swaggerSchema
	Additional   *swaggerSchema `json:"additionalProperties"`
}

// refs returns the definitions that a type refers to.
func (d *swaggerSchema) refs() (out []string) {
	if d == nil {
		return nil
	}
	if d.Ref != "" {
		out = append(out, strings.TrimPrefix(d.Ref, "#/definitions/"))
	}
	for _, p := range slices.AppendSeq(slices.Clone(d.AllOf), maps.Values(d.Properties)) {
		out = append(out, p.refs()...)
	}
	return append(append(out, d.Items.refs()...), d.Additional.refs()...)
}

func readSwagger(t *testing.T) (doc swaggerDocument) {
	text, err := buildSwagger(sluicev1.OpenAPI, "v0", "/")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &doc); err != nil {
		t.Fatal(err)
	}
	return doc
}

var inPath = regexp.MustCompile(`\{(\w+)`)

// TestOpenAPIIsWhole lints the document. Every served route must have a description and types, and every
// reference must resolve.
func TestOpenAPIIsWhole(t *testing.T) {
	doc := readSwagger(t)
	used, ids := map[string]bool{"v1WatchResponse": true}, map[string]string{}
	use := func(where string, d *swaggerSchema) {
		for _, name := range d.refs() {
			used[name] = true
			if _, ok := doc.Definitions[name]; !ok {
				t.Errorf("%s refers to %s, which is not there", where, name)
			}
		}
	}
	for path, methods := range doc.Paths {
		for method, c := range methods {
			at := strings.ToUpper(method) + " " + path
			if c.Summary == "" || !strings.HasSuffix(c.Summary, ".") || strings.Contains(c.Summary, "\n") {
				t.Errorf("%s: say in a sentence what it does, in operator.proto or in summaries: %q", at, c.Summary)
			}
			if other := ids[c.OperationID]; other != "" || c.OperationID == "" {
				t.Errorf("%s and %s are both %q", at, other, c.OperationID)
			}
			ids[c.OperationID] = at
			var named []string
			for _, p := range c.Parameters {
				if p.Description == "" {
					t.Errorf("%s: say what %s means, in operator.proto or in parameterDescriptions", at, p.Name)
				}
				if (p.Type == "") == (p.Schema == nil) {
					t.Errorf("%s: %s has no type", at, p.Name)
				}
				if p.In == "path" {
					named = append(named, p.Name)
				}
				use(at, &p.swaggerSchema)
				use(at, p.Schema)
			}
			var want []string
			for _, m := range inPath.FindAllStringSubmatch(path, -1) {
				want = append(want, m[1])
			}
			if !slices.Equal(named, want) {
				t.Errorf("%s: the path has %v, the parameters %v", at, want, named)
			}
			good := false
			for code, r := range c.Responses {
				good = good || code < "400"
				needsSchema := (code < "300" && code != "204") || code >= "400"
				if r.Description == "" || (r.Schema == nil && needsSchema) {
					t.Errorf("%s: an answer with status %s is not described", at, code)
				}
				use(at, r.Schema)
			}
			if !good {
				t.Errorf("%s has no good answer", at)
			}
		}
	}
	for name, d := range doc.Definitions {
		use(name, &d)
		if d.Type == "" {
			t.Errorf("%s has no type", name)
		}
	}
	for name := range doc.Definitions {
		if !used[name] {
			t.Errorf("nothing refers to %s", name)
		}
	}
	if text, err := buildSwagger(sluicev1.OpenAPI, "v0", "/"); err != nil || regexp.MustCompile(`"format": "u?int64",\s*"type": "string"`).Match(text) {
		t.Errorf("figures are described as text: %v", err)
	}

	// The routes outside the gateway must match the document too.
	h, err := NewHandler(Options{Operator: sluicev1.UnimplementedOperatorServer{}, Guard: &identity.Guard{}, Metrics: http.NotFoundHandler(), DeviceMetrics: http.NotFoundHandler()})
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	if got, want := len(h.patterns), 22; got != want {
		t.Errorf("got %d routes, want %d: say in ../paths_test.go who may take a new one", got, want)
	}
	for _, pattern := range h.patterns {
		method, path, ok := strings.Cut(pattern, " ")
		if !ok { // The patterns of the gateway and the dashboard have no method.
			continue
		}
		if _, ok := doc.Paths[path][strings.ToLower(method)]; !ok {
			t.Errorf("%s is served and not described: say it in httpRoutes", pattern)
		}
	}
	for path := range httpRoutes {
		if !slices.ContainsFunc(h.patterns, func(p string) bool { return strings.HasSuffix(p, " "+path) }) {
			t.Errorf("%s is described and not served", path)
		}
	}
}
