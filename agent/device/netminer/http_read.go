package netminer

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
)

// bitaxes by the first digits of their board version.
var bitaxes = []struct{ board, name string }{
	{"102", "Max"}, {"2.2", "Max"}, {"20", "Ultra"}, {"302", "Hex"}, {"303", "Hex"}, {"40", "Supra"}, {"60", "Gamma"}, {"650", "GammaDuo"},
	{"701", "SupraHex"}, {"702", "SupraHex"}, {"801", "GammaTurbo"},
}

// bitaxeChips name the boards that came before such numbers.
var bitaxeChips = map[string]string{"BM1397": "Max", "BM1366": "Ultra", "BM1368": "Supra", "BM1370": "Gamma"}

// axeOS reads /api/system/info. Every field is optional: names and types have
// changed between releases.
func (b *build) axeOS(v lenient.Value) {
	b.claim(AxeOS)
	b.known = true
	set(&b.Version, cmp.Or(v.Get("axeOSVersion").Str(), v.Get("version").Str()))
	set(&b.Hostname, v.Get("hostname").Str())
	b.mac("macAddr", v.Get("macAddr").Str())
	b.axeModel(cmp.Or(v.Get("deviceModel").Str(), v.Get("minerModel").Str()), v.Get("boardVersion").Str(), v.Get("ASICModel").Str())
	b.elapsed("uptimeSeconds", v.Get("uptimeSeconds"))
	b.blank = v.Has("hashRate") && v.Get("hashRate").Str() == ""
	b.candidate(0, spanNow, "GH", "hashRate", v.Get("hashRate"))
	b.candidate(0, spanMinute, "GH", "hashRate_1m", v.Get("hashRate_1m"))
	b.candidate(0, 600, "GH", "hashRate_10m", v.Get("hashRate_10m"))
	b.candidate(0, 3600, "GH", "hashRate_1h", v.Get("hashRate_1h"))
	chips, counted := v.Get("asicCount").Int()
	counted = counted && chips >= 1 && chips <= 100
	if text := v.Get("expectedHashrate").Str(); text != "" {
		b.Nominal = &Rate{Source: "expectedHashrate", Text: text, Unit: "GH"}
	} else if mhz, ok := v.Get("frequency").Milli(); counted && ok && mhz > 0 && mhz < 10_000_000 {
		if cores, ok := v.Get("smallCoreCount").Int(); ok && cores > 0 && cores < 100_000 {
			b.Nominal = &Rate{Source: "frequency x smallCoreCount x asicCount", Text: strconv.FormatInt(mhz*cores*chips/1000, 10), Unit: "MH"}
		}
	}
	if counted {
		b.board(0).Chips = chips
	}
	b.axeMonitor(v.Path("hashrateMonitor", "asics"))
	b.power("power", v.Get("power"), false)
	b.limit("maxPower", v.Get("maxPower"))
	b.scalarTemp("chip", "temp", axeTemp(v.Get("temp")))
	b.temperature("chip", nil, "temp2", axeTemp(v.Get("temp2")))
	b.temperature("chip", nil, "asicTemps", v.Get("asicTemps").List()...)
	b.temperature("regulator", nil, "vrTemp", axeTemp(v.Get("vrTemp")))
	b.fan("1", "fanrpm", v.Get("fanrpm"), v.Get("fanspeed"))
	if n, ok := v.Get("fan2rpm").Int(); ok && n != 0 { // boards with one fan say 0
		b.fan("2", "fan2rpm", v.Get("fan2rpm"), lenient.Value{})
	}
	b.count(&b.Accepted, "sharesAccepted", v.Get("sharesAccepted"))
	b.count(&b.Rejected, "sharesRejected", v.Get("sharesRejected"))
	b.axePools(v)
	b.axeState(v)
}

// axeTemp is a temperature, -1 being a sensor that the board does not have.
func axeTemp(v lenient.Value) lenient.Value {
	if n, ok := v.Milli(); ok && n == -1000 {
		return lenient.Value{}
	}
	return v
}

