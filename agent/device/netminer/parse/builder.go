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

// Plausible ranges: outside of them a figure says more about the firmware than
// about the device, and is not believed.
const (
	minMilliC        = -40_000          // milli-degrees; a miner in a container in winter
	maxMilliC        = 150_000          // a chip above is no chip any more; 255 is a bus error
	maxRPM           = 30_000           // small fans of power supplies reach 25,000
	maxMilliW        = 30_000_000       // the largest hydro units draw 12 kW
	maxRate          = 2e15 * 1000      // milli-hashes/s: the largest hydro units do 1.2 PH/s
	maxElapsed       = 20 * 365 * 86400 // seconds
	maxShares        = 100              // per second; pools aim at one in several seconds
	windowNow        = 5                // seconds of the shortest average
	windowRealTime   = 6                // what firmware calls real time
	windowMinute     = 60               // what still tells the present
	windowSinceStart = int64(1) << 40   // since start
	settleSeconds    = 60               // seconds before rates mean anything
	MaxTextBytes     = 128              // bytes of any text taken over
	maxListItems     = 64               // boards, fans, pools, errors
	chainOffset      = 1000             // is added to the numbers of chains until all replies are read
)

// builder collects what replies say; finish judges it.
type builder struct {
	Report
	rates            []rateCandidate
	unit             string // rate_unit, where the device says how its rates are scaled
	fallbackModel    string // where it differs from the model told by better sources
	sharesCounted    bool   // work was counted
	refusals         []string
	recognized       bool     // some part was recognised
	statusText       string   // by a reply that was no error
	unknownKeys      []string // keys that are nobody's
	unrecognized     []lenient.Value
	replies          []lenient.Value // all replies
	avalonFields     []bracket       // what an Avalon's texts hold
	bmminerLabels    bool            // the summary is labelled as bmminer labels it
	blankRate        bool            // a rate has its field and no figure yet
	truncated        bool            // the reply that is read now ends in its middle: a sum of its parts is no whole
	supplyConsistent bool            // a power supply was read that agrees with itself
	liquidCooled     bool            // cooled without fans, by its own word
	expectedFans     int64           // fans there should be
	expectedBoards   int             // boards there should be, by its own word
	powers           []Power
	sensorLocations  map[string]string // of temperatures, by the names of their fields
	// difficulty is the sum over accepted shares, as told.
	difficulty lenient.Value
}

// rateCandidate is one candidate of the hashrate.
type rateCandidate struct {
	group        int   // 0 whole device, 1 sum of its parts
	window       int64 // seconds it averages over
	text         string
	unit         string // unit: H, KH, MH, GH, TH, PH, kSol
	explicitUnit bool   // the device wrote the unit beside the figure; it is no label
	source       string
	milli        int64
}

func (b *builder) warn(field, value, reason string, args ...any) {
	w := Warning{Field: field, Value: Sanitize(value, 64), Reason: fmt.Sprintf(reason, args...)}
	if len(b.Warnings) < maxListItems && !slices.Contains(b.Warnings, w) {
		b.Warnings = append(b.Warnings, w)
	}
}

// Sanitize bounds and cleans a foreign text for display: no terminal escapes.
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

// setIfEmpty fills a text that is still unknown.
func setIfEmpty(to *string, v string) {
	if v = Sanitize(v, MaxTextBytes); *to == "" && v != "" && !strings.EqualFold(v, "unknown") && !strings.Contains(v, "<DELETED>") {
		*to = v
	}
}

// setSerial takes a serial number over; "no miner id now" and "0000" would make
// one device of many.
func (b *builder) setSerial(text string) {
	text = Sanitize(text, MaxTextBytes)
	if text != "" && strings.ContainsAny(text, "0123456789") && strings.Trim(text, text[:1]) != "" {
		setIfEmpty(&b.Serial, text)
	}
}

// chipCount reads how many chips there are; no device has ten thousand.
func chipCount(v lenient.Value) (int64, bool) {
	n, ok := v.Int()
	return n, ok && n >= 0 && n < 10_000
}

