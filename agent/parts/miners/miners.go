// Package miners prepares miners, reads their figures, and probes their pools.
package miners

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"os"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/health"
	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/cuda"
	"github.com/sluice-project/sluice/workload/mining"
)

// Config has the part's settings, as in agent.Config.
type Config struct {
	PollMiners, LookEvery, ReturnAfter time.Duration
}

// Needs is all that the part asks of the rest of the agent.
type Needs struct {
	Leader      part.Leader
	Payouts     interface{ CheckMiners(context.Context) }
	Supervision interface {
		Step(id workload.DeviceID, uuid string, e health.Event)
	}
	Workers interface {
		FreePort() (int, error)
		Meta(reconcile.RunID) *part.Meta
	}
	Supervisor interface {
		Starting(workload.DeviceID) bool
		Probed(endpoint string, up bool)
	}
}

// Manager holds what miners have reported.
type Manager struct {
	*part.Node
	Needs
	config Config

	stats  map[workload.DeviceID]mining.Stats // of the miners' own API
	bench  benchmarks
	probes prober
}

// New returns the part without its Needs.
func New(node *part.Node, config Config) *Manager {
	mm := &Manager{Node: node, config: config, stats: map[workload.DeviceID]mining.Stats{}}
	mm.openBenchmarks()
	return mm
}

// Prepare gives a miner its command line and its environment.
func (mm *Manager) Prepare(s *part.Start) error {
	run := s.Run
	dev, ok := mm.Devices.Device(run.Devices[0])
	if !ok {
		return workload.Errorf(workload.NotFound, "device %s is not on this node", run.Devices[0])
	}
	var err error
	if s.Port, err = mm.Workers.FreePort(); err != nil {
		return err
	}
	var token [16]byte
	if _, err := rand.Read(token[:]); err != nil {
		return err
	}
	s.Token = hex.EncodeToString(token[:])
	s.Spec.Argv, err = s.Command(mm.MinerLocals(dev))
	if err != nil {
		return err
	}
	s.Spec.SHA256 = run.Mine.SHA256
	s.Spec.Env = []string{"SLUICE_MINER_TOKEN=" + s.Token, "SLUICE_DEVICE=" + string(dev.ID)}
	s.Spec.Env = append(s.Spec.Env, cuda.Env(s.Spec.UUIDs...)...)
	equipment, own, err := mm.Devices.Equip(dev.ID)
	if err != nil {
		return err
	}
	s.Equipped = own
	if own {
		return mm.addDriverEnv(s, equipment)
	}
	return nil
}

// addDriverEnv passes the driver's environment variables to a process.
func (mm *Manager) addDriverEnv(s *part.Start, equipment []string) error {
	s.Spec.Piloted = part.Steers(s.Run)
	s.Spec.Env = append(append(s.Spec.Env, equipment...), device.EnvRelief+"="+part.ReliefFile(mm.Runner.Dir(s.Spec.ID), s.Run))
	for _, v := range equipment {
		if dir, ok := strings.CutPrefix(v, device.EnvMemory+"="); ok && !s.Spec.Piloted {
			s.Spec.Checkpoints = dir // The process stores the machine's original settings there.
			return os.MkdirAll(dir, 0o755)
		}
	}
	return nil
}

// Stats returns what a device's miner has last reported.
func (mm *Manager) Stats(id workload.DeviceID) (mining.Stats, bool) {
	stats, ok := mm.stats[id]
	return stats, ok
}

// Forget drops the figures of an ended run.
func (mm *Manager) Forget(e *part.End) {
	delete(mm.bench.looks, e.Run.ID)
	for _, id := range e.Run.Devices {
		delete(mm.stats, id)
	}
}
