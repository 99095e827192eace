package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// announce returns an order for a cap from an hour after the start of the world.
func announce(scope, to string) string {
	return fmt.Sprintf("{kind: Override, name: grid, scope: %s, power: {to: %s}, from: %q, until: %q, reason: call}", scope, to, "2026-01-15T13:00:00Z", "2026-01-15T14:00:00Z")
}

func savesWithin(grace time.Duration) func(*workload.Spec) {
	return func(s *workload.Spec) {
		s.Checkpoint = workload.Checkpoint{Signal: "SIGTERM", Dir: "saved", Grace: grace}
	}
}

// runAhead plays rounds at a time before the announced cap.
func (w *world) runAhead(left time.Duration) {
	w.t.Helper()
	w.pass(start.Add(time.Hour - left).Sub(w.at))
	w.run()
	w.run()
	w.settled()
}

func TestEachJobStopsItsOwnGraceBeforeACap(t *testing.T) {
	const halls = "{kind: Site, name: north, zone: Europe/Berlin, tariff: flat, power: {cooling: {pue: 1.0}, halls: [{name: air}]}}"
	for name, policy := range map[string]string{
		"order":    announce("{site: north}", "100W"),
		"hall":     announce("{site: north, hall: air}", "100W"),
		"node":     announce("{node: n1}", "100W"),
		"calendar": `{kind: Calendar, name: grid, site: north, reduce: {to: 100W}, window: {hours: "14:00-15:00"}}`,
		"ramp":     `{kind: Calendar, name: grid, site: north, reduce: {to: 100W}, window: {hours: "14:02-15:00", ramp: 2m}}`,
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, halls, policy)
			w.node("n1", "north/air", "g1", 3)
			slow := w.submit("slow", 1, "2", savesWithin(5*time.Minute))
			w.submit("quick", 1, "2", savesWithin(30*time.Second))
			w.run()
			w.runAhead(5*time.Minute + StopMargin + time.Second)
			w.wantUses(map[string]int{"job 1": 1, "job 2": 1, "KAS": 1})
			w.runAhead(5*time.Minute + StopMargin)
			w.wantUses(map[string]int{"job 2": 1, "KAS": 2})
			w.wantJob(slow, workload.Queued, workload.CodeCap)
			if by := w.s.Jobs.At(slow).Reason.Text(workload.FigLoweredBy); by != "grid" {
				t.Errorf("got a cap by %q, want by grid", by)
			}
			w.runAhead(30*time.Second + StopMargin)
			w.wantUses(map[string]int{"KAS": 3})
			w.runAhead(StopMargin)
			w.wantUses(map[string]int{"parked": 3})
			w.runAhead(-time.Hour)
			w.wantUses(map[string]int{"job 1": 1, "job 2": 1, "KAS": 1})
		})
	}
}

func TestAJobThatFitsAComingCapGoesOn(t *testing.T) {
	w := newWorld(t, paced, announce("{site: north}", "900W"))
	w.node("n1", "north", "g1", 4)
	job := w.submit("large", 4, "2", savesWithin(5*time.Minute))
	w.run()
	for _, at := range []struct {
		left  time.Duration
		limit int64
	}{{5 * time.Minute, 0}, {StopMargin, 200}, {0, 200}} {
		w.runAhead(at.left)
		w.wantUses(map[string]int{"job 1": 4})
		if got, attempts := w.s.Devices.At("n1/0").Work.PowerCap, len(w.s.Jobs.At(job).Attempts); got != at.limit || attempts != 1 {
			t.Fatalf("%s ahead: got a limit of %d W in attempt %d, want %d W in the first", at.left, got, attempts, at.limit)
		}
	}
}

func TestNoJobStartsOnlyToBeStoppedByACap(t *testing.T) {
	w := newWorld(t, announce("{site: north}", "100W"))
	w.node("n1", "north", "g1", 2)
	w.runAhead(2 * time.Minute)
	if openings, _ := w.round.Openings(w.s.View()); openings != nil {
		t.Error("got openings, want none before a cap")
	}
	long := w.submit("long", 1, "2", savesWithin(30*time.Second))
	w.submit("short", 1, "2", savesWithin(30*time.Second), func(s *workload.Spec) { s.Limits.Time = time.Minute })
	w.run()
	w.wantUses(map[string]int{"job 2": 1, "KAS": 1})
	w.wantJob(long, workload.Queued, workload.CodeCap)
}

func TestAJobThatCanStillSaveGivesWayFirst(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 2)
	slow := w.submit("slow", 1, "1", savesWithin(10*time.Minute))
	w.submit("quick", 1, "5", savesWithin(30*time.Second))
	w.run()
	w.runAhead(2 * time.Minute)
	w.set(announce("{site: north}", "400W"))
	w.runAhead(2 * time.Minute)
	w.wantUses(map[string]int{"job 1": 1, "job 2": 1})
	w.runAhead(30*time.Second + StopMargin)
	w.wantUses(map[string]int{"job 1": 1, "KAS": 1})

	// The higher bid then follows the slow job on its GPU, so the two never draw at once.
	gpu := w.s.Jobs.At(slow).Attempts[0].Devices[0]
	w.runAhead(StopMargin)
	w.wantUses(map[string]int{"job 2": 1, "parked": 1})
	if got := w.s.Devices.At(gpu).Assigned.Kind; got != workload.Training {
		t.Errorf("got %s on the slow job's GPU, want the quick job", got)
	}
}

func TestAFrozenJobSavesBeforeACap(t *testing.T) {
	w := newWorld(t, announce("{site: north}", "100W"))
	w.node("n1", "north", "g1", 1)
	w.submit("slow", 1, "2", savesWithin(5*time.Minute))
	w.run()
	w.set("{kind: Override, name: freeze, freeze: true, reason: night}")
	for left, want := range map[time.Duration]int{6 * time.Minute: 0, 5 * time.Minute: 1} {
		at := start.Add(time.Hour - left)
		if p, _ := FrozenPlan(w.s.View(), w.docs, at, at); len(p.Stops) != want {
			t.Errorf("%s ahead: got the stops %+v, want %d", left, p.Stops, want)
		}
	}
}

func TestTheDrawIsDownWhenAnOnPeakWindowBegins(t *testing.T) {
	w := newWorld(t, `{kind: Tariff, name: flat, currency: USD, charges: [{price: 0.02 USD/kWh}, {price: 900 USD/kW, hours: "14:00-15:00"}]}`)
	w.node("n1", "north", "g1", 3)
	w.s.Book.StartLoad("north", workload.HourMillis/4, nil)
	slow := w.submit("slow", 1, "0.5", savesWithin(5*time.Minute))
	w.run()
	w.runAhead(5*time.Minute + StopMargin + time.Second)
	w.wantUses(map[string]int{"job 1": 1, "KAS": 2})
	w.runAhead(5*time.Minute + StopMargin)
	w.wantJob(slow, workload.Queued, workload.CodeCap)
	w.runAhead(StopMargin)
	w.wantUses(map[string]int{"parked": 3})
}
