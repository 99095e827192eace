package rest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/proto/gateway"
)

// openAPI3 translates the Swagger 2 description into OpenAPI 3.0, which more generators read
// than 3.1. It knows only the parts that describeREST writes; the libraries for this would
// bring a validator and a YAML parser into every server.
func openAPI3(swagger []byte) ([]byte, error) {
	var old object
	if err := json.Unmarshal(swagger, &old); err != nil {
		return nil, err
	}
	schemas, paths := dig(old, "definitions"), dig(old, "paths")
	for name := range schemas { // each alone: order does not matter, here and below
		schemas[name] = schema3(dig(schemas, name))
	}
	for path := range paths {
		for verb := range dig(paths, path) {
			operation3(dig(paths, path, verb))
		}
	}
	doc := object{"openapi": "3.0.3", "info": old["info"], "tags": old["tags"], "security": old["security"], "paths": paths,
		"components": object{"schemas": schemas, "securitySchemes": object{"token": object{"type": "http", "scheme": "bearer", "description": "sluice token person NAME makes one"}}}}
	base, _ := old["basePath"].(string)
	doc["servers"] = []object{{"url": cmp.Or(base, "/")}}
	return json.MarshalIndent(doc, "", " ")
}

// operation3 moves body, types of parameters and media types to where version 3 has them.
func operation3(c object) {
	list, _ := c["parameters"].([]any)
	delete(c, "parameters")
	var kept []object
	for _, p := range list {
		p := p.(object)
		if p["in"] == "body" {
			c["requestBody"] = object{"description": p["description"], "required": p["required"] == true, "content": object{"application/json": object{"schema": schema3(dig(p, "schema"))}}}
			continue
		}
		if (p["name"] == formatParameter || p["name"] == tableParameter) && p["enum"] != nil {
			continue // see csvInWords
		}
		schema := object{}
		for _, key := range []string{"type", "format", "items", "enum", "pattern"} {
			if p[key] != nil {
				schema[key] = p[key]
			}
		}
		now := object{"name": p["name"], "in": p["in"], "description": p["description"], "required": p["required"] == true, "schema": schema}
		if p["name"] == "server" { // the functions of oapi-codegen have an argument of that name
			now["x-go-name"] = "ServerName"
		}
		kept = append(kept, now)
	}
	if kept != nil {
		c["parameters"] = kept
	}
	produces, _ := c["produces"].([]any)
	delete(c, "produces")
	if produces == nil {
		produces = []any{"application/json"}
	}
	if slices.Contains(produces, any("text/csv")) {
		produces = produces[:1]
		c["description"] = strings.TrimSpace(comment(c) + "\n\n" + csvInWords(list))
	}
	answers := dig(c, "responses")
	for code := range answers {
		answer := dig(answers, code)
		schema := dig(answer, "schema")
		if schema == nil {
			continue
		}
		delete(answer, "schema")
		content := object{}
		for i, kind := range produces { // the schema is of the first type; the others are text
			content[kind.(string)] = object{"schema": object{"type": "string"}}
			if i == 0 {
				content[kind.(string)] = object{"schema": schema3(schema)}
			}
		}
		if code == "default" {
			content = object{"application/json": object{"schema": schema3(schema)}}
		}
		answer["content"] = content
	}
	if slices.Contains(produces, any(gateway.StreamType)) {
		// A generated client would try the default on a stream, as its type has "json" in it.
		answers["4XX"], answers["5XX"] = answers["default"], answers["default"]
		delete(answers, "default")
	}
}

// csvInWords describes the CSV form of a call. As a second media type it would make every answer
// of a typed client "this message, or a string", which each program would have to tell apart.
func csvInWords(parameters []any) string {
	text := "For spreadsheets, the address with `format=csv` answers text/csv, with units in the header."
	for _, p := range parameters {
		if tables, ok := p.(object)["enum"].([]any); ok && p.(object)["name"] == tableParameter {
			text += fmt.Sprintf(" `table` chooses among %s; the first is the default.", strings.Trim(fmt.Sprintf("%q", tables), "[]"))
		}
	}
	return text
}

// schema3 translates a schema. Titles become descriptions, as generators name types by them.
func schema3(old object) object {
	s := maps.Clone(old)
	text, nullable := comment(old), old["x-nullable"] == true
	delete(s, "title")
	delete(s, "x-nullable")
	if ref, ok := old["$ref"].(string); ok {
		return object{"$ref": "#/components/schemas/" + strings.TrimPrefix(ref, definitionsAt)}
	}
	if all, ok := old["allOf"].([]any); ok { // of one message that may be null
		s["allOf"] = []object{schema3(all[0].(object))}
	}
	if text != "" {
		s["description"] = text
	}
	if nullable {
		s["nullable"] = true
	}
	if s["type"] == "file" {
		s["type"], s["format"] = "string", "binary"
	}
	for _, key := range []string{"items", "additionalProperties"} {
		if inner := dig(s, key); inner != nil {
			s[key] = schema3(inner)
		}
	}
	if old := dig(s, "properties"); old != nil {
		properties := object{}
		for name := range old {
			properties[name] = schema3(dig(old, name))
		}
		s["properties"] = properties
	}
	return s
}
