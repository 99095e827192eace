package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestSignalsThatAreRefused(t *testing.T) {
	const meter = `meter: {broker: "mqtt://b.example", topic: t, unit: W, measures: solar}`
	for body, want := range map[string]string{
		``: "exactly one of openadr and meter",
		`openadr: {url: "http://vtn.example", program: p}`:                          "needs https://",
		`openadr: {url: "https://u:p@vtn.example", program: p}`:                     "has a user or a query",
		`user: u, openadr: {url: "https://vtn.example", program: p}`:                "is missing: the VTN gives tokens",
		`openadr: {url: "https://vtn.example", program: p, levels: [4W,3W,2W,1W]}`:  "has 4 bounds",
		`openadr: {url: "https://vtn.example", program: p, scopes: [read_targets]}`: "are those of its token",
		`certificate: c, openadr: {url: "http://localhost", program: p}`:            "needs an openadr.url with https://",
		strings.Replace(meter, "mqtt://", "tcp://", 1):                              "is not of the form mqtts://",
		strings.Replace(meter, "mqtt://", "mqtt://u:p@", 1):                         "a password belongs into secret",
		strings.Replace(meter, "topic: t", `topic: "a/#"`, 1):                       "has a wildcard",
		meter + "}\n---\n{kind: Signal, name: other, site: north, " + meter:         "has the meter of Signal other already",
		meter + "}\n---\n{kind: Signal, name: other, site: south, " + meter + "   ": "south",
	} {
		docs, err := Parse("test", []byte("{kind: Site, name: north, zone: UTC, power: {cap: 1MW}}\n---\n{kind: Signal, name: s, site: north, "+body+"}"))
		if got := fmt.Sprint(err, Validate(NewSet(docs...))); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %q", body, got, want)
		}
	}
}
