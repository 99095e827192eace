package openadr

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// Event holds the fields of an OpenADR event that Sluice reads. Fields that no limit depends on take any
// type, so that a mistake in them costs no limit.
type Event struct {
	ID          string           `json:"id"`
	Name        string           `json:"eventName"`
	Program     string           `json:"programID"`
	Created     any              `json:"createdDateTime"`
	Modified    any              `json:"modificationDateTime"`
	Priority    *int64           `json:"priority"`
	Targets     targets          `json:"targets"`
	Duration    string           `json:"duration"`
	Descriptors []descriptor     `json:"payloadDescriptors"`
	Requests    requests         `json:"reportDescriptors"`
	Period      period           `json:"intervalPeriod"`
	Intervals   []listedInterval `json:"intervals"`

	malformed error
	inherited bool // Descriptors ends with those of the program.
}

type listedInterval struct {
	ID       any      `json:"id"`
	Period   period   `json:"intervalPeriod"`
	Payloads []values `json:"payloads"`
}

// UnmarshalJSON keeps an event of another shape from hiding the others.
func (e *Event) UnmarshalJSON(data []byte) error {
	type plain Event
	e.malformed = json.Unmarshal(data, (*plain)(e))
	for _, in := range e.Intervals {
		for i := range in.Payloads {
			in.Payloads[i].Type = normalize(in.Payloads[i].Type)
		}
	}
	return nil
}

// normalize prepares types, units and targets for comparison, so that no event is missed for its spelling.
func normalize(text string) string { return strings.ToUpper(strings.TrimSpace(text)) }

type descriptor struct {
	Type  string `json:"payloadType"`
	Units string `json:"units"`
}

type period struct {
	Start    string `json:"start"`
	Duration string `json:"duration"`
}

type values struct {
	Type   string `json:"type"`
	Values []any  `json:"values"`
}

// ModifiedAt returns when the VTN last changed the event, or 0 if it does not say.
func (e *Event) ModifiedAt() workload.Instant { return instantOrZero(e.Modified) }

// hasPayload reports whether any interval has a payload of one of the types.
func (e *Event) hasPayload(types ...string) bool {
	return slices.ContainsFunc(e.Intervals, func(in listedInterval) bool {
		return slices.ContainsFunc(in.Payloads, func(p values) bool { return slices.Contains(types, p.Type) })
	})
}

func (e *Event) units(payloadType string) string {
	for _, d := range e.Descriptors {
		if normalize(d.Type) == payloadType && d.Units != "" {
			return d.Units
		}
	}
	return ""
}

func (e *Event) lacksUnits() bool {
	return slices.ContainsFunc(powerTypes, func(t string) bool { return e.hasPayload(t) && e.units(t) == "" })
}

// concerns reports whether the event is for a site with these names.
func (e *Event) concerns(conf *config.OpenADR) bool {
	return (e.Program == "" || e.Program == conf.Program) && e.Targets.include(conf.Targets)
}

// targets are names in version 3.1, and types with names in 3.0.
type targets []json.RawMessage

// include reports whether the targets cover a site with these names.
func (t targets) include(names []string) bool {
	return len(t) == 0 || len(names) == 0 || t.match(names) != ""
}

// match returns the first target that is one of the names, as the VTN spells it.
func (t targets) match(names []string) string {
	for _, target := range t {
		var typed values
		if json.Unmarshal(target, &typed) != nil {
			var name any
			_ = json.Unmarshal(target, &name) // The event's decoder has checked the syntax.
			typed.Values = []any{name}
		}
		for _, value := range typed.Values {
			name := fmt.Sprint(value)
			if n, is := value.(float64); is {
				name = strconv.FormatFloat(n, 'f', -1, 64)
			}
			if listed(names, name) {
				return name
			}
		}
	}
	return ""
}

// listed reports whether a list has a word, in any spelling.
func listed(list []string, word string) bool {
	return slices.ContainsFunc(list, func(w string) bool { return normalize(w) == normalize(word) })
}
