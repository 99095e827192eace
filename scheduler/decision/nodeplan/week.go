package nodeplan

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// ASICs mine on without servers for as long as their plan can name every limit.

const (
	// WeekLife is the life of such a plan. It leaves a full week after the plan's age and the drift of clocks.
	WeekLife = 8 * 24 * time.Hour
	// weekHorizon is its BanHorizon.
	weekHorizon = 9 * 24 * workload.HourMillis
)

// of returns the outlook from which a node gets its bans and caps.
func (o outlookView) of(node state.Node) outlookView {
	steered := func(id workload.DeviceID) bool { return o.view.Devices.Ref(id).Driver == workload.DriverNetMiner }
	if !slices.ContainsFunc(node.Devices, steered) || !node.Agent.Has(state.FeatureControl) || !o.foreseeable(node.Site) {
		return o
	}
	if o.week == nil {
		o.week = NewOutlook(o.view, o.At)
		o.week.horizon = weekHorizon
	}
	if week := o.week.on(o.view); week.complete(node) {
		return week
	}
	return o
}

// foreseeable reports whether a site has no limit that needs a leader: a signal, a meter, a call or a quota.
func (o outlookView) foreseeable(name workload.SiteName) bool {
	policy := o.view.Policy
	site := policy.Site(name)
	if site == nil || site.EnergyQuota != nil || policy.NamesMiningLease() {
		return false
	}
	for d := range policy.OfKind(config.KindSignal) {
		if d.Signal.Site == name {
			return false
		}
	}
	for d := range policy.OfKind(config.KindCalendar) {
		if c := d.Calendar; (c.Calls != nil || c.Strike != nil) && c.Applies(name, site) {
			return false
		}
	}
	return true
}

// complete reports whether a node's plan can hold every known limit up to the horizon.
func (o outlookView) complete(node state.Node) bool {
	zones, until := o.zonesOf(node), o.At+o.horizon
	for d := range o.view.Policy.OfKind(config.KindOverride) {
		over := d.Override
		inPlan := over.Power != nil && over.Scope != nil && slices.Contains(zones, zone{over.Scope.Site, over.Scope.Hall, over.Scope.Rack})
		affected := func(id workload.DeviceID) bool { return o.view.Devices.Ref(id).Under(over) }
		if o.At < over.From && over.From < until && !inPlan && slices.ContainsFunc(node.Devices, affected) {
			return false
		}
	}
	cut := func(z zone) bool { return len(o.shares(z)) >= maxWindows }
	edges := o.view.Policy.CapEdges(node.Site, o.At, until)
	return max(len(o.Bans(node.Site)), len(edges)) < maxWindows && !slices.ContainsFunc(zones, cut)
}

// extendToWeek lengthens a plan and the leases of its ASICs. Other miners keep theirs.
func extendToWeek(p *workload.NodePlan) {
	p.ExpiresAt = p.IssuedAt.Add(WeekLife)
	for i, a := range p.Assignments {
		if a.Mine != nil && mining.ControlsDevice(*a.Mine) {
			p.Assignments[i].Lease = WeekLife
		}
	}
}
