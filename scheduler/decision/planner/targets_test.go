package planner

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/conflict"
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// The hall has 8 GPUs, which mine at 200 W and train at 300 W, and 24 ASICs of 3 kW.
func TestATargetNamesItsTotalAndItsCause(t *testing.T) {
	for _, c := range []struct{ keys, bid, want string }{
		{"use: training, measure: power, min: 20%", "", "0 of 73600 of all work [fitting jobs]"},
		{"use: training, measure: power, min: 20%", "2", "2400 of 74400 of all work [devices]"},
		{"use: training, measure: power, min: 1kW", "0.001", "1200 of 74400 available []"},
		{"use: training, measure: devices, min: 3 GPUs", "0.001", "3 of 8 GPUs []"},
		{"use: training, measure: devices, min: 16 GPUs", "0.001", "8 of 8 GPUs [devices]"},
		{"use: training, measure: devices, total: devices, min: 20%", "0.001", "7 of 32 devices []"},
		{"use: mining, measure: devices, min: 50%", "2", "4 of 8 GPUs []"},
		{"use: mining, measure: devices, total: devices, min: 50%", "2", "24 of 32 devices []"},
		{"use: mining, measure: devices, max: 10 ASICs", "", "10 of 24 ASICs []"},
		{"use: mining, measure: power, max: 60%", "", "73600 of 73600 of all work [other work]"},
		{"use: mining, measure: power, total: cap, max: 50%", "2", "36000 of 74400 available []"},
		{"use: coin/BTC, measure: devices, min: 20%", "2", "24 of 24 devices that can mine BTC []"},
		{"use: coin/BTC, measure: devices, total: gpus, min: 20%", "", "0 of 8 GPUs [minable coins]"},
	} {
		w := newWorld(t, "{kind: Target, name: t, "+c.keys+"}")
		w.node("n1", "north", "g1", 8)
		w.node("a1", "north", "a1", 24)
		for i := 0; c.bid != "" && i < 8; i++ {
			w.submit("job", 1, c.bid)
		}
		w.run()
		w.settled() // All devices are within their dwell now.
		s := w.round.Targets()[0]
		if got := fmt.Sprintf("%d of %d %s %v", s.Amount, s.Total, s.Terms.Whole, s.Limits); got != c.want {
			t.Errorf("%s, bid %q: got %s, want %s", c.keys, c.bid, got, c.want)
		}
	}
}

func TestAmountsAndTotalsInConflicts(t *testing.T) {
	for other, want := range map[string]string{
		"use: mining, min: 50%":                 "min 25.00 % in Target/b, or min 4 GPUs in Target/a would do",
		"use: mining, min: 50%, total: devices": "",
		"use: coin/BTC, min: 90%":               "",
	} {
		w := newWorld(t, "{kind: Target, name: a, measure: devices, use: training, min: 6 GPUs}", "{kind: Target, name: b, measure: devices, "+other+"}")
		w.node("n1", "north", "g1", 8)
		w.node("a1", "north", "a1", 24)
		got := ""
		for _, c := range conflict.Find(w.s.View(), w.docs, []config.Key{{Kind: config.KindTarget, Name: "b"}}, w.at) {
			got += c.Next
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", other, got, want)
		}
	}
}

// playHours decides every quarter of an hour, and returns the target's status after each round.
func (w *world) playHours(hours int) (out []Target) {
	for range 4 * hours {
		w.run()
		w.logTargets()
		out = append(out, w.round.Targets()[0])
		w.pass(15 * time.Minute)
	}
	return out
}

// Energy is cheapest from 10 to 18 h, and a quarter of the day fits into those hours.
func TestAPeriodsTargetTakesTheCheapestHours(t *testing.T) {
	for _, c := range []struct{ keys, cheap, other, bid string }{
		{"use: training, measure: devices, min: 25%", "0.02", "0.08", "0.001"},
		{"use: training, measure: power, min: 600W", "0.02", "0.08", "0.001"},
		{"use: mining, measure: devices, min: 2 GPUs", "0.20", "0.40", ""},
		{"use: mining, measure: devices, max: 25%", "0.02", "0.08", ""},
	} {
		w := newWorld(t, `{kind: Tariff, name: flat, currency: USD, bands: [{hours: "10:00-18:00", price: `+c.cheap+" USD/kWh}, {price: "+c.other+" USD/kWh}]}")
		w.pass(11 * time.Hour) // It is midnight.
		w.set("{kind: Target, name: t, per: day, " + c.keys + "}")
		w.node("n1", "north", "g1", 8)
		for i := 0; c.bid != "" && i < 8; i++ {
			w.submit("job", 1, c.bid, func(s *workload.Spec) { s.Checkpoint.Every = time.Minute })
		}
		var cheap, all workload.PPM
		day := w.playHours(24)
		for i, s := range day {
			all += s.ShareNow()
			if i >= 4*10 && i < 4*18 {
				cheap += s.ShareNow()
			}
		}
		mean, last := all/96, day[95]
		if cheap < all*97/100 || mean < max(last.Min, 240_000) || mean > 260_000 || last.Max > 0 && mean > last.Max {
			t.Errorf("%s: got a mean of %d ppm, %d of it in cheap hours; want 25 %% there", c.keys, mean, cheap/96)
		}
		if i := slices.IndexFunc(day, func(s Target) bool { return s.Missed() }); i >= 0 {
			t.Errorf("%s: got %s %v in round %d, want no warning", c.keys, day[i].Code, day[i].Limits, i)
		}
	}
}

