package verify

import (
	"math"
	"testing"
)

func TestDecimalsAreExact(t *testing.T) {
	for _, c := range []struct {
		x      int64
		digits int
		want   string
	}{{0, 0, "0"}, {0, 6, "0"}, {5, 3, "0.005"}, {-5, 3, "-0.005"}, {1500, 3, "1.5"}, {-1234567, 6, "-1.234567"}, {1000, 3, "1"}, {math.MinInt64, 3, "-9223372036854775.808"}, {42, 12, "0.000000000042"}} {
		if got := decimal(c.x, c.digits); got != c.want {
			t.Errorf("%d, %d digits: %s, want %s", c.x, c.digits, got, c.want)
		}
	}
}
