package leader

import (
	"math/rand/v2"
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTheMeanIsExactAndDoesNotOverflow(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const base = 1 << 62
		var m mean
		var sum int64
		offsets := rapid.SliceOfN(rapid.Int64Range(-1e9, 1e9), 1, 100).Draw(t, "offsets")
		for _, offset := range offsets {
			m.add(base + offset)
			sum += offset
		}
		if want := base + sum/int64(len(offsets)); distance(m.value, want) > 1 {
			t.Fatalf("got %d, want %d", m.value, want)
		}
	})
}

// noisy scatters a figure by up to a tenth, as the short averages of an ASIC do.
func noisy(r *rand.Rand, figure int64) int64 { return figure + figure*(r.Int64N(201)-100)/1000 }

func TestBookedFiguresAddUpToTheSamplesWithFewChanges(t *testing.T) {
	const day = 8640
	for seed := range uint64(50) {
		r := rand.New(rand.NewPCG(seed, 0))
		var track tracker
		var got, want, changes int64
		booked, level := int64(unknown), int64(100_000)
		for i := range day {
			if i%720 == 719 { // Every two hours the device stops, loses a board, or merely slips.
				level = []int64{0, 67_000, 96_000, 100_000}[r.IntN(4)]
			}
			sample := noisy(r, level)
			if next := track.add(sample, booked); next != booked {
				booked = next
				changes++
			}
			got, want = got+max(booked, 0), want+sample
		}
		if distance(got, want) > want/100 || changes > 100 {
			t.Errorf("seed %d: got %d in %d changes, want %d within 1 %% and 100 changes", seed, got, changes, want)
		}
	}
}

func TestALevelWaitsForTheWarmUpAndIgnoresNoise(t *testing.T) {
	const day = 8640
	for seed := range uint64(50) {
		r := rand.New(rand.NewPCG(seed, 0))
		var series steady
		var level figures
		var changes int
		feed := func(hashrate int64) {
			if next, changed := series.add(figures{hashrate, 3000}, level, level != figures{}); changed {
				level = next
				changes++
			}
		}
		for step := range int64(10) {
			feed(10_000 * step)
		}
		if changes != 0 {
			t.Fatalf("seed %d: got the level %v during the warm-up, want none", seed, level)
		}
		for range day {
			feed(noisy(r, 100_000))
		}
		if changes > 8 || distance(level.hashrate, 100_000) > 3500 {
			t.Errorf("seed %d: got %v after %d changes, want 100000 within 3.5 %% after 8 at most", seed, level, changes)
		}
		for range 20 {
			feed(67_000)
		}
		if level.hashrate != 67_000 {
			t.Errorf("seed %d: got %v after a board failed, want 67000", seed, level)
		}
	}
}

func TestARestartedTrackerForgetsItsSamples(t *testing.T) {
	var watts tracker
	watts.add(100, 100)
	booked := watts.restart(300)
	for range firstWindow {
		booked = watts.add(310, booked)
	}
	expect.Equal(t, "the mean since", booked, 310)
	for range maxMissing {
		booked = int64(watts.followWatts(0, watts.followWatts(310, workload.BoardWatts(booked))))
	}
	expect.Equal(t, "after single gaps", booked, 310)
}

func TestARateThatRisesAfterAnOutageIsSoonRight(t *testing.T) {
	var rate tracker
	booked := rate.add(860, rate.add(860, 0))
	for range firstWindow + 2*laterWindow {
		booked = rate.add(1000, booked)
	}
	expect.Equal(t, "the booked rate", booked, 1000)
}

func TestAMeanAcrossAJumpIsCorrectedWithinTwoMinutes(t *testing.T) {
	var tr tracker
	booked := tr.add(860, 860)
	for range 3*laterWindow - 1 {
		booked = tr.add(1000, booked)
	}
	if booked != 1000 {
		t.Errorf("got %d, want 1000", booked)
	}
}
