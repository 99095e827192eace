package parse

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
)

// bitaxeModelsByBoard maps the first digits of a board version to a Bitaxe model.
var bitaxeModelsByBoard = []struct{ board, name string }{
	{"102", "Max"}, {"2.2", "Max"}, {"20", "Ultra"}, {"302", "Hex"}, {"303", "Hex"}, {"40", "Supra"}, {"60", "Gamma"}, {"650", "GammaDuo"},
	{"701", "SupraHex"}, {"702", "SupraHex"}, {"801", "GammaTurbo"},
}

// bitaxeModelsByChip maps a chip type to a Bitaxe model name. It is used if the board version is not recognised.
var bitaxeModelsByChip = map[string]string{"BM1397": "Max", "BM1366": "Ultra", "BM1368": "Supra", "BM1370": "Gamma"}

// readAxeOS reads /api/system/info. Every field is optional: names and types have
// changed between releases.
func (b *reportBuilder) readAxeOS(v lenient.Value) {
	b.suggestFamily(AxeOS)
	b.recognized = true
	setIfEmpty(&b.Version, cmp.Or(v.Get("axeOSVersion").Str(), v.Get("version").Str()))
	setIfEmpty(&b.Hostname, v.Get("hostname").Str())
	b.setMAC("macAddr", v.Get("macAddr").Str())
	b.setAxeModel(cmp.Or(v.Get("deviceModel").Str(), v.Get("minerModel").Str()), v.Get("boardVersion").Str(), v.Get("ASICModel").Str())
	b.setElapsed("uptimeSeconds", v.Get("uptimeSeconds"))
	b.blankRate = v.Has("hashRate") && v.Get("hashRate").Str() == ""
	b.addRate(0, windowNow, "GH", "hashRate", v.Get("hashRate"))
	b.addRate(0, windowMinute, "GH", "hashRate_1m", v.Get("hashRate_1m"))
	b.addRate(0, 600, "GH", "hashRate_10m", v.Get("hashRate_10m"))
	b.addRate(0, 3600, "GH", "hashRate_1h", v.Get("hashRate_1h"))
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
		b.findOrAddBoard(0).Chips = chips
	}
	b.readAxeChipStats(v.Path("hashrateMonitor", "asics"))
	b.addPower("power", v.Get("power"), false)
	b.setPowerLimit("maxPower", v.Get("maxPower"))
	b.addRequiredTemperature("chip", "temp", axeOSTemperature(v.Get("temp")))
	b.addTemperature("chip", nil, "temp2", axeOSTemperature(v.Get("temp2")))
	b.addTemperature("chip", nil, "asicTemps", v.Get("asicTemps").List()...)
	b.addTemperature("regulator", nil, "vrTemp", axeOSTemperature(v.Get("vrTemp")))
	b.addFan("1", "fanrpm", v.Get("fanrpm"), v.Get("fanspeed"))
	if n, ok := v.Get("fan2rpm").Int(); ok && n != 0 { // A board with one fan reports 0.
		b.addFan("2", "fan2rpm", v.Get("fan2rpm"), lenient.Value{})
	}
	b.setCounter(&b.Accepted, "sharesAccepted", v.Get("sharesAccepted"))
	b.setCounter(&b.Rejected, "sharesRejected", v.Get("sharesRejected"))
	b.readAxePools(v)
	b.readAxeState(v)
}

// axeOSTemperature returns a temperature, or no value for -1, which marks a missing sensor.
func axeOSTemperature(v lenient.Value) lenient.Value {
	if n, ok := v.Milli(); ok && n == -1000 {
		return lenient.Value{}
	}
	return v
}

// setAxeModel sets the model from its reported name or its board version. Other makers also use AxeOS,
// and name themselves.
func (b *reportBuilder) setAxeModel(model, board, chip string) {
	for _, x := range bitaxeModelsByBoard {
		if (model == "" && strings.HasPrefix(board, x.board)) || strings.EqualFold(model, x.name) {
			setIfEmpty(&b.Model, strings.TrimSpace("Bitaxe "+x.name+" "+board))
			return
		}
	}
	name := cmp.Or(model, board)
	low := strings.ToLower(name + " " + board)
	switch {
	case low[0] >= '0' && low[0] <= '9':
		name = "Bitaxe " + cmp.Or(bitaxeModelsByChip[chip], "board") + " " + name
	case low[0] < 'a' || low[0] > 'z':
		return // The text is not a name.
	case strings.HasPrefix(low, "nerd"):
		b.Make = "NerdAxe"
	case strings.Contains(low, "lucky"), strings.Contains(low, "lv0"):
		b.Make = LuckyMiner.Maker()
	case !strings.HasPrefix(low, "bitaxe"):
		b.Make, _, _ = strings.Cut(name, " ")
	}
	setIfEmpty(&b.Model, name)
}

