package agent

import (
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// minerAccount is that of a device's slot, where workloads get accounts of their own.
func minerAccount(d workload.DeviceID) uint32 {
	return workload.MinerAccounts + uint32(d.Slot())%(1<<16)
}

// grantDevices fills in what the drivers say that the run needs, and what it must not reach.
func (w *worker) grantDevices(spec *runner.Spec) (err error) {
	devices := w.agent.devices
	for _, id := range spec.Devices {
		if d, ok := devices.Device(id); ok {
			card, _ := workload.CardOf(d.UUID)
			spec.UUIDs = append(spec.UUIDs, card)
		}
	}
	if spec.Access, err = devices.Access(w.ctx, spec.Devices); err != nil {
		w.agent.requestDiscovery()
		return nodeFault{err}
	}
	return nil
}

// isolate fills in what sets a run apart. own says that the device is opened by
// nodes of the agent's account, such as a serial port.
func (w *worker) isolate(spec *runner.Spec, own bool) {
	a, run := w.agent, w.meta.Run
	accounts := a.config.OwnAccounts && !own
	if run.Train != nil {
		spec.Profile = run.Train.Isolation
		asked := run.Train.Spec.Run
		spec.CPUs, spec.Memory = asked.CPUs.On(len(run.Devices)), asked.Memory.On(len(run.Devices))
		spec.Tenant, spec.Mountable = run.Train.Spec.Default().Tenant, run.Train.Mounts
		if accounts {
			spec.UID = spec.Tenant.Account()
		}
		if run.Train.Apart {
			spec.Network = &shim.Network{Tenant: spec.Tenant.Account()}
			for _, peer := range run.Train.Peers {
				spec.Network.Peers = append(spec.Network.Peers, peer.Account())
			}
		}
		return
	}
	spec.Profile = run.Mine.Isolation
	if spec.Profile == "" {
		spec.Profile = workload.ProfileStrict
	}
	spec.Listen = []int{w.meta.Port}
	if accounts {
		spec.UID = minerAccount(run.Devices[0])
	}
}
