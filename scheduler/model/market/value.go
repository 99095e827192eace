package market

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// PerHour is the totals of one hour.
type PerHour = workload.Totals[workload.Rate]

// Money is what a device comes to per hour in one use. Watts are at the meter.
type Money struct {
	PerHour
	Watts int64
	Levy  int64 // the part of the price of a kWh that falls on this use alone
	Node  int64 // the part of Watts that the device's node draws itself
	// UnpricedPace is the share of its full speed at which an unpriced job runs. It is 0 for any other use.
	UnpricedPace workload.PPM
}

// Unpriced reports whether the use is a job of the owner's own, which runs although it earns nothing.
func (m Money) Unpriced() bool { return m.UnpricedPace > 0 }

// WithNode adds a share of a node's own draw, in watts at the meter, and its cost.
func (m Money) WithNode(watts, microPerKWh int64) Money {
	m.Energy += EnergyRate(m.Watts+watts, microPerKWh) - EnergyRate(m.Watts, microPerKWh)
	m.Watts, m.Node = m.Watts+watts, m.Node+watts
	return m
}

// DeviceWatts returns Watts without the node's share.
func (m Money) DeviceWatts() int64 { return m.Watts - m.Node }

// EnergyRate is what a draw at the meter costs per hour, rounded up.
func EnergyRate(watts, microPerKWh int64) workload.Rate {
	return workload.Rate(workload.MulDiv(watts, microPerKWh, 1000, workload.Up))
}

// MiningMoney is what one device comes to on an option.
func MiningMoney(o Option, price workload.Hashprice, haircut, pue workload.PPM, microPerKWh int64) Money {
	gross := price.Gross(o.Hash)
	watts := o.Watts.AtMeter(pue)
	risk := workload.Rate(haircut.Of(int64(gross), workload.Up))
	return Money{PerHour: PerHour{Gross: gross, Risk: risk, Energy: EnergyRate(watts, microPerKWh)}, Watts: watts}
}

// TrainingMoney is what one device comes to for a job that bids a rate per
// reference GPU.
func TrainingMoney(profile *config.DeviceProfile, bid workload.Rate, pue workload.PPM, microPerKWh int64) (Money, bool) {
	return JobMoney(profile, config.PowerStep{}, config.JobPrice{Rate: bid}, pue, microPerKWh)
}

// JobMoney is what one device comes to at a price, under the step's power limit if it has one.
func JobMoney(profile *config.DeviceProfile, step config.PowerStep, price config.JobPrice, pue workload.PPM, microPerKWh int64) (Money, bool) {
	if profile == nil || profile.Training == nil {
		return Money{}, false
	}
	power := profile.Training.Power
	if step.Cap > 0 {
		power = min(power, step.Cap)
	}
	watts := power.AtMeter(pue)
	gross := price.On(profile.Training, step.Pace())
	return Money{PerHour: PerHour{Gross: gross, Energy: EnergyRate(watts, microPerKWh)}, Watts: watts}, true
}

// SwitchCost is what it costs one device to take up a use: what it would have
// earned during the warm-up. What it draws meanwhile is in the energy of the use
// from its first minute on.
func SwitchCost(warmup time.Duration, to Money) workload.Money {
	return max(to.Gross, 0).Over(warmup.Milliseconds(), workload.Up)
}
