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
	coldest      = -40_000          // milli-degrees; a miner in a container in winter
	hottest      = 150_000          // a chip above is no chip any more; 255 is a bus error
	maxRPM       = 30_000           // small fans of power supplies reach 25,000
	maxMilliW    = 30_000_000       // the largest hydro units draw 12 kW
	maxRate      = 2e15 * 1000      // milli-hashes/s: the largest hydro units do 1.2 PH/s
	maxElapsed   = 20 * 365 * 86400 // seconds
	maxShares    = 100              // per second; pools aim at one in several seconds
	spanNow      = 5                // seconds of the shortest average
	spanReal     = 6                // what firmware calls real time
	spanMinute   = 60               // what still tells the present
	spanAverage  = int64(1) << 40   // since start
	settleAfter  = 60               // seconds before rates mean anything
	MaxTextBytes = 128              // bytes of any text taken over
	listLimit    = 64               // boards, fans, pools, errors
	chainAt      = 1000             // is added to the numbers of chains until all replies are read
)

// build collects what replies say; finish judges it.
type build struct {
	Report
	rates     []rate
	unit      string // rate_unit, where the device says how its rates are scaled
	model     string // where it differs from the model told by better sources
	contrary  bool   // work was counted
	refused   []string
	known     bool     // some part was recognised
	said      string   // by a reply that was no error
	strange   []string // keys that are nobody's
	unread    []lenient.Value
	heard     []lenient.Value // all replies
	foreign   []bracket       // what an Avalon's texts hold
	labels    bool            // the summary is labelled as bmminer labels it
	blank     bool            // a rate has its field and no figure yet
	cut       bool            // the reply that is read now ends in its middle: a sum of its parts is no whole
	supplied  bool            // a power supply was read that agrees with itself
	liquid    bool            // cooled without fans, by its own word
	fitted    int64           // fans there should be
	slots     int             // boards there should be, by its own word
	estimates []Power
	places    map[string]string // of temperatures, by the names of their fields
	// difficulty is the sum over accepted shares, as told.
	difficulty lenient.Value
}

// rate is one candidate of the hashrate.
type rate struct {
	group  int   // 0 whole device, 1 sum of its parts
	span   int64 // seconds it averages over
	text   string
	prefix string // unit: H, KH, MH, GH, TH, PH, kSol
	told   bool   // the device wrote the unit beside the figure; it is no label
	source string
	milli  int64
}

