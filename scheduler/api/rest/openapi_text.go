package rest

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

const aboutREST = "Every request but those for health, login and this description carries a person's token. An error has a kind for programs, a text for people, and the next step. " +
	"Money is in millionths of `currency`, rates are per hour, power is in watts at the meter, shares are in millionths, instants in milliseconds since 1970. " +
	"Every field is there: a message that is not known is null, and a number that is not known is -1. " +
	"An unknown parameter is an error. A list is a repeated parameter, or has commas between its values.\n\n" +
	"Answers to GET are compressed if the client accepts gzip. A client that repeats a request can ask for the changes only. It sends `A-IM: sluice-changes`, and the ETag of " +
	"its last answer as `If-None-Match`. Status 226 then says that the body is a change. `{\"v\": value}` is the value now, `{\"o\": {name: change}, \"d\": [names]}` " +
	"an object's members that changed and that are gone, `{\"l\": [parts]}` a list made of parts of the former one: `[i, n]` are n elements from i on, `[i, change]` " +
	"is element i with a change, and `{\"v\": value}` a new one."

// summaries say what a call does where its comment in operator.proto does not.
var summaries = map[string]string{
	"GetAuditHead":     "The newest entry of the history, signed, to be kept elsewhere and checked later.",
	"CloseMonth":       "Closes a month of the books, or agrees to its closing.",
	"GetCaller":        "Your identity, and the calls that you may make.",
	"ExplainGpu":       "The reason for a device's use, and the prices that would change it.",
	"ExplainJob":       "The reason why a job waits or runs, and the change that would start it.",
	"ExplainTarget":    "Whether a target is met, with its cost and obstacles.",
	"ListGpus":         "Every device, ASICs included, with its use, draw and income.",
	"DropIncident":     "Removes the owner of an incident.",
	"ListJobs":         "Jobs, by id, phase, tenant, person or a part of the name, in pages.",
	"SubmitJob":        "Submits a job.",
	"GetFleet":         "Counts of devices by place and use, with their draw and income. The fleet's picture is drawn from these.",
	"GetFleetPast":     "Past uses of a place's devices, in steps of equal length. For a few racks, each device is listed.",
	"GetJob":           "One job, with its attempts.",
	"CancelJob":        "Cancels a job. A running job gets SIGTERM and its grace period.",
	"JobLogs":          "A job's output, as one JSON object a line. The last line has `end`; if the stream ends without it, resume from an offset.",
	"ReleaseJob":       "Lets a held job start.",
	"VerifyLedger":     "Recomputes the accounts from the history and compares them.",
	"GetMoney":         "The fleet's income and costs in each hour.",
	"ListPayments":     "Pool credits and wallet receipts with their value, next to the mined amounts.",
	"ListNodes":        "The nodes, with their devices counted.",
	"ListPolicies":     "The documents of policy.",
	"ApplyPolicy":      "Stores documents of policy.",
	"PlanPolicy":       "A preview of policy documents: the moves and costs that they would cause.",
	"GetPower":         "Present and past draw of every place, against its cap.",
	"JudgeProposal":    "Puts a change that waits for another person in force, or drops it.",
	"ListSecrets":      "The names of secrets that jobs may use.",
	"DeleteSecret":     "Deletes a secret.",
	"GetStatus":        "The cluster in one answer: servers, plan, devices, power, money, targets.",
	"GetTargetHistory": "A target's goal and result, day by day.",
	"GetTimeline":      "Every device's use, interval by interval.",
	"ListTokens":       "The tokens that are good, without their texts.",
	"ListMonths":       "The months of the books, with the people who closed them.",
}

// parameters say what a parameter means where its comment in operator.proto does not. A
// name means the same in all calls.
var parameters = map[string]string{
	"actor": "only this person's changes", "from": "first day, such as 2026-10-01", "to": "last day", "id": "id, or a name that only one has",
	"name": "of the document", "node": "only of this node", "site": "only of this site", "kind": "only of this kind", "phases": "only in these phases",
	"tenants": "only of these tenants", "dry_run": "check it, and change nothing", "request_id": "a repeat within a day does nothing again; other content under the same id is refused with 409",
	"follow": "follow the log until the job has ended", "offset": "of the first byte that is wanted", "hours": "of the past", "coin": "only of this coin",
	"document": "YAML or JSON as it is, or as one JSON string", "file": "the document's name in errors", "delete": "documents to delete, as Kind/name",
	"comment": "kept with the change", "body": "what is asked for",
}

// describeCall puts a call's comment into the words of who reads the document, and says
// of figures that they are sent as numbers.
func describeCall(c object) {
	id, _ := c["operationId"].(string)
	_, method, _ := strings.Cut(id, "_") // behind its service
	text, _ := c["summary"].(string)
	if rest, ok := strings.CutPrefix(text, method+" "); ok {
		first, size := utf8.DecodeRuneInString(rest)
		text = string(unicode.ToUpper(first)) + rest[size:]
	}
	if known := summaries[method]; known != "" {
		text = known
	}
	if text != "" {
		c["summary"] = strings.ReplaceAll(text, "\n", " ")
	}
	list, _ := c["parameters"].([]any)
	for _, p := range list {
		if p, ok := p.(object); ok {
			if name, _ := p["name"].(string); p["description"] == nil && parameters[name] != "" {
				p["description"] = parameters[name]
			}
		}
	}
	asSent(c)
}

