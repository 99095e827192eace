package parse

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
)

// isVnishMiner reports whether v is the "miner" object in a summary of Vnish firmware.
func isVnishMiner(v lenient.Value) bool {
	return slices.ContainsFunc([]string{"miner_type", "miner_status", "hr_realtime", "instant_hashrate", "chains", "cooling"}, v.Has)
}

// readVnish reads /api/v1/summary, /info and /status.
func (b *reportBuilder) readVnish(v lenient.Value) {
	b.suggestFamily(Vnish)
	b.recognized = true
	b.setModel(cmp.Or(StringValue(v.Get("miner")), v.Get("full_name").Str(), v.Get("model").Str()))
	setIfEmpty(&b.Version, v.Get("fw_version").Str())
	b.setSerial(v.Get("serial").Str())
	net := v.Path("system", "network_status")
	b.setMAC("mac", net.Get("mac").Str())
	setIfEmpty(&b.Hostname, net.Get("hostname").Str())
	b.Algorithm = cmp.Or(b.Algorithm, normalizeAlgorithm(v.Get("algorithm").Str()))
	setIfEmpty(&b.Mode, v.Path("current_preset", "pretty").Str())
	m := v.Get("miner")
	if m.Kind != lenient.Object {
		b.readVnishState(v.Get("miner_state").Str())
		return
	}
	b.setModel(m.Get("miner_type").Str())
	for _, r := range []struct {
		key  string
		span int64
	}{{"hr_realtime", windowNow}, {"instant_hashrate", 10}, {"average_hashrate", windowSinceStart}, {"hr_average", windowSinceStart}} {
		b.addRate(0, r.span, b.vnishUnit(m, r.key, m.Get(r.key)), r.key, m.Get(r.key))
	}
	if text := cmp.Or(m.Get("hr_nominal").Str(), m.Get("hr_stock").Str()); text != "" && text != "0" {
		b.Nominal = &Rate{Source: "hr_nominal", Text: text, Unit: b.vnishUnit(m, "hr_nominal", textValue(text))}
	}
	b.readVnishPower(m)
	b.setPowerLimit("preset", textValue(strings.TrimSuffix(v.Path("miner", "overclock", "preset").Str(), "disabled")))
	b.setCounter(&b.HardwareErrors, "hw_errors", m.Get("hw_errors"))
	b.addTemperature("board", nil, "pcb_temp", m.Path("pcb_temp", "min"), m.Path("pcb_temp", "max"))
	b.addTemperature("chip", nil, "chip_temp", m.Path("chip_temp", "min"), m.Path("chip_temp", "max"))
	for i, f := range m.Path("cooling", "fans").List() {
		b.addFan(cmp.Or(f.Get("id").Str(), strconv.Itoa(i)), "rpm", f.Get("rpm"), lenient.Value{})
		if s := f.Get("status").Str(); !isHealthyStatusText(s) {
			b.addFault("", "fan "+f.Get("id").Str()+" "+s, "cooling")
		}
	}
	for i, c := range m.Get("chains").List() {
		b.readVnishChain(i, c)
	}
	for i, p := range m.Get("pools").List() {
		status := strings.ToLower(p.Get("status").Str())
		active := (status == "active" || status == "working") && !strings.EqualFold(p.Get("pool_type").Str(), "DevFee")
		b.Pools = append(b.Pools, Pool{URL: Sanitize(p.Get("url").Str(), 256), User: Sanitize(p.Get("user").Str(), 256), Status: Sanitize(status, 32), Active: active, Priority: int64(i),
			Accepted: parseShareCount(p.Get("accepted")), Rejected: parseShareCount(p.Get("rejected"))})
		if i >= maxListItems {
			break
		}
	}
	b.readVnishState(m.Path("miner_status", "miner_state").Str())
}

