package leader

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// startWith is a start for a planned rate of 100, with a sample every ten seconds.
func startWith(rates ...int64) *start {
	s := &start{planned: 100}
	for i, rate := range rates {
		s.add(workload.Instant(i*10_000), workload.Sample{Hashrate: rate})
	}
	return s
}

func TestHowLongAStartTook(t *testing.T) {
	for _, c := range []struct {
		rates []int64
		want  string
	}{
		{[]int64{0, 0, 100, 100, 100}, "20s true"},
		{[]int64{100, 0, 50, 100, 100, 100}, "30s true"}, // The first rate is from before the restart.
		{[]int64{0, 100, 100}, "0s false"},
		{[]int64{0, 50, 50, 50}, "0s false"},
		{[]int64{100, 100, 100}, "0s false"},
		{[]int64{0, 150, 150, 10}, "0s false"},
	} {
		expect.Equal(t, fmt.Sprint(c.rates), fmt.Sprint(startWith(c.rates...).duration()), c.want)
	}
}

func TestThreeStartsOutvoteTheLoggedWarmup(t *testing.T) {
	w := warmups{recent: map[market.WarmupKey][]time.Duration{}}
	_, changed := w.finish(startWith(0), nil)
	expect.Equal(t, "a start without a rate counts", changed, false)
	var got []bool
	for range 3 {
		_, changed := w.finish(startWith(0, 100, 100, 100), market.Warmups{{Duration: 5 * time.Minute}})
		got = append(got, changed)
	}
	expect.Equal(t, "changed", got, []bool{false, false, true})
}
