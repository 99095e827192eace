package parse

import (
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload/pattern"
)

// These are the plausible ranges and other limits. A value outside its range is a firmware error and
// is dropped.
const (
	minMilliC          = -40_000          // A miner may stand in a container in winter.
	maxMilliC          = 150_000          // No chip survives more, and 255 °C is a bus error.
	maxRPM             = 30_000           // The small fans of power supplies reach 25,000.
	maxMilliW          = 30_000_000       // The largest hydro units draw 12 kW.
	maxRate            = 2e15 * 1000      // The unit is millihashes/s. The largest hydro units reach 1.2 PH/s.
	maxUptimeSeconds   = 20 * 365 * 86400 // The unit is seconds.
	maxSharesPerSecond = 100              // The unit is shares/s. Pools aim at one share in several seconds.
	windowNow          = 5                // The shortest average covers this many seconds.
	windowRealTime     = 6                // This nominal length in seconds marks the average that firmware calls real time.
	windowMinute       = 60               // An average over at most this many seconds is treated as the current rate.
	windowSinceStart   = int64(1) << 40   // This length, above all others, marks the average since the miner started.
	settleSeconds      = 60               // Rates are unreliable for this long after a start.
	MaxTextBytes       = 128              // MaxTextBytes limits every text that comes from a miner.
	maxListItems       = 64               // This limits the numbers of boards, fans, pools and errors.
	chainOffset        = 1000             // This is added to bmminer's board numbers to keep them apart from others until mergeBoards runs.
)

// reportBuilder collects the values of all replies. Its finish method validates them and returns the Report.
type reportBuilder struct {
	Report
	rates            []rateCandidate
	unit             string // This is the miner's rate_unit, if it has one.
	fallbackModel    string // This model name is used if no reply states the model.
	sharesCounted    bool   // A share counter is above zero.
	refusals         []string
	recognized       bool     // Some part of a reply was recognised.
	statusText       string   // This is the status message of a successful reply.
	unknownKeys      []string // The error lists these keys if no reply is recognised.
	unrecognized     []lenient.Value
	replies          []lenient.Value
	avalonFields     []avalonField // These are the fields of an Avalon's bracket strings.
	bmminerLabels    bool          // The summary has the keys "GHS 5s" and "GHS av", as bmminer's does.
	blankRate        bool          // A rate's field is present but empty.
	truncated        bool          // The current reply is cut off, so sums of its parts are invalid.
	supplyConsistent bool          // A supply's volts, amperes and watts agree.
	liquidCooled     bool          // The miner says that it has no fans.
	expectedFans     int64
	expectedBoards   int // The miner reports this number of boards.
	powers           []Power
	sensorLocations  map[string]string // This maps a temperature's key to its location.
	// difficulty is the reported sum of the accepted shares' difficulties.
	difficulty lenient.Value
}

// rateCandidate is one reported value that may become the report's hashrate.
type rateCandidate struct {
	group        int   // Group 0 is the miner's total, and group 1 a sum of its parts.
	window       int64 // The average covers this many seconds.
	text         string
	unit         string // The unit is H, KH, MH, GH, TH, PH or kSol.
	explicitUnit bool   // The miner stated the unit. Otherwise it comes from the key's name and may be wrong.
	source       string
	milli        int64
}

func (b *reportBuilder) warn(field, value, reason string, args ...any) {
	w := Warning{Field: field, Value: Sanitize(value, 64), Reason: fmt.Sprintf(reason, args...)}
	if len(b.Warnings) < maxListItems && !slices.Contains(b.Warnings, w) {
		b.Warnings = append(b.Warnings, w)
	}
}

// Sanitize removes control characters from a miner's text and cuts it to n bytes.
func Sanitize(s string, n int) string {
	s = strings.Map(func(c rune) rune {
		if c < ' ' || c == 0x7f || (c >= 0x80 && c < 0xa0) {
			return -1
		}
		return c
	}, strings.TrimSpace(s))
	if len(s) > n {
		s = strings.ToValidUTF8(s[:n], "")
	}
	return s
}

// setIfEmpty sets a text that is still empty, unless v is a placeholder.
func setIfEmpty(to *string, v string) {
	v = Sanitize(v, MaxTextBytes)
	if *to == "" && v != "" && !strings.EqualFold(v, "unknown") && !strings.Contains(v, "<DELETED>") {
		*to = v
	}
}

// setSerial sets the serial number. It ignores placeholders such as "no miner id now" and "0000",
// which would give many miners the same UUID.
func (b *reportBuilder) setSerial(text string) {
	text = Sanitize(text, MaxTextBytes)
	if text != "" && strings.ContainsAny(text, "0123456789") && strings.Trim(text, text[:1]) != "" {
		setIfEmpty(&b.Serial, text)
	}
}

