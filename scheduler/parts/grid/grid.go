// Package grid is the part of a server that faces the power grid. The leader records what every
// site and hall draws, and turns OpenADR events and the readings of live meters into orders.
package grid

import (
	"sync"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/report/proof"
	"github.com/sluice-project/sluice/workload"
)

// DrawSampler samples what the devices of every site and hall draw.
type DrawSampler func(*state.View, workload.Instant) []proof.Sample

// Service records the draw of sites and follows grid signals.
type Service struct {
	part.Env
	log         part.Log
	keys        part.Keys
	sampleDraws DrawSampler
	readDraw    DrawReader

	// control keeps a meter open while it is judged, so that a closed one leaves no fault.
	control sync.Mutex

	mu     sync.Mutex
	meters map[string]*LiveMeter          // The key is the name of a running signal.
	faults map[string]*sluicev1.FeedFault // The key is the signal's name.
}

// New returns a service that follows no signal yet.
func New(env part.Env, log part.Log, keys part.Keys, looks DrawSampler) *Service {
	return &Service{Env: env, log: log, keys: keys, sampleDraws: looks, meters: map[string]*LiveMeter{}, faults: map[string]*sluicev1.FeedFault{}}
}

// prices returns a lookup of the energy prices in a view.
func prices(v *state.View) proof.Prices {
	return func(site workload.SiteName) *int64 {
		if micro, known := v.EnergyPrice(site); known {
			return &micro
		}
		return nil
	}
}
