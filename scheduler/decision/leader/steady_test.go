package leader

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestWhatATrackerBooks(t *testing.T) {
	for name, c := range map[string]struct {
		booked  int64
		samples []int64
		want    int64
	}{
		"a stop counts at once":  {100, []int64{0}, 0},
		"a start counts at once": {0, []int64{90}, 90},
		"scattered gaps":         {100, []int64{-1, -1, 100, -1, -1}, 100},
		"three gaps in a row":    {100, []int64{-1, -1, -1}, unknown},
		"two first samples":      {unknown, []int64{90, 110}, unknown},
		"three first samples":    {unknown, []int64{90, 110, 130}, 110},
	} {
		var tr tracker
		for _, s := range c.samples {
			c.booked = tr.add(s, c.booked)
		}
		expect.Equal(t, name, c.booked, c.want)
	}
}

func TestATrackerRefinesTheRoughFigureOfAStart(t *testing.T) {
	var tr tracker
	expect.Equal(t, "a missing draw", tr.followWatts(0, 20), 20)
	expect.Equal(t, "four watts more", tr.followWatts(24, 20), 20)
	expect.Equal(t, "five watts more", tr.followWatts(25, 20), 25)
	booked := int64(1000)
	after := func(n int, sample int64) int64 {
		for range n {
			booked = tr.add(sample, booked)
		}
		return booked
	}
	expect.Equal(t, "the first window", after(firstWindow, 1002), 1002)
	expect.Equal(t, "one later window", after(laterWindow, 1024), 1002)
	expect.Equal(t, "two later windows", after(laterWindow, 1024), 1024)
	expect.Equal(t, "noise from then on", after(2*laterWindow, 1046), 1024)
	tr.restart(booked)
	after(firstWindow, 1024)
	expect.Equal(t, "a mean that confirms the figure", after(2*laterWindow, 1030), 1024)
	expect.Equal(t, "noise after that", after(2*laterWindow, 1046), 1024)
	tr.restart(booked)
	after(firstWindow, 1024)
	expect.Equal(t, "one window that is far off", after(laterWindow, 1070), 1070)
}

func TestASteadyLevelMovesAfterTwoWindows(t *testing.T) {
	var s steady
	level := figures{hashrate: 1000, watts: 100}
	var got []int64
	for _, rate := range []int64{1000, 500, 1000, 500, 500, 200} {
		for range steadyWindow {
			if next, changed := s.add(figures{rate, 100}, level, true); changed {
				level = next
			}
		}
		got = append(got, level.hashrate)
	}
	expect.Equal(t, "levels", got, []int64{1000, 1000, 1000, 1000, 500, 500})
	expect.Equal(t, "the typical card", typical([]figures{{9, 100}, {1, 0}, {5, 200}}), figures{5, 150})
	expect.Equal(t, "an unknown draw differs", figures{1, 0}.differs(figures{1, 100}, jump), false)
	expect.Equal(t, "four watts differ", figures{1, 14}.differs(figures{1, 10}, jump), false)
}