// asSent corrects what the generator takes for granted: our 64-bit integers are numbers,
// as in everything but protojson.
func asSent(v any) {
	switch v := v.(type) {
	case object:
		if format, _ := v["format"].(string); v["type"] == "string" && strings.HasSuffix(format, "int64") {
			v["type"] = "integer"
		}
		for _, inner := range v {
			asSent(inner)
		}
	case []any:
		for _, inner := range v {
			asSent(inner)
		}
	}
}

// beside is a path that is no call of gRPC.
type beside struct {
	id, summary, kind string
	open              bool   // no token is needed
	answer            object // nil: text
	parameters        []object
	post              bool
	codes             map[string]string // further answers, by status
}

func query(name, text string) object {
	return object{"name": name, "in": "query", "type": "string", "description": text}
}

// costs are the parameters of OpenCost's API.
var costs = []object{
	query("window", "today, yesterday, week, month, lastweek, lastmonth, 7d or 24h, or two instants with a comma between them"),
	query("aggregate", "cluster, namespace, controller, pod, container, label:user or label:model, with commas between several"),
	query("step", "length of each part, such as 1d"), query("resolution", "is taken and changes nothing"), query("accumulate", "true: all parts as one"),
	query("includeIdle", "true: with the cost of unused devices"), query("shareIdle", "true: that cost among the others"), query("idleByNode", "is taken and changes nothing"),
	formatQuery,
}

var health = map[string]string{"503": "It is not; the text says why."}

// besides are all of them.
var besides = map[string]beside{
	"/api/v1/events": {id: "Events", summary: "Server-sent events: one at once and one after each change, at most four a second. Each lists the jobs, devices and documents that changed; its id is the log index. An event named `end` carries the error that ends the stream.",
		kind: "text/event-stream", answer: object{"$ref": "#/definitions/v1WatchResponse"},
		parameters: []object{{"name": "Last-Event-ID", "in": "header", "type": "string", "description": "accepted and ignored: every connection begins with resync"},
			{"name": "brief", "in": "query", "type": "boolean", "description": "true: each event has resync in place of the lists"}}},
	"/api/v1/cluster/snapshot": {id: "Snapshot", summary: "A backup of the cluster, as the file that sluice cluster snapshot save writes.", kind: "application/octet-stream", answer: object{"type": "file"},
		parameters: []object{{"name": "history", "in": "query", "type": "boolean", "description": "include the whole history"}}},
	"/api/openapi.json":   {id: "Describe", summary: "This description, as OpenAPI 3.", kind: "application/json", answer: object{"type": "object"}, open: true},
	"/api/swagger.json":   {id: "DescribeSwagger", summary: "This description, as Swagger 2.", kind: "application/json", answer: object{"type": "object"}, open: true},
	"/metrics":            {id: "Metrics", summary: "Metrics of the fleet and of this server, for Prometheus.", kind: "text/plain"},
	"/metrics/devices":    {id: "DeviceMetrics", summary: "Metrics of each device and node, for Prometheus.", kind: "text/plain"},
	"/healthz":            {id: "Healthy", summary: "Whether this server works; where it does not, a restart helps.", kind: "text/plain", open: true, codes: health},
	"/readyz":             {id: "Ready", summary: "Whether this server can answer requests now.", kind: "text/plain", open: true, codes: health},
	"/allocation":         {id: "Allocation", summary: "The cost of jobs, in the form of OpenCost's API: tenants are its namespaces, jobs its controllers, sites its clusters.", kind: "application/json", answer: object{"type": "object"}, parameters: costs},
	"/allocation/compute": {id: "ComputeAllocation", summary: "The same as /allocation.", kind: "application/json", answer: object{"type": "object"}, parameters: costs},
	"/api/login": {id: "Provider", summary: "Whether people can log in at a provider.", kind: "application/json", open: true,
		answer: object{"type": "object", "required": []string{"provider"}, "properties": object{"provider": object{"type": "boolean"}}}},
	"/login": {id: "Login", summary: "Sends a browser to the login provider.", kind: "text/html", open: true, codes: map[string]string{"302": "To the provider."},
		parameters: []object{query("to", "path of the page to come back to")}},
	callbackPath: {id: "LoggedIn", summary: "Where the login provider sends the browser back to.", kind: "text/html", open: true, codes: map[string]string{"303": "To the page."},
		parameters: []object{query("code", "from the provider"), query("state", "from the provider")}},
	"/session": {id: "Session", summary: "Keeps the token of the call in a cookie of the browser, for 12 hours at most.", kind: "text/plain", post: true, codes: map[string]string{"204": "It is kept."}},
	"/logout":  {id: "Logout", summary: "Ends the login of a browser.", kind: "text/plain", open: true, post: true, codes: map[string]string{"204": "It has ended."}},
}

func (b beside) describe(failed object) object {
	answer := b.answer
	if answer == nil {
		answer = object{"type": "string"}
	}
	answers := object{"200": object{"description": "A successful response.", "schema": answer}}
	if !b.open {
		answers["default"] = failed
	}
	for code, text := range b.codes {
		if code < "400" { // in place of an answer
			delete(answers, "200")
			answers[code] = object{"description": text}
			continue
		}
		answers[code] = object{"description": text, "schema": object{"type": "string"}}
	}
	call := object{"operationId": b.id, "summary": b.summary, "produces": []string{b.kind}, "tags": []string{"Operator"}, "responses": answers}
	if slices.ContainsFunc(b.parameters, func(p object) bool { return p["name"] == formatParameter }) {
		call["produces"] = []string{b.kind, "text/csv"}
	}
	if len(b.parameters) > 0 {
		call["parameters"] = b.parameters
	}
	if b.open {
		call["security"] = []object{}
	}
	if b.post {
		return object{"post": call}
	}
	return object{"get": call}
}
