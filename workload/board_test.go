package workload

import "testing"

func TestABoardConcernsItsSlotAndItsInterimDevice(t *testing.T) {
	board := Board{Device: "n1/0", Interim: "n1/7"}
	for id, want := range map[DeviceID]bool{"n1/0": true, "n1/7": true, "n1/1": false} {
		if got := board.Concerns(id); got != want {
			t.Errorf("%s: got %t, want %t", id, got, want)
		}
	}
}
