package parse

import (
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload/pattern"
)

// partKey matches a key that begins with the number of the part it tells of: "0 Chip Count".
var partKey = pattern.New(`^(\d{1,2}) (\S.*)$`)

// flatItem reports whether an item of STATS tells its boards and fans in one flat list.
func flatItem(v lenient.Value) bool {
	for _, m := range v.Members {
		if partKey.MatchString(m.Key) {
			return true
		}
	}
	return false
}

// flat reads such an item, of SealMiners for one.
func (b *build) flat(v lenient.Value) {
	b.known = true
	b.figures(0, v)
	for _, m := range v.Members {
		if found := partKey.FindStringSubmatch(m.Key); found != nil {
			n, _ := strconv.Atoi(found[1])
			b.flatPart(n, found[2], m.Value)
			continue
		}
		switch key := plainKey(m.Key); {
		case key == "mhs(rated)" || key == "mhs(ideal)" && b.Nominal == nil:
			b.Nominal = &Rate{Source: m.Key, Text: m.Value.Str(), Unit: "MH"}
		case key == "board_count":
			if n, ok := m.Value.Int(); ok && n > 0 && n <= 16 {
				b.slots = int(n)
			}
		case key == "power_limit":
			b.limit(m.Key, m.Value)
		case strings.Contains(key, "input_power"):
			b.power(m.Key, m.Value, false)
		case key == "liquid_cooling":
			b.liquid = b.liquid || m.Value.True()
		case key == "mining_mode":
			set(&b.Mode, m.Value.Str())
		case strings.HasSuffix(key, "error_code"), strings.HasSuffix(key, "psu_error"):
			if text := m.Value.Str(); text != "" && !wellWords(text) {
				b.fault(text, "", m.Key)
			}
		case degrees.MatchString(key) && !aims.MatchString(key) && !strings.Contains(key, "boot"):
			b.temperature(spelledPlace(key), nil, m.Key, m.Value)
		default:
			b.spellText(key, m.Value)
		}
	}
}

func (b *build) flatPart(n int, key string, v lenient.Value) {
	low := strings.ToLower(key)
	switch count, counted := chipCount(v); {
	case low == "chip count" && counted:
		b.board(n).Chips = count
	case low == "bad chip count" && counted:
		if b.board(n).Bad = count; count > 0 {
			b.fault("", "board "+strconv.Itoa(n)+": "+v.Str()+" chips do not work", key)
		}
	case low == "speed" || strings.Contains(low, "rpm"):
		b.fan(strconv.Itoa(n), key, v, lenient.Value{})
	case degrees.MatchString(plainKey(key)) && !aims.MatchString(plainKey(key)):
		b.temperature(spelledPlace(low), new(n), key, v)
	default:
		if unit, span, ok := rateKey(key); ok && span < spanMinute {
			if milli, ok := scaled(v.Str(), unit); ok && milli >= 0 && milli <= maxRate {
				b.board(n).Rate = milli / 1000
			}
		}
	}
}
