package market

import (
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// SlowedMoney is TrainingMoney under a power limit, where the step has one.
func SlowedMoney(profile *config.DeviceProfile, step config.PowerStep, bid workload.Rate, pue workload.PPM, microPerKWh int64) (Money, bool) {
	if profile == nil || profile.Training == nil || step.Cap <= 0 {
		return TrainingMoney(profile, bid, pue, microPerKWh)
	}
	slowed, training := *profile, *profile.Training
	training.Power = min(training.Power, step.Cap)
	training.Speed = workload.PPM(step.Speed.Of(int64(training.Speed), workload.Down))
	slowed.Training = &training
	return TrainingMoney(&slowed, bid, pue, microPerKWh)
}
