package nodeplan

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// controlOf returns Assignment.Control. A lower level holds at once, while a higher one waits for a round.
func controlOf(v *state.View, d *state.Device) workload.Control {
	switch {
	case d.Kind != workload.ASIC:
		return ""
	case d.Watched():
		return workload.ControlWatch
	}
	if level := v.Rate(v.Policy, d).Control(); level != workload.ControlFull {
		return level
	}
	if v.AwaitsItsMachine(d) {
		return workload.ControlPower
	}
	return ""
}

// restraint says what the process that steers a machine must leave alone.
func restraint(v *state.View, d *state.Device, a workload.Assignment) workload.Restraint {
	switch {
	case !v.Has(state.FeatureControl) || !mining.TakesSpares(*a.Mine): // A pinned program may lack the flags.
		return workload.Restraint{KeepsPools: !a.Control.SetsPools()}
	case !a.Control.SetsPools():
		return workload.Restraint{KeepsPools: true, Removes: d.RemovedAccount(v.Policy)}
	}
	r := workload.Restraint{KeepsWorker: v.BeganWith(state.FeatureControl), Yields: v.Policy.Cluster().Payout == nil}
	if site := v.Policy.Site(d.Site); site != nil && site.WorkerNames != "" {
		r.KeepsWorker = site.WorkerNames == "keep"
	}
	r.Removes = d.RemovedAccount(v.Policy)
	if d.Payees != nil && r.Yields {
		accounts := append(slices.Clone(d.Payees.Own), a.Mine.Wallet)
		slices.Sort(accounts)
		r.KeepsBackups = strings.Join(slices.Compact(accounts), " ")
	}
	return r
}

// responseTime returns the shortest that a running curtailment allows at a node's site, or 0. Only ASICs need it.
func responseTime(v *state.View, node state.Node) (shortest time.Duration) {
	isMachine := func(id workload.DeviceID) bool { return v.Devices.Ref(id).Driver == workload.DriverNetMiner }
	if !slices.ContainsFunc(node.Devices, isMachine) {
		return 0
	}
	for d := range v.Policy.OfKind(config.KindOverride) {
		o := d.Override
		here := o.Scope == nil || o.Scope.Site == "" || o.Scope.Site == node.Site
		if here && o.Power != nil && o.Power.ResponseTime > 0 && o.ActiveAt(v.At) {
			shortest = min(cmp.Or(shortest, o.Power.ResponseTime), o.Power.ResponseTime)
		}
	}
	return shortest
}
