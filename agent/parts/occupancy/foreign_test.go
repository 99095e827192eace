package occupancy

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/health"
	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// fakeAgent stands in for the loop and for the parts that a round of samples asks.
type fakeAgent struct {
	part.Loop
	state reconcile.State
	meta  part.Meta
	freed int // devices that the supervisor was told are free
}

func (a *fakeAgent) State() *reconcile.State                      { return &a.state }
func (a *fakeAgent) IsTesting() bool                              { return false }
func (a *fakeAgent) IsRepairing(workload.DeviceID) bool           { return false }
func (a *fakeAgent) Step(workload.DeviceID, string, health.Event) { a.freed++ }
func (a *fakeAgent) Kill(reconcile.RunID)                         {}
func (a *fakeAgent) Meta(reconcile.RunID) *part.Meta              { return &a.meta }

// A search of all runs for each device would stall the loop of an agent with a thousand ASICs.
func TestARoundOfSamplesSearchesTheRunsOnce(t *testing.T) {
	const mining, parked = 1000, 3
	agent := &fakeAgent{state: reconcile.State{Runs: map[reconcile.RunID]reconcile.Run{}}}
	round := make([]part.Occupancy, mining+parked)
	for i := range round {
		round[i].Device = workload.DeviceID(fmt.Sprintf("n1/%d", i))
	}
	for _, seen := range round[:mining] {
		id := reconcile.RunID(seen.Device)
		agent.state.Runs[id] = reconcile.Run{ID: id, Phase: reconcile.RunRunning, Devices: []workload.DeviceID{seen.Device}}
	}
	node := &part.Node{Loop: agent, Devices: device.NewSet("n1", nil, nil, 0), Boottime: func() time.Duration { return 0 }}
	tracker := New(node, Config{})
	tracker.Needs = Needs{Maintenance: agent, Supervision: agent, Workers: agent}

	tracker.Observe(round)
	expect.Equal(t, "free devices", agent.freed, parked)
	if got := testing.AllocsPerRun(1, func() { tracker.Observe(round) }); got >= mining {
		t.Errorf("allocations in a round: got %.0f, want fewer than %d", got, mining)
	}
}