// axeModel names a device by its own word or by its board. Others than Bitaxe
// have taken the firmware over, and say so.
func (b *build) axeModel(model, board, chip string) {
	for _, x := range bitaxes {
		if model == "" && strings.HasPrefix(board, x.board) || strings.EqualFold(model, x.name) {
			set(&b.Model, strings.TrimSpace("Bitaxe "+x.name+" "+board))
			return
		}
	}
	name := cmp.Or(model, board)
	low := strings.ToLower(name + " " + board)
	switch {
	case low[0] >= '0' && low[0] <= '9':
		name = "Bitaxe " + cmp.Or(bitaxeChips[chip], "board") + " " + name
	case low[0] < 'a' || low[0] > 'z':
		return // nothing that is a name
	case strings.HasPrefix(low, "nerd"):
		b.Make = "NerdAxe"
	case strings.Contains(low, "lucky"), strings.Contains(low, "lv0"):
		b.Make = LuckyMiner.Maker()
	case !strings.HasPrefix(low, "bitaxe"):
		b.Make, _, _ = strings.Cut(name, " ")
	}
	set(&b.Model, name)
}

// axeHistory reads the newest row of /api/system/statistics.
func (b *build) axeHistory(labels, rows lenient.Value) {
	b.claim(AxeOS)
	if len(rows.Items) == 0 {
		b.known = true
		return
	}
	row := rows.Items[len(rows.Items)-1].Items
	get := func(label string) lenient.Value {
		for i, l := range labels.Items {
			if i < len(row) && strings.EqualFold(l.Str(), label) {
				return row[i]
			}
		}
		return lenient.Value{}
	}
	b.candidate(0, spanNow, "GH", "hashrate", get("hashrate"))
	b.power("power", get("power"), false)
	b.temperature("chip", nil, "asicTemp", axeTemp(get("asicTemp")))
	b.temperature("regulator", nil, "vrTemp", axeTemp(get("vrTemp")))
	b.fan("1", "fanRpm", get("fanRpm"), get("fanSpeed"))
}

// axeMonitor reads what each chip counts of its own work.
func (b *build) axeMonitor(list lenient.Value) {
	errors, known := int64(0), false
	for i, chip := range list.Items {
		if i >= listLimit || chip.Kind != lenient.Object {
			break
		}
		if milli, ok := scaled(chip.Get("total").Str(), "GH"); ok && milli >= 0 && milli <= maxRate {
			b.board(i).Rate = milli / 1000
		}
		if n, ok := chip.Get("errorCount").Int(); ok && n >= 0 && n < 1e12 {
			errors, known = errors+n, true
		}
	}
	if known && b.HardwareErrors == nil {
		b.HardwareErrors = new(errors)
	}
}

// axePools: the fallback is in use only while the first pool is down.
func (b *build) axePools(v lenient.Value) {
	if list := v.Path("stratum", "pools").List(); len(list) > 0 { // forks for several pools at once
		for i, p := range list[:min(len(list), listLimit)] {
			b.Pools = append(b.Pools, Pool{URL: trimTo(p.Get("host").Str()+":"+p.Get("port").Str(), 256), User: trimTo(p.Get("user").Str(), 256), Active: p.Get("connected").True(), Priority: int64(i),
				Accepted: counter(p.Get("accepted")), Rejected: counter(p.Get("rejected"))})
		}
		return
	}
	fallback := v.Get("isUsingFallbackStratum").True()
	for i, prefix := range []string{"stratum", "fallbackStratum"} {
		url := trimTo(v.Get(prefix+"URL").Str(), 256)
		if url == "" {
			continue
		}
		if port := v.Get(prefix + "Port").Str(); port != "" && port != "0" {
			url += ":" + trimTo(port, 8)
		}
		if n, ok := v.Get(prefix + "TLS").Int(); (ok && n > 0 || v.Get(prefix+"TLS").True()) && !strings.Contains(url, "://") {
			url = "stratum+ssl://" + url
		}
		b.Pools = append(b.Pools, Pool{URL: url, User: trimTo(v.Get(prefix+"User").Str(), 256), Active: (i == 1) == fallback, Priority: int64(i), Accepted: -1, Rejected: -1})
	}
}

