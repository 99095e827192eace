package parse

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload/pattern"
)

// iceRiverModelPattern finds the model in the names of an IceRiver's software.
var iceRiverModelPattern = pattern.New(`(?i)(?:^|_)((?:KS|AL|AE|RX)\d+[A-Z]*?)(?:_?miner)?(?:_|$)`)

// readIceRiver reads /user/userpanel, whose rates are written "12.10T".
func (b *reportBuilder) readIceRiver(d lenient.Value) {
	b.suggestFamily(IceRiver)
	b.recognized = true
	for _, key := range []string{"model", "firmver1", "firmver2", "softver1", "softver2"} {
		if found := iceRiverModelPattern.FindStringSubmatch(d.Get(key).Str()); found != nil {
			setIfEmpty(&b.Model, "IceRiver "+strings.ToUpper(found[1]))
		}
	}
	b.Algorithm = cmp.Or(b.Algorithm, map[bool]string{true: "kheavyhash"}[strings.Contains(b.Model, " KS")])
	setIfEmpty(&b.Version, cmp.Or(d.Get("firmver2").Str(), d.Get("firmver1").Str()))
	setIfEmpty(&b.Hostname, d.Get("host").Str())
	b.setMAC("mac", d.Get("mac").Str())
	b.readIceRiverUptime(d.Get("runtime").Str())
	b.addRate(0, windowNow, "GH/s", "rtpow", iceRiverRate(d, "rtpow"))
	b.addRate(0, windowSinceStart, "GH/s", "avgpow", iceRiverRate(d, "avgpow"))
	for i, f := range d.Get("fans").List() {
		b.addFan(strconv.Itoa(i+1), "fans", f, lenient.Value{})
	}
	for i, c := range d.Get("boards").List() {
		if i >= maxListItems || c.Kind != lenient.Object {
			break
		}
		i = boardIndex(c.Get("no"), 100, i)
		board := b.findOrAddBoard(i)
		if chips, ok := parseChipCount(c.Get("chipnum")); ok {
			board.Chips = chips
			if good, ok := c.Get("chipsuc").Int(); ok && good >= 0 && good <= chips {
				board.Bad = chips - good
			}
		}
		if figure, unit := splitUnit(c.Get("rtpow").Str()); unit != "" {
			if milli, ok := parseRate(figure, unit); ok && milli >= 0 && milli <= maxRate {
				board.Rate = milli / 1000
			}
		}
		b.addTemperature("inlet", new(i), "intmp", c.Get("intmp"))
		b.addTemperature("outlet", new(i), "outtmp", c.Get("outtmp"))
		b.addTemperature("board", new(i), "pcbtemp", splitDashes(c.Get("pcbtemp").Str())...)
	}
	for _, part := range []struct{ key, text string }{{"powstate", "power supply"}, {"netstate", "network"}, {"fanstate", "fans"}, {"tempstate", "temperature"}} {
		if d.Get(part.key).Str() == "false" {
			b.addFault("", part.text+": not well", part.key)
		}
	}
	for i, p := range d.Get("pools").List() {
		if url := Sanitize(p.Get("addr").Str(), 256); url != "" && i < maxListItems {
			b.Pools = append(b.Pools, Pool{URL: url, User: Sanitize(p.Get("user").Str(), 256), Active: p.Get("connect").True(), Priority: int64(i), Accepted: parseShareCount(p.Get("accepted")), Rejected: parseShareCount(p.Get("rejected"))})
		}
	}
}

// iceRiverRate returns an IceRiver's hashrate with its unit spelled out: "12.10T" becomes "12.10 TH/s".
func iceRiverRate(d lenient.Value, key string) lenient.Value {
	figure, unit := splitUnit(d.Get(key).Str())
	if figure == "" {
		return lenient.Value{}
	}
	return textValue(figure + " " + cmp.Or(unit, d.Get("unit").Str(), "G") + "H/s")
}

// readIceRiverUptime reads an uptime in the form days:hours:minutes:seconds.
func (b *reportBuilder) readIceRiverUptime(text string) {
	seconds := int64(0)
	parts := strings.Split(text, ":")
	if len(parts) != 4 {
		return
	}
	for i, size := range []int64{86400, 3600, 60, 1} {
		n, err := strconv.ParseInt(parts[i], 10, 32)
		if err != nil {
			return
		}
		seconds += n * size
	}
	b.setElapsed("runtime", textValue(strconv.FormatInt(seconds, 10)))
}

// readInnosilicon reads one board's chip count and temperatures from an Innosilicon's STATS item.
func (b *reportBuilder) readInnosilicon(v lenient.Value) {
	b.suggestFamily(Innosilicon)
	b.setElapsed("Elapsed", v.Get("Elapsed"))
	index, ok := firstNonEmpty(v.Get("ASC"), v.Get("STATS")).Int()
	if !ok || index < 0 || index >= maxListItems {
		return
	}
	board := b.findOrAddBoard(int(index))
	if n, ok := parseChipCount(v.Get("Num active chips")); ok {
		board.Chips = n
	}
	b.addTemperature("chip", new(int(index)), "Temp max", v.Get("Temp min"), v.Get("Temp max"))
}

// readMarathon reads /kaonsu/v1/brief, which has the watts that its cgminer API
// leaves out.
func (b *reportBuilder) readMarathon(v lenient.Value) {
	b.suggestFamily(Marathon)
	b.setElapsed("elapsed", v.Get("elapsed"))
	b.addRate(0, windowNow, b.vnishUnit(v, "hashrate_realtime", v.Get("hashrate_realtime")), "hashrate_realtime", v.Get("hashrate_realtime"))
	b.addRate(0, windowSinceStart, b.vnishUnit(v, "hashrate_average", v.Get("hashrate_average")), "hashrate_average", v.Get("hashrate_average"))
	if text := v.Get("hashrate_ideal").Str(); text != "" {
		b.Nominal = &Rate{Source: "hashrate_ideal", Text: text, Unit: b.vnishUnit(v, "hashrate_ideal", textValue(text))}
	}
	b.addPower("power_consumption_estimated", v.Get("power_consumption_estimated"), true)
	if strings.EqualFold(v.Get("status").Str(), "Mining") {
		b.State = StateMining
	}
}
