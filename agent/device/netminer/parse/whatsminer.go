package parse

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
)

// btminerSummary reads what Whatsminers add to SUMMARY, or send as the object
// Msg.
func (b *build) btminerSummary(v lenient.Value) {
	b.claim(Whatsminer)
	set(&b.Version, v.Get("Firmware Version").Str())
	set(&b.Mode, v.Get("Power Mode").Str())
	b.mac("MAC", v.Get("MAC").Str())
	if text := v.Get("Factory GHS").Str(); text != "" && text != "0" {
		b.Nominal = &Rate{Source: "Factory GHS", Text: text, Unit: "GH"}
	}
	b.liquid = b.liquid || v.Get("Liquid Cooling").True()
	b.power("Power", v.Get("Power"), false)
	b.power("Power_RT", v.Get("Power_RT"), false)
	b.limit("Power Limit", v.Get("Power Limit"))
	b.scalarTemp("board", "Temperature", v.Get("Temperature"))
	b.scalarTemp("chip", "Chip Temp Max", v.Get("Chip Temp Max"))
	b.temperature("ambient", nil, "Env Temp", v.Get("Env Temp"))
	b.fan("in", "Fan Speed In", v.Get("Fan Speed In"), lenient.Value{})
	b.fan("out", "Fan Speed Out", v.Get("Fan Speed Out"), lenient.Value{})
	b.fan("supply", "Power Fanspeed", v.Get("Power Fanspeed"), lenient.Value{})
	b.errorCodes(v)
}

// errorCodes of a summary are numbered fields beside their number.
func (b *build) errorCodes(v lenient.Value) {
	found := int64(0)
	for i := range listLimit {
		code := v.Get("Error Code " + strconv.Itoa(i)).Str()
		if code == "" {
			break
		}
		if code != "0" {
			b.btminerFault(code, "Error Code "+strconv.Itoa(i))
		}
		found++
	}
	if n, ok := v.Get("Error Code Count").Int(); ok && n != found && n >= 0 {
		b.warn("Error Code Count", strconv.FormatInt(n, 10), "%d codes are listed", found)
	}
}

// btminerTexts are the codes a hall meets most; the maker's manual has the
// rest.
var btminerTexts = map[string]string{
	"110": "intake fan speed error", "111": "exhaust fan speed error", "120": "intake fan speed differs too much", "121": "exhaust fan speed differs too much",
	"130": "intake fan speed differs far too much", "131": "exhaust fan speed differs far too much", "140": "fans turn too fast",
	"200": "power supply not found", "201": "power supply and configuration do not match", "202": "power supply output voltage error", "203": "power supply protects itself", "205": "power supply current error",
	"206": "low input voltage", "207": "power supply protects itself from its input", "210": "power supply error", "233": "power supply output over temperature", "236": "power supply output over current",
	"600": "environment temperature is high", "610": "environment too hot for high performance", "2000": "no pool is set", "2010": "all pools are disabled", "2020": "pool 0 connection failed", "2021": "pool 1 connection failed",
	"2022": "pool 2 connection failed", "2030": "high rejection rate", "2310": "hashrate is too low", "2320": "hashrate is too low", "2340": "hashrate loss is too high",
}

// btminerBoards are codes without their last digit, which is the board's.
var btminerBoards = map[string]string{
	"30": "temperature sensor error", "32": "temperature reading error", "35": "too hot", "36": "overheats", "41": "EEPROM not found", "42": "EEPROM cannot be read", "43": "chip bin error",
	"51": "of a wrong type", "53": "not found", "54": "chip ids cannot be read", "55": "bad chips", "56": "out of balance",
}

func btminerText(code string) string {
	if text, ok := btminerTexts[code]; ok || len(code) != 3 || code[2] > '3' {
		return text
	}
	if text := btminerBoards[code[:2]]; text != "" {
		return "board " + code[2:] + " " + text
	}
	return ""
}

func (b *build) btminerFault(code, source string) { b.fault(code, btminerText(code), source) }

// errorList reads error codes however they are written: as strings, as
// numbers, or as keys of objects whose values say when.
func (b *build) errorList(v lenient.Value, source string) {
	for _, item := range v.List() {
		switch item.Kind {
		case lenient.Object:
			for _, m := range item.Members {
				if m.Key != "reason" && m.Key != "time" {
					b.datedFault(m.Key, cmp.Or(btminerText(m.Key), item.Get("reason").Str()), source, cmp.Or(item.Get("time").Str(), m.Value.Str()))
				}
			}
		case lenient.String, lenient.Number:
			if code := item.Str(); code != "" && code != "0" {
				b.btminerFault(code, source)
			}
		}
	}
}

// message reads the object Msg of btminer's other commands: get_psu,
// get_version, get_miner_info, status, get_error_code, and SUMMARY of API 2.
func (b *build) message(envelope, v lenient.Value) {
	if v.Kind != lenient.Object {
		switch envelope.Get("STATUS").Str() {
		case "S":
			b.said = Sanitize(v.Str(), MaxTextBytes)
		case "E", "F":
			b.refused = append(b.refused, Sanitize(v.Str(), MaxTextBytes))
			if envelope.Get("Code").Str() == "14" || envelope.Get("Code").Str() == "45" {
				b.claim(Whatsminer)
			}
		}
		return
	}
	b.claim(Whatsminer)
	b.known = true
	set(&b.Version, cmp.Or(v.Get("fw_ver").Str(), v.Get("FirmwareVersion").Str(), strings.Trim(v.Get("Firmware Version").Str(), "'")))
	b.mac("mac", v.Get("mac").Str())
	set(&b.Hostname, v.Get("hostname").Str())
	b.serial(v.Get("minersn").Str())
	if kind := v.Get("minertype").Str(); kind != "" {
		set(&b.Model, kind)
	}
	if v.Has("fan_speed") { // get_psu; its model is the supply's, not the miner's
		b.fan("supply", "fan_speed", v.Get("fan_speed"), lenient.Value{})
		b.power("pin", v.Get("pin"), false)
	}
	if v.Get("btmineroff").Str() == "true" || v.Get("mineroff").Str() == "true" {
		b.State = StateAsleep
	}
	if mode := v.Get("power_mode").Str(); mode != "" {
		set(&b.Mode, mode)
	}
	b.limit("power_limit_set", v.Get("power_limit_set"))
	b.errorList(v.Get("error_code"), "error_code")
	if v.Has("Elapsed") || v.Has("HS RT") || v.Has("Power") {
		b.summary([]lenient.Value{v})
	}
	for section, read := range sections {
		if inner := v.Get(section); inner.Kind == lenient.Array {
			read(b, inner.List())
		}
	}
}

