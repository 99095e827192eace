package workload

import "testing"

func TestParseNodeDraw(t *testing.T) {
	for text, want := range map[string]NodeDraw{"150W": {150, 150}, "1.2kW,3kW": {1200, 3000}, " 0 W, 80 W ": {0, 80}} {
		if got, err := ParseNodeDraw(text); got != want || err != nil {
			t.Errorf("%q: got %v, %v, want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "150", "1,2kW", "3kW,1kW", "1kW,", "1W,2W,3W", "-5W", "1MW", "2kWh"} {
		if got, err := ParseNodeDraw(text); KindOf(err) != Invalid {
			t.Errorf("%q: got %v, %v, want a refusal", text, got, err)
		}
	}
}

func FuzzParseNodeDraw(f *testing.F) {
	f.Add("1.2kW,3kW")
	f.Fuzz(func(t *testing.T, text string) {
		if d, _ := ParseNodeDraw(text); d.Idle < 0 || d.Busy < d.Idle || d.Busy > MaxNodeWatts {
			t.Errorf("%q gives %v", text, d)
		}
	})
}
