package agent

import (
	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/supervise"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
)

// superviseDevices feeds a round of samples to the supervisor, and returns the samples for the leader.
func (a *Agent) superviseDevices(fresh []workload.Sample, silent []bool) []workload.Sample {
	orders := map[workload.DeviceID]*workload.MineOrder{}
	for _, run := range a.controller.State.Runs { // Runs share no device, so the order does not matter.
		orders[run.Devices[0]] = run.Mine
	}
	inputs := make([]supervise.Input, 0, len(fresh))
	for i, s := range fresh {
		d, ok := a.devices.Device(s.Device)
		if !ok {
			continue
		}
		in := a.supervisorInput(d)
		in.Sample, in.Silent = s, silent[i]
		if stats, ok := a.samples.stats[d.ID]; ok && orders[d.ID] != nil {
			in.Stats, in.Baseline = &stats, a.baseline(d, *orders[d.ID])
		}
		inputs = append(inputs, in)
	}
	now := a.controller.Now(a.reading())
	round := a.supervisor.Observe(now, &a.controller.State, inputs)
	a.carryOut(round)
	for i, s := range round.Samples {
		a.logHealth(a.supervisor.Describe(inputs[i].Device))
		round.Samples[i] = a.repeatLost(s, inputs[i].Sample.Hashrate, now.Boot)
	}
	return round.Samples
}

// supervisorInput describes a device without its figures.
func (a *Agent) supervisorInput(d workload.Device) supervise.Input {
	in := supervise.Input{Device: d}
	if _, listed := a.record.Ladder[d.UUID]; listed {
		driver, _ := a.devices.Driver(d.ID)
		_, in.CanReset = driver.(device.Resetter)
		_, in.CanTest = driver.(device.Tester)
		in.Busy = a.busy(d.ID)
	}
	return in
}

// released carries out the new releases of a plan.
func (a *Agent) released(plan *workload.NodePlan) {
	var inputs []supervise.Input
	for _, order := range plan.Assignments {
		if d, ok := a.devices.Device(order.Device); ok && order.Released > a.record.Released[d.UUID] {
			inputs = append(inputs, a.supervisorInput(d))
		}
	}
	if len(inputs) > 0 {
		a.carryOut(a.supervisor.Release(a.controller.Now(a.reading()), &a.controller.State, inputs))
	}
}

// carryOut does what the supervisor has decided.
func (a *Agent) carryOut(round supervise.Round) {
	a.keepDeviceMemory()
	for _, d := range round.Released {
		a.config.Log.Info("device released by a person", "device", d.ID, "uuid", d.UUID)
		a.dropBenchmarks(d)
	}
	for _, r := range round.Repairs {
		a.startRepair(r.Device.ID, r.Device.UUID, r.Effect)
	}
	for _, id := range round.Reboots {
		a.config.Log.Warn("the machine does not deliver, and is rebooted", "device", id)
		a.wg.Go(func() {
			if err := a.devices.Restart(a.ctx, id); err != nil {
				a.config.Log.Error("the machine was not rebooted", "device", id, "error", err)
			}
		})
	}
	a.tellDevices() // The leader learns a cause before the stop that follows from it.
	if len(round.Events) > 0 {
		a.apply(reconcile.Together(round.Events))
	}
}

// keepDeviceMemory has the record saved if the supervisor has changed it.
func (a *Agent) keepDeviceMemory() {
	a.dirty = a.dirty || a.supervisor.Dirty
	a.supervisor.Dirty = false
}

// logHealth logs each change of a device's health or fault.
func (a *Agent) logHealth(d workload.Device) {
	state := ""
	if d.Health != workload.Healthy {
		state = string(d.Health) + " " + d.Code
	}
	if a.health.logged[d.ID] == state {
		return
	}
	if a.health.logged == nil {
		a.health.logged = map[workload.DeviceID]string{}
	}
	a.health.logged[d.ID] = state
	a.config.Log.Warn("device health", "device", d.ID, "uuid", d.UUID, "health", string(d.Health), "code", d.Code, "text", d.Note)
}
