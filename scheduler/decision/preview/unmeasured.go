package preview

import (
	"reflect"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// lacksMeasurements reports whether a change's cost depends on figures that no card has shown yet. Both plans count with
// the last rate and draw until a trial has ended, or with none, so such a change would seem to be free.
func (p *Preview) lacksMeasurements(v *state.View, changed *config.Set) bool {
	stopsMiners := slices.ContainsFunc(p.Effects, func(e Effect) bool { return e.Kind == Stop && e.At == 0 })
	before, _ := p.Before.Money()
	after, _ := p.After.Money()
	if p.measuring && stopsMiners && before == after {
		return true
	}
	retuned := map[workload.ModelName]bool{}
	for _, policy := range []*config.Set{v.Policy, changed} {
		for d := range policy.OfKind(config.KindDeviceProfile) {
			model := workload.ModelName(d.Name)
			retuned[model] = !reflect.DeepEqual(tuningOf(v.Policy, model), tuningOf(changed, model))
		}
	}
	for _, d := range v.Devices.Refs() { // Any match will do.
		if d.Kind != workload.GPU || !retuned[d.Model] {
			continue
		}
		if p.Cost.Rate == 0 || slices.ContainsFunc(v.Rate(changed, d).AllChoices(), func(o market.Option) bool { return o.Trial }) {
			return true
		}
	}
	return false
}

func tuningOf(policy *config.Set, model workload.ModelName) []config.Tuning {
	if p := policy.Profile(model); p != nil && len(p.Tuning) > 0 {
		return p.Tuning
	}
	return nil
}
