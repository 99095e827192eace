package conversion

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/workload"
)

// Case is a set of prices under which every share is played.
type Case string

const (
	AsGiven        Case = "as_given"
	LowerHashprice Case = "lower_hashprice"
	LowerGPUPrice  Case = "lower_gpu_price"
	DearerPower    Case = "dearer_power"
)

// Cases begins with AsGiven.
var Cases = []Case{AsGiven, LowerHashprice, LowerGPUPrice, DearerPower}

// apply returns the scene with the case's price moved by a share.
func (c Case) apply(scene replay.Scene, by workload.PPM) replay.Scene {
	lower := func(value int64) int64 { return value - by.Of(value, workload.Down) }
	higher := func(value int64) int64 { return value + by.Of(max(value, -value), workload.Down) }
	switch c {
	case LowerHashprice:
		scene.Policy = withHashrates(scene.Policy, lower)
	case LowerGPUPrice:
		scene.Jobs = withBids(scene, lower)
		scene.Policy = withTenantPrices(scene.Policy, lower)
	case DearerPower:
		scene.Policy = withTariffs(scene.Policy, higher)
		scene.Prices.Energy = withCurves(scene.Prices.Energy, higher)
	}
	return scene
}

// withHashrates moves the income of every coin alike, whichever feeds price it.
func withHashrates(policy *config.Set, move func(int64) int64) *config.Set {
	for d := range policy.OfKind(config.KindDeviceProfile) {
		profile := *d.DeviceProfile
		profile.Modes = slices.Clone(profile.Modes)
		for i := range profile.Modes {
			profile.Modes[i].Hashrate = move(profile.Modes[i].Hashrate)
		}
		d.DeviceProfile = &profile
		policy = policy.With(config.Edit{Put: &d})
	}
	return policy
}

func withBids(scene replay.Scene, move func(int64) int64) []replay.Job {
	jobs := slices.Clone(scene.Jobs)
	for i := range jobs {
		value := &jobs[i].Spec.Value
		value.Bid = workload.Rate(move(int64(value.Bid)))
	}
	return jobs
}

func withTenantPrices(policy *config.Set, move func(int64) int64) *config.Set {
	for d := range policy.OfKind(config.KindTenant) {
		if price := d.Tenant.TransferPrice; price != nil {
			d.Tenant = new(*d.Tenant)
			d.Tenant.TransferPrice = &config.Amount{Micro: move(price.Micro), Currency: price.Currency}
			policy = policy.With(config.Edit{Put: &d})
		}
	}
	return policy
}

func withTariffs(policy *config.Set, move func(int64) int64) *config.Set {
	for d := range policy.OfKind(config.KindTariff) {
		fx := d.Tariff.FX
		d.Tariff = d.Tariff.Converted(d.Tariff.Currency, func(micro int64, _ bool) int64 { return move(micro) })
		d.Tariff.FX = fx
		policy = policy.With(config.Edit{Put: &d})
	}
	return policy
}

func withCurves(curves map[string]market.Curve, move func(int64) int64) map[string]market.Curve {
	moved := map[string]market.Curve{}
	for feed, c := range curves { // The order does not matter for a map.
		c.Micro = slices.Clone(c.Micro)
		for i, micro := range c.Micro {
			if micro != market.NoPrice {
				c.Micro[i] = move(micro)
			}
		}
		moved[feed] = c
	}
	return moved
}
