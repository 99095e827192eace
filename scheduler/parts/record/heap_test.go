package record

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// BenchmarkLiveHeap is what the state of 10,000 nodes of one device and 100,000
// queued jobs keeps alive, with one view of it and the memory of each request.
func BenchmarkLiveHeap(b *testing.B) {
	live := func() uint64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC()
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}
	for b.Loop() {
		before := live()
		s := state.New()
		at := workload.Instant(1_700_000_000_000)
		do := func(c state.Command) {
			c.Version, c.At, c.Wall = c.Needs(), at, at
			c.Request = state.NewRequestID(at, fmt.Sprint("request-", s.Index))
			if err := s.Apply(s.Index+1, c).Err(); err != nil {
				b.Fatal(err)
			}
		}
		for n := range 10_000 {
			node := workload.NodeID(fmt.Sprintf("n%05d", n))
			id := workload.NewDeviceID(node, 0)
			do(state.Command{Node: &state.NodeRegistered{Node: node, Site: "north", Boot: "boot-1", Instance: "i", Devices: []workload.Device{
				{ID: id, UUID: "sim-" + string(id), Kind: workload.GPU, Model: "g1", Memory: 24 << 30, Driver: "sim", Sim: true, Health: workload.Healthy}}}})
		}
		for range 100_000 {
			do(state.Command{Submit: &state.JobSubmitted{Spec: workload.Spec{Name: "j", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"true"}}}}})
		}
		v := s.View()
		b.ReportMetric(float64(live()-before)/(1<<20), "MiB")
		runtime.KeepAlive(v)
		runtime.KeepAlive(s)
	}
}
