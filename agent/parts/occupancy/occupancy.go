// Package occupancy says whether a GPU is free. It knows foreign processes, claims, held memory, the guest and the node's owner.
package occupancy

import (
	"sync/atomic"
	"time"

	"github.com/sluice-project/sluice/agent/device/health"
	"github.com/sluice-project/sluice/agent/device/vacancy"
	"github.com/sluice-project/sluice/agent/guest"
	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// Config has the part's settings, as in agent.Config.
type Config struct {
	Guest                                    guest.Config
	Rule                                     vacancy.Rule
	VacateLimit, YieldLinger, CleanupTimeout time.Duration
	Stuck                                    map[string][]shim.Process // It is part of the agent's record.
}

// Needs is all that the part asks of the rest of the agent.
type Needs struct {
	Leader    part.Leader
	Inventory interface {
		List() []workload.Device
		Report()
	}
	Maintenance interface{ IsTesting() bool }
	Supervision interface {
		IsRepairing(workload.DeviceID) bool
		Step(id workload.DeviceID, uuid string, e health.Event)
	}
	Telemetry interface{ RequestSample() }
	Workers   interface {
		Kill(reconcile.RunID)
		Meta(reconcile.RunID) *part.Meta
	}
}

// Tracker knows who else uses the GPUs.
type Tracker struct {
	*part.Node
	Needs
	config Config

	tenants   map[workload.DeviceID]tenants // of the last look
	foreign   map[workload.DeviceID]string
	others    atomic.Pointer[map[workload.DeviceID]reconcile.OtherUse]
	cleanups  map[workload.DeviceID]cleanup
	cleaning  map[workload.DeviceID]bool // The reconciler has this.
	overdrawn map[reconcile.RunID]string // why a workload on a share was killed
	lending   lending
	filling   filling
}

// New returns the part without its Needs.
func New(node *part.Node, config Config) *Tracker {
	return &Tracker{Node: node, config: config, cleanups: map[workload.DeviceID]cleanup{}, overdrawn: map[reconcile.RunID]string{}}
}
