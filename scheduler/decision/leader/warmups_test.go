package leader

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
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

func TestAFewLikeStartsAreFollowedToTheirEnd(t *testing.T) {
	for name, c := range map[string]struct {
		version  int
		speed    int64
		sim      bool
		followed int
	}{
		"real GPUs":      {state.SchemaVersion, 1, false, maxStarts},
		"simulated ones": {state.SchemaVersion, 1, true, 0},
		"a fast clock":   {state.SchemaVersion, 2, false, 0},
		"older servers":  {state.Version12, 1, false, 0},
	} {
		v := miningView(t, maxStarts+1)
		v.Schema = c.version
		for _, d := range v.Devices.Refs() {
			d.Sim = c.sim
		}
		var r Readings
		var got, want market.Warmups
		observe := func(after time.Duration, rate int64) {
			for _, command := range r.Observe(v, Now{Market: noon.Add(after), Speed: c.speed}, showing(workload.Sample{Hashrate: rate})) {
				got = append(got, command.Readings.Warmups...)
			}
		}
		observe(settleTime, 0)
		for i := range time.Duration(startSamples) {
			observe(settleTime+(i+1)*DrawsEvery, 100)
		}
		expect.Equal(t, name+": followed", len(r.warmups.starts), c.followed)
		observe(6*time.Minute, 100)
		if c.followed > 0 {
			key := market.WarmupKey{Model: "g1", Algorithm: "kheavyhash", Miner: "rex"}
			want = market.Warmups{{WarmupKey: key, Duration: settleTime + DrawsEvery}}
		}
		expect.Equal(t, name, got, want)
		expect.Equal(t, name+": still followed", len(r.warmups.starts), 0)
	}
}

func TestOnlyRecentStartsMakeAWarmup(t *testing.T) {
	w := warmups{recent: map[market.WarmupKey][]time.Duration{{}: slices.Repeat([]time.Duration{time.Minute}, maxStarts)}}
	w.finish(startWith(0, 100, 100, 100), nil)
	w.finish(startWith(0, 100, 100, 100), nil)
	got, changed := w.finish(startWith(0, 100, 100, 100), nil)
	expect.Equal(t, "the median of five", got.Duration, 10*time.Second)
	expect.Equal(t, "news", changed, true)
}

func TestAStartIsGivenUpWithItsOrderOrAfterTooLong(t *testing.T) {
	s := start{since: noon}
	expect.Equal(t, "a deleted device", s.continues(nil, noon), false)
	expect.Equal(t, "a new order", s.continues(&state.Device{Since: noon + 1}, noon+1), false)
	expect.Equal(t, "a broken device", s.continues(&state.Device{Since: noon}, noon.Add(maxWarmup)), false)
}
