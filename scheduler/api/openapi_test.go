package api

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
)

// Errors are described as they are sent: a client made from the document reads them.
func TestOpenAPIDescribesErrorsAsSent(t *testing.T) {
	s := serve(t)
	_, text, _ := s.do("GET", "/api/swagger.json", identity.Viewer, "")
	var doc struct {
		Info                struct{ Title, Version string }
		SecurityDefinitions map[string]struct{ Type, Name string }
		Paths               map[string]map[string]struct {
			Security  *[]any // set where no token is needed
			Responses map[string]struct {
				Schema struct {
					Ref string `json:"$ref"`
				}
			}
		}
		Definitions map[string]struct {
			Required   []string
			Properties map[string]struct {
				Enum []string
				Ref  string `json:"$ref"`
			}
		}
	}
	if err := json.Unmarshal([]byte(text), &doc); err != nil {
		t.Fatal(err, text)
	}
	if doc.Info.Title != "Sluice" || doc.Info.Version != "v0" || doc.SecurityDefinitions["token"].Name != "Authorization" {
		t.Errorf("%+v %+v", doc.Info, doc.SecurityDefinitions)
	}
	described := doc.Definitions["Failure"]
	if ref := doc.Definitions["Error"].Properties["error"].Ref; ref != "#/definitions/Failure" || strings.Contains(text, "googleRpcStatus") {
		t.Errorf("an error has a %q", ref)
	}
	for _, c := range []struct{ method, path, body string }{{"GET", "/api/v1/jobs/99999", ""}, {"POST", "/api/v1/jobs", `"kind: Job"`}, {"GET", "/api/v1/nothing", ""}} {
		_, body, _ := s.do(c.method, c.path, identity.Admin, c.body)
		var sent struct{ Error map[string]string }
		if err := json.Unmarshal([]byte(body), &sent); err != nil {
			t.Fatal(err, body)
		}
		for _, field := range described.Required {
			if _, ok := sent.Error[field]; !ok {
				t.Errorf("%s %s: no %s in %s", c.method, c.path, field, body)
			}
		}
		if len(sent.Error) != len(described.Properties) || !slices.Contains(described.Properties["kind"].Enum, sent.Error["kind"]) {
			t.Errorf("%s is not what is described: %+v", body, described)
		}
	}
	for path, methods := range doc.Paths {
		for method, call := range methods {
			if ref := call.Responses["default"].Schema.Ref; ref != "#/definitions/Error" && call.Security == nil {
				t.Errorf("%s %s fails with %q", method, path, ref)
			}
		}
	}
	for _, path := range []string{"/api/v1/events", "/metrics", "/healthz"} {
		if doc.Paths[path] == nil {
			t.Errorf("%s is not described", path)
		}
	}
}

// The page works below a path, whether the proxy in front takes the path off or not.
func TestPageBelowAPath(t *testing.T) {
	s := serveAt(t, "/sluice/")
	for path, want := range map[string]string{
		"/":                          `<base href="/sluice/" />`,
		"/sluice/":                   `<base href="/sluice/" />`,
		"/sluice/jobs":               `<base href="/sluice/" />`,
		"/sluice/assets/app.js":      "let x",
		"/assets/app.js":             "let x",
		"/sluice/api/v1/status":      `"ai_share_ppm"`,
		"/api/v1/status":             `"ai_share_ppm"`,
		"/sluice/healthz":            "ok\n",
		"/sluice/api/swagger.json":   `"basePath": "/sluice"`,
		"/sluice/api/openapi.json":   `"url": "/sluice"`,
		"/sluice/api/v1/jobs/424242": `"not_found"`,
	} {
		if _, body, _ := s.do("GET", path, identity.Viewer, ""); !strings.Contains(body, want) {
			t.Errorf("%s: no %s in %.300s", path, want, body)
		}
	}
	if _, body, _ := serve(t).do("GET", "/", "", ""); !strings.Contains(body, `<base href="/" />`) {
		t.Errorf("without a path: %s", body)
	}
}
