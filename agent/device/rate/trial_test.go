package rate

import (
	"testing"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

func TestTrial(t *testing.T) {
	const mh = 1_000_000_000
	type figures struct {
		hashrate, watts     int64
		source, powerSource string
		checked, agrees     bool
	}
	for name, c := range map[string]struct {
		edit       func(second int64, s *mining.Stats)
		watts      int64
		wantShares bool
		want       figures
	}{
		"rate alone":        {func(int64, *mining.Stats) {}, 330, false, figures{62 * mh, 330, FromMiner, FromDriver, false, false}},
		"the miner's watts": {func(_ int64, s *mining.Stats) { s.Power = 300_000 }, -1, false, figures{62 * mh, 300, FromMiner, FromMiner, false, false}},
		"the driver's win":  {func(_ int64, s *mining.Stats) { s.Power = 300_000 }, 330, false, figures{62 * mh, 330, FromMiner, FromDriver, false, false}},
		"a slow start":      {func(n int64, s *mining.Stats) { s.Hashrate *= min(n/20, 1) }, -1, false, figures{62 * mh, -1, FromMiner, "", false, false}},
		"shares agree":      {func(n int64, s *mining.Stats) { s.Work = n * 62_000 }, -1, false, figures{62 * mh, -1, FromMiner, "", true, true}},
		"by difficulty":     {func(_ int64, s *mining.Stats) { s.Difficulty = 62_000 }, -1, false, figures{62 * mh, -1, FromMiner, "", true, true}},
		"shares contradict": {func(n int64, s *mining.Stats) { s.Work = n * 31_000 }, -1, false, figures{62 * mh, -1, FromMiner, "", true, false}},
		"shares are wanted": {func(n int64, s *mining.Stats) { s.Work = n * 31_000 }, -1, true, figures{31 * mh, -1, FromShares, "", false, false}},
		"shares alone":      {func(n int64, s *mining.Stats) { s.Work, s.Hashrate = n*31_000, -1 }, -1, false, figures{31 * mh, -1, FromShares, "", false, false}},
		"a large ASIC":      {func(_ int64, s *mining.Stats) { s.Hashrate = 1e18 }, -1, false, figures{1e18, -1, FromMiner, "", false, false}},
		"never hashes":      {func(_ int64, s *mining.Stats) { s.Hashrate = 0 }, 330, false, figures{}},
		"no pool":           {func(_ int64, s *mining.Stats) { s.Idle = true }, 330, false, figures{}},
	} {
		var trial Trial
		for second := range int64(61) {
			s := mining.Unknown
			s.Hashrate, s.Accepted = 62*mh, second
			c.edit(second, &s)
			trial.Add(s, c.watts, 1000, workload.Instant(1000*second))
		}
		var got figures
		if r, ok := trial.Result(c.wantShares); ok {
			got = figures{r.Hashrate, r.Watts, r.Source, r.PowerSource, r.Check != nil, r.Check != nil && r.Check.Agrees}
		}
		if got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