// readVnishPower reads the firmware's estimate of the power. power_usage used to be watts. Since 1.2.6
// it is joules per terahash, and power_consumption has the watts.
func (b *reportBuilder) readVnishPower(m lenient.Value) {
	usage := m.Get("power_usage")
	switch n, ok := usage.Milli(); {
	case m.Has("power_consumption"):
		b.addPower("power_consumption", m.Get("power_consumption"), true)
	case ok && n > 0 && n < minVnishMilliwatts && (m.Has("power_efficiency") || m.Path("miner_status", "miner_state").Str() == "mining"):
		b.warn("power_usage", usage.Str(), "less than any such device draws: joules for a terahash")
	default:
		b.addPower("power_usage", usage, true)
	}
}

// minVnishMilliwatts is below the power of any hashing miner that runs Vnish.
const minVnishMilliwatts = 250_000

// vnishUnit returns the unit of a rate, which is GH/s in older firmware and TH/s in newer. If neither
// the reply nor the model gives the unit, the value's size decides: every SHA-256d miner with this
// firmware hashes between 2 TH/s and 2 PH/s.
func (b *reportBuilder) vnishUnit(m lenient.Value, key string, v lenient.Value) string {
	if u := cmp.Or(m.Get("hashrate_unit").Str(), m.Get("hr_unit").Str(), m.Get("hr_measure").Str()); u != "" {
		return normalizeUnit(u) + "/s"
	}
	if unit, _ := unitAndAlgorithmOf(normalizeModelName(b.Model), ""); unit != "" {
		return unit
	}
	n, ok := v.Milli()
	if (ok && n > 0 && n < 2_000_000) || (strings.HasSuffix(key, "_hashrate") && n < 2_000_000) {
		return "TH"
	}
	return "GH"
}

func (b *reportBuilder) readVnishChain(i int, c lenient.Value) {
	if i >= maxListItems || c.Kind != lenient.Object {
		return
	}
	index := boardIndex(c.Get("id"), 100, i)
	board := b.findOrAddBoard(index)
	state := c.Path("status", "state").Str()
	board.Status = Sanitize(state, 32)
	if n, ok := parseRate(c.Get("hashrate_rt").Str(), b.vnishUnit(c, "hashrate_rt", c.Get("hashrate_rt"))); ok && n >= 0 && n <= maxRate {
		board.Rate = n / 1000
	}
	if red, ok := parseChipCount(c.Path("chip_statuses", "red")); ok {
		board.Bad = red
	}
	b.addTemperature("chip", new(index), "chip_temp", c.Path("chip_temp", "min"), c.Path("chip_temp", "max"))
	b.addTemperature("board", new(index), "pcb_temp", c.Path("pcb_temp", "min"), c.Path("pcb_temp", "max"))
	b.addTemperature("inlet", new(index), "inlet_water_temp", c.Get("inlet_water_temp"))
	b.addTemperature("outlet", new(index), "outlet_water_temp", c.Get("outlet_water_temp"))
	if state == "failure" {
		b.addFault("", "board "+strconv.Itoa(index)+": "+c.Path("status", "description").Str(), "chains")
	}
}

// readVnishChips reads Vnish's list of chips for each board, and reports whether v is such a list.
func (b *reportBuilder) readVnishChips(v lenient.Value) bool {
	for i, c := range v.Items[:min(len(v.Items), maxListItems)] {
		chips := c.Get("chips")
		if chips.Kind != lenient.Array || isEnvelope(c) {
			return false
		}
		b.suggestFamily(Vnish)
		b.readVnishChain(i, c)
		board := b.findOrAddBoard(boardIndex(c.Get("id"), 100, i))
		board.Chips = int64(min(len(chips.Items), 9999))
		var readings []lenient.Value
		for _, chip := range chips.Items {
			readings = append(readings, chip.Get("temp"))
		}
		b.addTemperature("chip", new(board.Index), "chips", readings...)
	}
	return len(v.Items) > 0
}

// VnishState returns the state that Vnish's field miner_state names.
func VnishState(text string) State {
	b := &reportBuilder{}
	b.readVnishState(text)
	return b.State
}

func (b *reportBuilder) readVnishState(text string) {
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
