package supervise

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

const (
	tick      = 5 * time.Second
	fullRate  = 120_000
	fullWatts = 300
)

// node plays equal devices under a Supervisor. They start and stop together.
type node struct {
	*Supervisor
	memory  Memory
	state   reconcile.State
	devices []workload.Device
	order   workload.Assignment

	now, started, startTime time.Duration
	starts, pool            int
	accepted                int64
	parked, cut             bool

	sample  workload.Sample
	actions []string        // These name each restart and reboot.
	times   []time.Duration // They came at these times.
}

// fault changes the input of a healthy device.
type fault func(*Input)

func newNode(kind workload.DeviceKind, devices int, endpoints ...string) *node {
	n := &node{startTime: 10 * time.Second}
	n.Supervisor = New(Rules{}, &n.memory)
	n.order.Mine = &workload.MineOrder{Pool: "p", Endpoints: endpoints, Hashrate: fullRate, Watts: fullWatts}
	if kind == workload.ASIC {
		n.startTime, n.order.Mine.Command = 170*time.Second, []string{"sluice", "agent", "steer"}
	}
	for i := range devices {
		id := fmt.Sprint("n/", i)
		n.devices = append(n.devices, workload.Device{ID: workload.DeviceID(id), UUID: id, Kind: kind, Health: workload.Healthy})
	}
	for _, e := range endpoints {
		n.Probed(e, true)
	}
	return n
}

func gpu() *node  { return newNode(workload.GPU, 1, "a:1") }
func asic() *node { return newNode(workload.ASIC, 1, "a:1", "b:1") }

func (n *node) fault() string { return n.Describe(n.devices[0]).Code }

// inputs sets the plan and the runs, and returns the figures of healthy devices.
func (n *node) inputs() (inputs []Input) {
	n.state.Plan, n.state.Runs = &workload.NodePlan{}, map[reconcile.RunID]reconcile.Run{}
	for _, d := range n.devices {
		n.order.Device = d.ID
		n.state.Plan.Assignments = append(n.state.Plan.Assignments, n.order)
		s := workload.UnknownSample(d.ID, workload.Instant(n.now.Milliseconds()))
		s.Hashrate, s.Watts, s.Utilisation, s.MilliC = 0, 20, 0, 0
		if n.parked || n.cut {
			n.started = n.now
		} else {
			id := reconcile.RunID(fmt.Sprint(d.ID, "-", n.starts))
			n.state.Runs[id] = reconcile.Run{ID: id, Devices: []workload.DeviceID{d.ID}, Mine: n.order.Mine, Phase: reconcile.RunRunning, Pool: n.pool}
		}
		stats := mining.Stats{Accepted: n.accepted}
		if n.now-n.started >= n.startTime {
			s.Hashrate, s.Watts, s.Utilisation, s.MilliC = fullRate, fullWatts, workload.One, 60_000
			stats.Accepted++
		}
		inputs = append(inputs, Input{Device: d, Sample: s, Stats: &stats})
	}
	return inputs
}

func (n *node) step(faults ...fault) {
	n.now += tick
	inputs := n.inputs()
	for i := range inputs {
		in := &inputs[i]
		for _, f := range faults {
			f(in)
		}
		in.Stats.Hashrate = in.Sample.Hashrate
		if in.Device.Kind == workload.GPU {
			in.Sample.Hashrate = -1
		}
	}
	n.accepted = inputs[0].Stats.Accepted
	round := n.Observe(reconcile.Now{Boot: n.now, Wall: workload.Instant(n.now.Milliseconds())}, &n.state, inputs)
	n.sample = round.Samples[0]
	for range round.Reboots {
		n.restart("reboot")
	}
	for _, e := range round.Events {
		switch e := e.(type) {
		case reconcile.CutOff:
			n.cut = len(slices.Concat(e.Devices, e.Mining)) > 0
		case reconcile.Ailing:
			n.starts++
			n.pool = []int{n.pool, n.pool + 1, 0}[e.Pool]
			n.restart([]string{"restart", "next", "first"}[e.Pool])
		}
	}
}

func (n *node) restart(action string) {
	n.started, n.actions, n.times = n.now, append(n.actions, action), append(n.times, n.now)
}

func (n *node) play(span time.Duration, faults ...fault) *node {
	for range span / tick {
		n.step(faults...)
	}
	return n
}

// until returns how long it took until a condition held, and at most a day.
func (n *node) until(done func() bool, faults ...fault) time.Duration {
	began := n.now
	for !done() && n.now-began < 24*time.Hour {
		n.step(faults...)
	}
	return n.now - began
}

func (n *node) noShares(in *Input) { in.Stats.Accepted = n.accepted }

func idle(in *Input)     { in.Sample.Watts, in.Sample.Utilisation = 20, 0 }
func zeroRate(in *Input) { in.Sample.Hashrate = 0 }
func nullRate(in *Input) { in.Sample.Hashrate = -1 }
func noWatts(in *Input)  { in.Sample.Watts = -1 }
func noPool(in *Input)   { in.Sample.NoPool = true }
func silent(in *Input)   { in.Silent, in.Sample = true, workload.UnknownSample(in.Device.ID, 1) }

func percent(p int64) fault {
	return func(in *Input) { in.Sample.Hashrate = in.Sample.Hashrate * p / 100 }
}

func deadBoard(in *Input) {
	if in.Sample.Hashrate > 0 {
		in.Sample.Hashrate, in.Sample.BoardFault = fullRate/3*2, "board 3 does not hash"
	}
}

// celsius sets the temperature of boards that have power.
func celsius(c int64) fault {
	return func(in *Input) { in.Sample.MilliC = min(in.Sample.MilliC, 1) * c * 1000 }
}