func (b *build) axeState(v lenient.Value) {
	if v.Get("miningPaused").True() {
		b.State = StateAsleep
	}
	for _, f := range []struct{ key, text string }{{"overheat_mode", "stopped because it was too hot"}, {"power_fault", "power fault"}, {"hardware_fault", "hardware fault"}} {
		s := v.Get(f.key).Str()
		if n, ok := v.Get(f.key).Milli(); ok && n == 0 || s == "" || s == "false" {
			continue
		}
		b.State = StateFailed
		if len(s) < 3 || s == "true" {
			s = f.text // a flag; newer releases say in words what happened
		}
		b.fault(f.key, s, f.key)
	}
}

// vnishMiner reports whether a value is the miner of a summary.
func vnishMiner(v lenient.Value) bool {
	return slices.ContainsFunc([]string{"miner_type", "miner_status", "hr_realtime", "instant_hashrate", "chains", "cooling"}, v.Has)
}

// vnish reads /api/v1/summary, /info and /status.
func (b *build) vnish(v lenient.Value) {
	b.claim(Vnish)
	b.known = true
	b.models(cmp.Or(scalar(v.Get("miner")), v.Get("full_name").Str(), v.Get("model").Str()))
	set(&b.Version, v.Get("fw_version").Str())
	b.serial(v.Get("serial").Str())
	net := v.Path("system", "network_status")
	b.mac("mac", net.Get("mac").Str())
	set(&b.Hostname, net.Get("hostname").Str())
	b.Algorithm = cmp.Or(b.Algorithm, algorithmName(v.Get("algorithm").Str()))
	set(&b.Mode, v.Path("current_preset", "pretty").Str())
	m := v.Get("miner")
	if m.Kind != lenient.Object {
		b.vnishState(v.Get("miner_state").Str())
		return
	}
	b.models(m.Get("miner_type").Str())
	for _, r := range []struct {
		key  string
		span int64
	}{{"hr_realtime", spanNow}, {"instant_hashrate", 10}, {"average_hashrate", spanAverage}, {"hr_average", spanAverage}} {
		b.candidate(0, r.span, b.vnishUnit(m, r.key, m.Get(r.key)), r.key, m.Get(r.key))
	}
	if text := cmp.Or(m.Get("hr_nominal").Str(), m.Get("hr_stock").Str()); text != "" && text != "0" {
		b.Nominal = &Rate{Source: "hr_nominal", Text: text, Unit: b.vnishUnit(m, "hr_nominal", str(text))}
	}
	b.vnishPower(m)
	b.limit("preset", str(strings.TrimSuffix(v.Path("miner", "overclock", "preset").Str(), "disabled")))
	b.count(&b.HardwareErrors, "hw_errors", m.Get("hw_errors"))
	b.temperature("board", nil, "pcb_temp", m.Path("pcb_temp", "min"), m.Path("pcb_temp", "max"))
	b.temperature("chip", nil, "chip_temp", m.Path("chip_temp", "min"), m.Path("chip_temp", "max"))
	for i, f := range m.Path("cooling", "fans").List() {
		b.fan(cmp.Or(f.Get("id").Str(), strconv.Itoa(i)), "rpm", f.Get("rpm"), lenient.Value{})
		if s := f.Get("status").Str(); !wellWords(s) {
			b.fault("", "fan "+f.Get("id").Str()+" "+s, "cooling")
		}
	}
	for i, c := range m.Get("chains").List() {
		b.vnishChain(i, c)
	}
	for i, p := range m.Get("pools").List() {
		status := strings.ToLower(p.Get("status").Str())
		active := (status == "active" || status == "working") && !strings.EqualFold(p.Get("pool_type").Str(), "DevFee")
		b.Pools = append(b.Pools, Pool{URL: trimTo(p.Get("url").Str(), 256), User: trimTo(p.Get("user").Str(), 256), Status: trimTo(status, 32), Active: active, Priority: int64(i),
			Accepted: counter(p.Get("accepted")), Rejected: counter(p.Get("rejected"))})
		if i >= listLimit {
			break
		}
	}
	b.vnishState(m.Path("miner_status", "miner_state").Str())
}

