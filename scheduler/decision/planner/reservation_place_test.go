package planner

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAWindowLiesBetweenNowAndTheLastKnownPrice(t *testing.T) {
	w := twoMiningNodes(t)
	_, err := w.reserve(1, 0, time.Hour)
	expect.Equal(t, "a window from now is refused", err != nil, true)
	w.mustReserve(1, 35*24*time.Hour-time.Hour, time.Hour)
}

func TestAWindowTakesTheClassWhereItGainsMost(t *testing.T) {
	w := twoMiningNodes(t)
	w.node("n3", "north", "g2", 1)
	id := w.mustReserve(1, time.Hour, time.Hour)
	expect.Equal(t, "GPUs", w.s.Jobs.At(id).Reserved, []workload.DeviceID{"n3/0"})
}

func TestARefusedWindowLearnsHowManyGPUsAreFree(t *testing.T) {
	w := twoMiningNodes(t)
	for _, want := range []string{"ask for at most 2 GPUs", "ask for fewer GPUs"} {
		w.mustReserve(2, time.Hour, time.Hour)
		_, err := w.reserve(3, time.Hour, time.Hour)
		var refusal *workload.Error
		if !errors.As(err, &refusal) || !strings.HasPrefix(refusal.Next, want) {
			t.Errorf("got %#v, want the hint %q", err, want)
		}
	}
}

func TestATenantMayBookItsOwnGuaranteeInAnOverbookedFleet(t *testing.T) {
	w := twoMiningNodes(t, tenant("default", 2, 2), tenant("lab", 4, 0))
	w.mustReserve(2, time.Hour, time.Hour)
	w.mustReserve(2, 2*time.Hour, time.Hour)
	_, err := w.reserve(1, time.Hour, time.Hour)
	expect.Equal(t, "a third GPU is refused", err != nil, true)
}

func TestANewWindowMovesNoEarlierOneToAnotherClass(t *testing.T) {
	w := twoMiningNodes(t)
	w.node("n3", "north", "g2", 1)
	w.mustReserve(1, 2*time.Hour, time.Hour)
	id := w.mustReserve(1, time.Hour, 2*time.Hour)
	expect.Equal(t, "GPUs", w.s.Jobs.At(id).Reserved, []workload.DeviceID{"n1/0"})
}
