package metering

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// countingSource counts the samples that are read.
type countingSource struct {
	Source
	reads int
}

func (s *countingSource) Sample(workload.DeviceID) (workload.Sample, bool) {
	s.reads++
	return workload.Sample{}, false
}

func TestReadersOfALargeFleetShareOnePass(t *testing.T) {
	for devices, passes := range map[int]int{largeFleet - 1: 2, largeFleet: 1} {
		v := state.New().View()
		for i := range devices {
			id := workload.NewDeviceID("n1", i)
			v.Devices.Put(id, state.Device{Device: workload.Device{ID: id}, Site: "north"})
		}
		source := &countingSource{}
		r := NewRecorder(source, nil)
		expect := func(when string, passes int) {
			t.Helper()
			r.Draws(NewSnapshot(v, source), start)
			if want := passes * devices; source.reads != want {
				t.Errorf("%d devices, %s: got %d reads, want %d", devices, when, source.reads, want)
			}
		}
		r.GridSamples(v, start)
		expect("after the grid's pass", passes)
		v.Revision++
		expect("under a new policy", passes+1)
		r.GridSamples(v, start)
		expect("as the grid never reuses a pass", 2*passes+1)
	}
}
