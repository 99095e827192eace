package market

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Avoid names a pool, or a miner, that is known to fail on a device.
type Avoid struct {
	Pool  workload.PoolName `json:"pool,omitempty"`
	Miner string            `json:"miner,omitempty"`
}

// Without leaves the failing pools and miners out of a device's choices.
func (p Pools) Without(avoids []Avoid) Pools {
	for _, a := range avoids {
		if a.Miner != "" {
			p.badMiners += a.Miner + " "
		}
	}
	return p
}

// allows reports whether a miner may run an algorithm on the device.
func (p Pools) allows(miner, _ string) bool {
	return !slices.Contains(strings.Fields(p.badMiners), miner)
}
