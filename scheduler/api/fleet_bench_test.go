package api

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/api/rest"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// BenchmarkFleetPage asks what a page asks of 100,000 devices in 780 racks: how long that
// takes, what it is as a whole, and what it is once two nodes do something else.
func BenchmarkFleetPage(b *testing.B) {
	const nodes, each = 12_500, 8
	f := newFake(b)
	for i := range nodes {
		n := workload.NodeID(fmt.Sprintf("m%05d", i))
		c := &state.NodeRegistered{Node: n, Site: "hall-1", Hall: workload.HallName(fmt.Sprintf("h%02d", i/1250)), Rack: workload.RackName(fmt.Sprintf("r%03d", i%1250/16)), Boot: "b", Instance: "i", Sim: true}
		for slot := range each {
			id := workload.NewDeviceID(n, slot)
			c.Devices = append(c.Devices, workload.Device{ID: id, UUID: "sim-" + string(id), Kind: workload.GPU, Model: "RTX 3080", Driver: "sim", Sim: true, Health: workload.Healthy})
		}
		f.must(state.Command{Node: c})
	}
	zipped := func(text []byte) float64 {
		var out bytes.Buffer
		z, _ := gzip.NewWriterLevel(&out, gzip.BestSpeed) // that level exists
		_, _ = z.Write(text)
		_ = z.Close()
		return float64(out.Len())
	}
	for name, ask := range map[string]func() []byte{
		"now": func() []byte {
			m, _ := NewOperator(f.core(), quiet()).GetFleet(b.Context(), &sluicev1.GetFleetRequest{}) // it cannot fail
			return wire.JSON(m)
		},
		"status": func() []byte {
			m, _ := NewOperator(f.core(), quiet()).GetStatus(b.Context(), &sluicev1.GetStatusRequest{}) // it cannot fail
			return wire.JSON(m)
		},
		"past": func() []byte {
			m, err := NewOperator(f.core(), quiet()).GetFleetPast(b.Context(), &sluicev1.GetFleetPastRequest{})
			if err != nil {
				b.Fatal(err)
			}
			return wire.JSON(m)
		},
	} {
		b.Run(name, func(b *testing.B) {
			var before []byte
			for b.Loop() {
				before = ask()
			}
			b.ReportMetric(zipped(before), "bytes/whole")
			f.must(state.Command{Silent: &state.NodesSilent{Nodes: []workload.NodeID{workload.NodeID(fmt.Sprintf("m0000%d", len(name))), workload.NodeID(fmt.Sprintf("m0900%d", len(name)))}}})
			b.ReportMetric(zipped(rest.Delta(before, ask())), "bytes/change")
		})
	}
}
