package parse

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload/pattern"
)

// bracket is one Key[value] of an Avalon string.
type bracket struct{ key, value string }

// scanBrackets splits "Key[value] Key[value]" into pairs. Keys may contain a space, values may contain
// spaces, colons and commas, and 'STATS':{ may surround the list. The scan ends at a bracket that is
// not closed.
func scanBrackets(s string) (out []bracket, full bool) {
	for len(out) < 4096 {
		open := strings.IndexByte(s, '[')
		if open < 0 {
			return out, true
		}
		key := s[:open]
		if i := strings.LastIndexAny(key, "{}:'\""); i >= 0 {
			key = key[i+1:]
		}
		rest := s[open+1:]
		end := strings.IndexByte(rest, ']')
		if end < 0 {
			return out, false
		}
		if key = strings.TrimSpace(key); key != "" {
			out = append(out, bracket{key, strings.TrimSpace(rest[:end])})
		}
		s = rest[end+1:]
	}
	return out, false
}

func bracketValue(list []bracket, key string) string {
	for _, b := range slices.Backward(list) {
		if strings.EqualFold(b.key, key) {
			return b.value
		}
	}
	return ""
}

// isAvalonItem reports whether an item of STATS is an Avalon's.
func isAvalonItem(v lenient.Value) bool {
	return hasKeyPrefix(v, "MM ID") || strings.HasPrefix(strings.ToUpper(v.Get("ID").Str()), "AVALON")
}

func (b *builder) readAvalon(v lenient.Value) {
	b.suggestFamily(Avalon)
	var modules [][]bracket
	for _, m := range v.Members {
		key := strings.ToUpper(m.Key)
		if !strings.HasPrefix(key, "MM ID") || m.Value.Kind != lenient.String {
			continue
		}
		list, full := scanBrackets(m.Value.Str())
		if !full {
			b.warn(m.Key, "", "a bracket is not closed; only the text before it is used")
			b.Partial = true
		}
		if len(list) > 0 && len(modules) < maxListItems {
			modules = append(modules, list)
		}
	}
	if len(modules) == 1 {
		b.readAvalonModule(modules[0])
	} else {
		b.readAvalonModules(modules)
	}
	b.setElapsed("Elapsed", v.Get("Elapsed"))
	if info := v.Get("HBinfo"); info.Kind == lenient.String {
		list, _ := scanBrackets(info.Str())
		b.readAvalonChips(list)
	}
}

// readAvalonModules adds up the modules of an old controller, which together form one miner.
func (b *builder) readAvalonModules(modules [][]bracket) {
	sums, reported := map[string]rateCandidate{}, map[string]int{}
	nominal, watts := int64(0), int64(0)
	for i, list := range modules {
		name := "module " + strconv.Itoa(i+1)
		one := &builder{}
		one.readAvalonModule(list)
		setIfEmpty(&b.Model, one.Model)
		setIfEmpty(&b.Version, one.Version)
		b.setSerial(one.Serial)
		setIfEmpty(&b.Mode, one.Mode)
		if one.Elapsed != nil {
			b.Elapsed = one.Elapsed
		}
		if one.State != StateUnknown && b.State != StateMining {
			b.State = one.State
		}
		for _, c := range one.rates {
			n, ok := parseRate(c.text, c.unit)
			if ok && n >= 0 {
				c.milli = sums[c.source].milli + n
				sums[c.source] = c
				reported[c.source]++
			}
		}
		one.scaleNominal("")
		if one.Nominal != nil {
			nominal += one.Nominal.PerSecond
		}
		if one.HardwareErrors != nil {
			if b.HardwareErrors == nil {
				b.HardwareErrors = new(int64(0))
			}
			*b.HardwareErrors += *one.HardwareErrors
		}
		for _, p := range one.powers[:min(len(one.powers), 1)] {
			watts += p.Milliwatt
		}
		first := len(b.Boards)
		for _, board := range one.Boards {
			board.Index += first
			b.Boards = append(b.Boards, board)
		}
		for _, t := range one.Temperatures {
			if t.Board != nil {
				t.Board = new(*t.Board + first)
			}
			t.Source = name + " " + t.Source
			b.Temperatures = append(b.Temperatures, t)
		}
		for _, f := range one.Fans {
			f.Name = strconv.Itoa(i+1) + "." + f.Name
			b.Fans = append(b.Fans, f)
		}
		for _, f := range one.Errors {
			b.addFault(f.Code, strings.TrimSpace(name+" "+f.Text), f.Source)
		}
		b.Warnings = append(b.Warnings, one.Warnings...)
		b.recognized = b.recognized || one.recognized
		b.avalonFields = append(b.avalonFields, one.avalonFields...)
	}
	for _, source := range slices.Sorted(maps.Keys(sums)) {
		if reported[source] == len(modules) { // A partial sum would be too low.
			c := sums[source]
			b.addRate(c.group, c.window, "H", source, textValue(strconv.FormatInt(c.milli/1000, 10)))
		}
	}
	if nominal > 0 {
		b.Nominal = &Rate{Source: "GHSmm", Text: strconv.FormatInt(nominal, 10), Unit: "H"}
	}
	if watts > 0 {
		b.addMilliwatts("PS", strconv.FormatInt(watts, 10), watts, false)
	}
}

