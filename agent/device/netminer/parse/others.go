package parse

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload/pattern"
)

// iceModel finds the model in the names of an IceRiver's software.
var iceModel = pattern.New(`(?i)(?:^|_)((?:KS|AL|AE|RX)\d+[A-Z]*?)(?:_?miner)?(?:_|$)`)

// iceRiver reads /user/userpanel, whose rates are written "12.10T".
func (b *build) iceRiver(d lenient.Value) {
	b.claim(IceRiver)
	b.known = true
	for _, key := range []string{"model", "firmver1", "firmver2", "softver1", "softver2"} {
		if found := iceModel.FindStringSubmatch(d.Get(key).Str()); found != nil {
			set(&b.Model, "IceRiver "+strings.ToUpper(found[1]))
		}
	}
	b.Algorithm = cmp.Or(b.Algorithm, map[bool]string{true: "kheavyhash"}[strings.Contains(b.Model, " KS")])
	set(&b.Version, cmp.Or(d.Get("firmver2").Str(), d.Get("firmver1").Str()))
	set(&b.Hostname, d.Get("host").Str())
	b.mac("mac", d.Get("mac").Str())
	b.iceRuntime(d.Get("runtime").Str())
	b.candidate(0, spanNow, "GH/s", "rtpow", iceRate(d, "rtpow"))
	b.candidate(0, spanAverage, "GH/s", "avgpow", iceRate(d, "avgpow"))
	for i, f := range d.Get("fans").List() {
		b.fan(strconv.Itoa(i+1), "fans", f, lenient.Value{})
	}
	for i, c := range d.Get("boards").List() {
		if i >= listLimit || c.Kind != lenient.Object {
			break
		}
		if n, ok := c.Get("no").Int(); ok && n >= 0 && n < 100 {
			i = int(n)
		}
		board := b.board(i)
		if chips, ok := chipCount(c.Get("chipnum")); ok {
			board.Chips = chips
			if good, ok := c.Get("chipsuc").Int(); ok && good >= 0 && good <= chips {
				board.Bad = chips - good
			}
		}
		if figure, unit := splitUnit(c.Get("rtpow").Str()); unit != "" {
			if milli, ok := scaled(figure, unit); ok && milli >= 0 && milli <= maxRate {
				board.Rate = milli / 1000
			}
		}
		b.temperature("inlet", new(i), "intmp", c.Get("intmp"))
		b.temperature("outlet", new(i), "outtmp", c.Get("outtmp"))
		b.temperature("board", new(i), "pcbtemp", dashed(c.Get("pcbtemp").Str())...)
	}
	for _, part := range []struct{ key, text string }{{"powstate", "power supply"}, {"netstate", "network"}, {"fanstate", "fans"}, {"tempstate", "temperature"}} {
		if d.Get(part.key).Str() == "false" {
			b.fault("", part.text+": not well", part.key)
		}
	}
	for i, p := range d.Get("pools").List() {
		if url := Sanitize(p.Get("addr").Str(), 256); url != "" && i < listLimit {
			b.Pools = append(b.Pools, Pool{URL: url, User: Sanitize(p.Get("user").Str(), 256), Active: p.Get("connect").True(), Priority: int64(i), Accepted: counter(p.Get("accepted")), Rejected: counter(p.Get("rejected"))})
		}
	}
}

// iceRate completes the unit of a rate.
func iceRate(d lenient.Value, key string) lenient.Value {
	figure, unit := splitUnit(d.Get(key).Str())
	if figure == "" {
		return lenient.Value{}
	}
	return str(figure + " " + cmp.Or(unit, d.Get("unit").Str(), "G") + "H/s")
}

// iceRuntime reads days, hours, minutes and seconds with colons.
func (b *build) iceRuntime(text string) {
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
	b.elapsed("runtime", str(strconv.FormatInt(seconds, 10)))
}

// innosilicon reads the item that each board has in STATS.
func (b *build) innosilicon(v lenient.Value) {
	b.claim(Innosilicon)
	b.elapsed("Elapsed", v.Get("Elapsed"))
	index, ok := first2(v.Get("ASC"), v.Get("STATS")).Int()
	if !ok || index < 0 || index >= listLimit {
		return
	}
	board := b.board(int(index))
	if n, ok := chipCount(v.Get("Num active chips")); ok {
		board.Chips = n
	}
	b.temperature("chip", new(int(index)), "Temp max", v.Get("Temp min"), v.Get("Temp max"))
}

// marathon reads /kaonsu/v1/brief, which has the watts that its cgminer API
// leaves out.
func (b *build) marathon(v lenient.Value) {
	b.claim(Marathon)
	b.elapsed("elapsed", v.Get("elapsed"))
	b.candidate(0, spanNow, b.vnishUnit(v, "hashrate_realtime", v.Get("hashrate_realtime")), "hashrate_realtime", v.Get("hashrate_realtime"))
	b.candidate(0, spanAverage, b.vnishUnit(v, "hashrate_average", v.Get("hashrate_average")), "hashrate_average", v.Get("hashrate_average"))
	if text := v.Get("hashrate_ideal").Str(); text != "" {
		b.Nominal = &Rate{Source: "hashrate_ideal", Text: text, Unit: b.vnishUnit(v, "hashrate_ideal", str(text))}
	}
	b.power("power_consumption_estimated", v.Get("power_consumption_estimated"), true)
	if strings.EqualFold(v.Get("status").Str(), "Mining") {
		b.State = StateMining
	}
}