// whatsminerV3 reads the replies of API 3; its rates are in TH/s.
func (b *build) whatsminerV3(v lenient.Value) {
	b.claim(Whatsminer)
	if code, ok := v.Get("code").Int(); ok && code != 0 {
		b.refused = append(b.refused, Sanitize(cmp.Or(v.Get("msg").Str(), v.Get("desc").Str(), "code "+v.Get("code").Str()), MaxTextBytes))
		return
	}
	m := v.Get("msg")
	if m.Kind == lenient.Object {
		b.known = true
	}
	b.v3Summary(m.Get("summary"))
	b.v3Boards(m.Get("edevs").List())
	b.limit("power-limit", m.Get("power-limit")) // get.miner.setting
	set(&b.Mode, m.Get("power-mode").Str())
	var pools []lenient.Value
	for _, p := range m.Get("pools").List() {
		user := cmp.Or(p.Get("account").Str(), p.Get("user").Str())
		pools = append(pools, lenient.Value{Kind: lenient.Object, Members: []lenient.Member{{Key: "URL", Value: p.Get("url")}, {Key: "User", Value: str(user)},
			{Key: "Status", Value: p.Get("status")}, {Key: "Stratum Active", Value: p.Get("stratum-active")}}})
	}
	b.pools(pools)
	miner, system, network, supply := m.Get("miner"), m.Get("system"), m.Get("network"), m.Get("power")
	if kind := miner.Get("type").Str(); kind != "" {
		set(&b.Model, kind)
	}
	b.limit("power-limit-set", miner.Get("power-limit-set"))
	set(&b.Mode, supply.Get("mode").Str())
	b.serial(miner.Get("miner-sn").Str())
	if miner.Get("working").Str() == "false" {
		b.State = StateAsleep
	}
	set(&b.Version, system.Get("fwversion").Str())
	if api := system.Get("api").Str(); api != "" {
		set(&b.API, "btminer API "+api)
	}
	set(&b.Hostname, network.Get("hostname").Str())
	b.mac("mac", network.Get("mac").Str())
	b.fan("supply", "fanspeed", supply.Get("fanspeed"), lenient.Value{})
	b.power("pin", supply.Get("pin"), false)
	b.errorList(m.Get("error-code"), "error-code")
}

// v3Boards reads the boards, whose rates add up to the device's.
func (b *build) v3Boards(boards []lenient.Value) {
	total, told := int64(0), 0
	for i, d := range boards {
		index := i
		if n, ok := d.Get("slot").Int(); ok && n >= 0 && n < 100 {
			index = int(n)
		}
		board := b.board(index)
		if n, ok := chipCount(d.Get("effective-chips")); ok {
			board.Chips = n
		}
		if milli, ok := scaled(d.Get("hash-average").Str(), "TH"); ok && milli >= 0 && milli <= maxRate {
			board.Rate = milli / 1000
			total, told = total+board.Rate, told+1
			board.usual = board.Rate
		}
		if milli, ok := scaled(d.Get("hash-realtime").Str(), "TH"); ok && milli >= 0 && milli <= maxRate { // an average outlives its board
			board.Rate = milli / 1000
		}
		board.Status = strings.ToLower(Sanitize(d.Get("status").Str(), 32))
		b.temperature("chip", new(index), "chip-temp-max", d.Get("chip-temp-max"))
	}
	if told > 0 && told == len(boards) {
		b.candidate(1, spanAverage, "H", "edevs sum of hash-average", str(strconv.FormatInt(total, 10)))
	}
}

func (b *build) v3Summary(s lenient.Value) {
	if s.Kind != lenient.Object {
		return
	}
	b.elapsed("elapsed", s.Get("elapsed"))
	for _, r := range []struct {
		key  string
		span int64
	}{{"hash-realtime", spanReal}, {"hash-1min", spanMinute}, {"hash-15min", 900}, {"hash-average", spanAverage}} {
		b.candidate(0, r.span, "TH", r.key, s.Get(r.key))
	}
	if text := s.Get("factory-hash").Str(); text != "" && text != "0" {
		b.Nominal = &Rate{Source: "factory-hash", Text: text, Unit: "TH"}
	}
	b.power("power-realtime", s.Get("power-realtime"), false)
	b.power("power-5min", s.Get("power-5min"), false)
	b.limit("power-limit", s.Get("power-limit"))
	b.temperature("ambient", nil, "environment-temperature", s.Get("environment-temperature"))
	b.temperature("chip", nil, "chip-temp-max", s.Get("chip-temp-max"))
	b.temperature("board", nil, "board-temperature", s.Get("board-temperature").List()...)
	b.fan("in", "fan-speed-in", s.Get("fan-speed-in"), lenient.Value{})
	b.fan("out", "fan-speed-out", s.Get("fan-speed-out"), lenient.Value{})
}
