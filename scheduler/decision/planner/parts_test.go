package planner

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAJobGetsTheSmallestPartThatIsLargeEnough(t *testing.T) {
	w := newWorld(t, `{kind: DeviceProfile, model: A30, parts: true, idle: 20W, training: {speed: 1, power: 160W}}`)
	const quarter, half, shared = "A30 MIG 1g.6gb", "A30 MIG 2g.12gb", "A30 1of8"
	for i, model := range []string{half, quarter, "A30 MIG 4g.24gb", "A30", "g1 1of2"} {
		w.node(fmt.Sprint("n", i), "north", model, 1)
	}
	for _, c := range []struct {
		gang workload.Gang
		want workload.ModelName
	}{
		{workload.Gang{Part: workload.PartWish{Share: 250_000}}, quarter},
		{workload.Gang{Part: workload.PartWish{Share: 250_001}, Models: []workload.ModelName{"A30"}}, half},
		{workload.Gang{Models: []workload.ModelName{half}}, half},
		{workload.Gang{Models: []workload.ModelName{"g1"}}, ""},
		{workload.Gang{Part: workload.PartWish{Memory: 25 << 30}}, ""},
	} {
		got, found := CapacityOf(w.s, w.s.Effective()).ResolvePart(workload.Spec{Gang: c.gang})
		expect.Equal(t, fmt.Sprint(c.gang), found, c.want != "")
		if found {
			expect.Equal(t, "gang", got.Gang, workload.Gang{Models: []workload.ModelName{c.want}})
		}
	}
	may := func(model string, gpus int, named ...workload.ModelName) bool {
		return mayHave(w.docs, &workload.Gang{GPUs: gpus, Models: named}, &state.Device{Device: device("n", 0, model)})
	}
	expect.Equal(t, "an instance, unasked and named", [2]bool{may(half, 1), may(half, 2, half)}, [2]bool{false, true})
	expect.Equal(t, "a share, unasked, named and for a gang", [3]bool{may(shared, 1), may(shared, 1, shared), may(shared, 2, shared)}, [3]bool{false, true, false})
}

func TestAJobForWholeGPUsIsRefusedWhereOnlyPartsExist(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1 1of2", 2)
	err := CapacityOf(w.s, w.s.Effective()).CheckFits(workload.Spec{Gang: workload.Gang{GPUs: 1}})
	if err == nil || !strings.Contains(err.Text, "only GPU slices fit") {
		t.Errorf("got %v, want a refusal that names the slices", err)
	}
}

func TestAModelWithoutAProfileLearnsWhatWouldGiveItOne(t *testing.T) {
	w := newWorld(t, "{kind: DeviceProfile, model: RTX 4090, idle: 20W, training: {speed: 1, power: 400W}}")
	expect.Equal(t, "a part", whyNoProfile(w.docs, "g1 1of2").Text(workload.FigNeedsDocument), "parts: true in DeviceProfile g1")
	expect.Equal(t, "a longer name", whyNoProfile(w.docs, "NVIDIA GeForce RTX 4090").Text(workload.FigSimilar), "RTX 4090")
}

func TestAnInstanceWithItsOwnProfileNeedsNoNaming(t *testing.T) {
	w := newWorld(t, "{kind: DeviceProfile, model: A30 MIG 1g.6gb, idle: 5W, training: {speed: 0.2, power: 40W}}")
	d := state.Device{Device: device("n", 0, "A30 MIG 1g.6gb")}
	expect.Equal(t, "allowed", mayHave(w.docs, &workload.Gang{GPUs: 1}, &d), true)
}

func TestADividedCardIsNotUnhealthy(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 2)
	for id, code := range map[workload.DeviceID]string{"n1/0": "mig", "n1/1": "ecc"} {
		w.patchDevice(id, func(d *state.Device) { d.Health, d.Code, d.Partitioned = workload.Failing, code, true })
	}
	w.run()
	expect.Equal(t, "a divided card", w.s.Devices.At("n1/0").Reason.Code, workload.CodePartitioned)
	expect.Equal(t, "one with a fault", w.s.Devices.At("n1/1").Reason.Code, workload.CodeUnhealthy)
}
