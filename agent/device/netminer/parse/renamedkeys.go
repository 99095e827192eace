package parse

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload/pattern"
)

var (
	// settingKey matches the keys of settings, such as a temperature threshold.
	settingKey = pattern.New(`(^|_)(mode|ctrl|control|enabled?|type|count|num|offset|diff|delta|warn(ing)?|alarm|alert|hot|danger(ous)?|over(heat)?|protect(ion)?|set(ting|point)?|start|stop|range|status|` +
		`interval|time|step|point|cutoff|trip|desired|optimal|fans?|speed|coefficient|comp(ensation)?|calibration|unit|level|high|low|resume|restart|recover(y)?|boot|last|previous|record|history)(_|\d|$)`)
	// powerKey matches the keys of power values that have no unit.
	powerKey = pattern.New(`(^|_)(watts?|wattage)(_|$)|^((input|total|real|current|actual|miner|wall|ac|system)_)?power(_(consumption|input|usage|draw|in|total|now|rt|realtime))?$|^consumption$`)
)

// describesRunningMiner reports whether an object describes a running miner. Presets and settings have
// rates and watts too, but are no measurements.
func describesRunningMiner(v lenient.Value) bool {
	return slices.ContainsFunc([]string{"Elapsed", "uptimeSeconds", "Uptime", "miner_status", "Accepted"}, v.Has)
}

// readRenamedKeys looks for temperatures, rates and power under unknown keys, since new releases
// rename them. It uses such a value only if no known key provides it, and adds a warning.
func (b *reportBuilder) readRenamedKeys() {
	locations := map[string]bool{}
	for _, t := range b.Temperatures {
		locations[t.Location] = true
	}
	type sensor struct{ place, name string }
	readings := map[sensor][]lenient.Value{}
	var order []sensor
	hasRates, hasPower := len(b.rates) > 0, len(b.powers) > 0
	warnGuessed := func(key string, v lenient.Value) {
		b.warn(key, v.Str(), "under an unknown name: interpreted by the words of that name")
	}
	for _, reply := range b.replies {
		reply.Unread(func(keys []string, v, in lenient.Value) {
			if len(keys) == 0 {
				return
			}
			name := keys[len(keys)-1]
			key := normalizeKey(name)
			words := normalizeKey(strings.Join(keys[max(0, len(keys)-2):], "_"))
			figure, unit := splitUnit(v.Peek())
			n, ok := lenient.Milli(figure)
			switch {
			case !ok || n <= 0 || targetKey.MatchString(words) || ratioKey.MatchString(words):
			case temperatureKey.MatchString(words):
				at := sensor{sensorLocation(words), name}
				if locations[at.place] || n < 10_000 || n > 1000*maxMilliC || settingKey.MatchString(key) {
					return
				}
				if readings[at] == nil {
					order = append(order, at)
				}
				readings[at] = append(readings[at], v)
			case settingKey.MatchString(key) || !describesRunningMiner(in):
			case !hasRates && looksLikeRate(key, figure, unit):
				b.addRate(0, windowRealTime, cmp.Or(unit, unitInKey(key)), name, textValue(figure))
				warnGuessed(name, v)
			case !hasPower && n >= 1000 && n <= maxMilliW && ((powerKey.MatchString(key) && unit == "") || strings.EqualFold(unit, "W") || strings.EqualFold(unit, "kW")):
				b.addPower(name, v, true)
				warnGuessed(name, v)
			}
		})
	}
	for _, at := range order {
		if b.addTemperature(at.place, nil, at.name, readings[at]...) {
			warnGuessed(at.name, readings[at][0])
		}
	}
}

// looksLikeRate reports whether a figure is a rate by its unit or the label in its name.
func looksLikeRate(key, figure, unit string) bool {
	if strings.HasSuffix(strings.ToUpper(unit), "H/S") {
		_, ok := parseRate(figure, unit)
		return ok
	}
	return unit == "" && unitInKey(key) != ""
}

// unitInKey returns the unit in a key such as "ghs_now" or "hashrate_ths".
func unitInKey(key string) string {
	words := strings.Split(key, "_")
	if i := slices.IndexFunc(words, func(w string) bool {
		return len(w) == 3 && strings.HasSuffix(w, "hs") && strings.ContainsAny(w[:1], "kmgtp")
	}); i >= 0 {
		return strings.ToUpper(words[i][:2])
	}
	return ""
}
