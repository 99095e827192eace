package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/api/metrics"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"
)

// swaggerCall is an operation in the served Swagger document.
type swaggerCall struct {
	Summary    string
	Parameters []struct {
		Name, In string
		Enum     []string
	}
}

// swagger fetches the described operations, by path and method.
func (s *site) swagger() map[string]map[string]swaggerCall {
	s.t.Helper()
	_, text, _ := s.do("GET", "/api/swagger.json", "", "")
	var doc struct {
		Paths map[string]map[string]swaggerCall
	}
	if err := json.Unmarshal([]byte(text), &doc); err != nil || len(doc.Paths) == 0 {
		s.t.Fatalf("got %.200s (%v), want a Swagger document with paths", text, err)
	}
	return doc.Paths
}

// TestRESTPage holds docs/reference/api.md: UPDATE=1 writes its tables anew.
func TestRESTPage(t *testing.T) {
	type row struct{ path, method, summary, parameters string }
	groups := map[string][]row{}
	for path, methods := range serve(t).swagger() {
		for method, c := range methods {
			var names []string
			for _, p := range c.Parameters {
				if p.In == "query" && p.Name != "format" && p.Name != "table" { // the page says these once
					names = append(names, "`"+p.Name+"`")
				}
			}
			parts := strings.Split(strings.TrimPrefix(path, "/api/v1/"), "/")
			group := parts[0]
			if !strings.HasPrefix(path, "/api/v1/") {
				group = "beside `/api/v1`"
			}
			groups[group] = append(groups[group], row{path, strings.ToUpper(method), c.Summary, strings.Join(names, ", ")})
		}
	}
	var out strings.Builder
	out.WriteString("| call | does | parameters |\n|---|---|---|\n")
	for _, g := range slices.Sorted(maps.Keys(groups)) {
		slices.SortFunc(groups[g], func(a, b row) int { return cmp.Or(cmp.Compare(a.path, b.path), cmp.Compare(a.method, b.method)) })
		for _, r := range groups[g] {
			fmt.Fprintf(&out, "| `%s %s` | %s | %s |\n", r.method, r.path, strings.ReplaceAll(r.summary, "|", "\\|"), r.parameters)
		}
	}
	holdTable(t, "../../docs/reference/api.md", "calls", out.String())
}

// holdTable compares the part of a page between two marks with what it should be.
func holdTable(t *testing.T, file, name, want string) {
	t.Helper()
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	begin, end := "<!-- "+name+" -->\n", "<!-- end of "+name+" -->"
	head, rest, ok1 := strings.Cut(string(page), begin)
	have, tail, ok2 := strings.Cut(rest, end)
	if !ok1 || !ok2 {
		t.Fatalf("%s has no part %q", file, name)
	}
	if have == want {
		return
	}
	if os.Getenv("UPDATE") == "" {
		t.Errorf("%s says something else than the program; run UPDATE=1 go test ./scheduler/api -run %s", file, t.Name())
		return
	}
	if err := os.WriteFile(file, []byte(head+begin+want+end+tail), 0o644); err != nil {
		t.Fatal(err)
	}
}

var (
	helped  = regexp.MustCompile(`(?m)^# HELP (\S+) (.*)\n# TYPE \S+ (\w+)$`)
	labelIn = regexp.MustCompile(`(\w+)="`)
)

// TestMetricsPage holds docs/reference/metrics.md: UPDATE=1 writes it anew.
func TestMetricsPage(t *testing.T) {
	s := hall(t)
	s.describe("n01/0", func(d *workload.Device) { d.Health, d.Code = workload.Degraded, workload.FaultHot }) // Only a faulty device has sluice_device_fault.
	for path, name := range map[string]string{"/metrics": "metrics", "/metrics/devices": "devices"} {
		_, body, _ := s.do("GET", path, identity.Viewer, "")
		all := map[string]string{}
		row := func(name, kind, help string, labels []string) {
			for i, l := range labels {
				labels[i] = "`" + l + "`"
			}
			all[name] = fmt.Sprintf("| `%s` | %s | %s | %s |\n", name, kind, strings.Join(labels, ", "), strings.ReplaceAll(help, "|", "\\|"))
		}
		for _, m := range helped.FindAllStringSubmatch(body, -1) {
			if strings.HasPrefix(m[1], "go_") || strings.HasPrefix(m[1], "process_") || strings.HasPrefix(m[1], "promhttp_") {
				continue // of every Go program
			}
			labels := map[string]bool{}
			for _, series := range regexp.MustCompile(`(?m)^`+m[1]+`(?:_count)?\{(.*)\} `).FindAllStringSubmatch(body, -1) {
				for _, l := range labelIn.FindAllStringSubmatch(series[1], -1) {
					labels[l[1]] = true
				}
			}
			row(m[1], m[3], m[2], slices.Sorted(maps.Keys(labels)))
		}
		if name == "metrics" {
			for _, m := range metrics.Described {
				kind := "gauge"
				if strings.HasSuffix(m.Name, "_total") {
					kind = "counter"
				}
				row(m.Name, kind, m.Help, slices.Clone(m.Labels))
			}
		}
		var out strings.Builder
		out.WriteString("| metric | kind | labels | says |\n|---|---|---|---|\n")
		for _, name := range slices.Sorted(maps.Keys(all)) {
			out.WriteString(all[name])
		}
		holdTable(t, "../../docs/reference/metrics.md", name, out.String())
	}
}
