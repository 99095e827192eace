package rest

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// unit is what a figure of an answer counts. It follows from the field's name, so that CSV and
// the description cover a new field that is named like the others. A figure of no known unit
// keeps its name and its value.
type unit struct {
	kind unitKind
	head string // of its column; CUR stands for the currency
	per  string // of money: "hour", "kwh", "kw" or nothing
	// signed: -1 is an amount here, and not the mark of a figure that nobody knows.
	signed bool
}

type unitKind int

const (
	asNamed unitKind = iota
	inMoney
	inInstants
)

var (
	// moneyWords end the names of amounts that do not say micro.
	moneyWords = []string{"revenue", "energy", "net", "cost", "charges", "amount", "spent", "committed", "gross", "risk", "price", "value", "lost", "bid"}
	moneyNames = []string{"all_mining", "all_parked", "vs_now"}
	// hourlyMessages hold rates under the names of amounts.
	hourlyMessages = []protoreflect.Name{"MoneyPerHour", "Breakdown", "Alternative", "FleetRow", "FleetStretch", "JobExplanation"}
	// instantWords end the names of instants, before _ms. Other milliseconds are durations.
	instantWords = []string{"at", "from", "to", "until", "since", "submitted", "started", "ended", "start", "end", "created", "expires", "set", "seen",
		"before", "deadline", "market", "wall", "taken", "next", "again", "newest", "begins"}
	unnamedUnits = map[string]string{"hashrate": "_millihashes_per_s", "memory": "_bytes", "free": "_bytes", "size": "_bytes"}
)

func unitOf(f protoreflect.FieldDescriptor) unit {
	name := string(f.Name())
	if f.Kind() != protoreflect.Int64Kind {
		return unit{head: name, signed: true}
	}
	words := strings.Split(name, "_")
	last, message := words[len(words)-1], f.ContainingMessage()
	if at := slices.Index(words, "micro"); at >= 0 {
		words[at] = "CUR"
		_, per, _ := strings.Cut(name, "micro_per_")
		return unit{kind: inMoney, head: strings.Join(words, "_"), per: per}
	}
	ownUnit := last == "value" && (message.Fields().ByName("unit") != nil || message.Fields().ByName("scale") != nil)
	switch {
	case ownUnit:
		return unit{head: name, signed: true}
	case slices.Contains(moneyWords, last) || slices.Contains(moneyNames, name):
		if slices.Contains(hourlyMessages, message.Name()) {
			return unit{kind: inMoney, head: name + "_CUR_per_hour", per: "hour", signed: last != "bid"}
		}
		return unit{kind: inMoney, head: name + "_CUR", signed: true}
	case last == "ms" && len(words) > 1 && slices.Contains(instantWords, words[len(words)-2]):
		return unit{kind: inInstants, head: strings.TrimSuffix(name, "ms") + "utc"}
	}
	return unit{head: name + unnamedUnits[last]}
}

// sentence says the unit in the description; empty where the name says all.
func (u unit) sentence() string {
	switch {
	case u.kind == inInstants:
		return "Milliseconds since 1970."
	case u.kind != inMoney:
		return ""
	case u.per == "":
		return "Millionths of the currency."
	}
	return "Millionths of the currency per " + strings.NewReplacer("kwh", "kWh", "kw", "kW", "_", " ").Replace(u.per) + "."
}
