package sessions

import (
	"reflect"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestStrippedVersionsWaitForTheRaise(t *testing.T) {
	bare := []workload.Device{{ID: "n1/0"}, {ID: "n1/1"}, {ID: "n2/0"}}
	full := []workload.Device{{ID: "n1/0", Version: "570.86"}, {ID: "n1/1"}, {ID: "n2/0", Algorithm: "scrypt"}}
	w := withheld{}
	w.update("n1", full, bare)
	if got := w.devices(); !reflect.DeepEqual(got, full[:1]) {
		t.Errorf("before the raise: got %+v, want %+v", got, full[:1])
	}
	w.update("n1", full, full)
	if got := w.devices(); len(got) != 0 {
		t.Errorf("after the raise: got %+v, want none", got)
	}
}

func TestEveryStrippedFieldWithholdsItsDevice(t *testing.T) {
	for _, d := range []workload.Device{
		{Algorithm: "scrypt"}, {Partitioned: true}, {Slots: workload.BlankSlots}, {Symptoms: workload.SymptomHotCore},
		{Conditions: workload.Conditions{{Code: workload.FaultLow}}},
	} {
		d.ID = "n1/0"
		w := withheld{}
		w.update("n1", []workload.Device{d}, []workload.Device{{ID: d.ID}})
		expect.Equal(t, "withheld", w.devices(), []workload.Device{d})
	}
}
