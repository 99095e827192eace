package parse

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload/pattern"
)

// readGeneric reads a reply of an unknown format. It uses only values whose key ("hashrate_ghs") or text ("521
// MH/s") gives their meaning and unit. If no other reply was recognised, this one must name a hashrate, a pool
// or a known maker. Otherwise it only supplies the values that are still missing.
func (b *reportBuilder) readGeneric(v lenient.Value) {
	part := &reportBuilder{}
	part.readGenericObject("", v, 0)
	identifying := len(part.rates) > 0 || len(part.Pools) > 0 || part.Family != "" || part.supplyConsistent
	if !b.recognized && !identifying {
		return
	}
	if !b.recognized {
		b.warn("reply", "", "of no kind we know: read by the words of its keys alone")
	}
	b.suggestFamily(part.Family)
	if len(part.rates) > 0 {
		b.suggestFamily(Other)
	}
	b.recognized = true
	b.fillMissingFrom(part)
}

// fillMissingFrom copies from part the values that b does not have yet.
func (b *reportBuilder) fillMissingFrom(part *reportBuilder) {
	if len(b.rates) == 0 {
		b.rates = part.rates
	}
	if b.Nominal == nil {
		b.Nominal = part.Nominal
	}
	if len(b.Pools) == 0 {
		b.Pools = part.Pools
	}
	if len(b.Fans) == 0 {
		b.Fans = part.Fans
	}
	if len(b.Boards) == 0 {
		b.Boards = part.Boards
	}
	if len(b.Temperatures) == 0 {
		b.Temperatures = part.Temperatures
	}
	if len(b.powers) == 0 {
		b.powers = part.powers
	}
	if b.Elapsed == nil {
		b.Elapsed = part.Elapsed
	}
	if b.State == StateUnknown {
		b.State = part.State
	}
	for _, t := range []struct {
		to   *string
		text string
	}{{&b.Make, part.Make}, {&b.Model, part.Model}, {&b.Version, part.Version}, {&b.Serial, part.Serial}, {&b.MAC, part.MAC}, {&b.Hostname, part.Hostname}, {&b.Mode, part.Mode}} {
		setIfEmpty(t.to, t.text)
	}
	for _, w := range part.Warnings {
		b.warn(w.Field, w.Value, "%s", w.Reason)
	}
}

// hasUnitObjects reports whether a reply pairs values with units, as in {"hashrate": {"unit": "TH/s",
// "value": 135.4}}.
func hasUnitObjects(v lenient.Value, depth int) bool {
	if v.Has("value") && v.Get("unit").Kind == lenient.String {
		return true
	}
	if depth > 3 {
		return false
	}
	for _, m := range v.Members {
		if hasUnitObjects(m.Value, depth+1) {
			return true
		}
	}
	return len(v.Items) > 0 && hasUnitObjects(v.Items[0], depth+1)
}

var keyNormalizer = strings.NewReplacer(" ", "_", "-", "_", "H/s", "HS", "H/S", "HS", "h/s", "hs")

// normalizeKey gives "hashRate", "Hash Rate" and "hash-rate" the same spelling.
func normalizeKey(key string) string {
	return strings.ReplaceAll(snakeKey(keyNormalizer.Replace(key)), "hash_rate", "hashrate")
}

// readGenericObject reads an object of an unknown format recursively, guessing each value's meaning from its key.
func (b *reportBuilder) readGenericObject(parentKey string, v lenient.Value, depth int) {
	if depth > 6 {
		return
	}
	b.readGenericSupply(v)
	for _, m := range v.Members {
		switch key := normalizeKey(m.Key); m.Value.Kind {
		case lenient.Object:
			if figure := m.Value.Get("value"); figure.Str() != "" && m.Value.Has("unit") {
				b.readGenericValue(parentKey+"_"+key, key, m.Value.Get("unit").Str(), figure)
				continue
			}
			b.readGenericObject(key, m.Value, depth+1)
		case lenient.Array:
			b.readGenericList(key, m.Value.Items[:min(len(m.Value.Items), maxListItems)], depth+1)
		default:
			b.readGenericValue(parentKey+"_"+key, key, v.Get("unit").Str(), m.Value)
		}
	}
}

