package parse

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
)

// braiinsUnits maps the keys of a hashrate object in the Braiins OS API to their units.
var braiinsUnits = []struct{ key, unit string }{
	{"hash_per_second", "H"}, {"kilohash_per_second", "KH"}, {"megahash_per_second", "MH"}, {"gigahash_per_second", "GH"}, {"terahash_per_second", "TH"}, {"petahash_per_second", "PH"},
}

// braiinsRate returns the value and the unit of a rate object.
func braiinsRate(v lenient.Value) (lenient.Value, string) {
	for _, u := range braiinsUnits {
		if f := v.Get(u.key); f.Str() != "" {
			return f, u.unit
		}
	}
	return lenient.Value{}, ""
}

var braiinsWindows = []struct {
	key  string
	span int64
}{{"last_5s", windowNow}, {"last_15s", 15}, {"last_30s", 30}, {"last_1m", windowMinute}, {"last_5m", 300}, {"last_15m", 900}, {"last_30m", 1800}, {"last_1h", 3600}, {"last_24h", 86400}, {"since_restart", windowSinceStart}}

// readBraiinsREST reads a reply of the Braiins OS REST API, such as miner/stats, miner/details or
// cooling/state. It returns false if v is no such reply.
func (b *reportBuilder) readBraiinsREST(v lenient.Value) bool {
	if isEnvelope(v) {
		return false
	}
	v = snakeCaseKeys(v)
	if groups := v.Get("pool_groups"); groups.Kind == lenient.Array {
		return b.readBraiinsPools(groups)
	}
	isBraiins := false
	for _, key := range []string{"miner_stats", "power_stats", "pool_stats", "bos_version", "miner_identity", "sticker_hashrate", "mode_state", "overall_tuner_state", "highest_temperature", "tunermode", "tuner_constraints"} {
		isBraiins = isBraiins || v.Has(key)
	}
	isBraiins = isBraiins || v.Path("hashboards", "id").Str() != "" // Other firmware numbers its boards with "index".
	phase := v.Path("status", "status")
	isBraiins = isBraiins || phase.Kind == lenient.Object || (v.Has("mac_address") && v.Has("default_gateway")) // The last condition matches the network page.
	list := v.Get("errors")
	if !isBraiins && (list.Kind != lenient.Array || v.Has("STATUS")) {
		return false
	}
	b.suggestFamily(Braiins)
	b.recognized = true
	b.readBraiinsStats(v)
	b.readBraiinsDetails(v)
	b.readBraiinsState(phase)
	b.readBraiinsState(v.Path("detailed_status", "status")) // Newer releases include this in miner/details.
	b.readBraiinsBoards(v.Get("hashboards").List())
	for i, f := range v.Get("fans").List() {
		percent := lenient.Value{}
		if r, ok := f.Get("target_speed_ratio").Milli(); ok && r >= 0 && r <= 1000 {
			percent = textValue(strconv.FormatInt(r/10, 10))
		}
		b.addFan(cmp.Or(f.Get("position").Str(), strconv.Itoa(i)), "rpm", f.Get("rpm"), percent)
	}
	b.addTemperature("chip", nil, "highest_temperature", v.Path("highest_temperature", "temperature", "degree_c"))
	mode := v.Get("power_target_mode_state") // This is the key in gRPC replies.
	if mode.Kind != lenient.Object {
		mode = v.Path("mode_state", "powertargetmodestate")
	}
	b.setPowerLimit("power target", firstNonEmpty(mode.Path("current_target", "watt"), firstNonEmpty(v.Path("power_target", "watt"), v.Path("tunermode", "target", "powertarget", "power_target", "watt"))))
	for _, e := range list.List() {
		code := e.Path("error_codes", "code").Str()
		b.addDatedFault(code, cmp.Or(e.Get("message").Str(), e.Get("reason").Str()), "errors", e.Get("timestamp").Str())
	}
	return true
}

// snakeCaseKeys writes the keys of gRPC's JSON as REST does: realHashrate and last5s
// become real_hashrate and last_5s. Values without such keys come back as they
// are.
func snakeCaseKeys(v lenient.Value) lenient.Value {
	switch v.Kind {
	case lenient.Array:
		items := make([]lenient.Value, len(v.Items))
		for i, item := range v.Items {
			items[i] = snakeCaseKeys(item)
		}
		v.Items = items
	case lenient.Object:
		members := make([]lenient.Member, len(v.Members))
		for i, m := range v.Members {
			members[i] = lenient.Member{Key: snakeKey(m.Key), Value: snakeCaseKeys(m.Value)}
		}
		v.Members = members
	}
	return v
}

