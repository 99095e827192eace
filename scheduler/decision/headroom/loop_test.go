package headroom

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
)

var seeds = flag.Uint64("seeds", 2, "how often each steady load is played")

func second(n int) time.Time { return time.Unix(int64(1_000_000+n), 0) }

// plant is a hall of equal miners behind a meter. They obey a bound after 2 s.
type plant struct {
	limit, miner, miners int64
	others               func(second int) int64
	every                int
	age                  int
	anyAge               bool // Each reading has an age of its own, up to age.
	seed                 uint64
	noise                float64 // It is the standard deviation of a reading, in watts.
	reportLag            int
	unreported           int64 // A miner draws so much more than it reports.
}

// play returns the number of working miners for each second.
func (p plant) play(seconds int) []int64 {
	const obey = 2
	l, random := newLoop(&config.Meter{Measures: config.MeasuresImport}, second(0)), rand.New(rand.NewPCG(p.seed, 2))
	working := slices.Repeat([]int64{p.miners}, seconds+obey)
	for s := range seconds {
		l.AddDraw(second(s), working[max(s-p.reportLag, 0)]*p.miner)
		if s%p.every == 0 {
			age := p.age
			if p.anyAge {
				age = random.IntN(age + 1)
			}
			then := max(s-age, 0)
			l.AddReading(second(s), p.total(working, then)+int64(random.NormFloat64()*p.noise))
		}
		if bound := l.update(second(s), p.limit); bound != none {
			working[s+obey] = min(bound/p.miner, p.miners)
		}
	}
	return working[:seconds]
}

func (p plant) total(working []int64, s int) int64 {
	return working[s]*(p.miner+p.unreported) + p.others(s)
}

func starts(working []int64, from int) (n int64) {
	for s := from; s < len(working); s++ {
		n += max(working[s]-working[s-1], 0)
	}
	return n
}

func TestStepsAreFollowedAtAnyAge(t *testing.T) {
	const length = 200
	levels := []int64{-7500, -20_000, -3500, -13_500, -10_000, 1000, -16_500}
	for _, every := range []int{1, 5, 10} {
		for age := range 16 {
			p := plant{miner: 3200, miners: 8, every: every, reportLag: 2, age: age, others: func(s int) int64 { return levels[s/length] }}
			working := p.play(length * len(levels))
			for s, got := range working {
				want, since := max(-p.others(s), 0)/p.miner, s%length
				if (got > want && since > age+every+2) || (got < want && since > age+2*every+20) {
					t.Fatalf("readings every %d s, %d s old: %d miners work %d s after step %d, want %d", every, age, got, since, s/length, want)
				}
			}
			if got, want := starts(working, 1), int64(4+3+5); got != want {
				t.Errorf("readings every %d s, %d s old: %d starts, want %d", every, age, got, want)
			}
		}
	}
}

// The second step comes while the first one's shed could still be missing from the readings.
func TestASecondStepIsNotTakenForAnOldReading(t *testing.T) {
	for _, more := range []int64{4000, 8000, 20_000} {
		others := func(s int) int64 { return []int64{40_000, 55_000, 55_000 + more}[min(s/100, 1)+min(s/108, 1)] }
		p := plant{limit: 100_000, miner: 3000, miners: 30, every: 1, reportLag: 2, others: others}
		if got := p.total(p.play(120), 112); got > p.limit {
			t.Errorf("4 s after a second step of %d W the site draws %d W, want at most %d", more, got, p.limit)
		}
	}
}

func TestNoMinerRestartsUnderASteadyLoad(t *testing.T) {
	square := func(period, low int) func(int) int64 {
		return func(s int) int64 { return -30_000 * int64(min(s%period/(period-low), 1)) }
	}
	for name, c := range map[string]struct {
		swing func(int) int64
		noise float64
	}{
		"noise":       {func(int) int64 { return 0 }, 700},
		"iterations":  {square(7, 3), 300},
		"slow swings": {square(40, 20), 300},
		"checkpoints": {square(300, 60), 300},
		"a sine":      {func(s int) int64 { return int64(10_000 * (math.Sin(float64(s)/9) - 1)) }, 0},
	} {
		for ages, p := range map[string]plant{"0": {}, "15": {age: 15}, "0 to 15": {age: 15, anyAge: true}} {
			for p.seed = range *seeds {
				level := 99_500 + int64(p.seed)*1400%3000 // Some levels leave just enough for one more miner.
				p.limit, p.miner, p.miners, p.every, p.reportLag, p.noise = 200_000, 3000, 50, 2, 2, c.noise
				p.others = func(s int) int64 { return level + c.swing(s) }
				working := p.play(4500)
				what := fmt.Sprintf("%s at %d W, readings %s s old, seed %d", name, level, ages, p.seed)
				// One more miner may still find room late, but none may stop and start again.
				if hour := working[900:]; starts(hour, 1) > 1 || (starts(hour, 1) == 1 && !slices.IsSorted(hour)) {
					t.Errorf("%s: the working miners were %v within an hour, want no restart", what, slices.Compact(slices.Clone(hour)))
				}
				if got, room := working[len(working)-1]*p.miner, p.limit-level; got > room || got < room*9/10 {
					t.Errorf("%s: the miners draw %d W, want 90 to 100 %% of %d", what, got, room)
				}
			}
		}
	}
}

