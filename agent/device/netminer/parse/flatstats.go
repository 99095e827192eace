package parse

import (
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload/pattern"
)

// numberedKey matches a key that begins with a part's number, such as "0 Chip Count".
var numberedKey = pattern.New(`^(\d{1,2}) (\S.*)$`)

// hasNumberedKeys reports whether a STATS item lists its boards and fans under numbered keys.
func hasNumberedKeys(v lenient.Value) bool {
	for _, m := range v.Members {
		if numberedKey.MatchString(m.Key) {
			return true
		}
	}
	return false
}

// readNumberedStats reads a STATS item with numbered keys, as SealMiners send it.
func (b *reportBuilder) readNumberedStats(v lenient.Value) {
	b.recognized = true
	b.readRatesAndUptime(0, v)
	for _, m := range v.Members {
		if found := numberedKey.FindStringSubmatch(m.Key); found != nil {
			n, _ := strconv.Atoi(found[1])
			b.readNumberedValue(n, found[2], m.Value)
			continue
		}
		switch key := normalizeKey(m.Key); {
		case key == "mhs(rated)" || (key == "mhs(ideal)" && b.Nominal == nil):
			b.Nominal = &Rate{Source: m.Key, Text: m.Value.Str(), Unit: "MH"}
		case key == "board_count":
			if n, ok := m.Value.Int(); ok && n > 0 && n <= 16 {
				b.expectedBoards = int(n)
			}
		case key == "power_limit":
			b.setPowerLimit(m.Key, m.Value)
		case strings.Contains(key, "input_power"):
			b.addPower(m.Key, m.Value, false)
		case key == "liquid_cooling":
			b.liquidCooled = b.liquidCooled || m.Value.True()
		case key == "mining_mode":
			setIfEmpty(&b.Mode, m.Value.Str())
		case strings.HasSuffix(key, "error_code"), strings.HasSuffix(key, "psu_error"):
			if text := m.Value.Str(); text != "" && !isHealthyStatusText(text) {
				b.addFault(text, "", m.Key)
			}
		case temperatureKey.MatchString(key) && !targetKey.MatchString(key) && !strings.Contains(key, "boot"):
			b.addTemperature(sensorLocation(key), nil, m.Key, m.Value)
		default:
			b.readGenericText(key, m.Value)
		}
	}
}

// readNumberedValue reads one value of board or fan number n, such as its "Chip Count" or "Speed".
func (b *reportBuilder) readNumberedValue(n int, key string, v lenient.Value) {
	low := strings.ToLower(key)
	switch count, counted := parseChipCount(v); {
	case low == "chip count" && counted:
		b.findOrAddBoard(n).Chips = count
	case low == "bad chip count" && counted:
		b.findOrAddBoard(n).Bad = count
		if count > 0 {
			b.addFault("", "board "+strconv.Itoa(n)+": "+v.Str()+" chips do not work", key)
		}
	case low == "speed" || strings.Contains(low, "rpm"):
		b.addFan(strconv.Itoa(n), key, v, lenient.Value{})
	case temperatureKey.MatchString(normalizeKey(key)) && !targetKey.MatchString(normalizeKey(key)):
		b.addTemperature(sensorLocation(low), new(n), key, v)
	default:
		if unit, window, ok := parseRateKey(key); ok && window < windowMinute {
			if milli, ok := parseRate(v.Str(), unit); ok && milli >= 0 && milli <= maxRate {
				b.findOrAddBoard(n).Rate = milli / 1000
			}
		}
	}
}