// readAxeHistory reads the newest row of /api/system/statistics.
func (b *reportBuilder) readAxeHistory(labels, rows lenient.Value) {
	b.suggestFamily(AxeOS)
	if len(rows.Items) == 0 {
		b.recognized = true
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
	b.addRate(0, windowNow, "GH", "hashrate", get("hashrate"))
	b.addPower("power", get("power"), false)
	b.addTemperature("chip", nil, "asicTemp", axeOSTemperature(get("asicTemp")))
	b.addTemperature("regulator", nil, "vrTemp", axeOSTemperature(get("vrTemp")))
	b.addFan("1", "fanRpm", get("fanRpm"), get("fanSpeed"))
}

// readAxeChipStats reads each chip's hashrate and error count.
func (b *reportBuilder) readAxeChipStats(list lenient.Value) {
	errors, known := int64(0), false
	for i, chip := range list.Items {
		if i >= maxListItems || chip.Kind != lenient.Object {
			break
		}
		if milli, ok := parseRate(chip.Get("total").Str(), "GH"); ok && milli >= 0 && milli <= maxRate {
			b.findOrAddBoard(i).Rate = milli / 1000
		}
		if n, ok := chip.Get("errorCount").Int(); ok && n >= 0 && n < 1e12 {
			errors, known = errors+n, true
		}
	}
	if known && b.HardwareErrors == nil {
		b.HardwareErrors = new(errors)
	}
}

// readAxePools reads the pools. The fallback is active only while the primary pool is down.
func (b *reportBuilder) readAxePools(v lenient.Value) {
	if list := v.Path("stratum", "pools").List(); len(list) > 0 { // Some forks mine for several pools at once.
		for i, p := range list[:min(len(list), maxListItems)] {
			b.Pools = append(b.Pools, Pool{URL: Sanitize(p.Get("host").Str()+":"+p.Get("port").Str(), 256), User: Sanitize(p.Get("user").Str(), 256), Active: p.Get("connected").True(), Priority: int64(i),
				Accepted: parseShareCount(p.Get("accepted")), Rejected: parseShareCount(p.Get("rejected"))})
		}
		return
	}
	fallback := v.Get("isUsingFallbackStratum").True()
	for i, prefix := range []string{"stratum", "fallbackStratum"} {
		url := Sanitize(v.Get(prefix+"URL").Str(), 256)
		if url == "" {
			continue
		}
		if port := v.Get(prefix + "Port").Str(); port != "" && port != "0" {
			url += ":" + Sanitize(port, 8)
		}
		if n, ok := v.Get(prefix + "TLS").Int(); ((ok && n > 0) || v.Get(prefix+"TLS").True()) && !strings.Contains(url, "://") {
			url = "stratum+ssl://" + url
		}
		b.Pools = append(b.Pools, Pool{URL: url, User: Sanitize(v.Get(prefix+"User").Str(), 256), Active: (i == 1) == fallback, Priority: int64(i), Accepted: -1, Rejected: -1})
	}
}

func (b *reportBuilder) readAxeState(v lenient.Value) {
	if v.Get("miningPaused").True() {
		b.State = StateAsleep
	}
	for _, f := range []struct{ key, text string }{{"overheat_mode", "stopped because it was too hot"}, {"power_fault", "power fault"}, {"hardware_fault", "hardware fault"}} {
		s := v.Get(f.key).Str()
		if n, ok := v.Get(f.key).Milli(); (ok && n == 0) || s == "" || s == "false" {
			continue
		}
		b.State = StateFailed
		if len(s) < 3 || s == "true" {
			s = f.text // The miner sent only a flag, so the default text is used. Newer releases send a description.
		}
		b.addFault(f.key, s, f.key)
	}
}