// vnishPower reads what the firmware reckons. Of old power_usage were watts; since 1.2.6 it
// is what its documents call the efficiency, joules for a terahash, and the watts have another
// name.
func (b *build) vnishPower(m lenient.Value) {
	usage := m.Get("power_usage")
	switch n, ok := usage.Milli(); {
	case m.Has("power_consumption"):
		b.power("power_consumption", m.Get("power_consumption"), true)
	case ok && n > 0 && n < leastWatts && (m.Has("power_efficiency") || m.Path("miner_status", "miner_state").Str() == "mining"):
		b.warn("power_usage", usage.Str(), "less than any such device draws: joules for a terahash")
	default:
		b.power("power_usage", usage, true)
	}
}

// leastWatts is less, in thousandths, than any device with this firmware draws as it hashes.
const leastWatts = 250_000

// vnishUnit: older firmware counts in GH/s and newer in TH/s; where no unit
// stands beside a rate its size tells, as no device for SHA-256d with this
// firmware does less than 2 TH/s or more than 2 PH/s. Others count as their
// model does.
func (b *build) vnishUnit(m lenient.Value, key string, v lenient.Value) string {
	if u := cmp.Or(m.Get("hashrate_unit").Str(), m.Get("hr_unit").Str(), m.Get("hr_measure").Str()); u != "" {
		return unitName(u) + "/s"
	}
	if unit, _ := unitOf(modelName(b.Model), ""); unit != "" {
		return unit
	}
	n, ok := v.Milli()
	if ok && n > 0 && n < 2_000_000 || strings.HasSuffix(key, "_hashrate") && n < 2_000_000 {
		return "TH"
	}
	return "GH"
}

func (b *build) vnishChain(i int, c lenient.Value) {
	if i >= listLimit || c.Kind != lenient.Object {
		return
	}
	index := vnishIndex(i, c)
	board := b.board(index)
	state := c.Path("status", "state").Str()
	board.Status = trimTo(state, 32)
	if n, ok := scaled(c.Get("hashrate_rt").Str(), b.vnishUnit(c, "hashrate_rt", c.Get("hashrate_rt"))); ok && n >= 0 && n <= maxRate {
		board.Rate = n / 1000
	}
	if red, ok := chipCount(c.Path("chip_statuses", "red")); ok {
		board.Bad = red
	}
	b.temperature("chip", new(index), "chip_temp", c.Path("chip_temp", "min"), c.Path("chip_temp", "max"))
	b.temperature("board", new(index), "pcb_temp", c.Path("pcb_temp", "min"), c.Path("pcb_temp", "max"))
	b.temperature("inlet", new(index), "inlet_water_temp", c.Get("inlet_water_temp"))
	b.temperature("outlet", new(index), "outlet_water_temp", c.Get("outlet_water_temp"))
	if state == "failure" {
		b.fault("", "board "+strconv.Itoa(index)+": "+c.Path("status", "description").Str(), "chains")
	}
}

// vnishChips reads what this firmware tells chip by chip.
func (b *build) vnishChips(v lenient.Value) bool {
	for i, c := range v.Items[:min(len(v.Items), listLimit)] {
		chips := c.Get("chips")
		if chips.Kind != lenient.Array || enveloped(c) {
			return false
		}
		b.claim(Vnish)
		b.vnishChain(i, c)
		board := b.board(vnishIndex(i, c))
		board.Chips = int64(min(len(chips.Items), 9999))
		var readings []lenient.Value
		for _, chip := range chips.Items {
			readings = append(readings, chip.Get("temp"))
		}
		b.temperature("chip", new(board.Index), "chips", readings...)
	}
	return len(v.Items) > 0
}

func vnishIndex(i int, c lenient.Value) int {
	if n, ok := c.Get("id").Int(); ok && n >= 0 && n < 100 {
		return int(n)
	}
	return i
}

// VnishState returns the state that Vnish's field miner_state names.
func VnishState(text string) State {
	b := &build{}
	b.vnishState(text)
	return b.State
}

func (b *build) vnishState(text string) {
	switch strings.ToLower(text) {
	case "mining", "auto-tuning":
		b.State = StateMining
	case "stopped", "shutting-down":
		b.State = StateAsleep
	case "initializing", "starting", "restarting":
		b.State = StateStarting
	case "failure":
		b.State = StateFailed
	}
}

func scalar(v lenient.Value) string {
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