// parseChipCount reads a number of chips, which must be below 10,000.
func parseChipCount(v lenient.Value) (int64, bool) {
	n, ok := v.Int()
	return n, ok && n >= 0 && n < 10_000
}

// parseMilli parses a field's value and returns it in thousandths. It warns if the value is not a number.
func (b *reportBuilder) parseMilli(field string, v lenient.Value) (int64, bool) {
	text := v.Str()
	if text == "" || text == "-" || strings.EqualFold(text, "n/a") {
		return 0, false
	}
	n, ok := v.Milli()
	if !ok {
		n, ok = parseWithUnit(text)
	}
	if !ok {
		if lenient.NotANumber(text) {
			b.warn(field, text, "not a number")
		} else {
			b.warn(field, text, "not a number that can be read")
		}
	}
	return n, ok
}

// unitFactors maps the units that may follow a number to their factors.
var unitFactors = map[string]int64{"": 1, "w": 1, "kw": 1000, "°c": 1, "℃": 1, "c": 1, "rpm": 1}

// thousandsPattern matches a number whose commas can only be thousands separators.
var thousandsPattern = pattern.New(`^-?\d{1,3}(,\d{3})+\.\d+$`)

// stripThousands removes thousands separators.
func stripThousands(text string) string {
	if strings.Contains(text, ",") && thousandsPattern.MatchString(text) {
		return strings.ReplaceAll(text, ",", "")
	}
	return text
}

// parseWithUnit parses a number such as "3250 W" or "3,250.5" and returns it in thousandths.
func parseWithUnit(text string) (int64, bool) {
	figure, unit := splitUnit(text)
	figure = stripThousands(figure)
	factor, known := unitFactors[strings.ToLower(unit)]
	n, ok := lenient.Milli(figure)
	if !known || !ok || n > 1<<50 || n < -1<<50 {
		return 0, false
	}
	return n * factor, true
}

// splitUnit splits a text after its last digit.
func splitUnit(text string) (figure, unit string) {
	i := strings.LastIndexAny(text, "0123456789") + 1
	return text[:i], strings.TrimSpace(text[i:])
}

// addTemperature adds the sensor values of one field, and reports whether any was valid. Zero means an
// empty slot or a silent sensor. Some firmware reports thousandths of a degree.
func (b *reportBuilder) addTemperature(location string, board *int, source string, readings ...lenient.Value) bool {
	t := Temperature{Location: location, Board: board, Source: source}
	for _, v := range readings {
		n, ok := b.parseMilli(source, v)
		if thousandths := n / 1000; thousandths >= 10_000 && thousandths <= maxMilliC && thousandths != 1<<15-1 && thousandths != 1<<16-1 {
			n = thousandths
		}
		switch {
		case !ok || n == 0:
		case n < minMilliC || n > maxMilliC:
			b.warn(source, v.Str(), "outside %d to %d °C: the sensor does not answer", minMilliC/1000, maxMilliC/1000)
		default:
			if t.Sensors == 0 {
				t.MilliC, t.Low = n, n
			}
			t.MilliC, t.Low = max(t.MilliC, n), min(t.Low, n)
			t.Sensors++
		}
	}
	if t.Sensors == 0 {
		return false
	}
	b.recognized = true
	existing := slices.IndexFunc(b.Temperatures, func(o Temperature) bool {
		return o.Location == location && o.Source == source && (o.Board == nil) == (board == nil) && (board == nil || *o.Board == *board)
	})
	switch {
	case existing >= 0:
		b.Temperatures[existing] = t
	case len(b.Temperatures) < 4*maxListItems:
		b.Temperatures = append(b.Temperatures, t)
	}
	return true
}

// addRequiredTemperature is like addTemperature, but warns about a zero.
func (b *reportBuilder) addRequiredTemperature(location, source string, v lenient.Value) {
	if n, ok := v.Milli(); ok && n == 0 {
		b.warn(source, v.Str(), "the sensor gives no reading")
		return
	}
	b.addTemperature(location, nil, source, v)
}

