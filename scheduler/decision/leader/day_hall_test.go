package leader

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/worklog"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// This file emulates the hardware, the pools and the meter of the day in day_test.go. It counts in
// floats, by figures of its own, and calls nothing of market, state or ledger to do so.

// span is a part of the day, in hours.
type span struct{ from, to float64 }

func during(hour float64, spans ...span) bool {
	for _, s := range spans {
		if s.from <= hour && hour < s.to {
			return true
		}
	}
	return false
}

// mode is what a machine really does, in hashes/s and watts.
type mode struct{ rate, watts float64 }

type machine struct {
	device workload.Device
	modes  map[string]mode
	idle   float64
	// The machine hashes nothing until warmUp after its start, and at 86 % until tuned.
	warmUp, tuned    time.Duration
	bootsWithoutPool bool
	// With a weak board, the machine has 60 % of its rate at 85 % of its draw.
	weak, unplugged []span

	order   workload.Assignment
	started time.Duration
}

type rig struct {
	name        workload.NodeID
	machines    []*machine
	cutOff, off []span

	boot, seq int
	connected bool
	obeyed    uint64 // It is the log's index at the last plan.
	work      worklog.Log
}

func (r *rig) add(m *machine) {
	m.device.ID = workload.NewDeviceID(r.name, len(r.machines))
	m.device.UUID, m.device.Health = string(m.device.ID), workload.Healthy
	r.machines = append(r.machines, m)
}

// scenario is what happens in one day.
type scenario struct {
	rigs       []*rig
	documents  func(at time.Duration) string // They extend dayPolicy.
	hashprice  func(coin workload.CoinName, hour float64) float64
	poolsDown  map[workload.PoolName][]span
	serversOff []span
}

func faultsScenario() scenario {
	return scenario{rigs: newRigs(), documents: func(time.Duration) string { return typedProfiles }, hashprice: hashprice,
		poolsDown: map[workload.PoolName][]span{"btc": {{3, 5}}, "rvn": {{13, 14}}, "etc": {{13.5, 14.5}}}, serversOff: []span{{20.2, 20.9}}}
}

var (
	poolFees  = map[workload.PoolName]float64{"btc": 0.02, "bch": 0.02, "btc-spare": 0.04, "rvn": 0.01, "etc": 0.01}
	minerFees = map[string]float64{"rex": 0.01, "lol": 0.007, "steer": 0}
	// lol is a twentieth slower than rex.
	minerSpeed = map[string]float64{"rex": 1, "lol": 0.95, "steer": 1}
)

// hashprice is in USD a day for a TH/s of BTC, or for a MH/s of the others. It moves by the hour.
func hashprice(coin workload.CoinName, hour float64) float64 {
	wave := math.Sin(math.Floor(hour) / 24 * 4 * math.Pi)
	price := map[workload.CoinName]float64{"BTC": 0.056 + 0.004*wave, "RVN": 0.0135 - 0.002*wave, "ETC": 0.0052 + 0.001*wave}[coin]
	return math.Round(price*1e6) / 1e6
}

// powerPrice is in USD/kWh, and repeats the tariff of dayPolicy.
func powerPrice(hour float64) float64 {
	switch {
	case during(hour, span{17, 20}):
		return 0.12
	case during(hour, span{8, 17}):
		return 0.06
	}
	return 0.04
}

const dayPUE = 1.1

func newRigs() []*rig {
	gpu := func(model string, kawpow, etchash mode) *machine {
		return &machine{device: workload.Device{Kind: workload.GPU, Model: workload.ModelName(model), Driver: "nvml"},
			modes: map[string]mode{"kawpow": kawpow, "etchash": etchash}, idle: 25, warmUp: 20 * time.Second}
	}
	asic := func(model string, sha mode, weak, unplugged []span) *machine {
		return &machine{device: workload.Device{Kind: workload.ASIC, Model: workload.ModelName(model), Driver: "netminer", Algorithm: "sha256d"},
			modes: map[string]mode{"sha256d": sha}, idle: 30, warmUp: time.Minute, weak: weak, unplugged: unplugged}
	}
	typedGPU := func() *machine { return gpu("typed-gpu", mode{62e6, 330}, mode{127e6, 250}) }
	newGPU := func() *machine { return gpu("new-gpu", mode{46e6, 240}, mode{98e6, 225}) }
	rigs := []*rig{
		{name: "gpus", machines: []*machine{typedGPU(), typedGPU(), newGPU(), newGPU()}, cutOff: []span{{9.3, 10.8}}},
		{name: "hall", off: []span{{6.1, 7.1}}, cutOff: []span{{22, 23.5}}, machines: []*machine{
			asic("typed-asic", mode{104e12, 3250}, nil, nil),
			asic("typed-asic", mode{99e12, 3200}, []span{{2, 24}}, nil),
			asic("typed-asic", mode{101e12, 3150}, []span{{10, 12}}, nil),
			asic("typed-asic", mode{96e12, 3300}, nil, []span{{15, 15.5}}),
			asic("old-asic", mode{56e12, 2900}, nil, nil),
		}},
		{name: "shed", machines: []*machine{
			asic("new-asic", mode{141e12, 3010}, nil, nil),
			asic("new-asic", mode{138e12, 3050}, []span{{11, 24}}, []span{{1, 1.2}}),
		}},
	}
	for _, r := range rigs {
		machines := r.machines
		r.machines = nil
		for _, m := range machines {
			r.add(m)
		}
	}
	return rigs
}

