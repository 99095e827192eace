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

// brackets scans "Key[value] Key[value]": values hold spaces, colons and
// commas, keys may hold a space, and 'STATS':{ may stand around all of it. A
// closing bracket that is missing ends the scan.
func brackets(s string) (out []bracket, whole bool) {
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

func field(list []bracket, key string) string {
	for _, b := range slices.Backward(list) {
		if strings.EqualFold(b.key, key) {
			return b.value
		}
	}
	return ""
}

// avalonItem reports whether an item of STATS is an Avalon's.
func avalonItem(v lenient.Value) bool {
	return hasPrefix(v, "MM ID") || strings.HasPrefix(strings.ToUpper(v.Get("ID").Str()), "AVALON")
}

func (b *build) avalon(v lenient.Value) {
	b.claim(Avalon)
	var modules [][]bracket
	for _, m := range v.Members {
		key := strings.ToUpper(m.Key)
		if !strings.HasPrefix(key, "MM ID") || m.Value.Kind != lenient.String {
			continue
		}
		list, whole := brackets(m.Value.Str())
		if !whole {
			b.warn(m.Key, "", "a bracket is not closed; only the text before it is used")
			b.Partial = true
		}
		if len(list) > 0 && len(modules) < listLimit {
			modules = append(modules, list)
		}
	}
	if len(modules) == 1 {
		b.avalonModule(modules[0])
	} else {
		b.avalonModules(modules)
	}
	b.elapsed("Elapsed", v.Get("Elapsed"))
	if info := v.Get("HBinfo"); info.Kind == lenient.String {
		list, _ := brackets(info.Str())
		b.avalonChips(list)
	}
}

// avalonModules adds up the modules that one controller of old has on its
// line: their figures are parts of one device.
func (b *build) avalonModules(modules [][]bracket) {
	sums, told := map[string]rate{}, map[string]int{}
	nominal, watts := int64(0), int64(0)
	for i, list := range modules {
		name := "module " + strconv.Itoa(i+1)
		one := &build{}
		one.avalonModule(list)
		set(&b.Model, one.Model)
		set(&b.Version, one.Version)
		b.serial(one.Serial)
		set(&b.Mode, one.Mode)
		if one.Elapsed != nil {
			b.Elapsed = one.Elapsed
		}
		if one.State != StateUnknown && b.State != StateMining {
			b.State = one.State
		}
		for _, c := range one.rates {
			n, ok := scaled(c.text, c.prefix)
			if ok && n >= 0 {
				c.milli = sums[c.source].milli + n
				sums[c.source] = c
				told[c.source]++
			}
		}
		if one.scaleNominal(""); one.Nominal != nil {
			nominal += one.Nominal.PerSecond
		}
		if one.HardwareErrors != nil {
			if b.HardwareErrors == nil {
				b.HardwareErrors = new(int64(0))
			}
			*b.HardwareErrors += *one.HardwareErrors
		}
		for _, p := range one.estimates[:min(len(one.estimates), 1)] {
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
			b.fault(f.Code, strings.TrimSpace(name+" "+f.Text), f.Source)
		}
		b.Warnings = append(b.Warnings, one.Warnings...)
		b.known = b.known || one.known
		b.foreign = append(b.foreign, one.foreign...)
	}
	for _, source := range slices.Sorted(maps.Keys(sums)) {
		if c := sums[source]; told[source] == len(modules) { // else a part only
			b.candidate(c.group, c.span, "H", source, str(strconv.FormatInt(c.milli/1000, 10)))
		}
	}
	if nominal > 0 {
		b.Nominal = &Rate{Source: "GHSmm", Text: strconv.FormatInt(nominal, 10), Unit: "H"}
	}
	if watts > 0 {
		b.milliwatts("PS", strconv.FormatInt(watts, 10), watts, false)
	}
}

// avalonPower takes what a supply measures. The list has changed with releases, and what in it
// is watts, the volts and amperes beside say. Last stand those from the wall, where they are
// told: a twentieth more than the boards get.
func (b *build) avalonPower(ps []string) {
	at := 4
	switch {
	case supplies(ps, 2, 3, 4):
		if len(ps) == 7 {
			drawn, ok := lenient.Fixed(ps[6], 0)
			if given, _ := lenient.Fixed(ps[4], 0); ok && drawn >= given && drawn*4 <= given*5 {
				at = 6
			}
		}
	case supplies(ps, 2, 3, 6): // an outside supply: volts in thousandths
		at = 6
	case supplies(ps, 4, 3, 5):
		at = 5
	case ps[3] == "0" && ps[4] != "0": // volts, or what it shall draw: nothing flows
		return
	}
	b.power("PS["+strconv.Itoa(at)+"]", str(ps[at]), false)
}

// supplies reports whether three figures of a supply are volts, amperes and the watts that these
// make, give or take a quarter.
func supplies(ps []string, volts, amperes, watts int) bool {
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

// avalonRelease is a date with what follows: "N-90-21071301_4ec6bb0" begins
// with the variant of the board.
var avalonRelease = pattern.New(`\b\d{8}(_.*)?$`)

// avalonModule reads one module; a device has one, chains of old had several.
func (b *build) avalonModule(list []bracket) {
	get := func(key string) lenient.Value { return str(field(list, key)) }
	b.known = true
	b.foreign = append(b.foreign, list...)
	if ver := field(list, "Ver"); ver != "" {
		model, version, _ := strings.Cut(ver, "-")
		set(&b.Model, avalonModel(model))
		set(&b.Version, cmp.Or(avalonRelease.FindString(version), version, ver))
	}
	b.serial(field(list, "DNA"))
	b.elapsed("Elapsed", get("Elapsed"))
	set(&b.Mode, workModes[field(list, "WORKMODE")])
	b.candidate(0, spanNow, "GH", "GHSspd", get("GHSspd"))
	b.candidate(0, spanAverage, "GH", "GHSavg", get("GHSavg"))
	if field(list, "GHSspd") == "" && field(list, "GHSavg") == "" { // of old: shares of difficulty 1 a minute
		b.workUtility("WU", get("WU"))
	}
	if text := field(list, "GHSmm"); text != "" && b.Nominal == nil {
		b.Nominal = &Rate{Source: "GHSmm", Text: text, Unit: "GH"}
	}
	b.count(&b.HardwareErrors, "HW", get("HW"))
	b.limit("MPO", get("MPO"))
	b.power("WALLPOWER", get("WALLPOWER"), false)
	if ps := strings.Fields(field(list, "PS")); len(ps) >= 5 {
		b.avalonPower(ps)
		if ps[0] != "0" {
			b.fault(ps[0], "power supply error", "PS[0]")
		}
	}
	for _, t := range []struct{ place, key string }{{"inlet", "ITemp"}, {"inlet", "Temp"}, {"inlet", "HBITemp"}, {"outlet", "HBOTemp"}, {"outlet", "OTemp"}} {
		b.scalarTemp(t.place, t.key, get(t.key))
	}
	b.scalarTemp("chip", "TMax", get("TMax"))
	for i, text := range strings.Fields(field(list, "MTmax")) {
		b.temperature("chip", new(i), "MTmax", str(text))
	}
	b.avalonState(list)
	resting := b.State == StateAsleep || b.State == StateIdle
	total := int64(0)
	for i, text := range strings.Fields(field(list, "MGHS")) {
		// An average since start: no rate of a board that rests.
		if milli, ok := scaled(text, "GH"); ok && milli >= 0 && milli <= maxRate && !resting {
			b.board(i).Rate = milli / 1000
			total += milli / 1000
		}
	}
	if total > 0 {
		b.candidate(1, spanAverage, "H", "MGHS", str(strconv.FormatInt(total, 10)))
	}
	b.avalonChips(list)
	for i := range 9 {
		key := strings.TrimSuffix("Fan"+strconv.Itoa(i), "0") // of old the only one has no number
		if v := field(list, key); v != "" {
			b.fan(strconv.Itoa(max(i, 1)), key, str(v), get("FanR"))
		}
	}
	b.avalonFaults(list)
}

var workModes = map[string]string{"0": "normal", "1": "high performance", "2": "super"}

// avalonModel names a model by what stands before the dash of Ver, or by PROD.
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
	// "8411703": an 841 with the firmware of March 2017.
	if _, err := strconv.Atoi(s); err == nil && len(s) >= 7 {
		s = s[:len(s)-4]
	}
	return "Avalon " + s
}

// avalonChips counts chips by their temperatures: PVT_T0 of board 0 and so on.
func (b *build) avalonChips(list []bracket) {
	for _, item := range list {
		index, ok := strings.CutPrefix(strings.ToUpper(item.key), "PVT_T")
		n, err := strconv.Atoi(index)
		if !ok || err != nil || n < 0 || n >= listLimit {
			continue
		}
		var readings []lenient.Value
		for _, text := range strings.Fields(item.value) {
			readings = append(readings, str(text))
		}
		if board := b.board(n); len(readings) < 10_000 {
			board.Chips = int64(len(readings))
		}
		if b.State == StateAsleep || b.State == StateIdle || b.State == StateUnknown && b.Partial {
			continue // what it holds is of before, or may be
		}
		b.temperature("chip", new(n), item.key, readings...)
	}
}

// avalonFaults: each number that is not zero is an error of its part.
func (b *build) avalonFaults(list []bracket) {
	for _, key := range []string{"ECHU", "ECMM", "FanErr", "PCOMM_E"} {
		for i, code := range strings.Fields(field(list, key)) {
			if code == "0" || code == "1" && strings.HasPrefix(key, "EC") { // nothing, or idle
				continue
			}
			text := ""
			if key == "ECHU" {
				text = "board " + strconv.Itoa(i)
			}
			if bits, err := strconv.Atoi(code); err == nil && strings.HasPrefix(key, "EC") {
				for i, fault := range avalonBits {
					if bits>>i&1 == 1 && fault != "" {
						text += ", " + fault
					}
				}
			}
			b.fault(code, strings.TrimPrefix(text, ", "), key)
		}
	}
}

// avalonBits are the errors of boards and their controller, from the lowest bit.
var avalonBits = [...]string{"", "checksum error", "no fan", "locked", "queue overflow", "buffer overflow", "too hot", "was too hot", "chips do not load", "core test failed",
	"wrong controller", "power not good", "temperature sensor error", "voltage error", "core voltage error", "power controller error", "wrong clock"}

// avalonState reads "SYSTEMSTATU[Work: In Idle, Hash Board: 1]". A soft-off
// is sleep by order; its sensors are off and what HBinfo holds is of before.
func (b *build) avalonState(list []bracket) {
	status := strings.ToLower(field(list, "SYSTEMSTATU"))
	_, work, _ := strings.Cut(status, "work:")
	work, _, _ = strings.Cut(work, ",")
	switch {
	case strings.Contains(work, "in work"):
		b.State = StateMining
	case strings.Contains(work, "idle"):
		b.State = StateIdle
		if off := field(list, "SoftOFF"); off != "" && off != "0" {
			b.State = StateAsleep
		}
	case strings.Contains(work, "in init"), strings.Contains(work, "start"):
		b.State = StateStarting
	case strings.Contains(work, "err"), strings.Contains(work, "fail"):
		b.State = StateFailed
	}
}
