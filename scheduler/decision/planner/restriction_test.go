package planner

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestEachRestrictedUseOfADeviceHasItsOwnReason(t *testing.T) {
	onlyJobs := overrideNamed("jobs", "scope: {node: n1}, use: train")
	for name, c := range map[string]struct {
		model           string
		change          func(*world)
		noMine, noTrain workload.Code
	}{
		"an order to train":            {"g1", func(w *world) { w.set(onlyJobs) }, workload.CodeOverride, ""},
		"that order on a drained node": {"g1", func(w *world) { w.set(onlyJobs); w.drain(state.DrainTerms{}, "n1") }, workload.CodeOverride, workload.CodeDrain},
		"a slow GPU on a drained node": {"g1", func(w *world) { w.judge("n1/0", overheats); w.drain(state.DrainTerms{}, "n1") }, "", workload.CodeDrain},
		"an ASIC on a drained node":    {"a1", func(w *world) { w.drain(state.DrainTerms{}, "n1") }, "", ""},
		"a customer's GPU":             {"g1", func(w *world) { w.set(customer("n1", "energy: 0.08 USD/kWh")) }, "", workload.CodeHosted},
	} {
		w := newWorld(t)
		w.node("n1", "north", c.model, 1)
		c.change(w)
		r := w.composed().sites.restrictionOf(w.s.Devices.Ref("n1/0"))
		expect.Equal(t, name, []workload.Code{r.whyNoMine.Code, r.whyNoTrain.Code}, []workload.Code{c.noMine, c.noTrain})
		expect.Equal(t, name+": forbidden", []bool{r.noMine, r.noTrain}, []bool{c.noMine != "", c.noTrain != ""})
	}
}

func TestAClassKnowsWhyItMayNotMine(t *testing.T) {
	w := worldOfG1(t, 1, overrideNamed("jobs", "scope: {node: n1}, use: train"))
	want := workload.Why(workload.CodeOverride, workload.FigOverride.Of("jobs"), workload.FigBecause.Of("r"))
	expect.Equal(t, "reason", w.composed().inventory.classes[0].whyNoMine, want)
}

func TestAPartitionedGPUIsUnhealthyOnlyForAnotherFault(t *testing.T) {
	var d state.Device
	d.SetCondition(workload.FaultPartitioned, "")
	expect.Equal(t, "partitioned", unhealthy(d).Code, workload.CodePartitioned)
	d.AddConditions(workload.DeviceCondition{Code: workload.FaultThermal, Health: workload.Failing})
	expect.Equal(t, "also failing", unhealthy(d).Code, workload.CodeUnhealthy)
}

func TestAJobAvoidsAHotGPUWhileACoolOneIsFree(t *testing.T) {
	for _, gpus := range []int{1, 2} {
		w := worldOfG1(t, 3)
		w.judge("n1/0", func(d *workload.Device) { d.SetCondition(workload.FaultHotCore, "") })
		w.run()
		cool := w.current(w.startNow(gpus, "1")).Devices
		expect.Equal(t, fmt.Sprint("the hot GPU is among ", cool), slices.Contains(cool, "n1/0"), false)
		rest := w.current(w.startNow(3-gpus, "1")).Devices
		expect.Equal(t, fmt.Sprint("the hot GPU is among the last ones, ", rest), slices.Contains(rest, "n1/0"), true)
	}
}