func TestMinersThatReportBadlyDoNotCycle(t *testing.T) {
	for name, p := range map[string]plant{"late": {reportLag: 25}, "too little": {reportLag: 2, unreported: 300}} {
		p.limit, p.miner, p.miners, p.every, p.age = 20_000, 3200, 4, 1, 3
		p.others = func(s int) int64 { return []int64{18_000, 9700}[min(s/100, 1)] }
		working := p.play(3000)
		if got, last := starts(working, 400), p.total(working, 2999); got != 0 || last > p.limit || working[2999] < 2 {
			t.Errorf("%s: %d starts, and %d miners leave the site at %d W; want 0 starts and at least 2 miners within %d W", name, got, working[2999], last, p.limit)
		}
	}
}

func TestBoundAtTheMeter(t *testing.T) {
	grid, solar := config.Meter{Measures: config.MeasuresImport}, config.Meter{Measures: config.MeasuresSolar, Step: 2000}
	stated := config.Meter{Measures: config.MeasuresImport, OtherPeak: new(int64(8000))}
	for _, c := range []struct {
		name        string
		meter       config.Meter
		after       int
		limit, want int64
	}{
		{"a limit holds for other loads too", grid, 5, 10_000, 9000},
		{"other loads take it all", grid, 5, 500, 0},
		{"no limit, no bound", grid, 5, none, none},
		{"solar alone", solar, 0, 0, 6000},
		{"silent: the sun is gone", solar, 60, 2000, 2000},
		{"nearly silent", grid, 25, 10_000, 9000},
		{"silent: the recorded peak", grid, 26, 10_000, 7000},
		{"silent: the stated peak", stated, 26, 10_000, 2000},
	} {
		l := newLoop(&c.meter, second(-60))
		for s := -60; s <= 0; s++ { // The other loads fall from 3 kW to 1 kW.
			l.AddDraw(second(s), 6000)
			l.AddReading(second(s), []int64{7000, 9000}[min(-s/40, 1)])
			l.update(second(s), c.limit)
		}
		if got := l.update(second(c.after), c.limit); got != c.want {
			t.Errorf("%s: %d W, want %d", c.name, got, c.want)
		}
	}
}

func TestAShortPeakIsRecordedBeforeTheBoundRises(t *testing.T) {
	l := newLoop(&config.Meter{Measures: config.MeasuresImport}, second(0))
	var bound int64
	for s := range 20 {
		l.AddDraw(second(s), 3000)
		l.AddReading(second(s), []int64{13_000, 5000}[min(s/2, 1)])
		bound = l.update(second(s), 16_000)
	}
	if bound != 14_000 || l.OtherPeak() != 10_000 {
		t.Errorf("a bound of %d W and a peak of %d W, want 14000 and 10000", bound, l.OtherPeak())
	}
}

func TestANewLeaderContinues(t *testing.T) {
	for _, c := range []struct {
		name       string
		after      int
		draw, want int64
	}{{"the miners still work", 5, 13_000, 14_000}, {"the nodes have fallen back", 5, 3500, 6000}, {"the meter is silent too", 31, 13_000, 6000}} {
		l := newLoop(&config.Meter{Measures: config.MeasuresImport}, second(0))
		l.resume(16_000, 14_000, 10_000)
		l.AddDraw(second(c.after), c.draw)
		if got := l.update(second(c.after), 16_000); got != c.want {
			t.Errorf("%s: %d W, want %d", c.name, got, c.want)
		}
	}
}

