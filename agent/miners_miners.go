package agent

import (
	"crypto/rand"
	"encoding/hex"
	"os"
	"strings"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/cuda"
)

func (w *worker) compileMining(spec *runner.Spec) error {
	a, run := w.agent, w.meta.Run
	dev, ok := a.devices.Device(run.Devices[0])
	if !ok {
		return workload.Errorf(workload.NotFound, "device %s is not on this node", run.Devices[0])
	}
	var err error
	if w.meta.Port, err = a.ports.free(); err != nil {
		return err
	}
	var token [16]byte
	if _, err := rand.Read(token[:]); err != nil {
		return err
	}
	w.meta.Token = hex.EncodeToString(token[:])
	spec.Argv, err = w.meta.command(a.config.minerLocals(dev))
	if err != nil {
		return err
	}
	spec.SHA256 = run.Mine.SHA256
	spec.Env = []string{"SLUICE_MINER_TOKEN=" + w.meta.Token, "SLUICE_DEVICE=" + string(dev.ID)}
	spec.Env = append(spec.Env, cuda.Env(spec.UUIDs...)...)
	equipment, own, err := a.devices.Equip(dev.ID)
	if err != nil {
		return err
	}
	w.isolate(spec, own)
	if own {
		return w.addDriverEnv(spec, equipment)
	}
	w.capPower(run.Mine.PowerCap)
	a.tuning.set(w.ctx, dev, run.ID, run.Mine.Clocks)
	a.tuning.setFan(w.ctx, dev, run.ID, run.Mine.Fan)
	return nil
}

// addDriverEnv passes the driver's environment variables to a process.
func (w *worker) addDriverEnv(spec *runner.Spec, equipment []string) error {
	spec.Piloted = steers(w.meta.Run)
	spec.Env = append(append(spec.Env, equipment...), device.EnvRelief+"="+reliefFile(w.runDir(), w.meta.Run))
	for _, v := range equipment {
		if dir, ok := strings.CutPrefix(v, device.EnvMemory+"="); ok && !spec.Piloted {
			spec.Checkpoints = dir // The process stores the machine's original settings there.
			return os.MkdirAll(dir, 0o755)
		}
	}
	return nil
}

func (w *worker) runDir() string { return w.agent.runner.Dir(string(w.meta.Run.ID)) }
