package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnExchangeTakesNoFurtherGPUFromAMissedTarget(t *testing.T) {
	for name, c := range map[string]struct {
		keys  string
		grows bool
		want  workload.Phase
	}{
		"the target would stop it": {"use: mining, min: 100%", false, workload.Queued},
		"it only replaces jobs":    {"use: training, min: 9 GPUs", false, workload.Active},
		"it exceeds a ceiling":     {"use: training, max: 25%", true, workload.Queued},
		"the ceiling holds":        {"use: training, max: 100%", true, workload.Active},
		"it serves a floor":        {"use: training, min: 9 GPUs", true, workload.Active},
	} {
		w, id, there, _ := exchangeable(t, "1")
		if c.grows {
			w.tell(there[0], state.WorkloadEvent{Kind: state.EventExited})
			w.obey()
		}
		w.set(targetHaving("measure: devices, " + c.keys))
		w.step()
		expect.Equal(t, name, w.s.Jobs.At(id).Phase, c.want)
	}
}

func TestATargetStopsBorrowedJobsBeforeGuaranteedOnes(t *testing.T) {
	w := worldOfG1(t, 2, tenant("lab", 1, 0))
	covered, borrowed := w.submit("covered", 1, "0.001", of("lab")), w.submit("borrowed", 1, "5")
	w.run()
	w.pass(time.Hour)
	w.set(targetHaving("measure: devices, use: mining, min: 50%"))
	w.run()
	w.wantPhase(workload.Active, covered)
	w.wantPhase(workload.Queued, borrowed)
	w.set(targetHaving("measure: devices, use: mining, min: 100%"))
	w.run()
	w.settled()
	w.wantJob(covered, workload.Queued, workload.CodeTarget)
}

func TestAnExchangeThatHarmsATargetHoldsBackNoOther(t *testing.T) {
	w := newWorld(t, tenant("lab", 0, 9))
	w.machine("n1", "north", 2)
	counted := w.startNow(1, "0.1", memory(90), of("lab"))
	w.machine("n2", "north", 2)
	other := w.startNow(1, "0.2", memory(90))
	w.set(targetHaving("measure: devices, use: tenant/lab, min: 3 GPUs"))
	w.pass(time.Hour)
	harmful, harmless := w.submit("harmful", 1, "9", memory(60), ckpt("/data/a")), w.submit("harmless", 1, "5", memory(70), ckpt("/data/b"))
	w.patchJob(harmful, func(j *state.Job) { j.CheckpointNodes = []workload.NodeID{"n1"} })
	w.patchJob(harmless, func(j *state.Job) { j.CheckpointNodes = []workload.NodeID{"n2"} })
	w.run()
	w.wantPhase(workload.Active, counted, harmless)
	w.wantPhase(workload.Queued, harmful, other)
}

func TestAnExchangeOfLikeJobsDoesNotHarmAFloorOfPower(t *testing.T) {
	for _, watts := range []workload.BoardWatts{250, 290, 305} {
		w := newWorld(t)
		w.machine("n1", "north", 1)
		d := w.s.Devices.At("n1/0")
		d.Sim, d.Driver = false, "nvml"
		w.do(state.Command{Devices: &state.DevicesChanged{Node: d.Node, Devices: []workload.Device{d.Device}}})
		w.startNow(1, "0.1", memory(90))
		w.set(targetHaving("measure: power, use: training, min: 5kW"))
		w.runMeasured(watts)
		higher := w.submit("higher", 1, "9", memory(60), ckpt("/data/a"))
		w.patchJob(higher, func(j *state.Job) { j.CheckpointNodes = []workload.NodeID{"n1"} })
		w.run()
		expect.Equal(t, fmt.Sprint("the higher bid beside ", watts, " W"), w.s.Jobs.At(higher).Phase, workload.Active)
	}
}

func TestATargetOfRevenueCountsNoGuaranteeAsPay(t *testing.T) {
	w := worldOfG1(t, 2, tenant("lab", 1, 1))
	w.node("a", "north", "a1", 1)
	w.set(targetHaving("measure: revenue, of: active, use: training, min: 40%"))
	covered := w.submit("covered", 1, "0.002", of("lab"))
	w.run()
	w.pass(time.Hour)
	wide := w.submit("wide", 2, "1", of("lab"))
	w.run()
	w.wantPhase(workload.Active, wide)
	w.wantPhase(workload.Queued, covered)
	w.settled()
}
