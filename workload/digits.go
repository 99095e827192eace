package workload

import (
	"math/big"
	"strings"
)

// maxDecimals keeps the text of a number below 1 within the 40 characters that ParseDecimal reads.
const maxDecimals = 37

// Digits formats a number as a plain decimal, rounded to the given significant digits and without
// trailing zeros. It keeps all digits before the point.
func Digits(r *big.Rat, significant int) string {
	decimals := significant - len(new(big.Int).Quo(new(big.Int).Abs(r.Num()), r.Denom()).String())
	one, ten := big.NewRat(1, 1), big.NewRat(10, 1)
	for size := new(big.Rat).Abs(r); size.Sign() > 0 && size.Cmp(one) < 0 && decimals < maxDecimals; decimals++ {
		size.Mul(size, ten)
	}
	text := r.FloatString(max(decimals, 0))
	if strings.Contains(text, ".") {
		text = strings.TrimRight(strings.TrimRight(text, "0"), ".")
	}
	return text
}

// FormatPrice shows a price with four decimals, or with four significant digits where those show more.
func FormatPrice(r *big.Rat) string {
	text := Digits(r, 4)
	if _, decimals, _ := strings.Cut(text, "."); len(decimals) > 4 {
		return text
	}
	return r.FloatString(4)
}

// ExactOr returns the value of the decimal exact or, if that is empty or invalid, micro millionths.
func ExactOr(exact string, micro int64) *big.Rat {
	if exact != "" {
		if r, err := ParseDecimal(exact); err == nil {
			return r
		}
	}
	return big.NewRat(micro, 1_000_000)
}