func (b *build) warn(field, value, reason string, args ...any) {
	w := Warning{Field: field, Value: Sanitize(value, 64), Reason: fmt.Sprintf(reason, args...)}
	if len(b.Warnings) < listLimit && !slices.Contains(b.Warnings, w) {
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

// set fills a text that is still unknown.
func set(to *string, v string) {
	if v = Sanitize(v, MaxTextBytes); *to == "" && v != "" && !strings.EqualFold(v, "unknown") && !strings.Contains(v, "<DELETED>") {
		*to = v
	}
}

// serial takes a serial number over; "no miner id now" and "0000" would make
// one device of many.
func (b *build) serial(text string) {
	text = Sanitize(text, MaxTextBytes)
	if text != "" && strings.ContainsAny(text, "0123456789") && strings.Trim(text, text[:1]) != "" {
		set(&b.Serial, text)
	}
}

// chipCount reads how many chips there are; no device has ten thousand.
func chipCount(v lenient.Value) (int64, bool) {
	n, ok := v.Int()
	return n, ok && n >= 0 && n < 10_000
}

// number reads a figure; missing is silent, and what is there but no number is
// said.
func (b *build) number(field string, v lenient.Value) (int64, bool) {
	text := v.Str()
	if text == "" || text == "-" || strings.EqualFold(text, "n/a") {
		return 0, false
	}
	n, ok := v.Milli()
	if !ok {
		n, ok = withUnit(text)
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

// units that may stand behind a figure, and what each multiplies it with.
var units = map[string]int64{"": 1, "w": 1, "kw": 1000, "°c": 1, "℃": 1, "c": 1, "rpm": 1}

// grouped matches a number whose commas can only set thousands apart.
var grouped = pattern.New(`^-?\d{1,3}(,\d{3})+\.\d+$`)

// ungrouped takes such commas out.
func ungrouped(text string) string {
	if strings.Contains(text, ",") && grouped.MatchString(text) {
		return strings.ReplaceAll(text, ",", "")
	}
	return text
}

// withUnit reads "3250 W" and "3,250.5" in thousandths.
func withUnit(text string) (int64, bool) {
	figure, unit := splitUnit(text)
	figure = ungrouped(figure)
	factor, known := units[strings.ToLower(unit)]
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

// temperature takes the readings of one field, and reports whether there was
// any. Zero is how firmware says that a slot is empty or a sensor does not
// answer; some counts in thousandths, as its kernel does.
func (b *build) temperature(place string, board *int, source string, readings ...lenient.Value) bool {
	t := Temperature{Place: place, Board: board, Source: source}
	for _, v := range readings {
		n, ok := b.number(source, v)
		if thousandths := n / 1000; thousandths >= 10_000 && thousandths <= hottest && thousandths != 1<<15-1 && thousandths != 1<<16-1 {
			n = thousandths
		}
		switch {
		case !ok || n == 0:
		case n < coldest || n > hottest:
			b.warn(source, v.Str(), "outside %d to %d °C: the sensor does not answer", coldest/1000, hottest/1000)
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
	b.known = true
	told := slices.IndexFunc(b.Temperatures, func(o Temperature) bool {
		return o.Place == place && o.Source == source && (o.Board == nil) == (board == nil) && (board == nil || *o.Board == *board)
	})
	switch {
	case told >= 0:
		b.Temperatures[told] = t
	case len(b.Temperatures) < 4*listLimit:
		b.Temperatures = append(b.Temperatures, t)
	}
	return true
}

// scalarTemp is a temperature whose zero is worth a word.
func (b *build) scalarTemp(place, source string, v lenient.Value) {
	if n, ok := v.Milli(); ok && n == 0 {
		b.warn(source, v.Str(), "the sensor gives no reading")
		return
	}
	b.temperature(place, nil, source, v)
}

func (b *build) fan(name, source string, rpm, percent lenient.Value) {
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
	b.known = true
	switch told := slices.IndexFunc(b.Fans, func(o Fan) bool { return o.Name == name }); {
	case told >= 0: // what one reply leaves out another may have told
		if f.Percent < 0 {
			f.Percent = b.Fans[told].Percent
		}
		if f.RPM < 0 {
			f.RPM = b.Fans[told].RPM
		}
		b.Fans[told] = f
	case len(b.Fans) < listLimit:
		b.Fans = append(b.Fans, f)
	}
}

// power takes a figure in watts; factor scales other units to milliwatts.
func (b *build) power(source string, v lenient.Value, estimated bool) {
	n, ok := b.number(source, v)
	if !ok {
		return
	}
	b.milliwatts(source, v.Str(), n, estimated)
}

func (b *build) milliwatts(source, text string, n int64, estimated bool) {
	if n < 0 || n > maxMilliW {
		b.warn(source, text, "outside 0 to %d W: not measured", maxMilliW/1000)
		return
	}
	b.known = true
	p := Power{Watts: (n + 500) / 1000, Milliwatt: n, Source: source, Estimated: estimated}
	if told := slices.IndexFunc(b.estimates, func(o Power) bool { return o.Source == source }); told >= 0 {
		b.estimates[told] = p
		return
	}
	b.estimates = append(b.estimates, p)
}

func (b *build) limit(source string, v lenient.Value) {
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

// elapsed takes the newest: it goes with the newest rates.
func (b *build) elapsed(source string, v lenient.Value) {
	n, ok := b.number(source, v)
	switch {
	case !ok:
	case n < 0 || n/1000 > maxElapsed:
		b.warn(source, v.Str(), "outside 0 to 20 years")
	case n == 0 && b.Elapsed != nil: // a section that does not fill it in
	default:
		b.Elapsed = new(n / 1000)
		b.known = true
	}
}

// count fills a counter; shares are judged later, when the time they took is
// known.
func (b *build) count(to **int64, source string, v lenient.Value) {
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
	b.known = true
	if n > 0 && to != &b.HardwareErrors {
		b.contrary = true
	}
}

// exponents of what stands before H, or before Sol.
var exponents = map[string]int{"": 0, "K": 3, "M": 6, "G": 9, "T": 12, "P": 15, "E": 18}

// unitName brings "GH/s", "GHS" and "ksol" into one form: GH, kSol.
func unitName(unit string) string {
	unit = strings.TrimSuffix(strings.TrimSuffix(strings.ToUpper(strings.TrimSpace(unit)), "/S"), "S")
	if prefix, ok := strings.CutSuffix(strings.TrimSuffix(unit, "OL"), "S"); ok {
		return strings.Replace(prefix, "K", "k", 1) + "Sol"
	}
	return unit
}

// scaled reads a rate in milli-hashes/s.
func scaled(text, unit string) (int64, bool) {
	prefix := strings.TrimSuffix(strings.TrimSuffix(unitName(unit), "Sol"), "H")
	e, ok := exponents[strings.ToUpper(prefix)]
	if !ok {
		return 0, false
	}
	return lenient.Fixed(text, e+3)
}

// candidate adds a possible hashrate. A unit with "/s" is the device's word;
// one without is a label, which may be wrong. Of a field that is told twice
// the last counts, as of repeated keys.
func (b *build) candidate(group int, span int64, unit, source string, v lenient.Value) {
	if group == 1 && b.cut {
		return
	}
	text := ungrouped(v.Str())
	if figure, own := splitUnit(text); own != "" {
		if _, ok := scaled(figure, own); ok { // "95.5 TH/s"
			text, unit = figure, unitName(own)+"/s"
		}
	}
	if _, ok := b.number(source, str(text)); !ok {
		return
	}
	b.known = true
	c := rate{group: group, span: span, text: text, prefix: unitName(unit), told: strings.HasSuffix(unit, "/s"), source: source}
	for i := range b.rates {
		if b.rates[i].source == source && b.rates[i].group == group {
			b.rates[i] = c
			return
		}
	}
	b.rates = append(b.rates, c)
}

// workUtility adds the rate that shares of difficulty 1 a minute stand for.
func (b *build) workUtility(source string, v lenient.Value) {
	n, ok := b.number(source, v)
	if !ok || n <= 0 {
		return
	}
	hi, lo := bits.Mul64(uint64(n), hashesPerDifficulty)
	if hi >= 60_000 {
		return
	}
	rate, _ := bits.Div64(hi, lo, 60_000)
	b.candidate(0, spanAverage, "H", source, str(strconv.FormatUint(rate, 10)))
}

// board finds or adds a board.
func (b *build) board(index int) *Board {
	for i := range b.Boards {
		if b.Boards[i].Index == index {
			return &b.Boards[i]
		}
	}
	if len(b.Boards) >= listLimit {
		return &Board{}
	}
	b.Boards = append(b.Boards, Board{Index: index, Chips: -1, Bad: -1, Rate: -1})
	b.known = true
	return &b.Boards[len(b.Boards)-1]
}

func (b *build) fault(code, text, source string) { b.datedFault(code, text, source, "") }

// datedFault is a fault with the time that the device gives for it: a date, or seconds since 1970.
func (b *build) datedFault(code, text, source, at string) {
	if seconds, err := strconv.ParseInt(at, 10, 64); err == nil && seconds > 1e9 && seconds < 1e10 {
		at = time.Unix(seconds, 0).UTC().Format(time.RFC3339)
	} else if !strings.ContainsAny(at, "-:/") {
		at = ""
	}
	f := Fault{Code: Sanitize(code, 32), Text: Sanitize(text, MaxTextBytes), Source: source, At: Sanitize(at, 40)}
	if len(b.Errors) < listLimit && !slices.Contains(b.Errors, f) {
		b.Errors = append(b.Errors, f)
		b.known = true
	}
}

// mac takes a hardware address over if it is one.
func (b *build) mac(source, text string) {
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

func str(s string) lenient.Value { return lenient.Value{Kind: lenient.String, Text: s} }

func StringValue(v lenient.Value) string {
	if v.Kind == lenient.String {
		return v.Str()
	}
	return ""
}

// counter is a count of shares, or -1.
func counter(v lenient.Value) int64 {
	if n, ok := v.Int(); ok && n >= 0 && n < 1e12 {
		return n
	}
	return -1
}
