package supervise

import (
	"testing"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAMachineThatKeepsItsPoolsCountsForItsFirstOne(t *testing.T) {
	d := workload.Device{Slots: workload.JoinSlots([]workload.PoolSlot{{Pool: "own:1", User: "a"}, {Pool: "backup:1", User: "a"}})}
	kept := &workload.MineOrder{Pool: "p", KeepsPools: true}
	got := []string{poolOf(kept, &d), poolOf(kept, &workload.Device{}), poolOf(&workload.MineOrder{Pool: "p"}, &d)}
	expect.Equal(t, "kept, unread and ordered pools", got, []string{"own:1", "p", "p"})
}

func TestTwoStalledMachinesSpeakForAnOutageOfTheirPool(t *testing.T) {
	for name, c := range map[string]struct {
		edit func(*watch)
		want bool
	}{
		"it delivers nothing":    {func(*watch) {}, true},
		"it has no pool":         {func(w *watch) { w.finding.verdict = workload.VerdictNoPool }, true},
		"its rate has just gone": {func(w *watch) { *w = watch{run: w.run, start: start{machine: true, hashed: true}} }, true},
		"it is starting":         {func(w *watch) { w.finding.verdict = workload.VerdictStarting }, false},
		"its firmware stopped":   {func(w *watch) { w.outside.Stop.Code = workload.FaultHot }, false},
		"it is a GPU":            {func(w *watch) { w.start.machine = false }, false},
		"it is parked":           {func(w *watch) { w.run.Mine = nil }, false},
		"it has another pool":    {func(w *watch) { w.pool = "other" }, false},
	} {
		stalled := watch{finding: finding{verdict: workload.VerdictNothing}, start: start{machine: true}, run: reconcile.Run{Mine: &workload.MineOrder{}}}
		other := stalled
		c.edit(&other)
		s := Supervisor{watches: map[workload.DeviceID]*watch{"n/0": &stalled, "n/1": &other}}
		for range 2 { // No machine counts twice.
			s.findStarvedPools()
		}
		expect.Equal(t, "beside a machine of which "+name, s.starves(&stalled), c.want)
	}
}
