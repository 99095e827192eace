package workload

import (
	"math/big"
	"strings"
)

// hashUnits holds the unit in which the market quotes each algorithm's hashprice, unless it is MH.
var hashUnits = map[string]string{
	"sha256": "PH", "sha256d": "PH", "sha256asicboost": "PH",
	"kheavyhash": "TH", "eaglesong": "TH", "blake2s": "TH", "blake3": "TH", "x11": "TH",
	"scrypt":  "GH",
	"randomx": "kH", "yespower": "kH", "equihash": "kH", "equihash125_4": "kH",
}

// HashUnit returns the hashrate for which the trade quotes an algorithm's hashprice, such as PH.
func HashUnit(algorithm string) string {
	if unit, ok := hashUnits[strings.ReplaceAll(strings.ToLower(algorithm), "-", "")]; ok {
		return unit
	}
	return "MH"
}

// PerDay returns the money that a day of work earns for each unit of hashrate, such as PH.
func (h Hashprice) PerDay(unit string) *big.Rat {
	ten := big.NewInt(10)
	hashes := new(big.Int).Exp(ten, big.NewInt(int64(hashPrefixes[unit])), nil)
	r := new(big.Rat).SetFrac(hashes, new(big.Int).Exp(ten, big.NewInt(int64(h.Scale)+6), nil))
	return r.Mul(r.Mul(r, big.NewRat(h.MicroPerHour, 1)), big.NewRat(24, 1))
}

// hashPrefixes are the powers of ten of the units of hashrate.
var hashPrefixes = map[string]uint8{"H": 0, "kH": 3, "MH": 6, "GH": 9, "TH": 12, "PH": 15, "EH": 18}
