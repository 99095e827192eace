package api

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// The summary answers as a count does, serves the next questions, and is not used beyond its life.
func TestTheSummaryOfALargeFleetIsSharedAndFresh(t *testing.T) {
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
		core := f.core()
		counting := &slowBook{Records: core.Records}
		core.Records = counting
		o := NewOperator(core, quiet())
		ask := func() (*sluicev1.Status, *sluicev1.Fleet) {
			s, err := o.GetStatus(t.Context(), &sluicev1.GetStatusRequest{})
			rows, err2 := o.GetFleet(t.Context(), &sluicev1.GetFleetRequest{})
			if err := errors.Join(err, err2); err != nil {
				t.Fatal(err)
			}
			return s, rows
		}
		first, _ := ask()
		counted := &sluicev1.Status{MarketMs: first.MarketMs, Devices: &sluicev1.DeviceCounts{}, PowerW: &sluicev1.PowerNow{Cap: -1}}
		o.(*operator).addFleet(counted, core.View())
		whole := proto.CloneOf(first)
		whole.Devices, whole.PowerW, whole.MoneyPerHour, whole.Sites = counted.Devices, counted.PowerW, counted.MoneyPerHour, counted.Sites
		if !proto.Equal(first, whole) {
			t.Errorf("the summary says\n%v\na count\n%v", first, whole)
		}
		want := func(when string, more int64, passes int) {
			t.Helper()
			counting.passes = 0
			s, rows := ask()
			var inRows int64
			for _, r := range rows.Rows {
				inRows += int64(r.Devices)
			}
			if all := first.Devices.Total + more; s.Devices.Total != all || inRows != all || counting.passes != passes {
				t.Errorf("%s: %d devices, %d in rows, after %d passes; want %d after %d", when, s.Devices.Total, inRows, counting.passes, all, passes)
			}
		}
		grow()
		want("at once", 0, 0)
		time.Sleep(summaryLife)
		want("after the summary's life", each, 2)
	})
}

// slowBook takes a second for each pass over the accounts, and counts the passes.
type slowBook struct {
	Records
	passes int
}

func (s *slowBook) Book(read func(*ledger.Book)) {
	s.passes++
	time.Sleep(time.Second)
	s.Records.Book(read)
}
