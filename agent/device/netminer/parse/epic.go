package parse

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
)

// isEPICPage reports whether a value is summary, capabilities or network of
// ePIC's firmware.
func isEPICPage(v lenient.Value) bool {
	return v.Get("Status").Has("Operating State") || v.Has("Max HBs") || v.Path("dhcp", "mac_address").Str() != "" || v.Path("static", "mac_address").Str() != ""
}

// epicStates maps a word in the operating state to a State.
var epicStates = []struct {
	word  string
	state State
}{{"mining", StateMining}, {"idl", StateAsleep}, {"stop", StateAsleep}, {"init", StateStarting}, {"start", StateStarting}, {"err", StateFailed}, {"fail", StateFailed}}

// EPICState returns the state that an ePIC summary names.
func EPICState(summary lenient.Value) State {
	b := &reportBuilder{}
	b.readEPIC(summary)
	return b.State
}

func (b *reportBuilder) readEPIC(v lenient.Value) {
	b.suggestFamily(EPIC)
	b.recognized = true
	b.setModel(v.Get("Model").Str())
	setIfEmpty(&b.Hostname, v.Get("Hostname").Str())
	setIfEmpty(&b.Version, strings.TrimPrefix(v.Get("Software").Str(), "PowerPlay-BM "))
	b.setMAC("mac_address", cmp.Or(v.Path("dhcp", "mac_address").Str(), v.Path("static", "mac_address").Str()))
	b.Algorithm = cmp.Or(b.Algorithm, normalizeAlgorithm(v.Path("Mining", "Algorithm").Str()))
	status := strings.ToLower(v.Path("Status", "Operating State").Str())
	for _, s := range epicStates {
		if strings.Contains(status, s.word) {
			b.State = s.state
			break
		}
	}
	if text := v.Path("Status", "Last Error").Str(); text != "" {
		b.addFault("", text, "Last Error")
	}
	session := v.Get("Session")
	b.setElapsed("Uptime", session.Get("Uptime"))
	b.addRate(0, windowMinute, "MH", "LastAverageMHs", session.Path("LastAverageMHs", "Hashrate"))
	b.addRate(0, windowSinceStart, "MH", "Average MHs", session.Get("Average MHs"))
	b.setCounter(&b.Accepted, "Accepted", session.Get("Accepted"))
	b.setCounter(&b.Rejected, "Rejected", session.Get("Rejected"))
	if n, ok := v.Get("Max HBs").Int(); ok && n > 0 && n <= 16 {
		b.expectedBoards = int(n)
	}
	b.readEPICBoards(v.Get("HBs").List())
	b.readEPICDisabledBoards(v)
	b.addPower("Power Supply Stats", v.Path("Power Supply Stats", "Input Power"), false)
	for _, m := range v.Get("Fans Rpm").Members {
		if m.Value.Str() == "" { // This fan does not exist.
			continue
		}
		b.addFan(strings.TrimPrefix(m.Key, "Fans Speed "), m.Key, m.Value, v.Path("Fans", "Fans Speed"))
	}
	b.readEPICPools(v)
}

// readEPICBoards reads the boards. A board's rate is the first item of its list Hashrate.
func (b *reportBuilder) readEPICBoards(boards []lenient.Value) {
	total, reported := int64(0), 0
	for i, h := range boards[:min(len(boards), maxListItems)] {
		board := b.findOrAddBoard(boardIndex(h.Get("Index"), 100, i))
		b.addTemperature("board", new(board.Index), "Temperature", h.Get("Temperature"))
		rates := h.Get("Hashrate").List()
		if len(rates) == 0 {
			continue
		}
		if milli, ok := parseRate(rates[0].Str(), "MH"); ok && milli >= 0 && milli <= maxRate {
			board.Rate = milli / 1000
			total, reported = total+board.Rate, reported+1
		}
	}
	if reported > 0 && reported == len(boards) && !b.truncated {
		b.addRate(0, windowNow, "H", "HBs", textValue(strconv.FormatInt(total, 10)))
	}
}

// readEPICDisabledBoards reads the boards that are installed but disabled. A person may have done
// that, or the firmware after a failure.
func (b *reportBuilder) readEPICDisabledBoards(v lenient.Value) {
	for i, h := range v.Get("HBStatus").List() {
		if i >= maxListItems || !h.Get("Detected").True() || !h.Has("Enabled") || h.Get("Enabled").True() {
			continue
		}
		board := b.findOrAddBoard(boardIndex(h.Get("Index"), 100, i))
		board.Rate, board.Status = 0, "disabled"
		if v.Get("Disable Board On Failure").True() && b.State == StateMining {
			b.addFault("", "board "+strconv.Itoa(board.Index)+" is switched off, which is usual after a failure", "HBStatus")
		}
	}
}

func (b *reportBuilder) readEPICPools(v lenient.Value) {
	current := v.Path("Stratum", "Current Pool").Str()
	for i, p := range v.Get("StratumConfigs").List() {
		if url := Sanitize(p.Get("pool").Str(), 256); url != "" && i < maxListItems {
			b.Pools = append(b.Pools, Pool{URL: url, User: Sanitize(p.Get("login").Str(), 256), Active: url == current, Priority: int64(i), Accepted: -1, Rejected: -1})
		}
	}
	if current != "" && len(b.Pools) == 0 {
		b.Pools = []Pool{{URL: Sanitize(current, 256), User: Sanitize(v.Path("Stratum", "Current User").Str(), 256), Active: true, Accepted: -1, Rejected: -1}}
	}
}

// readEPICChips sets each board's chip count from an ePIC reply that lists one value for each chip. It reports
// whether v is such a reply.
func (b *reportBuilder) readEPICChips(v lenient.Value) bool {
	for i, item := range v.Items[:min(len(v.Items), maxListItems)] {
		chips := item.Get("Data")
		if !item.Has("Index") || chips.Kind != lenient.Array {
			return false
		}
		b.suggestFamily(EPIC)
		b.findOrAddBoard(boardIndex(item.Get("Index"), 100, i)).Chips = int64(min(len(chips.Items), 9999))
	}
	return len(v.Items) > 0
}
