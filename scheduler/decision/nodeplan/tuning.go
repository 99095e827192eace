package nodeplan

import (
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Tuning is what an order sets on a device while it mines. The zero value sets nothing.
type Tuning struct {
	PowerCap int64 // watts at the board
	Clocks   workload.Clocks
	Fan      int // percent
}

func tuningOf(mode config.Mode) Tuning {
	return Tuning{PowerCap: mode.PowerCap, Clocks: workload.Clocks(mode.Clocks), Fan: int(mode.Fan.Of(100, workload.Up))}
}

// HostedTuning returns, by algorithm, what orders would set on a customer's machine, also on one that rests now.
// Algorithms without any setting are left out.
func HostedTuning(rating state.Rating) map[string]Tuning {
	if rating.Profile == nil || rating.Control() == workload.ControlWatch {
		return nil
	}
	byAlgorithm := map[string]Tuning{}
	for _, o := range rating.AllChoices() {
		tuning := tuningOf(o.Mode)
		if rating.Device.Kind == workload.ASIC { // No firmware takes clocks or a fan speed from Sluice.
			tuning = Tuning{PowerCap: tuning.PowerCap}
		}
		if o.IsFirstMode() && tuning != (Tuning{}) {
			byAlgorithm[o.Mode.Algorithm] = tuning
		}
	}
	return byAlgorithm
}
