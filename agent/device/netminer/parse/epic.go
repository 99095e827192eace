package parse

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
)

// epicPage reports whether a value is summary, capabilities or network of
// ePIC's firmware.
func epicPage(v lenient.Value) bool {
	return v.Get("Status").Has("Operating State") || v.Has("Max HBs") || v.Path("dhcp", "mac_address").Str() != "" || v.Path("static", "mac_address").Str() != ""
}

// epicStates by a word of the operating state.
var epicStates = []struct {
	word  string
	state State
}{{"mining", StateMining}, {"idl", StateAsleep}, {"stop", StateAsleep}, {"init", StateStarting}, {"start", StateStarting}, {"err", StateFailed}, {"fail", StateFailed}}

// EPICState returns the state that an ePIC summary names.
func EPICState(summary lenient.Value) State {
	b := &build{}
	b.epic(summary)
	return b.State
}

func (b *build) epic(v lenient.Value) {
	b.claim(EPIC)
	b.known = true
	b.models(v.Get("Model").Str())
	set(&b.Hostname, v.Get("Hostname").Str())
	set(&b.Version, strings.TrimPrefix(v.Get("Software").Str(), "PowerPlay-BM "))
	b.mac("mac_address", cmp.Or(v.Path("dhcp", "mac_address").Str(), v.Path("static", "mac_address").Str()))
	b.Algorithm = cmp.Or(b.Algorithm, algorithmName(v.Path("Mining", "Algorithm").Str()))
	status := strings.ToLower(v.Path("Status", "Operating State").Str())
	for _, s := range epicStates {
		if strings.Contains(status, s.word) {
			b.State = s.state
			break
		}
	}
	if text := v.Path("Status", "Last Error").Str(); text != "" {
		b.fault("", text, "Last Error")
	}
	session := v.Get("Session")
	b.elapsed("Uptime", session.Get("Uptime"))
	b.candidate(0, spanMinute, "MH", "LastAverageMHs", session.Path("LastAverageMHs", "Hashrate"))
	b.candidate(0, spanAverage, "MH", "Average MHs", session.Get("Average MHs"))
	b.count(&b.Accepted, "Accepted", session.Get("Accepted"))
	b.count(&b.Rejected, "Rejected", session.Get("Rejected"))
	if n, ok := v.Get("Max HBs").Int(); ok && n > 0 && n <= 16 {
		b.slots = int(n)
	}
	b.epicBoards(v.Get("HBs").List())
	b.epicOff(v)
	b.power("Power Supply Stats", v.Path("Power Supply Stats", "Input Power"), false)
	for _, m := range v.Get("Fans Rpm").Members {
		if m.Value.Str() == "" { // no such fan
			continue
		}
		b.fan(strings.TrimPrefix(m.Key, "Fans Speed "), m.Key, m.Value, v.Path("Fans", "Fans Speed"))
	}
	b.epicPools(v)
}

// epicBoards reads the boards, whose rates stand first in a list each.
func (b *build) epicBoards(boards []lenient.Value) {
	total, told := int64(0), 0
	for i, h := range boards[:min(len(boards), listLimit)] {
		board := b.board(epicIndex(h, i))
		b.temperature("board", new(board.Index), "Temperature", h.Get("Temperature"))
		rates := h.Get("Hashrate").List()
		if len(rates) == 0 {
			continue
		}
		if milli, ok := scaled(rates[0].Str(), "MH"); ok && milli >= 0 && milli <= maxRate {
			board.Rate = milli / 1000
			total, told = total+board.Rate, told+1
		}
	}
	if told > 0 && told == len(boards) && !b.cut {
		b.candidate(0, spanNow, "H", "HBs", str(strconv.FormatInt(total, 10)))
	}
}

// epicOff reads which boards are there and switched off: by a person, or by the firmware, which
// does so where one fails and that is allowed.
func (b *build) epicOff(v lenient.Value) {
	for i, h := range v.Get("HBStatus").List() {
		if i >= listLimit || !h.Get("Detected").True() || !h.Has("Enabled") || h.Get("Enabled").True() {
			continue
		}
		board := b.board(epicIndex(h, i))
		board.Rate, board.Status = 0, "disabled"
		if v.Get("Disable Board On Failure").True() && b.State == StateMining {
			b.fault("", "board "+strconv.Itoa(board.Index)+" is switched off, which is usual after a failure", "HBStatus")
		}
	}
}

func epicIndex(v lenient.Value, otherwise int) int {
	if n, ok := v.Get("Index").Int(); ok && n >= 0 && n < 100 {
		return int(n)
	}
	return otherwise
}

func (b *build) epicPools(v lenient.Value) {
	current := v.Path("Stratum", "Current Pool").Str()
	for i, p := range v.Get("StratumConfigs").List() {
		if url := Sanitize(p.Get("pool").Str(), 256); url != "" && i < listLimit {
			b.Pools = append(b.Pools, Pool{URL: url, User: Sanitize(p.Get("login").Str(), 256), Active: url == current, Priority: int64(i), Accepted: -1, Rejected: -1})
		}
	}
	if current != "" && len(b.Pools) == 0 {
		b.Pools = []Pool{{URL: Sanitize(current, 256), User: Sanitize(v.Path("Stratum", "Current User").Str(), 256), Active: true, Accepted: -1, Rejected: -1}}
	}
}

// epicList reads what this firmware tells chip by chip, of which only their
// number is of use.
func (b *build) epicList(v lenient.Value) bool {
	for i, item := range v.Items[:min(len(v.Items), listLimit)] {
		chips := item.Get("Data")
		if !item.Has("Index") || chips.Kind != lenient.Array {
			return false
		}
		b.claim(EPIC)
		b.board(epicIndex(item, i)).Chips = int64(min(len(chips.Items), 9999))
	}
	return len(v.Items) > 0
}
