package headroom

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestADipLastsHalfAsLongAgainAsTheLongestBefore(t *testing.T) {
	// Each letter is ten seconds: H lies above the level, l at it, and ? may lie on either side.
	for pattern, wait := range map[string]int{
		"HHH": 0, "HlH": 30, "HlllHlH": 60, "HlH?": 30, "Hl?": 0, "HlHlHlH": 30, "HlHlHlHlH": 60,
		"HlllllllllllH": 180, "HllllllllllllH": 0,
	} {
		var h history
		for i, letter := range pattern {
			s := map[rune]sample{'H': {low: 1, high: 1}, '?': {high: 1}}[letter]
			s.at = second(10 * i)
			h.samples = append(h.samples, s)
		}
		got := 0
		for h.inDip(second(10*(len(pattern)-1)+got), 0) {
			got++
		}
		expect.Equal(t, pattern, got, wait)
	}
}

func TestSamplesAreKeptForAnHour(t *testing.T) {
	var h history
	h.addDraw(second(0), 0, 0)
	for _, s := range []int{0, 1, 3601} {
		h.addSample(second(s), true)
		h.confirm(second(s), true)
	}
	expect.Equal(t, "the oldest", h.samples[0].at, second(1))
}
