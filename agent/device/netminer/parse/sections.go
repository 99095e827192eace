package parse

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
)

// spans of the averages that firmware offers.
var spans = map[string]int64{"5s": spanNow, "rt": spanReal, "realtime": spanReal, "10s": 10, "15s": 15, "30s": 30, "1m": spanMinute, "5m": 300, "15m": 900, "30m": 1800, "1h": 3600, "24h": 86400,
	"av": spanAverage, "avg": spanAverage, "20s": 20, "rolling": 60, "60s": 60, "60m": 3600, "sample": 10, "2m": 120, "2h": 7200}

// rateWords brings "MHS(30s)" and "mhs_30s" into the form of "MHS 30s".
var rateWords = strings.NewReplacer("(", " ", ")", "", "_", " ")

// rateKey splits "GHS 5s" into its unit and span.
func rateKey(key string) (unit string, span int64, ok bool) {
	label, window, found := strings.Cut(rateWords.Replace(strings.ToLower(key)), " ")
	span, known := spans[window]
	if !found || !known || !strings.HasSuffix(label, "hs") {
		return "", 0, false
	}
	unit = strings.ToUpper(strings.TrimSuffix(label, "s"))
	_, scale := exponents[strings.TrimSuffix(unit, "H")]
	return unit, span, scale
}

// figures reads what SUMMARY and STATS name alike.
func (b *build) figures(group int, v lenient.Value) {
	for _, m := range v.Members {
		if unit, span, ok := rateKey(m.Key); ok {
			// btminer labels its real-time rate in hashes and counts in
			// mega-hashes like its other averages.
			if unit == "H" && span == spanReal {
				unit = "MH"
			}
			b.candidate(group, span, unit, m.Key, m.Value)
		}
	}
	b.elapsed("Elapsed", v.Get("Elapsed"))
}

func (b *build) summary(items []lenient.Value) {
	for _, v := range items {
		b.claim(DetectFamily(v.Get("Type").Str()))
		b.figures(0, v)
		b.cgiRates(v)
		b.labels = b.labels || v.Has("GHS 5s") && v.Has("GHS av")
		b.count(&b.Accepted, "Accepted", v.Get("Accepted"))
		b.count(&b.Rejected, "Rejected", v.Get("Rejected"))
		b.difficulty = v.Get("Difficulty Accepted")
		if text := v.Get("Nominal MHS").Str(); text != "" && b.Nominal == nil { // bosminer
			b.Nominal = &Rate{Source: "Nominal MHS", Text: text, Unit: "MH"}
		}
		b.count(&b.HardwareErrors, "Hardware Errors", v.Get("Hardware Errors"))
		if v.Has("Power Mode") || v.Has("Factory GHS") || v.Has("HS RT") || v.Has("Hash Stable") || v.Has("Power_RT") || v.Has("Fan Speed In") {
			b.btminerSummary(v)
		}
		b.numbered(v)
	}
}

// numbered reads the fields that controllers with a plain summary number:
// temper1, inputVolt1 and their like.
func (b *build) numbered(v lenient.Value) {
	var milliwatts int64
	inputs := 0
	for i := 1; i <= 16; i++ {
		n := strconv.Itoa(i)
		b.temperature("board", new(i), "temper"+n, v.Get("temper"+n))
		volt, okV := v.Get("inputVolt" + n).Milli()
		amp, okA := v.Get("inputCurrent" + n).Milli()
		if okV && okA && volt > 0 && amp > 0 && volt < 1_000_000 && amp < 1_000_000 {
			milliwatts += volt * amp / 1000
			inputs++
		}
	}
	if inputs > 0 && !b.cut {
		if v.Has("outputVolt1") {
			set(&b.Make, "BW")
		}
		b.milliwatts("inputVolt x inputCurrent", strconv.FormatInt(milliwatts, 10), milliwatts, true)
	}
}

