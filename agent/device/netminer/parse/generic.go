package parse

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload/pattern"
)

// readGeneric reads a reply of an unknown kind. It uses only values whose key ("hashrate_ghs") or text
// ("521 MH/s") gives their meaning and unit. Alone, such a reply counts as a miner's if it names a
// hashrate, a pool or a known maker. With known replies, it only fills their gaps.
func (b *builder) readGeneric(v lenient.Value) {
	part := &builder{}
	part.genericObject("", v, 0)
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
	b.merge(part)
}

// merge copies from part the values that b does not have yet.
func (b *builder) merge(part *builder) {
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

func (b *builder) genericObject(at string, v lenient.Value, depth int) {
	if depth > 6 {
		return
	}
	b.genericSupply(v)
	for _, m := range v.Members {
		switch key := normalizeKey(m.Key); m.Value.Kind {
		case lenient.Object:
			if figure := m.Value.Get("value"); figure.Str() != "" && m.Value.Has("unit") {
				b.genericValue(at+"_"+key, key, m.Value.Get("unit").Str(), figure)
				continue
			}
			b.genericObject(key, m.Value, depth+1)
		case lenient.Array:
			b.genericList(key, m.Value.Items[:min(len(m.Value.Items), maxListItems)], depth+1)
		default:
			b.genericValue(at+"_"+key, key, v.Get("unit").Str(), m.Value)
		}
	}
}

// genericSupply reads the power of a supply whose values have no units, if its volts, amperes and
// watts agree.
func (b *builder) genericSupply(v lenient.Value) {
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
	// keyUnit is the unit of a rate at the end of its key.
	keyUnit = pattern.New(`_([kmgtp]?h)(s|_s|_per_second)?$`)
	// targetKey matches the keys of targets and limits.
	targetKey = pattern.New(`(^|_)(ideal|nominal|expected|stock|rated|factory|target|limit|max|min|critical|threshold|shutdown)(_|$)`)
	// ratioKey matches the keys of ratios and of other values that are no measurements of the miner.
	ratioKey       = pattern.New(`percent|efficiency|ratio|error|network|pool|difficulty|jth`)
	averageKey     = pattern.New(`(^|_)(average|avg|mean)(_|$)`)
	temperatureKey = pattern.New(`(^|_)temp(s|eratures?)?(_|\d|$)`)
	indexKey       = pattern.New(`(^|_)(id|index|slot|no|count|num)$`)
)

// genericValue reads one number or text. words joins its key with that of the enclosing object.
func (b *builder) genericValue(words, key, unit string, v lenient.Value) {
	figure, own := splitUnit(v.Peek())
	_, numeric := lenient.Milli(figure)
	if own == "" && !strings.HasSuffix(strings.ToUpper(unit), "H/S") { // A rate's key may name its own unit.
		own = unit
	}
	switch {
	case !numeric:
		b.genericText(key, v)
	case indexKey.MatchString(key):
	case ratioKey.MatchString(words) || own == "%":
	case strings.HasSuffix(strings.ToUpper(own), "H/S") || strings.Contains(words, "hashrate"):
		if found := keyUnit.FindStringSubmatch(key); found != nil {
			unit = found[1]
		}
		unit = cmp.Or(own, unit)
		if _, ok := parseRate(figure, unit); !ok || unit == "" {
			return
		}
		v.Take()
		if targetKey.MatchString(words) {
			b.Nominal = &Rate{Source: key, Text: figure, Unit: unitName(unit)}
			return
		}
		window := int64(windowNow)
		if averageKey.MatchString(words) {
			window = windowSinceStart
		}
		b.addRate(0, window, unitName(unit)+"/s", key, textValue(figure))
	case strings.Contains(words, "watt") || strings.EqualFold(own, "W") || strings.EqualFold(own, "kW"):
		if !targetKey.MatchString(words) {
			b.addPower(key, v, true)
		}
	case strings.Contains(words, "rpm") || strings.EqualFold(own, "rpm"):
		b.addFan(words, key, v, lenient.Value{})
	case temperatureKey.MatchString(words) && !targetKey.MatchString(words):
		b.addTemperature(sensorLocation(words), nil, key, v)
	case strings.Contains(key, "uptime") || key == "elapsed":
		// The lowest uptime is that of the mining software.
		if n, ok := v.Int(); ok && (b.Elapsed == nil || n < *b.Elapsed) {
			b.setElapsed(key, v)
		}
	}
}

// sensorLocation infers a temperature sensor's location from its key.
func sensorLocation(words string) string {
	for _, p := range []struct{ word, place string }{{"asic", "chip"}, {"chip", "chip"}, {"inlet", "inlet"}, {"outlet", "outlet"}, {"ambient", "ambient"}, {"env", "ambient"}, {"psu", "supply"}, {"supply", "supply"}} {
		if strings.Contains(words, p.word) {
			return p.place
		}
	}
	return "board"
}

func (b *builder) genericText(key string, v lenient.Value) {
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

// genericList reads a list of a miner's parts, and sums their rates if each has one. A list with one
// item describes the whole miner.
func (b *builder) genericList(key string, items []lenient.Value, depth int) {
	if len(items) == 1 {
		b.genericObject(key, items[0], depth)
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
		part := &builder{}
		part.genericObject(key, item, depth)
		for _, t := range part.Temperatures {
			t.Board = new(i)
			b.Temperatures = append(b.Temperatures, t)
		}
		for _, f := range part.Fans {
			b.addFan(strconv.Itoa(i), key, textValue(strconv.FormatInt(f.RPM, 10)), lenient.Value{})
		}
		if len(part.rates) > 0 {
			if milli, ok := parseRate(part.rates[0].text, part.rates[0].unit); ok && milli >= 0 && milli <= maxRate {
				b.board(i).Rate = milli / 1000
				total, reported = total+milli/1000, reported+1
			}
		}
	}
	if reported > 0 && reported == len(items) {
		b.addRate(1, windowNow, "H/s", key+" together", textValue(strconv.FormatInt(total, 10)))
	}
}
