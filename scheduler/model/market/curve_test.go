package market

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/workload"
)

// A curve that takes the news of a reading agrees with it, keeps its other past, and needs no more news.
func TestACurveLearnsWhatIsRead(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var c Curve
		for range 4 {
			read := Curve{From: workload.Instant(rapid.IntRange(0, 12).Draw(t, "from")) * workload.HourMillis,
				Micro: rapid.SliceOfN(rapid.SampledFrom([]int64{NoPrice, -1, 2}), 1, 8).Draw(t, "prices")}
			before := c
			if news, some := c.Changes(read); some {
				c = c.With(news, 0)
			}
			for at := workload.Instant(0); at < 24*workload.HourMillis; at += workload.HourMillis {
				want, known := read.At(at)
				if !known && at < read.Until() {
					want, known = before.At(at)
				}
				if got, ok := c.At(at); ok != known || (ok && got != want) {
					t.Fatalf("hour %d of %v after %v: %v", at/workload.HourMillis, before, read, c)
				}
			}
			if news, some := c.Changes(read); some {
				t.Fatalf("%v has news after %v: %v", c, read, news)
			}
		}
	})
}

func TestACurveForgetsOldHours(t *testing.T) {
	c := Curve{Micro: []int64{1, 2, 3}}.With(Curve{From: 3 * workload.HourMillis, Micro: []int64{4}}, CurvePast+2*workload.HourMillis)
	if c.From != 2*workload.HourMillis || len(c.Micro) != 2 {
		t.Errorf("%+v", c)
	}
}
