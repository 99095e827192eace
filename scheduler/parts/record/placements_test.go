package record

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/store/history"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
	"github.com/sluice-project/sluice/workload"
)

// BenchmarkPlacements commits plans through three replicas with the product's own
// state and history, each on this disk with fsync: one operation is one job that
// was given its device. What is decided and what agents do is not in it.
func BenchmarkPlacements(b *testing.B) {
	for _, each := range []int{1, 10, 100} {
		b.Run(fmt.Sprintf("starts=%d", each), func(b *testing.B) { placements(b, each) })
	}
}

func placements(b *testing.B, each int) {
	ctx := context.Background()
	var leader *raftlog.Replica
	var first *Machine
	for i := range 3 {
		id := fmt.Sprintf("s%d", i+1)
		dir := filepath.Join(b.TempDir(), id)
		h, err := history.Open(filepath.Join(dir, "history"))
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { h.Close() })
		m := newMachine(id, h, func(err error) { b.Error(err) })
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			b.Fatal(err)
		}
		r, err := raftlog.Open(raftlog.Config{ID: id, Dir: filepath.Join(dir, "raft"), Machine: m, Listener: l, Bootstrap: i == 0,
			WriteDeadline: time.Minute, Timers: raftlog.Timers{Heartbeat: 10 * time.Second, Election: 10 * time.Second, Lease: 5 * time.Second, Commit: 25 * time.Millisecond}})
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { r.Close() })
		if i == 0 {
			leader, first = r, m
			for !r.IsLeader() {
				_, changed := r.LeaderChanged()
				<-changed
			}
		} else if err := leader.AddVoter(ctx, raftlog.Server{ID: id, Life: r.Life(), Address: r.Address()}); err != nil {
			b.Fatal(err)
		}
	}
	at := workload.Instant(1_700_000_000_000)
	do := func(c state.Command) state.Result {
		c.Version, c.At, c.Wall = state.SchemaVersion, at, at
		data, err := state.Encode(c)
		if err != nil {
			b.Fatal(err)
		}
		_, out, err := leader.Propose(ctx, data)
		var r state.Result
		if err == nil {
			err = json.Unmarshal(out, &r)
		}
		if err == nil {
			err = r.Err()
		}
		if err == nil && len(r.Refused) > 0 {
			err = fmt.Errorf("refused: %v", r.Refused[0])
		}
		if err != nil {
			b.Error(err)
		}
		return r
	}
	n := (b.N + each - 1) / each * each
	var devices []workload.DeviceID
	for node := 0; node*8 < n; node++ {
		reg := &state.NodeRegistered{Node: workload.NodeID(fmt.Sprintf("n%05d", node)), Site: "north", Boot: "boot-1", Instance: "i"}
		for slot := range 8 {
			id := workload.NewDeviceID(reg.Node, slot)
			reg.Devices = append(reg.Devices, workload.Device{ID: id, UUID: "sim-" + string(id), Kind: workload.GPU, Model: "g1", Memory: 24 << 30, Driver: "sim", Sim: true, Health: workload.Healthy})
			devices = append(devices, id)
		}
		do(state.Command{Node: reg})
	}
	jobs := make([]workload.JobID, n)
	clients := func(count int, f func(i int)) {
		var wg sync.WaitGroup
		next := make(chan int)
		for range 64 {
			wg.Go(func() {
				for i := range next {
					f(i)
				}
			})
		}
		for i := range count {
			next <- i
		}
		close(next)
		wg.Wait()
	}
	clients(n, func(i int) {
		jobs[i] = do(state.Command{Submit: &state.JobSubmitted{Spec: workload.Spec{Name: "j", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"true"}}}}}).Job
	})
	if b.Failed() {
		return
	}
	v := first.View()
	before := processorTime(b)
	b.ResetTimer()
	clients(n/each, func(k int) {
		p := &state.Plan{}
		for i := k * each; i < (k+1)*each; i++ {
			p.Starts = append(p.Starts, state.Start{Group: i - k*each + 1, Job: jobs[i], Reason: workload.Why(workload.CodeJob),
				Devices: []state.Seat{{Device: devices[i], Epoch: v.Devices.At(devices[i]).Epoch, Work: state.Work{Watts: 300, Rate: 1_000_000, Tenant: "default"}}}})
		}
		do(state.Command{Plan: p})
	})
	b.StopTimer()
	b.ReportMetric(float64(n)/b.Elapsed().Seconds(), "placements/s")
	b.ReportMetric(float64((processorTime(b)-before).Microseconds())/float64(n), "cpu-us/placement")
}
