package parse

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload/pattern"
)

// spelled reads a reply of no kind we know as far as it says itself what a
// figure is and in which unit, by key ("hashrate_ghs") or by text ("521 MH/s").
// By itself it is a miner's where it names hashes, a pool, or a maker we know.
// Beside replies that are known it adds what they leave out.
func (b *build) spelled(v lenient.Value) {
	part := &build{}
	part.spell("", v, 0)
	telling := len(part.rates) > 0 || len(part.Pools) > 0 || part.Family != "" || part.supplied
	if !b.known && !telling {
		return
	}
	if !b.known {
		b.warn("reply", "", "of no kind we know: read by the words of its keys alone")
	}
	b.claim(part.Family)
	if len(part.rates) > 0 {
		b.claim(Other)
	}
	b.known = true
	b.merge(part)
}

// merge takes over what nobody has told yet.
func (b *build) merge(part *build) {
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
	if len(b.estimates) == 0 {
		b.estimates = part.estimates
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
		set(t.to, t.text)
	}
	for _, w := range part.Warnings {
		b.warn(w.Field, w.Value, "%s", w.Reason)
	}
}

// written reports whether a reply writes units beside its figures:
// {"hashrate": {"unit": "TH/s", "value": 135.4}}.
func written(v lenient.Value, depth int) bool {
	if v.Has("value") && v.Get("unit").Kind == lenient.String {
		return true
	}
	if depth > 3 {
		return false
	}
	for _, m := range v.Members {
		if written(m.Value, depth+1) {
			return true
		}
	}
	return len(v.Items) > 0 && written(v.Items[0], depth+1)
}

var keyWords = strings.NewReplacer(" ", "_", "-", "_", "H/s", "HS", "H/S", "HS", "h/s", "hs")

// plainKey writes "hashRate", "Hash Rate" and "hash-rate" alike.
func plainKey(key string) string {
	return strings.ReplaceAll(snakeKey(keyWords.Replace(key)), "hash_rate", "hashrate")
}

func (b *build) spell(at string, v lenient.Value, depth int) {
	if depth > 6 {
		return
	}
	b.spellSupply(v)
	for _, m := range v.Members {
		switch key := plainKey(m.Key); m.Value.Kind {
		case lenient.Object:
			if figure := m.Value.Get("value"); figure.Str() != "" && m.Value.Has("unit") {
				b.spellOne(at+"_"+key, key, m.Value.Get("unit").Str(), figure)
				continue
			}
			b.spell(key, m.Value, depth+1)
		case lenient.Array:
			b.spellList(key, m.Value.Items[:min(len(m.Value.Items), listLimit)], depth+1)
		default:
			b.spellOne(at+"_"+key, key, v.Get("unit").Str(), m.Value)
		}
	}
}

// spellSupply reads a power supply that tells volts, amperes and watts without units, where
// they agree.
func (b *build) spellSupply(v lenient.Value) {
	volts, okV := v.Get("Voltage").Milli()
	amperes, okA := v.Get("Current").Milli()
	watts, okW := v.Get("Power").Milli()
	if !okV || !okA || !okW || volts <= 0 || amperes <= 0 || volts > 1_000_000 || amperes > 1_000_000 {
		return
	}
	if product := volts * amperes / 1000; watts*10 > product*9 && watts*10 < product*13 { // what it takes in is more than what it gives
		b.power("Power", v.Get("Power"), false)
		b.supplied = true
	}
}

var (
	// keyUnit is the unit of a rate at the end of its key.
	keyUnit = pattern.New(`_([kmgtp]?h)(s|_s|_per_second)?$`)
	// aims are figures that a device should reach, or must not.
	aims = pattern.New(`(^|_)(ideal|nominal|expected|stock|rated|factory|target|limit|max|min|critical|threshold|shutdown)(_|$)`)
	// shares are figures that only relate others to each other.
	shares  = pattern.New(`percent|efficiency|ratio|error|network|pool|difficulty|jth`)
	mean    = pattern.New(`(^|_)(average|avg|mean)(_|$)`)
	degrees = pattern.New(`(^|_)temp(s|eratures?)?(_|\d|$)`)
	ordinal = pattern.New(`(^|_)(id|index|slot|no|count|num)$`)
)