func (b *build) pools(items []lenient.Value) {
	defer b.poolInUse(items)
	for i, v := range items {
		if len(b.Pools) >= listLimit || v.Kind != lenient.Object {
			return
		}
		p := Pool{URL: Sanitize(v.Get("URL").Str(), 256), User: Sanitize(v.Get("User").Str(), 256), Status: strings.ToLower(Sanitize(v.Get("Status").Str(), 32)),
			Priority: int64(i), Accepted: -1, Rejected: -1}
		if p.URL == "" {
			continue
		}
		p.Active = v.Get("Stratum Active").True() || v.Get("stratum-active").True() || v.Get("active").True()
		if n, ok := v.Get("Priority").Int(); ok && n >= 0 && n < 1000 {
			p.Priority = n
		}
		for to, key := range map[*int64]string{&p.Accepted: "Accepted", &p.Rejected: "Rejected"} {
			if n, ok := v.Get(key).Int(); ok && n >= 0 && n < 1e12 {
				*to = n
			}
		}
		b.known = true
		if told := slices.IndexFunc(b.Pools, func(o Pool) bool { return o.Priority == p.Priority && o.URL == p.URL && o.User == p.User }); told >= 0 {
			b.Pools[told] = p
			continue
		}
		b.Pools = append(b.Pools, p)
	}
}

// poolInUse marks the pool that cgminer works for where it does not say so: the
// first in order of priority that is alive.
func (b *build) poolInUse(items []lenient.Value) {
	best := -1
	for i, p := range b.Pools {
		if p.Active {
			return
		}
		if p.Status == "alive" && (best < 0 || p.Priority < b.Pools[best].Priority) {
			best = i
		}
	}
	told := slices.ContainsFunc(items, func(v lenient.Value) bool {
		return v.Has("Stratum Active") || v.Has("stratum-active") || v.Has("active")
	})
	if best >= 0 && !told {
		b.Pools[best].Active = true
	}
}

// lcd is what small displays show of the whole device.
func (b *build) lcd(items []lenient.Value) {
	for _, v := range items {
		b.figures(0, v)
		b.temperature("board", nil, "Temperature", v.Get("Temperature"))
		if url := Sanitize(v.Get("Pool").Str(), 256); url != "" && len(b.Pools) == 0 {
			b.Pools = []Pool{{URL: url, User: Sanitize(v.Get("User").Str(), 256), Active: true, Accepted: -1, Rejected: -1}}
		}
	}
}

func (b *build) coin(items []lenient.Value) {
	for _, v := range items {
		b.Algorithm = cmp.Or(b.Algorithm, algorithmName(v.Get("Hash Method").Str()))
	}
}

func (b *build) version(items []lenient.Value) {
	for _, v := range items {
		b.models(v.Get("Type").Str())
		for _, m := range v.Members {
			b.claim(DetectFamily(m.Key))
		}
		b.claim(DetectFamily(v.Get("BMMiner").Str() + " " + v.Get("LUXminer").Str() + " " + v.Get("Miner").Str()))
		if prod := v.Get("PROD").Str(); prod != "" { // Avalon
			b.claim(Avalon)
			set(&b.Model, avalonModel(prod))
			b.serial(v.Get("DNA").Str())
			set(&b.Version, cmp.Or(v.Get("LVERSION").Str(), v.Get("VERSION").Str(), v.Get("SWTYPE").Str()))
		}
		b.mac("MAC", v.Get("MAC").Str())
		set(&b.Version, cmp.Or(v.Get("Miner").Str(), v.Get("LUXminer").Str(), v.Get("fw_ver").Str()))
		set(&b.Built, v.Get("CompileTime").Str())
		for _, key := range []string{"BMMiner", "CGMiner", "BOSminer", "BOSer"} {
			if text := v.Get(key).Str(); text != "" {
				b.described(str(key + " " + text))
			}
		}
	}
	b.known = b.known || b.Version != "" || b.Model != ""
}

// temps of bosminer and LuxOS: one item per board.
func (b *build) temps(items []lenient.Value) {
	for i, v := range items {
		index := i
		if n, ok := v.Get("ID").Int(); ok && n >= 0 && n < 1000 {
			index = int(n)
		}
		b.temperature("board", new(index), "Board", v.Get("Board"))
		b.temperature("chip", new(index), "Chip", v.Get("Chip"))
		corners := map[string][]lenient.Value{}
		for _, key := range []string{"TopLeft", "TopRight", "BottomLeft", "BottomRight"} {
			place := cmp.Or(b.places[key], "board")
			corners[place] = append(corners[place], v.Get(key))
		}
		for _, place := range []string{"board", "inlet", "outlet"} {
			b.temperature(place, new(index), "corners", corners[place]...)
		}
	}
}

