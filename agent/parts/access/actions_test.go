package access

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// tendedNode is the driver, the loop and the supervisor of a node. Its GPU n/0 mines, its GPU n/1 is idle, and n/2 is an
// ASIC on the network.
type tendedNode struct {
	device.Driver
	part.Loop
	state reconcile.State
	done  []string
}

func (n *tendedNode) Name() string { return "fake" }

func (n *tendedNode) Discover(context.Context) ([]workload.Device, error) {
	return []workload.Device{
		{UUID: "mining", Kind: workload.GPU},
		{UUID: "idle", Kind: workload.GPU},
		{UUID: "asic", Kind: workload.ASIC, Seat: workload.Seat{Address: "192.0.2.1"}},
	}, nil
}

func (n *tendedNode) Identify(_ context.Context, uuid string, on bool) error {
	n.done = append(n.done, fmt.Sprint("LED of ", uuid, " ", on))
	return nil
}

func (n *tendedNode) Restart(_ context.Context, uuid string) error {
	if uuid != "asic" {
		return workload.Errorf(workload.Invalid, "it cannot reboot").Hint("reboot its node")
	}
	n.done = append(n.done, "reboot of "+uuid)
	return nil
}

func (n *tendedNode) Rebooted(id workload.DeviceID, _ time.Duration) {
	n.done = append(n.done, "new start of "+string(id))
}

func (n *tendedNode) Call(_ context.Context, f func()) { f() }
func (n *tendedNode) State() *reconcile.State          { return &n.state }
func (n *tendedNode) Apply(reconcile.Event)            { n.done = append(n.done, "restart of a miner") }

// tend returns the answer to an action, and what has happened on the node.
func tend(t *testing.T, callerGone bool, action string, devices ...string) (end *pb.VisitEnd, done []string) {
	synctest.Test(t, func(t *testing.T) {
		n := &tendedNode{}
		n.state.Plan = new(workload.NodePlan)
		n.state.Plan.Assignments = []workload.Assignment{{Device: "n/0", Use: workload.Use{Kind: workload.Mining}}}
		set := device.NewSet("n", []device.Driver{n}, map[string]int{"mining": 0, "idle": 1, "asic": 2}, 0)
		set.Discover(t.Context())
		srv := New(&part.Node{Loop: n, Devices: set, Log: slog.New(slog.DiscardHandler), Boottime: func() time.Duration { return 0 }}, Config{})
		srv.Supervisor = n
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		if callerGone {
			cancel()
		}
		end = srv.runDeviceAction(ctx, &pb.DeviceTend{Action: action, Devices: devices})
		done = n.done
	})
	return end, done
}

func outcomes(end *pb.VisitEnd) (list []string) {
	for _, d := range end.GetTended() {
		list = append(list, d.GetId()+": "+d.GetError())
	}
	return list
}

func TestEachDeviceGetsItsActionAndItsOwnAnswer(t *testing.T) {
	for _, c := range []struct {
		action                 string
		devices, answers, done []string
	}{
		{"locate", []string{"n/2"}, []string{"n/2: "}, []string{"LED of asic true"}},
		{"dark", []string{"n/2"}, []string{"n/2: "}, []string{"LED of asic false"}},
		{"reboot", []string{"n/0", "n/2"}, []string{"n/0: it cannot reboot; reboot its node", "n/2: "}, []string{"reboot of asic", "new start of n/2"}},
		{"restart-miner", []string{"n/2", "n/1", "n/0"},
			[]string{"n/2: it is an ASIC on the network, whose miner restarts only with a reboot", "n/1: it is not mining", "n/0: "},
			[]string{"restart of a miner"}},
	} {
		end, done := tend(t, false, c.action, c.devices...)
		expect.Equal(t, c.action+": the answers", outcomes(end), c.answers)
		expect.Equal(t, c.action+": what was done", done, c.done)
	}
}

func TestAnActionReachesMoreDevicesThanRunAtOnce(t *testing.T) {
	var devices []string
	for i := range maxParallelActions + 1 {
		devices = append(devices, fmt.Sprint("n/", 10+i))
	}
	end, _ := tend(t, false, "restart-miner", devices...)
	expect.Equal(t, "answers", len(end.GetTended()), len(devices))
}

func TestAnUnknownOrAbandonedActionDoesNothing(t *testing.T) {
	end, done := tend(t, false, "polish", "n/2")
	expect.Equal(t, "the answer to an unknown action", end.GetError(), "this agent cannot polish devices")
	expect.Equal(t, "what it has done", done, nil)
	end, done = tend(t, true, "reboot", "n/2")
	expect.Equal(t, "the answer without a caller", outcomes(end), []string{"n/2: the caller has gone"})
	expect.Equal(t, "what was done without a caller", done, nil)
}