// typedProfiles are wrong, and lack two models.
const typedProfiles = `
---
kind: DeviceProfile
model: typed-gpu
modes: [{algorithm: kawpow, hashrate: 80MH/s, power: 200W}, {algorithm: etchash, hashrate: 120MH/s, power: 260W}]
idle: 15W
---
kind: DeviceProfile
model: typed-asic
modes: [{algorithm: sha256d, hashrate: 100TH/s, power: 3050W}]
idle: 25W
---
kind: DeviceProfile
model: old-asic
modes: [{algorithm: sha256d, hashrate: 70TH/s, power: 2400W}]
idle: 25W
`

// trueProfiles describe each machine as it is at an hour, under its own id as its model.
func trueProfiles(rigs []*rig, hour float64) string {
	var text strings.Builder
	for _, r := range rigs {
		for _, m := range r.machines {
			fmt.Fprintf(&text, "---\nkind: DeviceProfile\nmodel: %s\nidle: %.0fW\nmodes:\n", m.device.Model, m.idle)
			for _, algorithm := range []string{"sha256d", "kawpow", "etchash"} {
				if _, ok := m.modes[algorithm]; ok {
					now := m.mode(algorithm, hour)
					fmt.Fprintf(&text, "  - {algorithm: %s, hashrate: %.1fMH/s, power: %.0fW}\n", algorithm, now.rate/1e6, now.watts)
				}
			}
		}
	}
	return text.String()
}

func (m *machine) mode(algorithm string, hour float64) mode {
	now := m.modes[algorithm]
	if during(hour, m.weak...) {
		return mode{now.rate * 0.6, now.watts * 0.85}
	}
	return now
}

// does returns what the machine does at a time of the day.
func (m *machine) does(day scenario, at time.Duration) (now mode, noPool bool) {
	hour, order := at.Hours(), m.order.Mine
	switch {
	case during(hour, m.unplugged...):
		m.started = at
		return mode{}, false
	case order == nil:
		return mode{0, m.idle}, false
	case during(hour, day.poolsDown[order.Pool]...):
		m.started = at
		return mode{0, m.idle * 4}, true
	case at-m.started < m.warmUp:
		return mode{0, m.mode(order.Algorithm, hour).watts / 2}, m.bootsWithoutPool
	}
	now = m.mode(order.Algorithm, hour)
	now.rate *= minerSpeed[order.Miner]
	if at-m.started < m.tuned {
		now.rate *= 0.86
	}
	return now, false
}

// sample is what the machine's driver and miner say, with their noise.
func (m *machine) sample(day scenario, at time.Duration, noise *rand.Rand) workload.Sample {
	s := workload.UnknownSample(m.device.ID, 0)
	if during(at.Hours(), m.unplugged...) {
		return s
	}
	now, noPool := m.does(day, at)
	s.Hashrate = int64(now.rate * 1000 * (0.94 + 0.12*noise.Float64()))
	s.Watts = int64(math.Round(now.watts * (0.98 + 0.04*noise.Float64())))
	s.NoPool, s.Utilisation = noPool, 0
	return s
}

// accounts are what the pools credit and what the meter counts.
type accounts struct{ income, kWh, cost float64 }

func (a *accounts) count(day scenario, m *machine, at time.Duration) {
	now, _ := m.does(day, at)
	kWh := now.watts * dayPUE / 1000 * dayStep.Hours()
	a.kWh += kWh
	a.cost += kWh * powerPrice(at.Hours())
	if order := m.order.Mine; order != nil {
		unit := map[bool]float64{true: 1e12, false: 1e6}[order.Algorithm == "sha256d"]
		paid := now.rate * (1 - poolFees[order.Pool]) * (1 - minerFees[order.Miner])
		a.income += paid / unit * day.hashprice(order.Coin, at.Hours()) * dayStep.Hours() / 24
	}
}

// obey takes a node's plan, and returns the events that its agent reports.
func (r *rig) obey(plan workload.NodePlan, at time.Duration) []state.WorkloadEvent {
	var events []state.WorkloadEvent
	for _, order := range plan.Assignments {
		m := r.machines[order.Device.Slot()]
		if order.Epoch == m.order.Epoch {
			continue
		}
		kinds := []state.EventKind{state.EventFreed}
		if order.Mine != nil {
			kinds = append(kinds, state.EventStarted)
		}
		for _, kind := range kinds {
			r.seq++
			events = append(events, state.WorkloadEvent{Seq: uint64(r.seq), Kind: kind, Device: order.Device, Epoch: order.Epoch})
		}
		m.order, m.started = order, at
	}
	return events
}

func (r *rig) registration() *state.NodeRegistered {
	reg := &state.NodeRegistered{Node: r.name, Site: "north", Boot: workload.BootID(fmt.Sprint(r.boot)), Instance: "i"}
	for _, m := range r.machines {
		reg.Devices = append(reg.Devices, m.device)
		if m.order.Mine != nil {
			reg.Running = append(reg.Running, state.Running{Devices: []workload.DeviceID{m.device.ID}, Epoch: m.order.Epoch})
		}
	}
	return reg
}

// probesAt returns the results of the node's attempts to reach the pools.
func (day scenario) probesAt(hour float64) []workload.ProbeResult {
	var results []workload.ProbeResult
	for _, pool := range []workload.PoolName{"btc", "bch", "btc-spare", "rvn", "etc"} {
		result := workload.ProbeResult{Pool: pool}
		if during(hour, day.poolsDown[pool]...) {
			result.Error = "connection refused"
		}
		results = append(results, result)
	}
	return results
}
