package planner

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func (w *world) failedJustNowOn(id workload.JobID, nodes ...string) {
	w.patchJob(id, func(j *state.Job) {
		j.NotBefore = w.at
		for i, node := range nodes {
			why := workload.Why(workload.CodeExit, workload.FigNode.Of(node))
			j.Attempts = append(j.Attempts, state.Attempt{Number: i + 2, Phase: workload.Exited, Code: 1, Created: w.at, Ended: w.at, Reason: why})
		}
	})
}

func TestAJobAvoidsTheNodesOfItsLatestFailuresForAWhile(t *testing.T) {
	w := worldOfG1(t, 1)
	w.node("n2", "north", "g1", 1)
	w.node("n3", "north", "g1", 1)
	id := w.submitBound(1, "1", "n1", "n2")
	w.failedJustNowOn(id, "n2", "", "n1") // No node caused the second end.
	expect.Equal(t, "failed on", w.composed().failedOn(w.s.Jobs.Ref(id)), []workload.NodeID{"n1"})
	expect.Equal(t, "nodes at first", w.composed().Inventory.Local, [][]int{{1}})
	w.pass(state.StrikeTTL)
	expect.Equal(t, "nodes later", w.composed().Inventory.Local, [][]int{{0, 1}})
}

func TestASlowGPUIsOfferedOnlyAfterAWaitOrAFailure(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*world)
		want   []int
	}{
		"new":                    {func(*world) {}, []int{0}},
		"has waited":             {func(w *world) { w.patchJob(1, func(j *state.Job) { j.Reason = workload.Why(workload.CodePrice) }) }, []int{0, 1}},
		"failed on the fast GPU": {func(w *world) { w.failedJustNowOn(1, "n1") }, []int{1}},
		"the fast GPU must mine": {func(w *world) { w.set(overrideNamed("o", "use: mine, scope: {node: n1}")) }, []int{1}},
	} {
		w := worldOfG1(t, 1)
		w.node("n2", "north", "g1", 1)
		w.judge("n2/0", overheats)
		w.submit("single", 1, "1")
		c.change(w)
		var got []int
		for _, o := range w.composed().Problem.Offers {
			got = append(got, o.Class)
		}
		expect.Equal(t, name, got, c.want)
	}
}

func TestAJobTakesAHotGPUOnlyIfNoCoolOneIsFree(t *testing.T) {
	hot := func(d *workload.Device) { d.Symptoms = workload.SymptomHotCore }
	for slot := range 3 {
		for _, betweenRounds := range []bool{false, true} {
			w, id := worldOfG1(t, 3), workload.NewDeviceID("n1", slot)
			w.judge(id, hot)
			w.run()
			for range 2 {
				if job := w.submit("single", 1, "1"); betweenRounds {
					expect.Equal(t, "starts at once", w.insert(w.leaves(), job), []workload.JobID{job})
				}
				w.run()
			}
			expect.Equal(t, "the hot GPU beside two jobs", w.s.Devices.At(id).Assigned.Kind, workload.Mining)
			w.submit("third", 1, "1")
			w.run()
			expect.Equal(t, "the hot GPU with three", w.s.Devices.At(id).Assigned.Kind, workload.Training)
		}
	}
}

func TestAGangTakesCoolGPUsUnlessThatNeedsMoreNodes(t *testing.T) {
	for name, c := range map[string]struct {
		width    int
		alsoHot  workload.DeviceID
		wantsHot bool
	}{
		"room on its node":     {width: 3, alsoHot: "n2/0"},
		"room on another node": {width: 4},
		"room on two nodes":    {width: 4, alsoHot: "n2/0", wantsHot: true},
	} {
		for slot := range 4 {
			w := worldOfG1(t, 4)
			w.node("n2", "north", "g1", 4)
			for _, id := range []workload.DeviceID{workload.NewDeviceID("n1", slot), c.alsoHot} {
				if id != "" {
					w.judge(id, func(d *workload.Device) { d.Symptoms = workload.SymptomHotCore })
				}
			}
			job := w.submit("gang", c.width, "1")
			w.step()
			attempt, _ := w.s.Jobs.At(job).Current()
			hasHot := slices.ContainsFunc(attempt.Devices, func(id workload.DeviceID) bool { return w.s.Devices.Ref(id).Symptoms != 0 })
			expect.Equal(t, name+": GPUs, and whether one is hot", []any{len(attempt.Devices), hasHot}, []any{c.width, c.wantsHot})
		}
	}
}

func TestHeatNeitherHoldsUpAGangNorStopsIt(t *testing.T) {
	for slot := range 4 {
		w := worldOfG1(t, 4)
		w.judge(workload.NewDeviceID("n1", slot), func(d *workload.Device) { d.Symptoms = workload.SymptomHotMemory })
		id := w.submit("gang", 4, "1")
		w.step()
		expect.Equal(t, "attempts after one round", len(w.s.Jobs.At(id).Attempts), 1)
		w.run()
		w.judge(workload.NewDeviceID("n1", (slot+1)%4), func(d *workload.Device) { d.Symptoms = workload.SymptomHotCore })
		w.run()
		w.wantUses(map[string]int{"job 1": 4})
		expect.Equal(t, "attempts once another GPU is hot", len(w.s.Jobs.At(id).Attempts), 1)
	}
}

// The free g2 needs 500 W, and the cap has them only without the running job.
func TestANewJobThatShunsASlowGPUStillPreempts(t *testing.T) {
	w := worldOfG1(t, 2, northHaving("power: {cap: 700W}"))
	w.judge("n1/1", overheats)
	w.startNow(1, "1", savesOften)
	w.node("n2", "north", "g2", 1)
	rich := w.submit("rich", 1, "9")
	b := w.composed()
	expect.Equal(t, "offers of the new job", len(b.narrowestOffers(b.offering.jobAt[rich])), 2)
}
