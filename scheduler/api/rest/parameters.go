package rest

import (
	"bytes"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// cacheBuster is the parameter by which jQuery and others defeat caches.
const cacheBuster = "_"

// spelling makes dry_run, dry-run and dryRun the same.
func spelling(name string) string { return strings.ToLower(joiners.Replace(name)) }

var joiners = strings.NewReplacer("_", "", "-", "")

// respell rewrites a request's query into the endpoint's own names, with one value each of
// a list. The gateway would skip what it does not know; here that is an error.
func (e endpoint) respell(r *http.Request) error {
	given, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return workload.Errorf(workload.Invalid, "the parameters cannot be read: %v", err).Hint("put & between them, and escape %% and ; in values")
	}
	if r.Method == http.MethodPost && !e.takesBody() {
		if err := e.addForm(given, r); err != nil {
			return err
		}
	}
	known := url.Values{}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if name == cacheBuster {
			continue
		}
		at := slices.IndexFunc(e.Parameters, func(p parameter) bool {
			return p.In == "query" && spelling(p.Name) == spelling(strings.TrimSuffix(name, "[]")) // axios writes lists as name[]
		})
		if at < 0 {
			return e.unknown(name)
		}
		p := e.Parameters[at]
		for _, value := range given[name] {
			values, err := p.read(value)
			if err != nil {
				return err
			}
			known[p.Name] = append(known[p.Name], values...)
		}
		if p.Type != "array" && len(known[p.Name]) > 1 {
			return workload.Errorf(workload.Invalid, "%s: is given %d times, and takes one value", p.Name, len(known[p.Name]))
		}
	}
	u := *r.URL // the server's own request keeps its address
	u.RawQuery = known.Encode()
	r.URL = &u
	return nil
}

func (e endpoint) takesBody() bool {
	return slices.ContainsFunc(e.Parameters, func(p parameter) bool { return p.In == "body" })
}

// addForm takes the parameters that a call without a body was sent as a form. Any other
// body would be ignored, and is refused.
func (e endpoint) addForm(given url.Values, r *http.Request) error {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return plainer(workload.Errorf(workload.Invalid, "the body cannot be read: %v", err))
	}
	r.Body = http.NoBody
	text := string(bytes.TrimSpace(body))
	if text == "" || text == "{}" || text == "null" {
		return nil
	}
	form, err := url.ParseQuery(text)
	if err != nil || text[0] == '{' || !strings.HasPrefix(r.Header.Get("Content-Type"), "application/x-www-form-urlencoded") {
		return workload.Errorf(workload.Invalid, "this call takes no body").Hint("put its parameters into the address; %s", workload.Among("", "parameters", e.names()))
	}
	for name, values := range form { // into a map: order does not matter
		given[name] = append(given[name], values...)
	}
	return nil
}

func (e endpoint) names() (names []string) {
	for _, p := range e.Parameters {
		if p.In == "query" {
			names = append(names, p.Name)
		}
	}
	return names
}

// unknown is the error for a parameter that the endpoint lacks.
func (e endpoint) unknown(name string) error {
	err := workload.Errorf(workload.Invalid, "there is no parameter %.100q", name)
	known := workload.Among(name, "parameters", e.names())
	if e.OperationID == "Operator_ApplyPolicy" && spelling(name) == "dryrun" {
		return err.Hint("POST /api/v1/policies/plan checks documents and changes nothing; %s", known)
	}
	if e.method != nil && slices.ContainsFunc(e.Parameters, func(p parameter) bool { return p.In == "body" && p.Name == "body" }) {
		fields := e.method.Input().Fields()
		for i := range fields.Len() {
			if field := string(fields.Get(i).Name()); spelling(field) == spelling(name) {
				return err.Hint("%s is a field of this call's JSON body", field)
			}
		}
	}
	return err.Hint("%s", known)
}

// read returns the values in the text of a parameter.
func (p parameter) read(text string) ([]string, error) {
	switch p.Type {
	case "boolean":
		is, err := strconv.ParseBool(text)
		if err != nil {
			return nil, workload.Errorf(workload.Invalid, "%s: %.40q is not true or false", p.Name, text).Hint("GET /api/openapi.json lists every field")
		}
		return []string{strconv.FormatBool(is)}, nil
	case "array":
		values := p.split(text)
		if bad := slices.IndexFunc(values, func(v string) bool { return v[0] < '0' || v[0] > '9' }); p.Name == "ids" && bad >= 0 {
			return nil, workload.Errorf(workload.Invalid, "ids: %.40q is not the id of a job", values[bad]).Hint("search finds jobs by a part of their name")
		}
		return values, nil
	}
	if p.Enum != nil && !slices.Contains(p.Enum, text) {
		return nil, workload.Errorf(workload.Invalid, "%s: there is no %[1]s %.40q", p.Name, text).Hint("%s", workload.Among(text, p.Name+"s", p.Enum))
	}
	return []string{text}, nil
}

// split cuts a list at its commas, except where a comma is part of a value.
func (p parameter) split(text string) []string {
	var values []string
	start, at, open := 0, 0, 0 // of the value being read; of the piece; brackets
	take := func(end int) {
		if value := strings.TrimSpace(text[start:end]); value != "" {
			values = append(values, value)
		}
	}
	for piece := range strings.SplitSeq(text, ",") {
		within := open > 0 || p.Name == "where" && !strings.Contains(piece, "=") // 12_[1,3], or entity=Example, Inc.
		if at > 0 && !within {
			take(at - 1)
			start = at
		}
		open += strings.Count(piece, "[") - strings.Count(piece, "]")
		at += len(piece) + 1
	}
	take(len(text))
	if p.Name == "users" && len(values) > 1 { // a provider may call a person "Doe, Jane"
		values = append(values, text)
	}
	return values
}