// readGenericSupply reads the power of a supply whose values have no units, if its volts, amperes and
// watts agree.
func (b *reportBuilder) readGenericSupply(v lenient.Value) {
	volts, okV := v.Get("Voltage").Milli()
	amperes, okA := v.Get("Current").Milli()
	watts, okW := v.Get("Power").Milli()
	if !okV || !okA || !okW || volts <= 0 || amperes <= 0 || volts > 1_000_000 || amperes > 1_000_000 {
		return
	}
	if product := volts * amperes / 1000; watts*10 > product*9 && watts*10 < product*13 { // The input power is somewhat higher than the output.
		b.addPower("Power", v.Get("Power"), false)
		b.supplyConsistent = true
	}
}

var (
	// rateUnitInKey is the unit of a rate at the end of its key.
	rateUnitInKey = pattern.New(`_([kmgtp]?h)(s|_s|_per_second)?$`)
	// targetKey matches the keys of targets and limits.
	targetKey = pattern.New(`(^|_)(ideal|nominal|expected|stock|rated|factory|target|limit|max|min|critical|threshold|shutdown)(_|$)`)
	// ratioKey matches the keys of ratios and of other values that are no measurements of the miner.
	ratioKey       = pattern.New(`percent|efficiency|ratio|error|network|pool|difficulty|jth`)
	averageKey     = pattern.New(`(^|_)(average|avg|mean)(_|$)`)
	temperatureKey = pattern.New(`(^|_)temp(s|eratures?)?(_|\d|$)`)
	indexKey       = pattern.New(`(^|_)(id|index|slot|no|count|num)$`)
)

// readGenericValue reads one value of an unknown reply as a hashrate, power, fan speed, temperature, uptime or
// text, as its key and unit suggest. keyPath is the key with that of the enclosing object before it.
func (b *reportBuilder) readGenericValue(keyPath, key, unit string, v lenient.Value) {
	figure, valueUnit := splitUnit(v.Peek())
	_, numeric := lenient.Milli(figure)
	if valueUnit == "" && !strings.HasSuffix(strings.ToUpper(unit), "H/S") { // A rate's key may name its own unit.
		valueUnit = unit
	}
	switch {
	case !numeric:
		b.readGenericText(key, v)
	case indexKey.MatchString(key):
	case ratioKey.MatchString(keyPath) || valueUnit == "%":
	case strings.HasSuffix(strings.ToUpper(valueUnit), "H/S") || strings.Contains(keyPath, "hashrate"):
		if found := rateUnitInKey.FindStringSubmatch(key); found != nil {
			unit = found[1]
		}
		unit = cmp.Or(valueUnit, unit)
		if _, ok := parseRate(figure, unit); !ok || unit == "" {
			return
		}
		v.Take()
		if targetKey.MatchString(keyPath) {
			b.Nominal = &Rate{Source: key, Text: figure, Unit: normalizeUnit(unit)}
			return
		}
		window := int64(windowNow)
		if averageKey.MatchString(keyPath) {
			window = windowSinceStart
		}
		b.addRate(0, window, normalizeUnit(unit)+"/s", key, textValue(figure))
	case strings.Contains(keyPath, "watt") || strings.EqualFold(valueUnit, "W") || strings.EqualFold(valueUnit, "kW"):
		if !targetKey.MatchString(keyPath) {
			b.addPower(key, v, true)
		}
	case strings.Contains(keyPath, "rpm") || strings.EqualFold(valueUnit, "rpm"):
		b.addFan(keyPath, key, v, lenient.Value{})
	case temperatureKey.MatchString(keyPath) && !targetKey.MatchString(keyPath):
		b.addTemperature(sensorLocation(keyPath), nil, key, v)
	case strings.Contains(key, "uptime") || key == "elapsed":
		// The lowest uptime is that of the mining software.
		if n, ok := v.Int(); ok && (b.Elapsed == nil || n < *b.Elapsed) {
			b.setElapsed(key, v)
		}
	}
}

