package parse

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload/pattern"
)

// stats reads STATS: of bmminer the head with model and firmware, then the
// figures of all chains by number; of Avalon bracket strings; of others parts
// of it or nothing.
func (b *build) stats(items []lenient.Value) {
	for _, v := range items {
		if v.Has("CompileTime") || v.Has("BMMiner") || v.Has("Type") {
			b.statsHead(v)
		}
		b.hardware(v.Get("ID").Str())
		switch {
		case avalonItem(v):
			b.avalon(v)
		case v.Get("chain").Kind == lenient.Array || v.Has("rate_5s"):
			b.cgiStats(v)
		case v.Has("Num active chips"):
			b.innosilicon(v)
		case hasPrefix(v, "chain_") || hasPrefix(v, "GHS ") || v.Has("miner_count"):
			b.chains(v)
		case flatItem(v):
			b.flat(v)
		}
	}
}

func hasPrefix(v lenient.Value, prefix string) bool {
	for _, m := range v.Members {
		if len(m.Key) >= len(prefix) && strings.EqualFold(m.Key[:len(prefix)], prefix) {
			return true
		}
	}
	return false
}

func (b *build) statsHead(v lenient.Value) {
	// Read as one: the more specific sign counts, wherever it stands.
	sign := v.Get("Miner").Str() + " " + v.Get("Type").Str()
	if version := v.Get("BMMiner").Str(); version != "" {
		sign = "bmminer " + version + " " + sign
	}
	b.claim(DetectFamily(sign))
	b.models(v.Get("Type").Str())
	set(&b.Version, v.Get("Miner").Str())
	set(&b.Built, v.Get("CompileTime").Str())
}

// chains reads the numbered figures of bmminer and what imitates it. The
// slots that a model does not have hold zeros and empty strings.
func (b *build) chains(v lenient.Value) {
	b.figures(0, v)
	set(&b.unit, v.Get("rate_unit").Str())
	set(&b.Mode, v.Get("Mode").Str())
	b.serial(v.Get("miner_id").Str())
	if text := v.Get("total_rateideal").Str(); text != "" && b.Nominal == nil {
		b.Nominal = &Rate{Source: "total_rateideal", Text: text, Unit: "GH"}
	}
	if text := v.Get("total_rate"); text.Str() != "" {
		b.candidate(1, spanNow, "GH", "total_rate", text)
	}
	b.count(&b.HardwareErrors, "no_matching_work", v.Get("no_matching_work"))
	b.power("total_power", v.Get("total_power"), true)
	b.chainPower(v)
	if s := v.Get("psu_status").Str(); !wellWords(s) {
		b.fault("", s, "psu_status")
	}
	for i := 1; i <= 16; i++ { // beyond, temp31 is the third sensor of the first board
		b.chain(v, i)
	}
	b.numberedFans(v)
	b.newTemperatures(v)
}

// chainTemps are the names of temperatures that chain reads.
var chainTemps = pattern.New(`^temp(_(pcb|chip|pic)\d+|\d+|[23]_\d+|_max|_num)$`)

// boardDigits finds the number of a board in a key, which may stand before more words.
var boardDigits = pattern.New(`_?(\d+)(_|$)`)

// newTemperatures reads temperatures under names that only newer firmware uses, by their words:
// "temp_in_pcb_1", "temp_out_pcb_1".
func (b *build) newTemperatures(v lenient.Value) {
	for _, m := range v.Members {
		key := plainKey(m.Key)
		if chainTemps.MatchString(strings.ToLower(m.Key)) || !degrees.MatchString(key) || aims.MatchString(key) || m.Value.Kind >= lenient.Array {
			continue
		}
		var board *int
		if found := boardDigits.FindStringSubmatch(strings.TrimPrefix(key, "temp")); found != nil {
			if n, err := strconv.Atoi(found[1]); err == nil && n <= 16 {
				board = new(chainAt + n)
			}
		}
		b.temperature(spelledPlace(key), board, m.Key, dashed(m.Value.Str())...)
	}
}