func (b *reportBuilder) addFan(name, source string, rpm, percent lenient.Value) {
	f := Fan{Name: name, RPM: -1, Percent: -1}
	if n, ok := b.parseMilli(source, rpm); ok {
		if n < 0 || n/1000 > maxRPM {
			b.warn(source, rpm.Str(), "outside 0 to %d revolutions per minute", maxRPM)
		} else {
			f.RPM = n / 1000
		}
	}
	switch n, ok := b.parseMilli(source, percent); {
	case !ok || n < 0 || n/1000 > maxRPM:
	case n <= 100_000:
		f.Percent = n / 1000
	case rpm.Str() == "": // Some firmware reports RPM as the speed.
		f.RPM = n / 1000
	}
	if f.RPM < 0 && f.Percent < 0 {
		return
	}
	b.recognized = true
	switch existing := slices.IndexFunc(b.Fans, func(o Fan) bool { return o.Name == name }); {
	case existing >= 0: // An earlier reply may have the value that this one omits.
		if f.Percent < 0 {
			f.Percent = b.Fans[existing].Percent
		}
		if f.RPM < 0 {
			f.RPM = b.Fans[existing].RPM
		}
		b.Fans[existing] = f
	case len(b.Fans) < maxListItems:
		b.Fans = append(b.Fans, f)
	}
}

// addPower adds a power value that is given in watts.
func (b *reportBuilder) addPower(source string, v lenient.Value, estimated bool) {
	n, ok := b.parseMilli(source, v)
	if !ok {
		return
	}
	b.addMilliwatts(source, v.Str(), n, estimated)
}

func (b *reportBuilder) addMilliwatts(source, text string, n int64, estimated bool) {
	if n < 0 || n > maxMilliW {
		b.warn(source, text, "outside 0 to %d W: not measured", maxMilliW/1000)
		return
	}
	b.recognized = true
	p := Power{Watts: (n + 500) / 1000, Milliwatt: n, Source: source, Estimated: estimated}
	if existing := slices.IndexFunc(b.powers, func(o Power) bool { return o.Source == source }); existing >= 0 {
		b.powers[existing] = p
		return
	}
	b.powers = append(b.powers, p)
}

func (b *reportBuilder) setPowerLimit(source string, v lenient.Value) {
	n, ok := b.parseMilli(source, v)
	if !ok || b.PowerLimit != nil {
		return
	}
	if n <= 0 || n > maxMilliW {
		b.warn(source, v.Str(), "outside 1 to %d W: no limit is known", maxMilliW/1000)
		return
	}
	b.PowerLimit = new(n / 1000)
}

// setElapsed sets the uptime. The last value wins, because it belongs to the latest rates.
func (b *reportBuilder) setElapsed(source string, v lenient.Value) {
	n, ok := b.parseMilli(source, v)
	switch {
	case !ok:
	case n < 0 || n/1000 > maxUptimeSeconds:
		b.warn(source, v.Str(), "outside 0 to 20 years")
	case n == 0 && b.Elapsed != nil: // A zero does not overwrite the uptime from another section of the reply.
	default:
		b.Elapsed = new(n / 1000)
		b.recognized = true
	}
}

// setCounter stores a share or error count in *to. validateShares checks it later, when the uptime is known.
func (b *reportBuilder) setCounter(to **int64, source string, v lenient.Value) {
	if v.Str() == "" {
		return
	}
	n, ok := v.Int()
	if *to != nil && (!ok || n <= 0) {
		return
	}
	if !ok || n < 0 {
		b.warn(source, v.Str(), "not a count")
		return
	}
	*to = new(n)
	b.recognized = true
	if n > 0 && to != &b.HardwareErrors {
		b.sharesCounted = true
	}
}

// prefixExponents maps the prefix of a rate's unit to a power of ten.
var prefixExponents = map[string]int{"": 0, "K": 3, "M": 6, "G": 9, "T": 12, "P": 15, "E": 18}

// normalizeUnit normalises units such as "GH/s", "GHS" and "ksol" to GH or kSol.
func normalizeUnit(unit string) string {
	unit = strings.TrimSuffix(strings.TrimSuffix(strings.ToUpper(strings.TrimSpace(unit)), "/S"), "S")
	if prefix, ok := strings.CutSuffix(strings.TrimSuffix(unit, "OL"), "S"); ok {
		return strings.Replace(prefix, "K", "k", 1) + "Sol"
	}
	return unit
}

// parseRate reads a rate in milli-hashes/s.
func parseRate(text, unit string) (int64, bool) {
	prefix := strings.TrimSuffix(strings.TrimSuffix(normalizeUnit(unit), "Sol"), "H")
	e, ok := prefixExponents[strings.ToUpper(prefix)]
	if !ok {
		return 0, false
	}
	return lenient.Fixed(text, e+3)
}

