package parse

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload/pattern"
)

// unitAndAlgorithmOf returns the real unit of the hashrates that a miner reports under "GHS" keys, and its model's
// algorithm. A unit that the miner reports overrides the model's. An empty unit means GH/s.
func unitAndAlgorithmOf(model, reportedUnit string) (unit, algorithm string) {
	name, antminer := strings.CutPrefix(model, "Antminer ")
	if antminer {
		for _, m := range antminerUnits {
			if strings.HasPrefix(name, m.prefix) {
				unit, algorithm = m.unit, m.algorithm
				break
			}
		}
	}
	if _, ok := parseRate("1", reportedUnit); ok && reportedUnit != "" {
		unit = reportedUnit // Newer firmware reports its unit.
	}
	return unit, algorithm
}

// antminerUnits gives the algorithm and true unit of each Antminer series, since all label their rates
// "GHS". An empty unit means that the label is right.
var antminerUnits = []struct{ prefix, algorithm, unit string }{
	{"Z", "equihash", "kSol"},
	{"L", "scrypt", "MH"},
	{"E", "ethash", "MH"},
	{"DR", "blake256r14", ""},
	{"D", "x11", ""},
	{"KS", "kheavyhash", ""},
	{"KA", "blake2s", ""},
	{"K", "eaglesong", ""},
	{"X3", "cryptonight", "KH"},
	{"X", "randomx", "KH"},
	{"AL", "blake3", ""},
	{"HS", "handshake", ""},
	{"A3", "blake2b", ""},
	{"S", "sha256d", ""},
	{"T", "sha256d", ""},
	{"R4", "sha256d", ""},
	{"V9", "sha256d", ""},
	{"B", "tensority", "H"},
}

// normalizeAlgorithm converts a miner's name for its algorithm to Sluice's.
func normalizeAlgorithm(s string) string {
	switch s = strings.ToLower(Sanitize(s, 32)); s {
	case "sha256", "sha-256", "sha256d", "sha-256d", "btc", "bitcoin":
		return "sha256d"
	case "ltc", "litecoin":
		return "scrypt"
	}
	return s
}

// inferUnitFromDifficulty infers unit and algorithm from the accepted difficulty, because a summary names no
// model. A share of difficulty 1 represents 2^32 hashes of SHA-256d or 2^16 of scrypt. Scrypt miners
// report MH/s under the label GHS.
func (b *reportBuilder) inferUnitFromDifficulty() (unit, algorithm string) {
	difficulty, ok := b.difficulty.Milli()
	average := b.typicalRate()
	if !ok || difficulty <= 0 || difficulty > 1<<43*1000 || average <= 0 || b.Elapsed == nil || *b.Elapsed < 3600 {
		return "", ""
	}
	// Shares arrive at random, so a factor of two either way is accepted.
	switch due := difficulty * 1000 / *b.Elapsed * 1000 / average; { // The ratio is in millionths.
	case due > 232_831/2 && due < 232_831*2: // The constant is 10^9 / 2^32.
		return "", "sha256d"
	case due > 15_258_789/2 && due < 15_258_789*2: // The constant is 10^6 / 2^16.
		return "MH", "scrypt"
	}
	return "", ""
}

// typicalRate returns the nominal hashrate, or else the average with the longest period. It uses only values
// that are labelled GH/s, and returns the reported number times 1,000.
func (b *reportBuilder) typicalRate() int64 {
	if b.Nominal != nil && b.Nominal.Unit == "GH" {
		if n, ok := lenient.Milli(b.Nominal.Text); ok && n > 0 {
			return n
		}
	}
	best, window := int64(0), int64(-1)
	for _, c := range b.rates {
		if n, ok := lenient.Milli(c.text); ok && n > 0 && c.unit == "GH" && !c.explicitUnit && c.window > window {
			best, window = n, c.window
		}
	}
	return best
}

// maxRateByAlgorithm holds the hashes/s of each algorithm's fastest miner, with a margin for future
// models.
var maxRateByAlgorithm = map[string]int64{
	"scrypt": 200e9, "x11": 5e12, "ethash": 100e9, "equihash": 5e6, "eaglesong": 500e12, "kheavyhash": 200e12, "blake2s": 1e15, "blake2b": 200e12,
	"blake256r14": 500e12, "blake3": 500e12, "handshake": 200e12, "cryptonight": 2e6, "randomx": 10e6, "tensority": 150e3,
}

// plausibleUnit lowers a hashrate unit in steps of 1,000 until the miner's rate is possible for its algorithm,
// and returns that unit. It scales the boards' rates to match.
func (b *reportBuilder) plausibleUnit(unit string) string {
	ladder := []string{"TH", "GH", "MH", "KH", "H"}
	at := slices.Index(ladder, normalizeUnit(cmp.Or(unit, "GH")))
	limit, known := maxRateByAlgorithm[b.Algorithm]
	if at < 0 || !known {
		return unit
	}
	average, divisor := strconv.FormatInt(b.typicalRate(), 10), int64(1)
	for ; at < len(ladder); at++ {
		if n, ok := lenient.Fixed(average, prefixExponents[strings.TrimSuffix(ladder[at], "H")]-3); ok && n <= limit {
			break
		}
		divisor *= 1000
	}
	if divisor == 1 || at == len(ladder) {
		return unit
	}
	for i := range b.Boards {
		if b.Boards[i].Rate > 0 {
			b.Boards[i].Rate /= divisor
		}
	}
	return ladder[at]
}

// innosiliconAlgorithms maps Innosilicon's A series to algorithms. The T series hashes SHA-256d.
var innosiliconAlgorithms = map[string]string{"A4": "scrypt", "A6": "scrypt", "A5": "x11", "A8": "cryptonight", "A9": "equihash", "A10": "ethash", "A11": "ethash"}

// innosiliconSeriesPattern finds the series in a model such as "A11MX", "A10X" or "T3H".
var innosiliconSeriesPattern = pattern.New(`(?i)\b([AT]\d{1,2})`)

func innosiliconAlgorithm(model string) string {
	found := innosiliconSeriesPattern.FindStringSubmatch(model)
	if found == nil {
		return ""
	}
	name := strings.ToUpper(found[1])
	if name[0] == 'T' {
		return "sha256d"
	}
	return innosiliconAlgorithms[name]
}