// readAvalonPower reads the power from the list PS. Its position differs between releases, so it is
// found by checking it against voltage and current. If the list ends with the wall power, which is
// about 5 % higher, that is preferred.
func (b *builder) readAvalonPower(ps []string) {
	at := 4
	switch {
	case powerMatches(ps, 2, 3, 4):
		if len(ps) == 7 {
			drawn, ok := lenient.Fixed(ps[6], 0)
			if justAssigned, _ := lenient.Fixed(ps[4], 0); ok && drawn >= justAssigned && drawn*4 <= justAssigned*5 {
				at = 6
			}
		}
	case powerMatches(ps, 2, 3, 6): // An external supply reports millivolts.
		at = 6
	case powerMatches(ps, 4, 3, 5):
		at = 5
	case ps[3] == "0" && ps[4] != "0": // No current flows, so the value is a voltage or a target.
		return
	}
	b.addPower("PS["+strconv.Itoa(at)+"]", textValue(ps[at]), false)
}

// powerMatches reports whether the watts equal volts times amperes within about 25 %. The arguments
// are indexes into ps.
func powerMatches(ps []string, volts, amperes, watts int) bool {
	if watts >= len(ps) {
		return false
	}
	v, okV := lenient.Fixed(ps[volts], 0)
	a, okA := lenient.Fixed(ps[amperes], 0)
	w, okW := lenient.Fixed(ps[watts], 0)
	if !okV || !okA || !okW || v <= 0 || a <= 0 || v > 100_000 || a > 10_000 {
		return false
	}
	product := v * a / 100
	if v >= 10_000 {
		product /= 10
	}
	return w*4 > product*3 && w*3 < product*4
}

// avalonRelease matches the date and suffix in a version such as "N-90-21071301_4ec6bb0", which begins
// with the board's variant.
var avalonRelease = pattern.New(`\b\d{8}(_.*)?$`)

// readAvalonModule reads one module. Current miners have one, and old ones had several.
func (b *builder) readAvalonModule(list []bracket) {
	get := func(key string) lenient.Value { return textValue(bracketValue(list, key)) }
	b.recognized = true
	b.avalonFields = append(b.avalonFields, list...)
	if ver := bracketValue(list, "Ver"); ver != "" {
		model, version, _ := strings.Cut(ver, "-")
		setIfEmpty(&b.Model, avalonModel(model))
		setIfEmpty(&b.Version, cmp.Or(avalonRelease.FindString(version), version, ver))
	}
	b.setSerial(bracketValue(list, "DNA"))
	b.setElapsed("Elapsed", get("Elapsed"))
	setIfEmpty(&b.Mode, avalonWorkModes[bracketValue(list, "WORKMODE")])
	b.addRate(0, windowNow, "GH", "GHSspd", get("GHSspd"))
	b.addRate(0, windowSinceStart, "GH", "GHSavg", get("GHSavg"))
	if bracketValue(list, "GHSspd") == "" && bracketValue(list, "GHSavg") == "" { // Old firmware reports only shares of difficulty 1 a minute.
		b.addWorkUtility("WU", get("WU"))
	}
	if text := bracketValue(list, "GHSmm"); text != "" && b.Nominal == nil {
		b.Nominal = &Rate{Source: "GHSmm", Text: text, Unit: "GH"}
	}
	b.setCounter(&b.HardwareErrors, "HW", get("HW"))
	b.setPowerLimit("MPO", get("MPO"))
	b.addPower("WALLPOWER", get("WALLPOWER"), false)
	if ps := strings.Fields(bracketValue(list, "PS")); len(ps) >= 5 {
		b.readAvalonPower(ps)
		if ps[0] != "0" {
			b.addFault(ps[0], "power supply error", "PS[0]")
		}
	}
	for _, t := range []struct{ place, key string }{{"inlet", "ITemp"}, {"inlet", "Temp"}, {"inlet", "HBITemp"}, {"outlet", "HBOTemp"}, {"outlet", "OTemp"}} {
		b.addRequiredTemperature(t.place, t.key, get(t.key))
	}
	b.addRequiredTemperature("chip", "TMax", get("TMax"))
	for i, text := range strings.Fields(bracketValue(list, "MTmax")) {
		b.addTemperature("chip", new(i), "MTmax", textValue(text))
	}
	b.readAvalonState(list)
	resting := b.State == StateAsleep || b.State == StateIdle
	total := int64(0)
	for i, text := range strings.Fields(bracketValue(list, "MGHS")) {
		// These are averages since the start, so they do not apply to a resting board.
		if milli, ok := parseRate(text, "GH"); ok && milli >= 0 && milli <= maxRate && !resting {
			b.board(i).Rate = milli / 1000
			total += milli / 1000
		}
	}
	if total > 0 {
		b.addRate(1, windowSinceStart, "H", "MGHS", textValue(strconv.FormatInt(total, 10)))
	}
	b.readAvalonChips(list)
	for i := range 9 {
		key := strings.TrimSuffix("Fan"+strconv.Itoa(i), "0") // The single fan of old models has no number.
		if v := bracketValue(list, key); v != "" {
			b.addFan(strconv.Itoa(max(i, 1)), key, textValue(v), get("FanR"))
		}
	}
	b.readAvalonFaults(list)
}

