package agent

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// codeGone is the fault of a device that its driver no longer finds.
const codeGone = "gone"

// machines tells the reconciler where the devices on the network are. One that its driver has
// given up is left out: its next start fails, and the leader gives its power to another.
func machines(set *device.Set) map[workload.DeviceID]reconcile.Machine {
	var out map[workload.DeviceID]reconcile.Machine
	for _, d := range set.Devices() {
		if address, asleep, roams := set.Whereabouts(d.ID); roams && d.Code != codeGone {
			if out == nil {
				out = map[workload.DeviceID]reconcile.Machine{}
			}
			out[d.ID] = reconcile.Machine{Address: address, Asleep: asleep, Watts: set.WorkingWatts(d)}
		}
	}
	return out
}

func (a *Agent) rest() { rest(a.devices, a.controller.State, a.controller.Now(a.reading())) }

// rest tells drivers which devices are to rest by order: those that work by themselves
// would go on for whoever set them to it last. One that waits for its turn is left as it is.
func rest(set *device.Set, state reconcile.State, now reconcile.Now) {
	resting, held := state.Resting(now), map[workload.DeviceID]bool{}
	for _, run := range state.Runs { // a set: order does not matter
		held[run.Devices[0]] = true
	}
	for _, d := range set.Devices() {
		set.Rest(d.ID, resting[d.ID], state.MayWorkAsFound(d.ID))
		if state.Waiting(d.ID) && !held[d.ID] && d.Seat.Address != "" {
			set.SetUse(d.ID, device.Activity{Use: workload.Parked}) // as if its process had only just ended
		}
	}
}

// local is what a miner's command line may say of its node and its device.
func (c *Config) local(dev workload.Device) mining.Local {
	seat := dev.Seat
	if seat.Hall == "" {
		seat.Hall, seat.Rack = c.Hall, cmp.Or(seat.Rack, c.Rack)
	}
	card, _ := workload.CardOf(dev.UUID)
	return mining.Local{Node: c.Node, DeviceUUID: card, Slot: max(dev.ID.Slot(), 0), Site: c.Site, Seat: seat}
}

// reliefFile is what device.EnvRelief names. A process of its own sees its working directory alone.
func (w *worker) reliefFile() string {
	if steers(w.meta.Run) {
		return filepath.Join(w.agent.runner.Dir(string(w.meta.Run.ID)), "relieved")
	}
	return filepath.Join(w.agent.runner.WorkDir(string(w.meta.Run.ID)), "relieved")
}

// equip hands a process what its driver wants it to know.
func (w *worker) equip(spec *runner.Spec, equipment []string) error {
	spec.Piloted = steers(w.meta.Run)
	spec.Env = append(append(spec.Env, equipment...), device.EnvRelief+"="+w.reliefFile())
	for _, v := range equipment {
		if dir, ok := strings.CutPrefix(v, device.EnvMemory+"="); ok && !spec.Piloted {
			spec.Checkpoints = dir // it keeps the machine's own settings there
			return os.MkdirAll(dir, 0o755)
		}
	}
	return nil
}

// relieve has a process end without a last order. Where that fails the machine sleeps for a moment.
func (w *worker) relieve() {
	f, err := os.OpenFile(w.reliefFile(), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		w.agent.config.Log.Warn("workload not relieved", "run", w.meta.Run.ID, "error", err)
		return
	}
	f.Close()
}
