package market

import (
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Default warm-ups. An ASIC restarts its boards for a new pool, and a GPU's miner builds a DAG and tunes.
const (
	asicWarmup = 3 * time.Minute
	gpuWarmup  = 40 * time.Second
)

// Warmup returns the time from an order to mine until the device's hashrate is steady: the profile's
// figure, else the default of the device's kind. A simulated device has no default.
func (r Rating) Warmup() time.Duration {
	switch {
	case r.Profile != nil && r.Profile.Switch != nil:
		return r.Profile.Switch.Warmup
	case !r.Measures || r.Device.Sim:
		return 0
	case r.Device.Kind == workload.ASIC:
		return asicWarmup
	}
	return gpuWarmup
}