func snakeKey(key string) string {
	var out []byte
	for i := 0; i < len(key); i++ {
		c := key[i]
		letter := i > 0 && key[i-1] >= 'a' && key[i-1] <= 'z'
		if ((c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')) && letter {
			out = append(out, '_')
		}
		out = append(out, c)
	}
	return strings.ToLower(string(out))
}

// braiinsPauseStates maps the harmless reasons for a stop to states. Any other reason is a fault.
var braiinsPauseStates = map[string]State{"user_pause": StateAsleep, "dps_cooldown": StateAsleep, "unspecified": StateIdle}

// readBraiinsState sets the miner's state from a Braiins OS status object, such as {"stopped": {"reason":
// {"user_pause": {}}}}. A stop for an unexpected reason becomes a fault.
func (b *reportBuilder) readBraiinsState(phase lenient.Value) {
	for _, m := range phase.Members {
		switch m.Key {
		case "running":
			b.State = StateMining
		case "starting":
			b.State = StateStarting
		case "stopped", "stopping":
			b.State = StateIdle
			for _, why := range m.Value.Get("reason").Members {
				state, ordered := braiinsPauseStates[why.Key]
				if ordered {
					b.State = state
					continue
				}
				detail := []string{why.Value.Get("reason").Str(), why.Value.Get("message").Str()}
				for _, e := range why.Value.Get("errors").List() {
					detail = append(detail, e.Str())
				}
				b.addFault(why.Key, strings.Join(slices.DeleteFunc(detail, func(s string) bool { return s == "" }), "; "), "status")
			}
		}
	}
}

func firstNonEmpty(a, b lenient.Value) lenient.Value {
	if a.Str() != "" {
		return a
	}
	return b
}

func (b *reportBuilder) readBraiinsStats(v lenient.Value) {
	stats := v.Get("miner_stats")
	for _, s := range braiinsWindows {
		if f, unit := braiinsRate(stats.Get("real_hashrate").Get(s.key)); unit != "" {
			b.addRate(0, s.span, unit, "real_hashrate."+s.key, f)
		}
	}
	if f, unit := braiinsRate(stats.Get("nominal_hashrate")); unit != "" {
		b.Nominal = &Rate{Source: "nominal_hashrate", Text: f.Str(), Unit: unit}
	}
	b.addPower("approximated_consumption", v.Path("power_stats", "approximated_consumption", "watt"), true)
	shares := v.Get("pool_stats")
	b.setCounter(&b.Accepted, "accepted_shares", shares.Get("accepted_shares"))
	b.setCounter(&b.Rejected, "rejected_shares", shares.Get("rejected_shares"))
}

// braiinsStates maps the status in miner/details, as a number or a name, to a state.
var braiinsStates = map[string]State{
	"1": StateIdle, "2": StateMining, "3": StateAsleep, "4": StateAsleep, "5": StateStarting,
	"miner_status_not_started": StateIdle, "miner_status_normal": StateMining, "miner_status_paused": StateAsleep, "miner_status_suspended": StateAsleep, "miner_status_restricted": StateStarting,
}

func (b *reportBuilder) readBraiinsDetails(v lenient.Value) {
	// The name of the Braiins OS release overwrites any version that the cgminer API reported.
	if text := Sanitize(cmp.Or(v.Path("bos_version", "current").Str(), StringValue(v.Get("bos_version"))), MaxTextBytes); text != "" {
		b.Version = text
	}
	id := v.Get("miner_identity")
	b.setModel(cmp.Or(id.Get("miner_model").Str(), id.Get("name").Str()))
	b.setSerial(v.Get("serial_number").Str())
	b.setMAC("mac_address", v.Get("mac_address").Str())
	setIfEmpty(&b.Hostname, v.Get("hostname").Str())
	if age := v.Get("bosminer_uptime_s"); age.Str() != "0" { // An uptime of zero means that the mining software is not running.
		b.setElapsed("bosminer_uptime_s", age)
	}
	if f, unit := braiinsRate(v.Get("sticker_hashrate")); unit != "" && b.Nominal == nil {
		b.Nominal = &Rate{Source: "sticker_hashrate", Text: f.Str(), Unit: unit}
	}
	if v.Has("bos_version") || v.Has("miner_identity") {
		status := v.Get("status").Str()
		if state, ok := braiinsStates[strings.ToLower(status)]; ok {
			b.State = state
		}
	}
}

// readBraiinsBoards reads the boards, whose rates add up to the device's.
func (b *reportBuilder) readBraiinsBoards(boards []lenient.Value) {
	total, reported := int64(0), 0
	for i, h := range boards[:min(len(boards), maxListItems)] {
		if board := b.readBraiinsBoard(i, h); board.Rate >= 0 || board.Status == "disabled" {
			total, reported = total+max(board.Rate, 0), reported+1
		}
	}
	if reported > 0 && reported == len(boards) {
		b.addRate(1, windowNow, "H", "hashboards sum of last_5s", textValue(strconv.FormatInt(total, 10)))
	}
}

func (b *reportBuilder) readBraiinsBoard(i int, h lenient.Value) Board {
	index := boardIndex(h.Get("id"), 100, i)
	board := b.findOrAddBoard(index)
	if n, ok := parseChipCount(h.Get("chips_count")); ok {
		board.Chips = n
	}
	for _, window := range []string{"last_5s", "last_1m", "last_15m"} {
		f, unit := braiinsRate(h.Get("stats").Get("real_hashrate").Get(window))
		milli, ok := parseRate(f.Str(), unit)
		if unit == "" || !ok || milli < 0 || milli > maxRate {
			continue
		}
		board.longAverage = milli / 1000
		if window == "last_5s" || (board.Rate == 0 && window == "last_1m") { // Five seconds without a share do not mean that the board has stopped.
			board.Rate = milli / 1000
		}
	}
	if h.Has("enabled") && !h.Get("enabled").True() {
		board.Status = "disabled"
	}
	b.addTemperature("board", new(index), "board_temp", h.Path("board_temp", "degree_c"))
	b.addTemperature("inlet", new(index), "inlet", h.Path("lowest_inlet_temp", "degree_c"), h.Path("lowest_water_inlet_temp", "degree_c"))
	b.addTemperature("outlet", new(index), "outlet", h.Path("highest_outlet_temp", "degree_c"), h.Path("highest_water_outlet_temp", "degree_c"))
	b.addTemperature("chip", new(index), "highest_chip_temp", h.Path("highest_chip_temp", "temperature", "degree_c"))
	return *board
}

// readBraiinsPools reads the pools from a Braiins OS list of pool groups, and reports whether v has a group.
func (b *reportBuilder) readBraiinsPools(v lenient.Value) bool {
	found := false
	for _, group := range v.Items {
		pools := group.Get("pools")
		if pools.Kind != lenient.Array || isEnvelope(group) {
			continue
		}
		if !found {
			b.Pools = nil // These pools replace those of the cgminer API, which has fewer details.
		}
		found = true
		b.suggestFamily(Braiins)
		b.recognized = true
		for i, p := range pools.Items {
			if i >= maxListItems {
				break
			}
			status := ""
			if p.Has("alive") {
				status = map[bool]string{true: "alive", false: "dead"}[p.Get("alive").True()]
			}
			b.Pools = append(b.Pools, Pool{URL: Sanitize(p.Get("url").Str(), 256), User: Sanitize(p.Get("user").Str(), 256), Status: status, Active: p.Get("active").True(),
				Priority: int64(len(b.Pools)), Accepted: parseShareCount(p.Path("stats", "accepted_shares")), Rejected: parseShareCount(p.Path("stats", "rejected_shares"))})
		}
	}
	return found
}

// readBraiinsGraphQLBoard reads one board of a GraphQL answer.
func (b *reportBuilder) readBraiinsGraphQLBoard(i int, c lenient.Value) {
	i = boardIndex(c.Get("name"), 100, i)
	board := b.findOrAddBoard(i)
	if n, ok := parseChipCount(c.Path("hwDetails", "chips")); ok {
		board.Chips = n
	}
	if milli, ok := parseRate(cmp.Or(c.Path("realHashrate", "mhs5S").Str(), c.Path("realHashrate", "mhs1M").Str()), "MH"); ok && milli >= 0 && milli <= maxRate {
		board.Rate = milli / 1000
	}
	for _, t := range c.Get("temperatures").List() {
		location := "board"
		if strings.Contains(strings.ToLower(t.Get("name").Str()), "chip") {
			location = "chip"
		}
		b.addTemperature(location, new(i), "temperatures", t.Get("degreesC"))
	}
}

// readBraiinsGraphQL reads a GraphQL reply of Braiins OS before release 25. Any field may be absent.
func (b *reportBuilder) readBraiinsGraphQL(v lenient.Value) {
	b.suggestFamily(Braiins)
	b.recognized = true
	bos, info := v.Get("bos"), v.Path("bosminer", "info")
	setIfEmpty(&b.Hostname, bos.Get("hostname").Str())
	setIfEmpty(&b.Version, bos.Path("info", "version", "full").Str())
	b.setModel(info.Get("modelName").Str())
	for i, f := range info.Get("fans").List() {
		b.addFan(cmp.Or(f.Get("name").Str(), strconv.Itoa(i)), "rpm", f.Get("rpm"), f.Get("speed"))
	}
	b.addPower("approxConsumptionW", info.Path("summary", "power", "approxConsumptionW"), true)
	b.setPowerLimit("limitW", info.Path("summary", "power", "limitW"))
	solver := info.Get("workSolver")
	for _, s := range []struct {
		key  string
		span int64
	}{{"mhs5S", windowNow}, {"mhs15S", 15}, {"mhs1M", windowMinute}, {"mhs5M", 300}, {"mhsAv", windowSinceStart}} {
		b.addRate(0, s.span, "MH", "realHashrate."+s.key, solver.Path("realHashrate", s.key))
	}
	if text := solver.Get("nominalMhs").Str(); text != "" {
		b.Nominal = &Rate{Source: "nominalMhs", Text: text, Unit: "MH"}
	}
	for i, c := range solver.Get("childSolvers").List() {
		if i < maxListItems {
			b.readBraiinsGraphQLBoard(i, c)
		}
	}
	b.readBraiinsPools(v.Path("bosminer", "config", "groups"))
}
