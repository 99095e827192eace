// Package openei converts rates of the OpenEI utility rate database to Tariff documents.
//
// The conversion removes each key that it understands, and reports those that remain.
// A key that the database adds later therefore cannot be lost silently.
package openei

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Rate is one rate of a file. Label is its id in the database. Start and End are dates, or empty.
type Rate struct {
	Label, Utility, Name string
	Start, End           string

	fields object
	beside object // These are the keys beside urdb_response, with which REopt adds to a rate.
}

const (
	downloadHint = "download the rate from OpenEI with format=json and detail=full"
	maxNesting   = 8
)

// wrappers are the keys under which the API and REopt keep rates.
var wrappers = []string{"items", "urdbresponse", "electrictariff", "site", "scenario", "inputs"}

// Read lists the rates in one or several JSON values. It returns at least one rate, or an error.
func Read(data []byte) ([]Rate, error) {
	var rates []Rate
	decoder := json.NewDecoder(bytes.NewReader(data))
	for {
		var raw json.RawMessage
		err := decoder.Decode(&raw)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			end := len(data)
			if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
				end = min(end, int(syntax.Offset))
			}
			line := 1 + bytes.Count(data[:end], []byte("\n"))
			return nil, workload.Errorf(workload.Invalid, "line %d: is not JSON: %w", line, err).Hint(downloadHint)
		}
		rates = append(rates, findRates(raw, nil, 0)...)
	}
	if len(rates) > 0 {
		return rates, nil
	}
	if refusal := parseObject(value{raw: data}).take("error"); !refusal.isEmpty() {
		return nil, workload.Errorf(workload.Invalid, "contains an error instead of a rate: %s", refusal.excerpt()).Hint(downloadHint)
	}
	return nil, workload.Errorf(workload.Invalid, "contains no rate").Hint(downloadHint)
}

func findRates(raw json.RawMessage, beside object, depth int) (rates []Rate) {
	if depth > maxNesting {
		return nil
	}
	decoder := json.NewDecoder(bytes.NewReader(raw))
	first, _ := decoder.Token()
	if quoted, ok := first.(string); ok && json.Valid([]byte(quoted)) { // Some programs save the API's answer as one JSON string.
		return findRates([]byte(quoted), beside, depth+1)
	}
	if first == json.Delim('[') {
		var item json.RawMessage
		for decoder.More() && decoder.Decode(&item) == nil {
			rates = append(rates, findRates(item, beside, depth+1)...)
		}
		return rates
	}
	fields := parseObject(value{raw: raw})
	for _, key := range wrappers {
		rest := maps.Clone(fields)
		inner := rest.take(key)
		if inner.raw == nil {
			continue
		}
		if key != "urdbresponse" {
			rest = beside
		}
		rates = append(rates, findRates(inner.raw, rest, depth+1)...)
	}
	marks := []string{"label", "utility", "energyratestructure", "demandratestructure", "flatdemandstructure"}
	if len(rates) > 0 || !slices.ContainsFunc(marks, func(key string) bool { return fields[key].raw != nil }) {
		return rates
	}
	return []Rate{{
		Label:   fields.take("label").text(),
		Utility: fields.take("utility").text(),
		Name:    fields.take("name").text(),
		Start:   fields.take("startdate").date(),
		End:     fields.take("enddate").date(),
		fields:  fields,
		beside:  beside,
	}}
}
