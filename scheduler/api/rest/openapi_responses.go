package rest

import (
	"cmp"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/sluice-project/sluice/proto/gateway"
	"github.com/sluice-project/sluice/workload"
)

const definitionsAt = "#/definitions/"

// enumerations are the words of fields that the protos have as plain strings.
var enumerations = map[protoreflect.FullName]any{
	"sluice.v1.Job.phase": workload.JobPhases, "sluice.v1.JobEvent.phase": workload.JobPhases, "sluice.v1.Attempt.phase": workload.AttemptPhases,
}

var formatQuery = object{"name": formatParameter, "in": "query", "type": "string", "enum": []string{"json", "csv"},
	"description": "json by default; csv gives one table, with units in its header"}

// describeAnswer says of a call of gRPC what package wire and this face make of its answer:
// which fields are there or null, how a stream is framed, and which other forms there are.
func describeAnswer(verb string, c, definitions object) {
	id, _ := c["operationId"].(string)
	method := methodOf(id)
	good := dig(c, "responses", "200")
	if method == nil || good == nil {
		return
	}
	list, _ := c["parameters"].([]any)
	for _, p := range list {
		switch p := p.(object); {
		case p["name"] == "phases":
			dig(p, "items")["enum"] = workload.JobPhases
		case p["in"] == "body" && p["name"] != "body" && dig(p, "schema")["$ref"] != nil:
			p["required"] = false // a message within the request, which may be unset
		}
	}
	schema := dig(good, "schema")
	switch {
	case method.IsStreamingServer():
		result := dig(schema, "properties", "result")
		asAnswered(result, method.Output(), definitions)
		line := strings.TrimPrefix(result["$ref"].(string), definitionsAt) + "Line"
		definitions[line] = object{"type": "object", "description": "One line of the stream. It has a result, or the error that ends the stream.", "properties": schema["properties"]}
		good["schema"], good["description"] = object{"$ref": definitionsAt + line}, "A stream with one JSON object a line."
		c["produces"] = []string{gateway.StreamType}
		if id == logsOperation {
			c["produces"] = []string{gateway.StreamType, "text/plain"}
			list = append(list, object{"name": plainParameter, "in": "query", "type": "boolean", "description": "the text as the job wrote it; a log that breaks off aborts the connection"})
		}
	case verb == "get":
		asAnswered(schema, method.Output(), definitions)
		c["produces"] = []string{"application/json", "text/csv"}
		table := query(tableParameter, "the table of format=csv; the first is the default")
		table["enum"] = tablesOf(method.Output())
		list = append(list, formatQuery, table)
	default:
		asAnswered(schema, method.Output(), definitions)
	}
	if len(list) > 0 {
		c["parameters"] = list
	}
}

// asAnswered marks every field of a message that a schema refers to as required, those that
// may be unset as nullable, and adds the units.
func asAnswered(schema object, d protoreflect.MessageDescriptor, definitions object) {
	ref, _ := schema["$ref"].(string)
	definition := dig(definitions, strings.TrimPrefix(ref, definitionsAt))
	if definition == nil || definition["required"] != nil || d.Fields().Len() == 0 {
		return
	}
	names := make([]string, d.Fields().Len())
	definition["required"] = names
	for i := range names {
		f := d.Fields().Get(i)
		names[i] = string(f.Name())
		property := dig(definition, "properties", names[i])
		value, of := property, f
		if f.IsMap() {
			value, of = dig(property, "additionalProperties"), f.MapValue()
		} else if f.IsList() {
			value = dig(property, "items")
		}
		if f.HasPresence() || of.Kind() == protoreflect.DoubleKind || of.Kind() == protoreflect.FloatKind { // JSON has no infinity
			value["x-nullable"] = true
		}
		if words := enumerations[f.FullName()]; words != nil {
			value["enum"] = words
		}
		if sentence := unitOf(f).sentence(); sentence != "" {
			property["description"] = strings.TrimSpace(sentence + " " + comment(property))
			delete(property, "title")
		}
		if of.Message() != nil {
			asAnswered(value, of.Message(), definitions)
		}
		if ref := value["$ref"]; ref != nil && value["x-nullable"] == true { // nothing counts beside a $ref
			value["allOf"] = []any{object{"$ref": ref}}
			delete(value, "$ref")
		}
	}
}

// comment is the comment of a schema. The generator calls one without a full stop a title.
func comment(schema object) string {
	title, _ := schema["title"].(string)
	text, _ := schema["description"].(string)
	if title != "" && text != "" {
		return title + "\n\n" + text
	}
	return cmp.Or(title, text)
}

// dig follows names into a document; nil where they lead nowhere.
func dig(o object, names ...string) object {
	for _, name := range names {
		o, _ = o[name].(object)
	}
	return o
}