func TestAPeriodsTargetWarnsAndCatchesUp(t *testing.T) {
	w := newWorld(t)
	w.pass(11 * time.Hour)
	w.set("{kind: Target, name: t, per: day, use: training, measure: devices, min: 25%}")
	w.node("n1", "north", "g1", 8)
	if s := w.playHours(12)[47]; s.Code != string(TargetBehind) || !slices.Equal(s.Limits, []string{LimitJobs}) {
		t.Errorf("without jobs: got %s %v, want it behind for lack of jobs", s.Code, s.Limits)
	}
	for range 8 {
		w.submit("job", 1, "0.001")
	}
	w.playHours(12)
	if day := w.s.Targets["t"].Until(w.at).Today; day.Reached < 250_000 || day.Reached > 270_000 || day.Tally.Misses[0].Millis != 12*workload.HourMillis {
		t.Errorf("got %+v, want 25 %% after 12 hours behind", day)
	}
}

func TestATargetsCodeSaysHowItStands(t *testing.T) {
	const first = "{kind: Target, name: u, tier: 1, use: coin/KAS, measure: devices, min: 100%}"
	for _, c := range []struct {
		keys, rule string
		want       decide.TargetCode
	}{
		{"use: coin/KAS, measure: devices, min: 50%", southSite, decide.TargetNotBinding},
		{"use: coin/RVN, measure: devices, min: 50%", southSite, decide.TargetMet},
		{"use: mining, measure: power, min: 50%", southSite, decide.TargetNotBinding},
		{"use: mining, measure: power, min: 50%", miningBan, decide.TargetUnattainable},
		{"use: coin/RVN, measure: devices, min: 50%", first, decide.TargetConflict},
		{"use: mining, measure: devices, min: 100%", quotaSite("2kWh", "day"), decide.TargetConflict},
		{"use: mining, measure: devices, max: 0%", heatFloor, decide.TargetConflict},
		{"use: training, measure: power, min: 10%, max: 20%", miningBan, decide.TargetUnattainable},
	} {
		w := newWorld(t, c.rule, targetHaving(c.keys))
		w.node("n1", "north", "g1", 4)
		expect.Equal(t, c.keys+" under "+c.rule, decide.TargetCode(w.firstTarget().Code), c.want)
	}
}

func TestTargetsOfOneTierThatConflictNameEachOther(t *testing.T) {
	w := newWorld(t, targetHaving("use: mining, measure: devices, min: 100%"),
		"{kind: Target, name: u, use: training, measure: devices, min: 100%}")
	w.node("n1", "north", "g1", 2)
	w.submit("job", 1, "1")
	w.decide()
	list := w.round.Targets()
	expect.Equal(t, "the limits of t", list[0].Limits, []string{"Target/u"})
	expect.Equal(t, "the limits of u", list[1].Limits, []string{"Target/t"})
	expect.Equal(t, "one is worse", list[0].WorseThan(list[1]), false)
}

func TestAPeriodWithoutARecordShowsThePresent(t *testing.T) {
	w := twoMiningNodes(t, targetHaving("use: training, measure: devices, per: day, min: 50%"))
	w.submit("job", 1, "1")
	s := w.firstTarget()
	expect.Equal(t, "share", s.Actual, 250_000)
	expect.Equal(t, "limits", s.Limits, []string{LimitJobs})
}

func TestAPeriodWithALeadIsNotBehind(t *testing.T) {
	w := twoMiningNodes(t, targetHaving("use: mining, measure: devices, per: day, min: 50%"))
	w.logTargets()
	w.pass(time.Hour)
	w.set(miningBan)
	s := w.firstTarget()
	expect.Equal(t, "missed", s.Missed(), false)
}