// spellOne takes one figure or text; words are its key and that of the object
// it stands in.
func (b *build) spellOne(words, key, unit string, v lenient.Value) {
	figure, own := splitUnit(v.Peek())
	_, numeric := lenient.Milli(figure)
	if own == "" && !strings.HasSuffix(strings.ToUpper(unit), "H/S") { // a rate may carry its own in its key
		own = unit
	}
	switch {
	case !numeric:
		b.spellText(key, v)
	case ordinal.MatchString(key):
	case shares.MatchString(words) || own == "%":
	case strings.HasSuffix(strings.ToUpper(own), "H/S") || strings.Contains(words, "hashrate"):
		if found := keyUnit.FindStringSubmatch(key); found != nil {
			unit = found[1]
		}
		unit = cmp.Or(own, unit)
		if _, ok := scaled(figure, unit); !ok || unit == "" {
			return
		}
		v.Take()
		if aims.MatchString(words) {
			b.Nominal = &Rate{Source: key, Text: figure, Unit: unitName(unit)}
			return
		}
		span := int64(spanNow)
		if mean.MatchString(words) {
			span = spanAverage
		}
		b.candidate(0, span, unitName(unit)+"/s", key, str(figure))
	case strings.Contains(words, "watt") || strings.EqualFold(own, "W") || strings.EqualFold(own, "kW"):
		if !aims.MatchString(words) {
			b.power(key, v, true)
		}
	case strings.Contains(words, "rpm") || strings.EqualFold(own, "rpm"):
		b.fan(words, key, v, lenient.Value{})
	case degrees.MatchString(words) && !aims.MatchString(words):
		b.temperature(spelledPlace(words), nil, key, v)
	case strings.Contains(key, "uptime") || key == "elapsed":
		// The mining software runs no longer than its machine.
		if n, ok := v.Int(); ok && (b.Elapsed == nil || n < *b.Elapsed) {
			b.elapsed(key, v)
		}
	}
}

// spelledPlace tells where a temperature is taken.
func spelledPlace(words string) string {
	for _, p := range []struct{ word, place string }{{"asic", "chip"}, {"chip", "chip"}, {"inlet", "inlet"}, {"outlet", "outlet"}, {"ambient", "ambient"}, {"env", "ambient"}, {"psu", "supply"}, {"supply", "supply"}} {
		if strings.Contains(words, p.word) {
			return p.place
		}
	}
	return "board"
}

func (b *build) spellText(key string, v lenient.Value) {
	text := v.Peek()
	switch key {
	case "brand", "maker", "manufacturer":
		b.claim(DetectFamily(text))
		set(&b.Make, text)
	case "model", "miner", "miner_type", "miner_model", "device_model", "product_name", "type":
		b.claim(DetectFamily(text))
		set(&b.Model, text)
	case "hostname", "host_name":
		set(&b.Hostname, text)
	case "mac", "macaddr", "mac_address", "ethaddr":
		b.mac(key, text)
	case "serial", "serial_no", "serial_number":
		b.serial(text)
	case "firmware", "firmware_version", "fw_version", "version", "miner_version":
		set(&b.Version, text)
	case "mode":
		set(&b.Mode, text)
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

// spellList reads parts of a device, whose rates add up where each tells one;
// a list of one is about all of it.
func (b *build) spellList(key string, items []lenient.Value, depth int) {
	if len(items) == 1 {
		b.spell(key, items[0], depth)
		return
	}
	if key == "pools" || slices.ContainsFunc(items, func(v lenient.Value) bool { return v.Has("url") }) {
		b.pools(items)
		return
	}
	total, told := int64(0), 0
	for i, item := range items {
		if item.Kind != lenient.Object {
			if degrees.MatchString(key) {
				b.temperature(spelledPlace(key), nil, key, items...)
			}
			return
		}
		for _, name := range []string{"id", "index", "slot"} {
			if n, ok := item.Get(name).Int(); ok && n >= 0 && n < 100 {
				i = int(n)
				break
			}
		}
		part := &build{}
		part.spell(key, item, depth)
		for _, t := range part.Temperatures {
			t.Board = new(i)
			b.Temperatures = append(b.Temperatures, t)
		}
		for _, f := range part.Fans {
			b.fan(strconv.Itoa(i), key, str(strconv.FormatInt(f.RPM, 10)), lenient.Value{})
		}
		if len(part.rates) > 0 {
			if milli, ok := scaled(part.rates[0].text, part.rates[0].prefix); ok && milli >= 0 && milli <= maxRate {
				b.board(i).Rate = milli / 1000
				total, told = total+milli/1000, told+1
			}
		}
	}
	if told > 0 && told == len(items) {
		b.candidate(1, spanNow, "H/s", key+" together", str(strconv.FormatInt(total, 10)))
	}
}
