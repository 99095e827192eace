package parse

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
)

// readDevs reads the DEVS section, which lists boards with their own rates.
func (b *reportBuilder) readDevs(items []lenient.Value) {
	type sum struct {
		milli int64
		count int
	}
	sums := map[int64]sum{}
	boards := 0
	withUnit := sum{} // This sums the rates that have a separate unit field.
	for i, v := range items {
		index := i
		for _, key := range []string{"ID", "Slot", "ASC", "PGA"} {
			if n, ok := v.Get(key).Int(); ok && n >= 0 && n < 1000 {
				index = int(n)
				break
			}
		}
		b.readDeviceName(v.Get("Name").Str())
		if isPlaceholderBoard(v) {
			continue
		}
		board := b.findOrAddBoard(index)
		boards++
		switch s := v.Get("Status").Str(); {
		case v.Get("Enabled").Str() == "N":
			board.Status = "disabled"
		case s != "":
			board.Status = strings.ToLower(Sanitize(s, 32))
			if !strings.EqualFold(s, "Alive") {
				b.addFault("", "board "+strconv.Itoa(index)+" is "+board.Status, "DEVS")
			}
		}
		b.addTemperature("board", new(index), "Temperature", v.Get("Temperature"))
		b.addTemperature("chip", new(index), "Chip Temp Max", v.Get("Chip Temp Max"))
		if v.Has("Fan Speed") || v.Has("Fan Percent") || v.Has("fanspeed") { // GPUs and Goldshell miners have these keys.
			b.addFan(strconv.Itoa(index), "Fan Speed", firstNonEmpty(v.Get("Fan Speed"), v.Get("fanspeed")), v.Get("Fan Percent"))
		}
		switch { // Whatsminer and Innosilicon can be recognised here only by their special keys.
		case v.Has("Effective Chips") && v.Has("Chip Temp Max"):
			b.suggestFamily(Whatsminer)
		case v.Has("VidOptimal"):
			b.suggestFamily(Innosilicon)
		}
		if n, ok := parseChipCount(v.Get("Effective Chips")); ok {
			board.Chips = n
		}
		rates := map[int64]int64{} // This maps an averaging period in seconds to the board's hashrate.
		for _, m := range v.Members {
			unit, window, ok := parseRateKey(m.Key)
			if !ok {
				if n, ok := parseRateMember(m, v.Get("Unit").Str()); ok {
					withUnit = sum{withUnit.milli + n, withUnit.count + 1}
				}
				continue
			}
			if unit == "H" && window == windowRealTime {
				unit = "MH"
			}
			n, ok := parseRate(m.Value.Str(), unit)
			if _, twice := rates[window]; !ok || n < 0 || n > maxRate || twice { // LuxOS reports each rate in both GHS and MHS.
				continue
			}
			rates[window] = n / 1000
			sums[window] = sum{sums[window].milli + n, sums[window].count + 1}
		}
		for _, window := range slices.Sorted(maps.Keys(rates)) {
			board.longAverage = rates[window]
		}
		// The board gets its shortest average. If that is zero, a longer one of up to a minute replaces it.
		for i, window := range slices.Sorted(maps.Keys(rates)) {
			if i == 0 || (board.Rate == 0 && window <= windowMinute) {
				board.Rate = rates[window]
			}
		}
		if age := v.Get("Device Elapsed"); b.Elapsed == nil && age.Str() != "0" { // An uptime of zero means that the board is not running.
			b.setElapsed("Device Elapsed", age)
		}
	}
	if withUnit.count > 0 && withUnit.count == boards {
		b.addRate(1, windowSinceStart-1, "H/s", "DEVS sum of Hash Rate", textValue(strconv.FormatInt(withUnit.milli/1000, 10)))
	}
	for window, s := range sums {
		if s.count == boards && !b.truncated { // A sum that lacks a board would be too low.
			b.rates = append(b.rates, rateCandidate{group: 1, window: window, text: strconv.FormatInt(s.milli/1000, 10), unit: "H", source: "DEVS sum of " + windowName(window)})
		}
	}
	slices.SortStableFunc(b.rates, func(x, y rateCandidate) int { return strings.Compare(x.source, y.source) })
}

// isPlaceholderBoard reports whether a DEVS item stands for all boards and has no rates, like "BTM_SOC" of
// newer Antminers.
func isPlaceholderBoard(v lenient.Value) bool {
	if !strings.HasPrefix(v.Get("Name").Str(), "BTM_SOC") {
		return false
	}
	for _, m := range v.Members {
		if _, _, ok := parseRateKey(m.Key); !ok {
			continue
		}
		if n, ok := m.Value.Milli(); ok && n != 0 {
			return false
		}
	}
	return true
}

// parseRateMember parses a "Hash Rate" member in the given unit. It returns false for any other member.
func parseRateMember(m lenient.Member, unit string) (milli int64, ok bool) {
	if normalizeKey(m.Key) != "hashrate" || unit == "" {
		return 0, false
	}
	n, ok := parseRate(m.Value.Str(), unit)
	return n, ok && n >= 0 && n <= maxRate
}

func windowName(window int64) string {
	best := ""
	for name, s := range windowSecondsByName {
		if s == window && (best == "" || name < best) {
			best = name
		}
	}
	return best
}

func (b *reportBuilder) readDevDetails(items []lenient.Value) {
	for i, v := range items {
		b.setModel(v.Get("Model").Str())
		b.suggestFamily(DetectFamily(v.Get("Driver").Str()))
		b.readDeviceName(v.Get("Name").Str())
		index := boardIndex(v.Get("ID"), 1000, i)
		if n, ok := parseChipCount(v.Get("Chips")); ok {
			b.findOrAddBoard(index).Chips = n
		}
	}
}

// deviceNames maps the names that cgminer's drivers give their devices to a family and a model.
var deviceNames = []struct {
	prefix string
	family Family
	model  string
}{
	{"BTM", Antminer, ""}, {"BMM", Antminer, ""}, {"BC5", Antminer, ""}, {"AVA", Avalon, ""}, {"GSC", CGMiner, "GekkoScience Compac"}, {"BSC", CGMiner, "GekkoScience Compac"}, {"GSD", CGMiner, "GekkoScience 2Pac"},
	{"BSD", CGMiner, "GekkoScience 2Pac"}, {"GSH", CGMiner, "GekkoScience NewPac"}, {"GSI", CGMiner, "GekkoScience R606"}, {"GSF", CGMiner, "GekkoScience CompacF"},
}

// readDeviceName infers the firmware family and a fallback model from a cgminer device name such as "BTM".
func (b *reportBuilder) readDeviceName(name string) {
	b.suggestFamily(DetectFamily(name))
	for _, n := range deviceNames {
		if strings.HasPrefix(name, n.prefix) {
			b.suggestFamily(n.family)
			b.fallbackModel = cmp.Or(b.fallbackModel, n.model)
		}
	}
}