// chainPower reads what aftermarket firmware reckons that the boards draw:
// "chain_power" of all, "1451.1 (AVG 1440)", or one figure of each.
func (b *build) chainPower(v lenient.Value) {
	if all, _, _ := strings.Cut(v.Get("chain_power").Str(), " "); all != "" {
		b.power("chain_power", str(all), true)
		return
	}
	total, told := int64(0), false
	for i := 1; i <= 16; i++ {
		n, ok := v.Get("chain_power" + strconv.Itoa(i)).Milli()
		if chips, _ := v.Get("chain_acn" + strconv.Itoa(i)).Int(); chips > 0 && (!ok || n <= 0 || n > maxMilliW) {
			return // a part is no whole
		} else if chips > 0 {
			total, told = total+n, true
		}
	}
	if told && !b.cut {
		b.milliwatts("sum of chain_power", strconv.FormatInt(total, 10), total, true)
	}
}

func (b *build) chain(v lenient.Value, i int) {
	n := strconv.Itoa(i)
	chips, _ := v.Get("chain_acn" + n).Int()
	rateText := v.Get("chain_rate" + n).Str()
	if chips > 0 && chips < 10_000 {
		board := b.board(chainAt + i)
		board.Chips = chips
		board.Bad = 0
		marks := v.Get("chain_acs" + n).Str()
		if bad := int64(strings.Count(strings.ToLower(marks), "x")); bad > 0 {
			board.Bad = bad
			b.fault("", "board "+n+": "+strconv.FormatInt(bad, 10)+" of "+strconv.FormatInt(chips, 10)+" chips do not work", "chain_acs"+n)
		}
		if milli, ok := scaled(rateText, b.rateUnit()); ok && milli >= 0 && milli <= maxRate {
			board.Rate = milli / 1000
		}
	} else if chips == 0 && !b.cut && v.Has("chain_acn"+n) && counts(v) && traced(v, n) {
		board := b.board(chainAt + i)
		board.Chips, board.Rate = 0, 0
	}
	for _, t := range []struct{ place, list, single string }{{"board", "temp_pcb" + n, "temp" + n}, {"chip", "temp_chip" + n, "temp2_" + n}, {"controller", "temp_pic" + n, ""}} {
		if b.temperature(t.place, new(chainAt+i), t.list, dashed(v.Get(t.list).Str())...) {
			continue
		}
		// Firmware that repeats a key means one reading each time.
		if t.single != "" {
			b.temperature(t.place, new(chainAt+i), t.single, v.All(t.single)...)
		}
	}
	if v.Get("temp_chip"+n).Str() == "" {
		b.temperature("chip", new(chainAt+i), "temp3_"+n, v.Get("temp3_"+n))
	}
}

// rateUnit is the unit of rates that carry none in their name.
func (b *build) rateUnit() string {
	if unit, _ := unitOf(modelName(b.Model), b.unit); unit != "" {
		return unit
	}
	return "GH"
}

// dashed splits "78-50--3-70": a dash that follows a dash is a sign.
func dashed(s string) []lenient.Value {
	var out []lenient.Value
	start := 0
	for i := 1; i <= len(s); i++ {
		if i == len(s) || s[i] == '-' && s[i-1] != '-' {
			if text := strings.TrimSpace(s[start:i]); text != "" && text != "-" {
				out = append(out, str(text))
			}
			start = i + 1
			i++
		}
	}
	return out
}

// numberedFans: fan_num says how many there should be; the slots that are not
// fitted hold zeros.
func (b *build) numberedFans(v lenient.Value) {
	if n, ok := v.Get("fan_num").Int(); ok && n >= 0 && n <= 16 {
		b.fitted = n
	}
	for i := 1; i <= 16; i++ {
		key := "fan" + strconv.Itoa(i)
		if n, ok := v.Get(key).Milli(); !ok || n == 0 {
			continue
		}
		told := len(b.Fans)
		b.fan(strconv.Itoa(i), key, v.Get(key), lenient.Value{})
		if told == len(b.Fans) {
			b.fitted-- // it turns, though nobody knows how fast
		}
	}
}

