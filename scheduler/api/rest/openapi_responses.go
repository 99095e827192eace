package rest

import (
	"cmp"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/sluice-project/sluice/proto/gateway"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

const definitionsPrefix = "#/definitions/"

// enumerations lists the allowed values of fields that are plain strings in the protos.
var enumerations = map[protoreflect.FullName]any{
	"sluice.v1.Job.phase": workload.JobPhases, "sluice.v1.JobEvent.phase": workload.JobPhases, "sluice.v1.Attempt.phase": workload.AttemptPhases,
}

var formatQuery = object{"name": formatParameter, "in": "query", "type": "string", "enum": []string{"json", "csv"},
	"description": "json by default; csv gives one table, with units in its header"}

// describeResponse documents how a gRPC call responds over REST: which fields are required or nullable,
// how a stream is framed, and which other formats exist.
func describeResponse(verb string, op, definitions object) {
	id, _ := op["operationId"].(string)
	method := methodOf(id)
	success := nestedObject(op, "responses", "200")
	if method == nil || success == nil {
		return
	}
	list, _ := op["parameters"].([]any)
	for _, p := range list {
		switch p := p.(object); {
		case p["name"] == "phases":
			nestedObject(p, "items")["enum"] = workload.JobPhases
		case p["in"] == "body" && p["name"] != "body" && nestedObject(p, "schema")["$ref"] != nil:
			p["required"] = false // The body is a nested message of the request, which may be unset.
		}
	}
	schema := nestedObject(success, "schema")
	switch {
	case method.IsStreamingServer():
		result := nestedObject(schema, "properties", "result")
		markResponseFields(result, method.Output(), definitions)
		line := strings.TrimPrefix(result["$ref"].(string), definitionsPrefix) + "Line"
		definitions[line] = object{"type": "object", "description": "One line of the stream. It has a result, or the error that ends the stream.", "properties": schema["properties"]}
		success["schema"], success["description"] = object{"$ref": definitionsPrefix + line}, "A stream with one JSON object a line."
		op["produces"] = []string{gateway.StreamType}
		if id == filesOperation {
			op["produces"] = []string{gateway.StreamType, tarType}
			list = append(list, object{"name": plainParameter, "in": "query", "type": "boolean",
				"description": "the tar archive itself; an archive that breaks off aborts the connection"})
		}
		if id == logsOperation {
			op["produces"] = []string{gateway.StreamType, "text/plain"}
			list = append(list, object{"name": plainParameter, "in": "query", "type": "boolean", "description": "the text as the job wrote it; a log that breaks off aborts the connection"})
		}
	case verb == "get":
		markResponseFields(schema, method.Output(), definitions)
		op["produces"] = []string{"application/json", "text/csv"}
		table := queryParameter(tableParameter, "the table of format=csv; the first is the default")
		table["enum"] = tablesOf(method.Output())
		list = append(list, formatQuery, table)
	default:
		markResponseFields(schema, method.Output(), definitions)
	}
	if len(list) > 0 {
		op["parameters"] = list
	}
}

// markResponseFields marks the usual fields of the message behind a schema as required, and those that may be
// unset as nullable. It also adds their units.
func markResponseFields(schema object, d protoreflect.MessageDescriptor, definitions object) {
	ref, _ := schema["$ref"].(string)
	definition := nestedObject(definitions, strings.TrimPrefix(ref, definitionsPrefix))
	if definition == nil || definition["required"] != nil || d.Fields().Len() == 0 {
		return
	}
	definition["required"] = alwaysWritten(d)
	for i := range d.Fields().Len() {
		f := d.Fields().Get(i)
		property := nestedObject(definition, "properties", string(f.Name()))
		value, element := property, f
		if f.IsMap() {
			value, element = nestedObject(property, "additionalProperties"), f.MapValue()
		} else if f.IsList() {
			value = nestedObject(property, "items")
		}
		if f.HasPresence() || element.Kind() == protoreflect.DoubleKind || element.Kind() == protoreflect.FloatKind { // JSON has no infinity, so a float may be null.
			value["x-nullable"] = true
		}
		if values := enumerations[f.FullName()]; values != nil {
			value["enum"] = values
		}
		if description := unitOf(f).description(); description != "" {
			property["description"] = strings.TrimSpace(description + " " + schemaDescription(property))
			delete(property, "title")
		}
		if element.Message() != nil {
			markResponseFields(value, element.Message(), definitions)
		}
		if ref := value["$ref"]; ref != nil && value["x-nullable"] == true { // OpenAPI ignores all keys beside a $ref.
			value["allOf"] = []any{object{"$ref": ref}}
			delete(value, "$ref")
		}
	}
}

// alwaysWritten lists the fields of a message that every response has.
func alwaysWritten(d protoreflect.MessageDescriptor) (names []string) {
	for i := range d.Fields().Len() {
		if f := d.Fields().Get(i); !wire.OnRequest(f) {
			names = append(names, string(f.Name()))
		}
	}
	return names
}

// schemaDescription returns a schema's title and description. The generator turns a comment without a full stop into
// a title.
func schemaDescription(schema object) string {
	title, _ := schema["title"].(string)
	text, _ := schema["description"].(string)
	if title != "" && text != "" {
		return title + "\n\n" + text
	}
	return cmp.Or(title, text)
}

// nestedObject returns the nested JSON object at a path of keys, or nil if the path does not exist.
func nestedObject(o object, names ...string) object {
	for _, name := range names {
		o, _ = o[name].(object)
	}
	return o
}
