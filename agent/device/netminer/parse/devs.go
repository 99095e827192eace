package parse

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
)

// devs are boards with rates of their own.
func (b *build) devs(items []lenient.Value) {
	type sum struct {
		milli int64
		count int
	}
	sums := map[int64]sum{}
	boards := 0
	worded := sum{} // where the unit stands beside the figure
	for i, v := range items {
		index := i
		for _, key := range []string{"ID", "Slot", "ASC", "PGA"} {
			if n, ok := v.Get(key).Int(); ok && n >= 0 && n < 1000 {
				index = int(n)
				break
			}
		}
		b.hardware(v.Get("Name").Str())
		if placeholder(v) {
			continue
		}
		board := b.board(index)
		boards++
		switch s := v.Get("Status").Str(); {
		case v.Get("Enabled").Str() == "N":
			board.Status = "disabled"
		case s != "":
			board.Status = strings.ToLower(Sanitize(s, 32))
			if !strings.EqualFold(s, "Alive") {
				b.fault("", "board "+strconv.Itoa(index)+" is "+board.Status, "DEVS")
			}
		}
		b.temperature("board", new(index), "Temperature", v.Get("Temperature"))
		b.temperature("chip", new(index), "Chip Temp Max", v.Get("Chip Temp Max"))
		if v.Has("Fan Speed") || v.Has("Fan Percent") || v.Has("fanspeed") { // of a GPU, or a Goldshell
			b.fan(strconv.Itoa(index), "Fan Speed", first2(v.Get("Fan Speed"), v.Get("fanspeed")), v.Get("Fan Percent"))
		}
		switch { // which sign nothing here
		case v.Has("Effective Chips") && v.Has("Chip Temp Max"):
			b.claim(Whatsminer)
		case v.Has("VidOptimal"):
			b.claim(Innosilicon)
		}
		if n, ok := chipCount(v.Get("Effective Chips")); ok {
			board.Chips = n
		}
		rates := map[int64]int64{} // of this board by their spans
		for _, m := range v.Members {
			unit, span, ok := rateKey(m.Key)
			if !ok {
				if n, ok := wordedRate(m, v.Get("Unit").Str()); ok {
					worded = sum{worded.milli + n, worded.count + 1}
				}
				continue
			}
			if unit == "H" && span == spanReal {
				unit = "MH"
			}
			n, ok := scaled(m.Value.Str(), unit)
			if _, twice := rates[span]; !ok || n < 0 || n > maxRate || twice { // LuxOS tells it in GHS and in MHS
				continue
			}
			rates[span] = n / 1000
			sums[span] = sum{sums[span].milli + n, sums[span].count + 1}
		}
		for _, span := range slices.Sorted(maps.Keys(rates)) {
			board.usual = rates[span]
		}
		// Seconds without a share are no stop where a minute denies it.
		for i, span := range slices.Sorted(maps.Keys(rates)) {
			if i == 0 || board.Rate == 0 && span <= spanMinute {
				board.Rate = rates[span]
			}
		}
		if age := v.Get("Device Elapsed"); b.Elapsed == nil && age.Str() != "0" { // zero: it does not run
			b.elapsed("Device Elapsed", age)
		}
	}
	if worded.count > 0 && worded.count == boards {
		b.candidate(1, spanAverage-1, "H/s", "DEVS sum of Hash Rate", str(strconv.FormatInt(worded.milli/1000, 10)))
	}
	for span, s := range sums {
		if s.count == boards && !b.cut { // an average some board lacks would be a part only
			b.rates = append(b.rates, rate{group: 1, span: span, text: strconv.FormatInt(s.milli/1000, 10), prefix: "H", source: "DEVS sum of " + spanName(span)})
		}
	}
	slices.SortStableFunc(b.rates, func(x, y rate) int { return strings.Compare(x.source, y.source) })
}

// placeholder reports whether a device of DEVS stands for all boards together, and tells none
// of their rates: "BTM_SOC" of newer Antminers.
func placeholder(v lenient.Value) bool {
	if !strings.HasPrefix(v.Get("Name").Str(), "BTM_SOC") {
		return false
	}
	for _, m := range v.Members {
		if _, _, ok := rateKey(m.Key); !ok {
			continue
		}
		if n, ok := m.Value.Milli(); ok && n != 0 {
			return false
		}
	}
	return true
}

// wordedRate reads "Hash Rate" with its "Unit" beside it.
func wordedRate(m lenient.Member, unit string) (milli int64, ok bool) {
	if plainKey(m.Key) != "hashrate" || unit == "" {
		return 0, false
	}
	n, ok := scaled(m.Value.Str(), unit)
	return n, ok && n >= 0 && n <= maxRate
}

func spanName(span int64) string {
	best := ""
	for name, s := range spans {
		if s == span && (best == "" || name < best) {
			best = name
		}
	}
	return best
}

func (b *build) devDetails(items []lenient.Value) {
	for i, v := range items {
		b.models(v.Get("Model").Str())
		b.claim(DetectFamily(v.Get("Driver").Str()))
		b.hardware(v.Get("Name").Str())
		index := i
		if n, ok := v.Get("ID").Int(); ok && n >= 0 && n < 1000 {
			index = int(n)
		}
		if n, ok := chipCount(v.Get("Chips")); ok {
			b.board(index).Chips = n
		}
	}
}

// deviceNames that drivers of cgminer give their devices.
var deviceNames = []struct {
	prefix string
	family Family
	model  string
}{
	{"BTM", Antminer, ""}, {"BMM", Antminer, ""}, {"BC5", Antminer, ""}, {"AVA", Avalon, ""}, {"GSC", CGMiner, "GekkoScience Compac"}, {"BSC", CGMiner, "GekkoScience Compac"}, {"GSD", CGMiner, "GekkoScience 2Pac"},
	{"BSD", CGMiner, "GekkoScience 2Pac"}, {"GSH", CGMiner, "GekkoScience NewPac"}, {"GSI", CGMiner, "GekkoScience R606"}, {"GSF", CGMiner, "GekkoScience CompacF"},
}

// hardware reads the name of a device in DEVS and DEVDETAILS.
func (b *build) hardware(name string) {
	b.claim(DetectFamily(name))
	for _, n := range deviceNames {
		if strings.HasPrefix(name, n.prefix) {
			b.claim(n.family)
			b.model = cmp.Or(b.model, n.model)
		}
	}
}