// hydro tells models that liquid cools: "S21 Hyd.", "T19 Hydro", "S21 Imm.".
func hydro(model string) bool {
	low := strings.ToLower(model)
	return strings.Contains(low, " hyd") || strings.Contains(low, " imm")
}

// cgiUnit is what stands beside the rates of newer Antminer CGI.
func cgiUnit(v lenient.Value) string {
	if told := v.Get("rate_unit").Str(); told != "" {
		return unitName(told) + "/s"
	}
	return "GH"
}

// cgiRates reads what newer Antminer CGI calls its rates.
func (b *build) cgiRates(v lenient.Value) {
	if !v.Has("rate_5s") {
		return
	}
	b.claim(Antminer)
	unit := cgiUnit(v)
	b.elapsed("elapsed", v.Get("elapsed"))
	for _, r := range []struct {
		key  string
		span int64
	}{{"rate_5s", spanNow}, {"rate_30m", 1800}, {"rate_avg", spanAverage}} {
		b.candidate(0, r.span, unit, r.key, v.Get(r.key))
	}
	if text := v.Get("rate_ideal").Str(); text != "" && b.Nominal == nil {
		b.Nominal = &Rate{Source: "rate_ideal", Text: text, Unit: unit}
	}
	b.count(&b.HardwareErrors, "hw_all", v.Get("hw_all"))
	for _, s := range v.Get("status").List() {
		if s.Get("status").Str() == "s" || s.Kind != lenient.Object || s.Get("code").Str() == "0" && s.Get("msg").Str() == "" {
			continue // well, or not looked at yet
		}
		b.fault(s.Get("code").Str(), cmp.Or(s.Get("msg").Str(), s.Get("type").Str()), "status")
	}
}

// cgiStats reads stats.cgi of newer firmware: one object per chain.
func (b *build) cgiStats(v lenient.Value) {
	b.cgiRates(v)
	b.workMode(cmp.Or(v.Get("miner-mode").Str(), v.Get("bitmain-work-mode").Str()))
	b.power("watt", v.Get("watt"), false)
	unit := cgiUnit(v)
	for i, c := range v.Get("chain").List() {
		index := i
		if n, ok := c.Get("index").Int(); ok && n >= 0 && n < 100 {
			index = int(n)
		}
		if c.Kind != lenient.Object || i >= listLimit {
			break
		}
		board := b.board(index)
		if n, ok := chipCount(c.Get("asic_num")); ok {
			board.Chips, board.Bad = n, int64(strings.Count(strings.ToLower(c.Get("asic").Str()), "x"))
		}
		if milli, ok := scaled(c.Get("rate_real").Str(), unit); ok && milli >= 0 && milli <= maxRate {
			board.Rate = milli / 1000
		}
		board.vacant = vacantChain(c)
		if board.Bad > 0 {
			b.fault("", "board "+strconv.Itoa(index)+": "+strconv.FormatInt(board.Bad, 10)+" chips do not work", "asic")
		}
		b.temperature("board", new(index), "temp_pcb", c.Get("temp_pcb").List()...)
		b.temperature("chip", new(index), "temp_chip", c.Get("temp_chip").List()...)
		b.temperature("controller", new(index), "temp_pic", c.Get("temp_pic").List()...)
	}
	for i, f := range v.Get("fan").List() {
		b.fan(strconv.Itoa(i+1), "fan", f, lenient.Value{})
	}
}

