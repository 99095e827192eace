package wire

import (
	"testing"

	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestANodesConditionsAreBoundedAndOfAKnownEffect(t *testing.T) {
	got := conditionsFromProto([]*pb.DeviceCondition{{Code: "xid-62", Message: "two\nlines", Health: "newer", SinceMs: -1, PoolUser: "thief"}})
	want := workload.NewCondition("xid-62", "two lines")
	want.PoolUser = "thief"
	expect.Equal(t, "the conditions", got, workload.Conditions{want})
}

func TestSlotsThatHoldNoPoolsKeepTheirReason(t *testing.T) {
	for _, slots := range []workload.PoolSlots{workload.BlankSlots, workload.UnreadSlots, ""} {
		expect.Equal(t, "the slots", DeviceFromProto(DeviceToProto(workload.Device{Slots: slots})).Slots, slots)
	}
}
