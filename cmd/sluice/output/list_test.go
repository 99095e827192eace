package output

import (
	"testing"

	"pgregory.net/rapid"
)

// TestNaturalOrder: numbers in names count as numbers, and it is an order.
func TestNaturalOrder(t *testing.T) {
	for _, pair := range [][2]string{{"n/9", "n/10"}, {"n2", "n10"}, {"a", "b"}, {"a", "a1"}, {"n1/5", "n02/1"}} {
		if compareNatural(pair[0], pair[1]) >= 0 || compareNatural(pair[1], pair[0]) <= 0 {
			t.Errorf("%s is not before %s", pair[0], pair[1])
		}
	}
	word := rapid.StringMatching(`[ab0129/]{0,6}`)
	rapid.Check(t, func(t *rapid.T) {
		a, b, c := word.Draw(t, "a"), word.Draw(t, "b"), word.Draw(t, "c")
		if compareNatural(a, b) != -compareNatural(b, a) {
			t.Fatalf("%q and %q disagree", a, b)
		}
		if compareNatural(a, b) <= 0 && compareNatural(b, c) <= 0 && compareNatural(a, c) > 0 {
			t.Fatalf("%q, %q, %q are in no order", a, b, c)
		}
	})
}