// number reads a figure; missing is silent, and what is there but no number is
// said.
func (b *builder) number(field string, v lenient.Value) (int64, bool) {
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

// unitFactors that may stand behind a figure, and what each multiplies it with.
var unitFactors = map[string]int64{"": 1, "w": 1, "kw": 1000, "°c": 1, "℃": 1, "c": 1, "rpm": 1}

// thousandsPattern matches a number whose commas can only set thousands apart.
var thousandsPattern = pattern.New(`^-?\d{1,3}(,\d{3})+\.\d+$`)

// stripThousands takes such commas out.
func stripThousands(text string) string {
	if strings.Contains(text, ",") && thousandsPattern.MatchString(text) {
		return strings.ReplaceAll(text, ",", "")
	}
	return text
}

// parseWithUnit reads "3250 W" and "3,250.5" in thousandths.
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

// splitUnit cuts a text behind its last digit.
func splitUnit(text string) (figure, unit string) {
	i := strings.LastIndexAny(text, "0123456789") + 1
	return text[:i], strings.TrimSpace(text[i:])
}

// addTemperature takes the readings of one field, and reports whether there was
// any. Zero is how firmware says that a slot is empty or a sensor does not
// answer; some counts in thousandths, as its kernel does.
func (b *builder) addTemperature(location string, board *int, source string, readings ...lenient.Value) bool {
	t := Temperature{Location: location, Board: board, Source: source}
	for _, v := range readings {
		n, ok := b.number(source, v)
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

// addRequiredTemperature is a temperature whose zero is worth a word.
func (b *builder) addRequiredTemperature(location, source string, v lenient.Value) {
	if n, ok := v.Milli(); ok && n == 0 {
		b.warn(source, v.Str(), "the sensor gives no reading")
		return
	}
	b.addTemperature(location, nil, source, v)
}

func (b *builder) addFan(name, source string, rpm, percent lenient.Value) {
	f := Fan{Name: name, RPM: -1, Percent: -1}
	if n, ok := b.number(source, rpm); ok {
		if n < 0 || n/1000 > maxRPM {
			b.warn(source, rpm.Str(), "outside 0 to %d revolutions per minute", maxRPM)
		} else {
			f.RPM = n / 1000
		}
	}
	switch n, ok := b.number(source, percent); {
	case !ok || n < 0 || n/1000 > maxRPM:
	case n <= 100_000:
		f.Percent = n / 1000
	case rpm.Str() == "": // some call their turns the speed
		f.RPM = n / 1000
	}
	if f.RPM < 0 && f.Percent < 0 {
		return
	}
	b.recognized = true
	switch existing := slices.IndexFunc(b.Fans, func(o Fan) bool { return o.Name == name }); {
	case existing >= 0: // what one reply leaves out another may have told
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

// addPower takes a figure in watts; factor scales other units to milliwatts.
func (b *builder) addPower(source string, v lenient.Value, estimated bool) {
	n, ok := b.number(source, v)
	if !ok {
		return
	}
	b.addMilliwatts(source, v.Str(), n, estimated)
}

func (b *builder) addMilliwatts(source, text string, n int64, estimated bool) {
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

func (b *builder) setPowerLimit(source string, v lenient.Value) {
	n, ok := b.number(source, v)
	if !ok || b.PowerLimit != nil {
		return
	}
	if n <= 0 || n > maxMilliW {
		b.warn(source, v.Str(), "outside 1 to %d W: no limit is known", maxMilliW/1000)
		return
	}
	b.PowerLimit = new(n / 1000)
}

// setElapsed takes the newest: it goes with the newest rates.
func (b *builder) setElapsed(source string, v lenient.Value) {
	n, ok := b.number(source, v)
	switch {
	case !ok:
	case n < 0 || n/1000 > maxElapsed:
		b.warn(source, v.Str(), "outside 0 to 20 years")
	case n == 0 && b.Elapsed != nil: // a section that does not fill it in
	default:
		b.Elapsed = new(n / 1000)
		b.recognized = true
	}
}

// setCounter fills a counter; shares are judged later, when the time they took is
// known.
func (b *builder) setCounter(to **int64, source string, v lenient.Value) {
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

// prefixExponents of what stands before H, or before Sol.
var prefixExponents = map[string]int{"": 0, "K": 3, "M": 6, "G": 9, "T": 12, "P": 15, "E": 18}

// unitName brings "GH/s", "GHS" and "ksol" into one form: GH, kSol.
func unitName(unit string) string {
	unit = strings.TrimSuffix(strings.TrimSuffix(strings.ToUpper(strings.TrimSpace(unit)), "/S"), "S")
	if prefix, ok := strings.CutSuffix(strings.TrimSuffix(unit, "OL"), "S"); ok {
		return strings.Replace(prefix, "K", "k", 1) + "Sol"
	}
	return unit
}

// parseRate reads a rate in milli-hashes/s.
func parseRate(text, unit string) (int64, bool) {
	prefix := strings.TrimSuffix(strings.TrimSuffix(unitName(unit), "Sol"), "H")
	e, ok := prefixExponents[strings.ToUpper(prefix)]
	if !ok {
		return 0, false
	}
	return lenient.Fixed(text, e+3)
}

// addRate adds a possible hashrate. A unit with "/s" is the device's word;
// one without is a label, which may be wrong. Of a field that is told twice
// the last counts, as of repeated keys.
func (b *builder) addRate(group int, window int64, unit, source string, v lenient.Value) {
	if group == 1 && b.truncated {
		return
	}
	text := stripThousands(v.Str())
	if figure, own := splitUnit(text); own != "" {
		if _, ok := parseRate(figure, own); ok { // "95.5 TH/s"
			text, unit = figure, unitName(own)+"/s"
		}
	}
	if _, ok := b.number(source, textValue(text)); !ok {
		return
	}
	b.recognized = true
	c := rateCandidate{group: group, window: window, text: text, unit: unitName(unit), explicitUnit: strings.HasSuffix(unit, "/s"), source: source}
	for i := range b.rates {
		if b.rates[i].source == source && b.rates[i].group == group {
			b.rates[i] = c
			return
		}
	}
	b.rates = append(b.rates, c)
}

// addWorkUtility adds the rate that shares of difficulty 1 a minute stand for.
func (b *builder) addWorkUtility(source string, v lenient.Value) {
	n, ok := b.number(source, v)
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

// board finds or adds a board.
func (b *builder) board(index int) *Board {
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

func (b *builder) addFault(code, text, source string) { b.addDatedFault(code, text, source, "") }

// addDatedFault is a fault with the time that the device gives for it: a date, or seconds since 1970.
func (b *builder) addDatedFault(code, text, source, at string) {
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

// setMAC takes a hardware address over if it is one.
func (b *builder) setMAC(source, text string) {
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

// MAC writes a hardware address in lower case and with colons; false where a text is none.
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

func StringValue(v lenient.Value) string {
	if v.Kind == lenient.String {
		return v.Str()
	}
	return ""
}

// shareCount is a count of shares, or -1.
func shareCount(v lenient.Value) int64 {
	if n, ok := v.Int(); ok && n >= 0 && n < 1e12 {
		return n
	}
	return -1
}
