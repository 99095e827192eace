package api

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// The summary answers as a count does, follows the fleet within its life, and is not used beyond it.
func TestTheSummaryOfALargeFleetIsReadyAndFresh(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const each = 100
		f := newFake(t)
		nodes := 0
		grow := func() {
			n := workload.NodeID(fmt.Sprint("m", nodes))
			nodes++
			c := &state.NodeRegistered{Node: n, Site: "hall-1", Boot: "b", Instance: "i", Sim: true}
			for slot := range each {
				id := workload.NewDeviceID(n, slot)
				c.Devices = append(c.Devices, workload.Device{ID: id, UUID: "sim-" + string(id), Kind: workload.GPU, Model: "RTX 3080", Driver: "sim", Sim: true, Health: workload.Healthy})
			}
			f.must(state.Command{Node: c})
		}
		for range summaryFrom / each {
			grow()
		}
		o := NewOperator(f.core(), quiet())
		ask := func() (*sluicev1.Status, *sluicev1.Fleet) {
			s, err := o.GetStatus(t.Context(), &sluicev1.GetStatusRequest{})
			rows, err2 := o.GetFleet(t.Context(), &sluicev1.GetFleetRequest{})
			if err := errors.Join(err, err2); err != nil {
				t.Fatal(err)
			}
			return s, rows
		}
		counted, countedRows := ask()
		want := func(when string, more int64) {
			t.Helper()
			s, rows := ask()
			var inRows int64
			for _, r := range rows.Rows {
				inRows += int64(r.Devices)
			}
			if all := counted.Devices.Total + more; s.Devices.Total != all || inRows != all {
				t.Errorf("%s: %d devices, %d in rows, want %d", when, s.Devices.Total, inRows, all)
			}
		}
		ctx, stop := context.WithCancel(t.Context())
		go func() { _ = o.KeepSummary(ctx) }() // it ends with the error of ctx
		synctest.Wait()
		if s, rows := ask(); !proto.Equal(s, counted) || !proto.Equal(rows, countedRows) {
			t.Errorf("the summary says\n%v\na count\n%v", s, counted)
		}
		grow()
		want("from the summary", 0)
		time.Sleep(summaryLife)
		want("from the next summary", each)
		stop()
		synctest.Wait()
		grow()
		time.Sleep(summaryLife)
		want("without a fresh summary", 2*each)
	})
}