// sensors notes where LuxOS has the sensors of a board that water cools.
func (b *build) sensors(metadata lenient.Value) {
	for _, v := range metadata.List() {
		for _, m := range v.Members {
			for _, place := range []string{"inlet", "outlet"} {
				if strings.Contains(strings.ToLower(m.Value.Get("Label").Str()), place) {
					if b.places == nil {
						b.places = map[string]string{}
					}
					b.places[m.Key] = place
				}
			}
		}
	}
}

// events of LuxOS: what is wrong at present, and that it sleeps.
func (b *build) events(items []lenient.Value) {
	for _, v := range items {
		code := v.Get("Code").Str()
		switch code {
		case "":
		case "SLEEP":
			b.State = StateAsleep
		case "IDLE":
			b.State = StateIdle
		case "REBOOT_SYSINIT", "REBOOT_USER", "SHUTDOWN_USER": // as ordered
		default:
			b.datedFault(code, v.Get("Description").Str(), "EVENTS", v.Get("CreatedAt").Str())
		}
	}
}

// supply reads what the power supply measures.
func (b *build) supply(items []lenient.Value) {
	for _, v := range items {
		b.power("InputPower", v.Get("InputPower"), false)
		b.power("PowerIn", v.Get("PowerIn"), false) // of Auradine
	}
}

func (b *build) supplyFlags(items []lenient.Value) {
	for _, v := range items {
		for _, m := range v.Members {
			if strings.HasSuffix(m.Key, "Fault") && m.Value.True() {
				b.fault("", "power supply: "+m.Key, "PSUFLAGS")
			}
		}
	}
}

func (b *build) fans(items []lenient.Value) {
	for i, v := range items {
		name := cmp.Or(v.Get("ID").Str(), v.Get("FAN").Str(), strconv.Itoa(i))
		b.fan(name, "RPM", v.Get("RPM"), v.Get("Speed"))
	}
	for _, f := range b.Fans {
		if f.RPM == 0 && f.Percent > 0 {
			b.warn("RPM", "0", "fan %s stands still at %d %% drive: broken, or not fitted", f.Name, f.Percent)
		}
	}
}

// config of LuxOS tells what the device is, and whether it was told to sleep;
// others list their drivers there.
func (b *build) config(items []lenient.Value) {
	for _, v := range items {
		b.models(v.Get("Model").Str())
		b.hardware(v.Get("Device Code").Str())
		b.liquid = b.liquid || v.Get("ImmersionMode").True()
		if v.Get("IsPowerTargetEnabled").True() {
			b.limit("PowerTarget", v.Get("PowerTarget"))
		}
		b.mac("MACAddr", v.Get("MACAddr").Str())
		set(&b.Hostname, v.Get("Hostname").Str())
		b.serial(v.Get("SerialNumber").Str())
		if strings.EqualFold(v.Get("CurtailMode").Str(), "Sleep") {
			b.State = StateAsleep
		}
	}
}

func (b *build) luxPower(items []lenient.Value) {
	for _, v := range items {
		// Without a supply that can be asked, the firmware reckons.
		b.power("Watts", v.Get("Watts"), !v.Get("PSU").True())
	}
}

func (b *build) tuner(items []lenient.Value) {
	for _, v := range items {
		b.power("ApproximateMinerPowerConsumption", v.Get("ApproximateMinerPowerConsumption"), true)
		b.limit("PowerLimit", v.Get("PowerLimit"))
	}
}

// notify tells when a board last failed to start, and why.
func (b *build) notify(items []lenient.Value) {
	for _, v := range items {
		if why := v.Get("Reason Not Well").Str(); why != "" && !wellWords(why) {
			b.fault("", cmp.Or(v.Get("Name").Str(), "board")+" "+v.Get("ID").Str()+": "+why, "NOTIFY")
		}
	}
}