// sensorLocation infers a temperature sensor's location from its key.
func sensorLocation(key string) string {
	for _, p := range []struct{ word, place string }{{"asic", "chip"}, {"chip", "chip"}, {"inlet", "inlet"}, {"outlet", "outlet"}, {"ambient", "ambient"}, {"env", "ambient"}, {"psu", "supply"}, {"supply", "supply"}} {
		if strings.Contains(key, p.word) {
			return p.place
		}
	}
	return "board"
}

func (b *reportBuilder) readGenericText(key string, v lenient.Value) {
	text := v.Peek()
	switch key {
	case "brand", "maker", "manufacturer":
		b.suggestFamily(DetectFamily(text))
		setIfEmpty(&b.Make, text)
	case "model", "miner", "miner_type", "miner_model", "device_model", "product_name", "type":
		b.suggestFamily(DetectFamily(text))
		setIfEmpty(&b.Model, text)
	case "hostname", "host_name":
		setIfEmpty(&b.Hostname, text)
	case "mac", "macaddr", "mac_address", "ethaddr":
		b.setMAC(key, text)
	case "serial", "serial_no", "serial_number":
		b.setSerial(text)
	case "firmware", "firmware_version", "fw_version", "version", "miner_version":
		setIfEmpty(&b.Version, text)
	case "mode":
		setIfEmpty(&b.Mode, text)
	case "sleep":
		if strings.EqualFold(text, "on") {
			b.State = StateAsleep
		}
	case "status", "state", "mining_status":
		if low := strings.ToLower(text); low == "mining" || low == "hashing" {
			b.State = StateMining
		} else if strings.HasPrefix(low, "sleep") {
			b.State = StateAsleep
		}
	default:
		return
	}
	v.Take()
}

// readGenericList reads a list of pools, boards or fans in an unknown reply, and sums the hashrates if each item
// has one. A list with one item describes the whole miner.
func (b *reportBuilder) readGenericList(key string, items []lenient.Value, depth int) {
	if len(items) == 1 {
		b.readGenericObject(key, items[0], depth)
		return
	}
	if key == "pools" || slices.ContainsFunc(items, func(v lenient.Value) bool { return v.Has("url") }) {
		b.readPools(items)
		return
	}
	total, reported := int64(0), 0
	for i, item := range items {
		if item.Kind != lenient.Object {
			if temperatureKey.MatchString(key) {
				b.addTemperature(sensorLocation(key), nil, key, items...)
			}
			return
		}
		for _, name := range []string{"id", "index", "slot"} {
			if n, ok := item.Get(name).Int(); ok && n >= 0 && n < 100 {
				i = int(n)
				break
			}
		}
		part := &reportBuilder{}
		part.readGenericObject(key, item, depth)
		for _, t := range part.Temperatures {
			t.Board = new(i)
			b.Temperatures = append(b.Temperatures, t)
		}
		for _, f := range part.Fans {
			b.addFan(strconv.Itoa(i), key, textValue(strconv.FormatInt(f.RPM, 10)), lenient.Value{})
		}
		if len(part.rates) > 0 {
			if milli, ok := parseRate(part.rates[0].text, part.rates[0].unit); ok && milli >= 0 && milli <= maxRate {
				b.findOrAddBoard(i).Rate = milli / 1000
				total, reported = total+milli/1000, reported+1
			}
		}
	}
	if reported > 0 && reported == len(items) {
		b.addRate(1, windowNow, "H/s", key+" together", textValue(strconv.FormatInt(total, 10)))
	}
}
