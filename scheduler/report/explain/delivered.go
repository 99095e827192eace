package explain

import (
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// rateScatter is how far a healthy device's mean rate may lie from the plan's.
const rateScatter workload.PPM = 50_000

// fromModel is the origin of a rate that was measured, but that this device does not show.
const fromModel market.Origin = "model"

// Delivered is what the books hold of a mining device.
type Delivered struct {
	Hashrate int64
	Net      workload.Rate
}

// CompareWithBooks notes where the plan's rate is not the device's own. That rate then no longer counts as measured.
func (x *DeviceExplanation) CompareWithBooks(d state.Device, net workload.Rate) {
	planned := x.Now.Hashrate
	if d.Use.Kind != workload.Mining || d.Hashing == nil || d.Hashing.Hashrate == 0 || planned == 0 {
		return
	}
	rate := d.Hashing.Hashrate
	if max(rate-planned, planned-rate) <= rateScatter.Of(planned, workload.Up) {
		return
	}
	x.Delivered = &Delivered{rate, net}
	if x.Now.HashrateMeasured {
		x.Now.HashrateMeasured, x.Now.Origin = false, fromModel
	}
}
