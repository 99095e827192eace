package planner

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// filledNode adds a node that belongs to Kubernetes. A pod has its first GPU.
func (w *world) filledNode(name, model string, gpus int) {
	w.node(name, "north", model, gpus)
	for slot := range gpus {
		w.judge(workload.NewDeviceID(workload.NodeID(name), slot), func(d *workload.Device) {
			d.Fill.Owner = workload.GuestKubernetes
			if slot == 0 {
				d.Fill.Work = "pod a"
				d.Foreign = "pod a"
			}
		})
	}
}

// Sluice has two g1 of its own and three in Kubernetes, and one g2 there that a pod has.
func TestWhichSharesCountTheGPUsThatTheirOwnerUses(t *testing.T) {
	for keys, want := range map[string]int64{
		"use: mining, total: gpus":                     6,
		"use: mining, total: gpus, scope: {model: g1}": 5,
		"use: mining, total: asics":                    1,
		"use: training, total: job-gpus":               6,
		"use: coin/KAS":                                4,
		"use: coin/KAS, total: miners":                 4,
		"use: coin/KAS, total: gpus":                   6,
	} {
		w := worldOfG1(t, 2, targetHaving("measure: devices, min: 10%, "+keys))
		w.node("asic", "north", "a1", 1)
		w.filledNode("k1", "g1", 3)
		w.filledNode("k2", "g2", 1)
		w.node("stray", "north", "g1", 1)
		w.judge("stray/0", stray)
		expect.Equal(t, keys, w.firstTarget().Total, want)
	}
}

func TestAFilledGPUTakesNoJobAndMakesNoMinimumImpossible(t *testing.T) {
	w := worldOfG1(t, 1, targetHaving("use: training, measure: devices, min: 3 GPUs"))
	w.filledNode("k1", "g1", 3)
	d := w.s.Devices.Ref("k1/1")
	expect.Equal(t, "restriction", w.composed().sites.restrictionOf(d), restriction{noTrain: true, whyNoTrain: d.WhyForeign()})
	expect.Equal(t, "the most that the hardware allows", w.firstTarget().Most, nil)
}