func TestARiseWaitsForItsHold(t *testing.T) {
	l := newLoop(&config.Meter{Measures: config.MeasuresSolar, Hold: time.Minute}, second(0))
	for _, c := range []struct{ second, sun, want int64 }{{0, 9000, 9000}, {1, 2000, 2000}, {2, 9000, 2000}, {60, 9000, 2000}, {61, 9000, 9000}} {
		now := second(int(c.second))
		l.AddDraw(now, 5000)
		l.AddReading(now, c.sun)
		if got := l.update(now, 0); got != c.want {
			t.Errorf("at %d s: %d W, want %d", c.second, got, c.want)
		}
	}
}

func TestJobsComeFirstBehindATransformer(t *testing.T) {
	demands := []demand{{100, 5000, 1000, 1}, {300, 0, 9000, 1}}
	for bound, want := range map[int64][]int64{0: {0, 0}, 200: {50, 150}, 3400: {3100, 300}, 10_400: {5600, 4800}, 15_402: {6101, 9301}} {
		if got := split(bound, demands); !slices.Equal(got, want) {
			t.Errorf("%d W: shares %v, want %v", bound, got, want)
		}
	}
}

// boundAfter gives a loop a draw and a reading, under a limit of 100 kW.
func (l *loop) boundAfter(s int, draw, reading int64) int64 {
	l.AddDraw(second(s), draw)
	l.AddReading(second(s), reading)
	return l.update(second(s), 100_000)
}

func TestARiseWithinTheLimitCountsOnceNoReportCanExplainIt(t *testing.T) {
	l := newLoop(&config.Meter{Measures: config.MeasuresImport}, second(0))
	l.boundAfter(0, 0, 1000)
	for _, s := range []int{10, 25, 39} {
		expect.Equal(t, fmt.Sprint("at second ", s), l.boundAfter(s, 0, 5000), 99_000)
	}
	expect.Equal(t, "30 s after the rise", l.boundAfter(40, 0, 5000), 95_000)
}

func TestTheBoundRisesOnlyAfterAWholeDelayOfReadings(t *testing.T) {
	l := newLoop(&config.Meter{Measures: config.MeasuresImport}, second(0))
	for _, first := range []int{0, 100} { // The meter is silent in between.
		l.resume(100_000, 50_000, 0)
		expect.Equal(t, "the first reading", l.boundAfter(first, 0, 1000), 50_000)
		expect.Equal(t, "14 s later", l.boundAfter(first+14, 0, 1000), 50_000)
		expect.Equal(t, "15 s later", l.boundAfter(first+15, 0, 1000), 99_000)
	}
}

func TestEachShedHasItsOwnOldReadings(t *testing.T) {
	l := newLoop(&config.Meter{Measures: config.MeasuresImport}, second(0))
	l.boundAfter(0, 90_000, 100_000)
	l.boundAfter(1, 90_000, 100_000)
	expect.Equal(t, "a step of 20 kW", l.boundAfter(2, 90_000, 120_000), 70_000)
	expect.Equal(t, "half of the shed shows", l.boundAfter(3, 70_000, 110_000), 70_000)
	l.update(second(4), 100_000)
	expect.Equal(t, "the same again", l.boundAfter(5, 70_000, 110_000), 70_000)
}

func TestASmallFallOfNoisyLoadsMustLastFiveMinutes(t *testing.T) {
	l := newLoop(&config.Meter{Measures: config.MeasuresImport}, second(0))
	l.boundAfter(0, 0, 91_000)
	for s := 1; s <= 300; s++ { // The readings waver by 100 W, so the margin is 300 W.
		expect.Equal(t, fmt.Sprint("at second ", s), l.boundAfter(s, 0, int64(90_000-s%2*100)), 9000)
	}
	expect.Equal(t, "then", l.boundAfter(301, 0, 89_900), 9700)
}

func TestTheReasonNamesWhatSetsTheBound(t *testing.T) {
	l := newLoop(&config.Meter{Measures: config.MeasuresSolar, OtherPeak: new(int64(300))}, second(0))
	expect.Equal(t, "unheard", l.reason(second(0), 9), "the meter is silent, other loads may draw 300 W, and 9 W may come from the grid")
	l.AddReading(second(0), 700)
	expect.Equal(t, "heard", l.reason(second(0), 9), "the site generates 700 W, and 9 W may come from the grid")
}

func TestAMeterThatNeverSpeaksLeavesTheWholeLimitAfterTheStaleTime(t *testing.T) {
	l := newLoop(&config.Meter{Measures: config.MeasuresImport}, second(0))
	expect.Equal(t, "at the stale time", l.update(second(30), 9000), none)
	expect.Equal(t, "after it", l.update(second(31), 9000), 9000)
}