// addRate records a reported hashrate, averaged over window seconds, as a candidate for the report. Group 0 is
// the miner's total and group 1 a sum of its boards. A unit with "/s" was stated by the miner; any other comes
// from a key's name and may be wrong. If a field repeats, its last value wins.
func (b *reportBuilder) addRate(group int, window int64, unit, source string, v lenient.Value) {
	if group == 1 && b.truncated {
		return
	}
	text := stripThousands(v.Str())
	if figure, own := splitUnit(text); own != "" {
		if _, ok := parseRate(figure, own); ok { // The value includes its unit, as in "95.5 TH/s".
			text, unit = figure, normalizeUnit(own)+"/s"
		}
	}
	if _, ok := b.parseMilli(source, textValue(text)); !ok {
		return
	}
	b.recognized = true
	c := rateCandidate{group: group, window: window, text: text, unit: normalizeUnit(unit), explicitUnit: strings.HasSuffix(unit, "/s"), source: source}
	for i := range b.rates {
		if b.rates[i].source == source && b.rates[i].group == group {
			b.rates[i] = c
			return
		}
	}
	b.rates = append(b.rates, c)
}

// addWorkUtility derives a hashrate from cgminer's work utility, the difficulty-1 shares per minute.
func (b *reportBuilder) addWorkUtility(source string, v lenient.Value) {
	n, ok := b.parseMilli(source, v)
	if !ok || n <= 0 {
		return
	}
	hi, lo := bits.Mul64(uint64(n), hashesPerDifficulty)
	if hi >= 60_000 {
		return
	}
	rate, _ := bits.Div64(hi, lo, 60_000)
	b.addRate(0, windowSinceStart, "H", source, textValue(strconv.FormatUint(rate, 10)))
}

// boardIndex returns the board number in v, or fallback if v is no number from 0 to limit-1.
func boardIndex(v lenient.Value, limit int64, fallback int) int {
	if n, ok := v.Int(); ok && n >= 0 && n < limit {
		return int(n)
	}
	return fallback
}

// findOrAddBoard returns the report's hash board with the given index, and adds it if it is new.
func (b *reportBuilder) findOrAddBoard(index int) *Board {
	for i := range b.Boards {
		if b.Boards[i].Index == index {
			return &b.Boards[i]
		}
	}
	if len(b.Boards) >= maxListItems {
		return &Board{}
	}
	b.Boards = append(b.Boards, Board{Index: index, Chips: -1, Bad: -1, Rate: -1})
	b.recognized = true
	return &b.Boards[len(b.Boards)-1]
}

func (b *reportBuilder) addFault(code, text, source string) { b.addDatedFault(code, text, source, "") }

// addDatedFault adds a fault with the miner's timestamp, which is a date or a Unix time.
func (b *reportBuilder) addDatedFault(code, text, source, at string) {
	if seconds, err := strconv.ParseInt(at, 10, 64); err == nil && seconds > 1e9 && seconds < 1e10 {
		at = time.Unix(seconds, 0).UTC().Format(time.RFC3339)
	} else if !strings.ContainsAny(at, "-:/") {
		at = ""
	}
	f := Fault{Code: Sanitize(code, 32), Text: Sanitize(text, MaxTextBytes), Source: source, At: Sanitize(at, 40)}
	if len(b.Errors) < maxListItems && !slices.Contains(b.Errors, f) {
		b.Errors = append(b.Errors, f)
		b.recognized = true
	}
}

// setMAC sets the MAC address if it is valid and none is known yet.
func (b *reportBuilder) setMAC(source, text string) {
	if text == "" || b.MAC != "" {
		return
	}
	mac, ok := MAC(text)
	if !ok {
		b.warn(source, text, "not a hardware address")
		return
	}
	b.MAC = mac
}

// MAC returns a MAC address in lower case with colons, and reports whether the text is one.
func MAC(text string) (string, bool) {
	hex := strings.ToLower(strings.NewReplacer(":", "", "-", "", ".", "").Replace(text))
	if n, err := strconv.ParseUint(hex, 16, 64); err != nil || len(hex) != 12 || n == 0 || n == 1<<48-1 {
		return "", false
	}
	var parts []string
	for i := 0; i < 12; i += 2 {
		parts = append(parts, hex[i:i+2])
	}
	return strings.Join(parts, ":"), true
}

func textValue(s string) lenient.Value { return lenient.Value{Kind: lenient.String, Text: s} }

// StringValue returns the text of a JSON string, or "" for any other value.
func StringValue(v lenient.Value) string {
	if v.Kind == lenient.String {
		return v.Str()
	}
	return ""
}

// parseShareCount returns a number of shares, or -1 if it is unknown.
func parseShareCount(v lenient.Value) int64 {
	if n, ok := v.Int(); ok && n >= 0 && n < 1e12 {
		return n
	}
	return -1
}
