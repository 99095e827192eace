package plausible

import (
	"strings"
	"testing"
)

func TestAnUnusualTuningGetsAWarning(t *testing.T) {
	const form = "{kind: DeviceProfile, model: g, measure: true, tuning: [{%s}]}"
	for _, c := range []struct{ before, after, want string }{
		{"", "fan: 8%", "a fan speed of 8 %"},
		{"", "clocks: {core: 150MHz}", "a core clock of 150 MHz"},
		{"", "clocks: {coreOffset: -900MHz}", "a core offset of -900 MHz"},
		{"", "clocks: {memoryOffset: 12000MHz}", "a memory offset of 12000 MHz"},
		{"", "fan: 0%, powerCap: 100W, clocks: {core: 1100MHz, coreOffset: -200MHz, memoryOffset: 2600MHz}", ""},
		{"fan: 8%", "fan: 8%", ""},
	} {
		got := strings.Join(CheckChange(parse(t, form, c.before), parse(t, form, c.after)), "\n")
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%q after %q: got %q, want %q", c.after, c.before, got, c.want)
		}
	}
}
