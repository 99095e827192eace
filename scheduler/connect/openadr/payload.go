package openadr

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

const (
	simple       = "SIMPLE" // Its value is a level.
	importLimit  = "IMPORT_CAPACITY_LIMIT"
	subscription = "IMPORT_CAPACITY_SUBSCRIPTION" // It is the import limit for times that have no other.
	// unbound stands for the watts of SIMPLE's level 0, which still outranks other levels.
	unbound = math.MaxInt64
)

var (
	// powerTypes give a maximum draw.
	powerTypes = []string{importLimit, subscription, "DISPATCH_SETPOINT"}
	// informingTypes ask nothing of a site. People must be told of every type that is not listed here.
	informingTypes = []string{"PRICE", "PRICE_ALTERNATE", "EXPORT_PRICE", "GHG",
		"IMPORT_CAPACITY_AVAILABLE", "IMPORT_CAPACITY_AVAILABLE_PRICE", "IMPORT_CAPACITY_AVAILABLE_FEE", "IMPORT_CAPACITY_RESERVATION_FEE",
		"EXPORT_CAPACITY_AVAILABLE", "EXPORT_CAPACITY_AVAILABLE_PRICE", "EXPORT_CAPACITY_AVAILABLE_FEE", "EXPORT_CAPACITY_RESERVATION_FEE"}
	// exportTypes bind a generator. They are the usual other half of an import limit.
	exportTypes = []string{"EXPORT_CAPACITY_LIMIT", "EXPORT_CAPACITY_SUBSCRIPTION"}

	wattsPerUnit = map[string]float64{"W": 1, "KW": 1e3, "MW": 1e6}
)

func isLimit(payloadType string) bool {
	return payloadType == simple || slices.Contains(powerTypes, payloadType)
}

// harmless returns a test for the payload types of the event that need neither an order nor an incident.
func (e *Event) harmless(conf *config.OpenADR) func(payloadType string) bool {
	envelope := e.hasPayload(importLimit, subscription)
	return func(t string) bool {
		return slices.Contains(informingTypes, t) || listed(conf.Ignore, t) || (envelope && slices.Contains(exportTypes, t))
	}
}

// watts converts one value of a payload for which isLimit holds.
func (e *Event) watts(payloadType string, value any, levels []int64) (watts int64, label string, err error) {
	n, is := value.(float64)
	label = payloadType + " " + strconv.FormatFloat(n, 'f', -1, 64)
	switch units := normalize(e.units(payloadType)); {
	case !is || n < 0 || n > 1e9:
		return 0, "", fmt.Errorf("%s has the value %.40q", payloadType, fmt.Sprint(value))
	case payloadType != simple && wattsPerUnit[units] == 0:
		return 0, "", fmt.Errorf("%s has the unit %.20q, not KW", payloadType, units)
	case payloadType != simple:
		return int64(math.Round(n * wattsPerUnit[units])), label + " " + units, nil
	case n != math.Trunc(n) || n > 3:
		return 0, "", fmt.Errorf("%s is none of the levels 0 to 3", label)
	case n == 0:
		return unbound, label, nil
	case len(levels) == 0:
		return 0, "", fmt.Errorf("it says %s, and openadr.levels names no power cap", label)
	}
	return levels[min(int(n), len(levels))-1], label, nil
}
