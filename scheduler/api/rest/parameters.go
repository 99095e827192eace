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

// foldName maps dry_run, dry-run and dryRun to the same string.
func foldName(name string) string { return strings.ToLower(separatorRemover.Replace(name)) }

var separatorRemover = strings.NewReplacer("_", "", "-", "")

// normalizeQuery rewrites a request's query to the endpoint's own parameter names, and splits lists into
// single values. It refuses unknown parameters, which the gateway would ignore. If lenient returns true, it
// drops them instead, unless they ask for a dry run: ignoring that would carry the change out.
func (e endpoint) normalizeQuery(r *http.Request, lenient func() bool) error {
	given, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return workload.Errorf(workload.Invalid, "cannot parse the query parameters: %v", err).Hint("put & between them, and escape %% and ; in values")
	}
	if r.Method == http.MethodPost && !e.takesBody() {
		if err := e.addForm(given, r); err != nil && !lenient() {
			return err
		}
	}
	known := url.Values{}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if name == cacheBuster {
			continue
		}
		at := slices.IndexFunc(e.Parameters, func(p parameter) bool {
			return p.In == "query" && foldName(p.Name) == foldName(strings.TrimSuffix(name, "[]")) // The axios library writes lists as name[].
		})
		if at < 0 && foldName(name) != "dryrun" && lenient() {
			continue
		}
		if at < 0 {
			return e.unknownParameterError(name)
		}
		p := e.Parameters[at]
		for _, value := range given[name] {
			values, err := p.parse(value)
			if err != nil {
				return err
			}
			known[p.Name] = append(known[p.Name], values...)
		}
		if p.Type != "array" && len(known[p.Name]) > 1 {
			return workload.Errorf(workload.Invalid, "%s: is given %d times, but takes only one value", p.Name, len(known[p.Name]))
		}
	}
	u := *r.URL // The copy leaves the URL of the server's original request unchanged.
	u.RawQuery = known.Encode()
	r.URL = &u
	return nil
}

func (e endpoint) takesBody() bool {
	return slices.ContainsFunc(e.Parameters, func(p parameter) bool { return p.In == "body" })
}

// addForm adds form fields to the parameters of a call that takes no body. It refuses any other body,
// because the call would ignore it.
func (e endpoint) addForm(given url.Values, r *http.Request) error {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return explainParseError(workload.Errorf(workload.Invalid, "the body cannot be read: %v", err))
	}
	r.Body = http.NoBody
	text := string(bytes.TrimSpace(body))
	if text == "" || text == "{}" || text == "null" {
		return nil
	}
	form, err := url.ParseQuery(text)
	if err != nil || text[0] == '{' || !strings.HasPrefix(r.Header.Get("Content-Type"), "application/x-www-form-urlencoded") {
		return workload.Errorf(workload.Invalid, "this endpoint takes no request body").Hint("put the parameters in the query string; %s", workload.UnknownNameHint("", "parameters", e.queryParameterNames()))
	}
	for name, values := range form { // The result is a map, so the order does not matter.
		given[name] = append(given[name], values...)
	}
	return nil
}

func (e endpoint) queryParameterNames() (names []string) {
	for _, p := range e.Parameters {
		if p.In == "query" {
			names = append(names, p.Name)
		}
	}
	return names
}

// unknownParameterError returns the error for a parameter that the endpoint does not have.
func (e endpoint) unknownParameterError(name string) error {
	err := workload.Errorf(workload.Invalid, "there is no parameter %.100q", name)
	known := workload.UnknownNameHint(name, "parameters", e.queryParameterNames())
	if e.OperationID == "Operator_ApplyPolicy" && foldName(name) == "dryrun" {
		return err.Hint("POST /api/v1/policies/plan checks documents and changes nothing; %s", known)
	}
	if e.method != nil && slices.ContainsFunc(e.Parameters, func(p parameter) bool { return p.In == "body" && p.Name == "body" }) {
		fields := e.method.Input().Fields()
		for i := range fields.Len() {
			if field := string(fields.Get(i).Name()); foldName(field) == foldName(name) {
				return err.Hint("%s is a field of this call's JSON body", field)
			}
		}
	}
	return err.Hint("%s", known)
}

// parse validates the text of a parameter and returns its values.
func (p parameter) parse(text string) ([]string, error) {
	switch p.Type {
	case "boolean":
		value, err := strconv.ParseBool(text)
		if err != nil {
			return nil, workload.Errorf(workload.Invalid, "%s: %.40q is not true or false", p.Name, text).Hint("GET /api/openapi.json lists every field")
		}
		return []string{strconv.FormatBool(value)}, nil
	case "array":
		values := p.split(text)
		bad := slices.IndexFunc(values, func(v string) bool { return v[0] < '0' || v[0] > '9' })
		if p.Name == "ids" && bad >= 0 {
			return nil, workload.Errorf(workload.Invalid, "ids: %.40q is not the id of a job", values[bad]).Hint("search finds jobs by a part of their name")
		}
		return values, nil
	}
	if p.Enum != nil && !slices.Contains(p.Enum, text) {
		return nil, workload.Errorf(workload.Invalid, "%s: there is no %[1]s %.40q", p.Name, text).Hint("%s", workload.UnknownNameHint(text, p.Name+"s", p.Enum))
	}
	return []string{text}, nil
}

// split cuts a list at its commas, except where a comma is part of a value.
func (p parameter) split(text string) []string {
	var values []string
	start, at, depth := 0, 0, 0
	emit := func(end int) {
		if value := strings.TrimSpace(text[start:end]); value != "" {
			values = append(values, value)
		}
	}
	for piece := range strings.SplitSeq(text, ",") {
		insideValue := depth > 0 || (p.Name == "where" && !strings.Contains(piece, "=")) // Examples are 12_[1,3] and entity=Example, Inc.
		if at > 0 && !insideValue {
			emit(at - 1)
			start = at
		}
		depth += strings.Count(piece, "[") - strings.Count(piece, "]")
		at += len(piece) + 1
	}
	emit(len(text))
	if p.Name == "users" && len(values) > 1 { // A login provider may call a person "Doe, Jane".
		values = append(values, text)
	}
	return values
}