var avalonWorkModes = map[string]string{"0": "normal", "1": "high performance", "2": "super"}

// avalonModel returns the model's name, given PROD or the part of Ver before the dash.
func avalonModel(s string) string {
	s = strings.TrimSpace(s)
	low := strings.ToLower(s)
	for _, p := range []string{"avalonminer", "avalon"} {
		if strings.HasPrefix(low, p) {
			s = strings.TrimSpace(s[len(p):])
			break
		}
	}
	if s == "" {
		return ""
	}
	// For example, "8411703" is an 841 with the firmware of March 2017.
	if _, err := strconv.Atoi(s); err == nil && len(s) >= 7 {
		s = s[:len(s)-4]
	}
	return "Avalon " + s
}

// readAvalonChips reads the chip temperatures and counts the chips by them. PVT_T0 belongs to board 0.
func (b *builder) readAvalonChips(list []bracket) {
	for _, item := range list {
		index, ok := strings.CutPrefix(strings.ToUpper(item.key), "PVT_T")
		n, err := strconv.Atoi(index)
		if !ok || err != nil || n < 0 || n >= maxListItems {
			continue
		}
		var readings []lenient.Value
		for _, text := range strings.Fields(item.value) {
			readings = append(readings, textValue(text))
		}
		board := b.board(n)
		if len(readings) < 10_000 {
			board.Chips = int64(len(readings))
		}
		if b.State == StateAsleep || b.State == StateIdle || (b.State == StateUnknown && b.Partial) {
			continue // These temperatures may be left over from earlier.
		}
		b.addTemperature("chip", new(n), item.key, readings...)
	}
}

// readAvalonFaults adds a fault for each nonzero error code.
func (b *builder) readAvalonFaults(list []bracket) {
	for _, key := range []string{"ECHU", "ECMM", "FanErr", "PCOMM_E"} {
		for i, code := range strings.Fields(bracketValue(list, key)) {
			if code == "0" || (code == "1" && strings.HasPrefix(key, "EC")) { // Code 0 means no error, and code 1 means idle.
				continue
			}
			text := ""
			if key == "ECHU" {
				text = "board " + strconv.Itoa(i)
			}
			if bits, err := strconv.Atoi(code); err == nil && strings.HasPrefix(key, "EC") {
				for i, fault := range avalonErrorBits {
					if bits>>i&1 == 1 && fault != "" {
						text += ", " + fault
					}
				}
			}
			b.addFault(code, strings.TrimPrefix(text, ", "), key)
		}
	}
}

// avalonErrorBits names the error bits of boards and controller, starting with the lowest.
var avalonErrorBits = [...]string{"", "checksum error", "no fan", "locked", "queue overflow", "buffer overflow", "too hot", "was too hot", "chips do not load", "core test failed",
	"wrong controller", "power not good", "temperature sensor error", "voltage error", "core voltage error", "power controller error", "wrong clock"}

// readAvalonState reads "SYSTEMSTATU[Work: In Idle, Hash Board: 1]". A soft-off is an ordered sleep,
// during which the sensors are off and HBinfo is stale.
func (b *builder) readAvalonState(list []bracket) {
	status := strings.ToLower(bracketValue(list, "SYSTEMSTATU"))
	_, work, _ := strings.Cut(status, "work:")
	work, _, _ = strings.Cut(work, ",")
	switch {
	case strings.Contains(work, "in work"):
		b.State = StateMining
	case strings.Contains(work, "idle"):
		b.State = StateIdle
		if off := bracketValue(list, "SoftOFF"); off != "" && off != "0" {
			b.State = StateAsleep
		}
	case strings.Contains(work, "in init"), strings.Contains(work, "start"):
		b.State = StateStarting
	case strings.Contains(work, "err"), strings.Contains(work, "fail"):
		b.State = StateFailed
	}
}
