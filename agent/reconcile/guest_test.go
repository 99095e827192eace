package reconcile

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func replica() workload.Assignment {
	a := train(7, 1, 5, 0)[0]
	a.Train.Spec.Replica = &workload.Replica{}
	return a
}

func lent() workload.Assignment {
	a := replica()
	a.Train.Spec.Replica.Lend = &workload.Lend{}
	return a
}

func firstSlotIsAGPU(d workload.DeviceID) bool { return d.Slot() == 0 }

func TestWhichRunsUseTheGPUs(t *testing.T) {
	for name, c := range map[string]struct {
		order workload.Assignment
		phase RunPhase
		want  GPUUse
	}{
		"a miner that starts": {mine(0, 5), RunStarting, GPUUse{Planned: true}},
		"a job that stops":    {train(7, 1, 5, 0)[0], RunStopping, GPUUse{Planned: true, Running: true}},
		"an ASIC":             {mine(1, 5), RunRunning, GPUUse{}},
		"a loan":              {lent(), RunRunning, GPUUse{}},
	} {
		s := State{Runs: map[RunID]Run{"r": {Devices: []workload.DeviceID{c.order.Device}, Train: c.order.Train, Phase: c.phase}}}
		expect.Equal(t, name, s.GPUUse(clock(), firstSlotIsAGPU), c.want)
	}
}

func TestOnlyWorkThatCanStartPlansToUseTheGPUs(t *testing.T) {
	expired := plan(5, mine(0, 5))
	expired.ExpiresAt = clock().Real
	job := plan(5, train(7, 1, 5, 0)...)
	for name, c := range map[string]struct {
		state State
		want  bool
	}{
		"a miner without a leader": {State{Plan: plan(5, mine(0, 5), parked(1, 5))}, true},
		"a job":                    {State{Plan: job, Heard: time.Hour - AloneAfter}, true},
		"a job without a leader":   {State{Plan: job, Heard: time.Hour - AloneAfter - 1}, false},
		"a loan":                   {State{Plan: plan(5, lent()), Heard: time.Hour}, false},
		"only an ASIC":             {State{Plan: plan(5, parked(0, 5), mine(1, 5)), Heard: time.Hour}, false},
		"an expired plan":          {State{Plan: expired}, false},
	} {
		expect.Equal(t, name, c.state.GPUUse(clock(), firstSlotIsAGPU), GPUUse{Planned: c.want, Undecided: true})
	}
}

func TestAGuestIsBarredInItsWindowsAndEvictedAGraceAhead(t *testing.T) {
	s := State{Plan: plan(5)}
	s.Plan.Guest = &workload.GuestOrder{
		Grace:  time.Second,
		Closed: []workload.Window{{From: 2000, Until: 3000}},
		Evict:  []workload.Window{{From: 1, Until: 2}, {From: 7000, Until: 8000}},
	}
	for market, want := range map[workload.Instant]GPUUse{
		0:    {Barred: true}, // An unknown clock evicts nothing.
		1999: {}, 2000: {Barred: true}, 3000: {}, 5999: {}, 6000: {Barred: true, EvictWithin: time.Second}, 8000: {},
	} {
		expect.Equal(t, fmt.Sprint("at ", int64(market)), s.GPUUse(Now{Market: market}, firstSlotIsAGPU), want)
	}
}
