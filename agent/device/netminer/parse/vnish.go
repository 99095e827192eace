package parse

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
)

// vnishMiner reports whether a value is the miner of a summary.
func vnishMiner(v lenient.Value) bool {
	return slices.ContainsFunc([]string{"miner_type", "miner_status", "hr_realtime", "instant_hashrate", "chains", "cooling"}, v.Has)
}

// vnish reads /api/v1/summary, /info and /status.
func (b *build) vnish(v lenient.Value) {
	b.claim(Vnish)
	b.known = true
	b.models(cmp.Or(StringValue(v.Get("miner")), v.Get("full_name").Str(), v.Get("model").Str()))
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
		b.Pools = append(b.Pools, Pool{URL: Sanitize(p.Get("url").Str(), 256), User: Sanitize(p.Get("user").Str(), 256), Status: Sanitize(status, 32), Active: active, Priority: int64(i),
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
	board.Status = Sanitize(state, 32)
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
