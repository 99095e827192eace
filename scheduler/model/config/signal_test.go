package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestSignalsThatAreRefused(t *testing.T) {
	const meter = `meter: {broker: "mqtt://b.example", topic: t, unit: W, measures: solar}`
	with := func(keys string) string { return strings.Replace(meter, "unit:", keys+", unit:", 1) }
	for body, want := range map[string]string{
		``: "exactly one of openadr and meter",
		`openadr: {url: "http://vtn.example", program: p}`:                          "needs https://",
		`openadr: {url: "https://u:p@vtn.example", program: p}`:                     "has a user or a query",
		`user: u, openadr: {url: "https://vtn.example", program: p}`:                "is missing: the VTN gives tokens",
		`openadr: {url: "https://vtn.example", program: p, levels: [4W,3W,2W,1W]}`:  "has 4 bounds",
		`openadr: {url: "https://vtn.example", program: p, scopes: [read_targets]}`: "are those of its token",
		`certificate: c, openadr: {url: "http://localhost", program: p}`:            "needs an openadr.url with https://",
		with(`prometheus: "http://p.example", query: q`):                            "exactly one of broker and prometheus",
		with(`query: q`):                                     "goes with prometheus",
		with(`hall: cellar`):                                 `no hall named "cellar"`,
		with(`transformer: t9`):                              `no transformer named "t9"`,
		with(`hall: a, transformer: t9`):                     "cannot go with hall",
		with(`otherPeak: 5kW`):                               "sees no other load",
		with(`phases: [{path: $.a}, {topic: t, path: $.a}]`): "would count twice",
		with(`phases: [{topic: "l/+"}]`):                     "has a wildcard",
		with(`delay: 10m`):                                   "is more than",
		strings.Replace(meter, "topic: t, ", "", 1):          "meter.topic",
		`meter: {prometheus: "http://p.example", unit: W, measures: import}`:               "meter.query",
		`meter: {prometheus: "http://u:p@p.example", query: q, unit: W, measures: import}`: "has a user or a query",
		strings.Replace(meter, "mqtt://", "tcp://", 1):                                     "is not of the form mqtts://",
		strings.Replace(meter, "mqtt://", "mqtt://u:p@", 1):                                "a password belongs into secret",
		strings.Replace(meter, "topic: t", `topic: "a/#"`, 1):                              "has a wildcard",
		meter + "}\n---\n{kind: Signal, name: other, site: north, " + meter:                "has the meter of Signal other already",
		meter + "}\n---\n{kind: Signal, name: other, site: south, " + meter + "   ":        "south",
	} {
		docs, err := Parse("test", []byte("{kind: Site, name: north, zone: UTC, power: {cap: 1MW}}\n---\n{kind: Signal, name: s, site: north, "+body+"}"))
		if got := fmt.Sprint(err, Validate(NewSet(docs...))); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %q", body, got, want)
		}
	}
}
