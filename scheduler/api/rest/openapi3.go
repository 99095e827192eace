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

// convertToOpenAPI3 translates the Swagger 2 document into OpenAPI 3.0, which more generators read than 3.1. It
// handles only what buildSwagger writes. A library would add a validator and a YAML parser to every
// server.
func convertToOpenAPI3(swagger []byte) ([]byte, error) {
	var old object
	if err := json.Unmarshal(swagger, &old); err != nil {
		return nil, err
	}
	schemas, paths := nestedObject(old, "definitions"), nestedObject(old, "paths")
	for name := range schemas { // Each entry is translated independently, here and below, so the order does not matter.
		schemas[name] = convertSchema(nestedObject(schemas, name))
	}
	for path := range paths {
		for verb := range nestedObject(paths, path) {
			convertOperation(nestedObject(paths, path, verb))
		}
	}
	doc := object{"openapi": "3.0.3", "info": old["info"], "tags": old["tags"], "security": old["security"], "paths": paths,
		"components": object{"schemas": schemas, "securitySchemes": object{"token": object{"type": "http", "scheme": "bearer", "description": "sluice token person NAME makes one"}}}}
	base, _ := old["basePath"].(string)
	doc["servers"] = []object{{"url": cmp.Or(base, "/")}}
	return json.MarshalIndent(doc, "", " ")
}

// convertOperation moves the body, the parameter types and the media types to their places in OpenAPI 3.
func convertOperation(op object) {
	list, _ := op["parameters"].([]any)
	delete(op, "parameters")
	var kept []object
	for _, p := range list {
		p := p.(object)
		if p["in"] == "body" {
			contentType := "application/json"
			if nestedObject(p, "schema")["format"] == "binary" {
				contentType = "application/octet-stream"
			}
			op["requestBody"] = object{"description": p["description"], "required": p["required"] == true, "content": object{contentType: object{"schema": convertSchema(nestedObject(p, "schema"))}}}
			continue
		}
		if (p["name"] == formatParameter || p["name"] == tableParameter) && p["enum"] != nil {
			continue // csvDescription covers these two parameters.
		}
		schema := object{}
		for _, key := range []string{"type", "format", "items", "enum", "pattern"} {
			if p[key] != nil {
				schema[key] = p[key]
			}
		}
		converted := object{"name": p["name"], "in": p["in"], "description": p["description"], "required": p["required"] == true, "schema": schema}
		if p["name"] == "server" { // The functions that oapi-codegen generates already have an argument of this name.
			converted["x-go-name"] = "ServerName"
		}
		kept = append(kept, converted)
	}
	if kept != nil {
		op["parameters"] = kept
	}
	produces, _ := op["produces"].([]any)
	delete(op, "produces")
	if produces == nil {
		produces = []any{"application/json"}
	}
	if slices.Contains(produces, any("text/csv")) {
		produces = produces[:1]
		op["description"] = strings.TrimSpace(schemaDescription(op) + "\n\n" + csvDescription(list))
	}
	responses := nestedObject(op, "responses")
	for code := range responses {
		response := nestedObject(responses, code)
		schema := nestedObject(response, "schema")
		if schema == nil {
			continue
		}
		delete(response, "schema")
		content := object{}
		for i, kind := range produces { // The schema describes the first media type. The others are text.
			content[kind.(string)] = object{"schema": object{"type": "string"}}
			if i == 0 {
				content[kind.(string)] = object{"schema": convertSchema(schema)}
			}
		}
		if code == "default" {
			content = object{"application/json": object{"schema": convertSchema(schema)}}
		}
		response["content"] = content
	}
	if slices.Contains(produces, any(gateway.StreamType)) {
		// A generated client would parse a stream as the default error, because its media type contains
		// "json".
		responses["4XX"], responses["5XX"] = responses["default"], responses["default"]
		delete(responses, "default")
	}
}

// csvDescription describes a call's CSV form in prose. As a second media type, CSV would make generated
// clients return either a message or a string, and every program would have to check which.
func csvDescription(parameters []any) string {
	text := "For spreadsheets, the address with `format=csv` answers text/csv, with units in the header."
	for _, p := range parameters {
		if tables, ok := p.(object)["enum"].([]any); ok && p.(object)["name"] == tableParameter {
			text += fmt.Sprintf(" `table` chooses among %s; the first is the default.", strings.Trim(fmt.Sprintf("%q", tables), "[]"))
		}
	}
	return text
}

// convertSchema translates a schema to OpenAPI 3. Titles become descriptions, because generators would use
// them as type names.
func convertSchema(old object) object {
	s := maps.Clone(old)
	text, nullable := schemaDescription(old), old["x-nullable"] == true
	delete(s, "title")
	delete(s, "x-nullable")
	if ref, ok := old["$ref"].(string); ok {
		return object{"$ref": "#/components/schemas/" + strings.TrimPrefix(ref, definitionsPrefix)}
	}
	if all, ok := old["allOf"].([]any); ok { // This wraps a single nullable message.
		s["allOf"] = []object{convertSchema(all[0].(object))}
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
		if inner := nestedObject(s, key); inner != nil {
			s[key] = convertSchema(inner)
		}
	}
	if old := nestedObject(s, "properties"); old != nil {
		properties := object{}
		for name := range old {
			properties[name] = convertSchema(nestedObject(old, name))
		}
		s["properties"] = properties
	}
	return s
}