// workMode is the lever of stock firmware: 0 mines, 1 sleeps, 2 mines at high
// efficiency, 3 at low power.
func (b *build) workMode(text string) {
	b.WorkMode = cmp.Or(Sanitize(text, 8), b.WorkMode)
	switch text {
	case "2":
		b.Mode = "high efficiency"
	case "0":
		b.Mode = "normal"
	case "1":
		b.Mode, b.State = "sleep", StateAsleep
	case "3":
		b.Mode = "low power"
	}
}

// antminerPage reports whether a value is a page of Antminer CGI: system or
// network information, the configuration, or the miner's type.
func antminerPage(v lenient.Value) bool {
	return v.Has("minertype") || v.Has("bitmain-work-mode") || v.Has("bitmain-fan-ctrl") || v.Has("macaddr") && v.Has("nettype") || v.Has("miner_type") && v.Has("subtype")
}

// antminerStatus reads get_miner_status of the firmware before 2020: texts
// with their thousands set apart.
func (b *build) antminerStatus(v lenient.Value) {
	b.claim(Antminer)
	plain := func(v lenient.Value) lenient.Value { return str(strings.ReplaceAll(v.Str(), ",", "")) }
	s := v.Get("summary")
	b.elapsed("elapsed", plain(s.Get("elapsed")))
	b.candidate(0, spanNow, "GH", "ghs5s", plain(s.Get("ghs5s")))
	b.candidate(0, spanAverage, "GH", "ghsav", plain(s.Get("ghsav")))
	b.count(&b.Accepted, "accepted", plain(s.Get("accepted")))
	b.count(&b.Rejected, "rejected", plain(s.Get("rejected")))
	b.count(&b.HardwareErrors, "hw", plain(s.Get("hw")))
	b.pools(v.Get("pools").List())
	for i, d := range v.Get("devs").List() {
		index := i
		if n, ok := d.Get("index").Int(); ok && n >= 0 && n < 100 {
			index = int(n)
		}
		board := b.board(index)
		if n, ok := chipCount(d.Get("chain_acn")); ok {
			board.Chips, board.Bad = n, int64(strings.Count(strings.ToLower(d.Get("chain_acs").Str()), "x"))
		}
		if milli, ok := scaled(plain(d.Get("chain_rate")).Str(), "GH"); ok && milli >= 0 && milli <= maxRate {
			board.Rate = milli / 1000
		}
		b.temperature("board", new(index), "temp", d.Get("temp"))
		b.temperature("chip", new(index), "temp2", d.Get("temp2"))
		b.numberedFans(d)
	}
}

// antminerCGI reads a page of Antminer CGI.
func (b *build) antminerCGI(v lenient.Value) {
	b.claim(Antminer)
	b.known = true
	b.models(cmp.Or(v.Get("minertype").Str(), v.Get("miner_type").Str()))
	b.Algorithm = cmp.Or(b.Algorithm, algorithmName(v.Get("Algorithm").Str()))
	set(&b.Hostname, cmp.Or(v.Get("hostname").Str(), v.Get("conf_hostname").Str()))
	b.serial(v.Get("serinum").Str())
	version := cmp.Or(v.Get("system_filesystem_version").Str(), v.Get("fw_version").Str())
	if _, err := time.Parse("Mon Jan _2 15:04:05 MST 2006", version); err == nil { // of old it has no other
		set(&b.Built, version)
	} else {
		set(&b.Version, version)
	}
	b.mac("macaddr", v.Get("macaddr").Str())
	b.workMode(cmp.Or(v.Get("bitmain-work-mode").Str(), v.Get("miner-mode").Str()))
	if len(b.Pools) > 0 {
		return // the API has told them, with what they do
	}
	for i, p := range v.Get("pools").List() {
		if url := p.Get("url").Str(); url != "" && i < listLimit {
			b.Pools = append(b.Pools, Pool{URL: Sanitize(url, 256), User: Sanitize(p.Get("user").Str(), 256), Priority: int64(i), Accepted: -1, Rejected: -1})
		}
	}
}
