package api

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/metering"
	"github.com/sluice-project/sluice/workload"
)

func (o *operator) GetStatus(ctx context.Context, _ *sluicev1.GetStatusRequest) (*sluicev1.Status, error) {
	v := o.core.View()
	now, speed := o.core.Market()
	now = max(now, v.At)
	info, visible := o.core.Round(), visibleTo(v, identity.CallerFrom(ctx))
	m := &sluicev1.Status{
		LogIndex: v.Index, ConfigRevision: v.Edition().Number(), Nodes: visible.countNodes(v), Devices: &sluicev1.DeviceCounts{}, PowerW: &sluicev1.PowerNow{Cap: -1},
		Plan: summary(v, info), Currency: v.Policy.Cluster().Currency, MarketMs: int64(now), MarketSpeed: speed, Jobs: jobCounts(v), Quotes: quotes(v, now), Hashprices: hashprices(v, now),
		AllMining: &sluicev1.MoneyPerHour{}, AllParked: &sluicev1.MoneyPerHour{},
	}
	o.describeGroup(ctx, m)
	o.addUnnotified(ctx, m)
	if info.Round != nil {
		mining, parked := info.Round.Board.Counterfactuals()
		m.AllMining, m.AllParked = perHour(mining.Revenue(), mining.Cost()), perHour(parked.Revenue(), parked.Cost())
	} else if v.Book != nil { // no plan of our own: the standing figures of the books, whole
		m.AllMining, m.AllParked = wholeNet(v.Book.Base.AllMining), wholeNet(v.Book.Base.AllParked)
	}
	if v.Book != nil && v.Book.Base.Compared {
		m.GainMicroPerHour = new(int64(v.Book.Base.Gain))
	}
	if info.Round != nil {
		m.Targets = targetStatuses(withCosts(info.Round.Targets(), v), v.Policy)
	}
	m.FeedsFailing = o.core.FeedFaults(ctx)
	_, wall := o.clock(v)
	m.Budgets = budgets(v, now, wall)
	store, age, _ := o.core.PolicyState()
	m.ConfigState, m.ConfigCondition, m.ConfigAgeMs = store.String(), wire.ConditionToProto(store), age.Milliseconds()
	m.Drains = drainGroups(v)
	o.addFleet(m, v, visible)
	m.InUse, m.Small = featuresInUse(v, m.Sites), v.Small()
	m.Devices.OwnWork = ownWorkGPUs(v, visible.caller)
	return m, nil
}

// ownWorkGPUs counts the GPUs of the running unpriced jobs that a caller may see.
func ownWorkGPUs(v *state.View, caller identity.Caller) (gpus int64) {
	for _, j := range v.Jobs.Refs() { // The order does not matter for a sum.
		if j.Phase == workload.Active && v.Unpriced(&j.Spec) && caller.Sees(j.Spec.Tenant) {
			a, _ := j.Current()
			gpus += int64(len(a.Devices))
		}
	}
	return gpus
}

func (o *operator) describeGroup(ctx context.Context, m *sluicev1.Status) {
	g := o.core.Group(ctx)
	m.Cluster, m.Version, m.Leader, m.Term = g.Cluster, g.Version, g.Leader, g.Term
	for _, s := range g.Servers {
		m.Servers = append(m.Servers, &sluicev1.Server{Id: s.ID, Address: s.Address, State: s.State, Voter: s.Voter})
	}
}

// addFleet adds up what the devices do, draw and earn.
func (o *operator) addFleet(m *sluicev1.Status, v *state.View, visible visibility) {
	drawn, estimated := map[workload.SiteName]int64{}, map[workload.SiteName]bool{}
	estimatedWatts := map[workload.SiteName]int64{}
	halls := map[workload.SiteName]map[workload.HallName]int64{}
	for d := range v.Policy.OfKind(config.KindSite) {
		name := workload.SiteName(d.Name)
		if drawn[name] = 0; len(planner.Floors(v.Policy, name, workload.Instant(m.MarketMs))) > 0 {
			halls[name] = map[workload.HallName]int64{}
		}
	}
	var money metering.Money
	var rates metering.Rates
	var training int64
	hashrates := map[string]float64{}
	sums := o.core.Draws.Summary(v)
	booked := sums.Booked(o.core, o.fleet(v).trainable)
	for i, b := range booked {
		g := sums.Groups[i]
		if !visible.has(g.Devices[0]) {
			continue
		}
		countDevices(m.Devices, g.Use, int64(len(g.Devices)))
		m.Devices.Trainable += b.Trainable
		if g.Use == workload.Training {
			training += b.Trainable
		}
		if g.Algorithm != "" && visible.caller.Sees(g.Owner) { // A customer gets the rate of its own machines.
			hashrates[g.Algorithm] += g.Hashrate
		}
		drawn[g.Site] += g.Watts
		if in := halls[g.Site]; in != nil {
			in[g.Hall] += g.Watts
		}
		estimated[g.Site] = estimated[g.Site] || g.Estimated
		estimatedWatts[g.Site] += g.EstimatedWatts
		m.PowerW.Now += g.Watts
		money.Add(b.Money)
		rates.Add(b.Rates())
		m.Sim = m.Sim || g.Sim
	}
	ofSites := sums.SiteRates(booked, workload.Instant(m.MarketMs))
	for _, own := range ofSites { // The order does not matter for a sum.
		rates.Add(own)
	}
	m.MoneyPerHour = ratesMessage(rates)
	m.MoneyPerHour.UnpricedW, m.MoneyPerHour.UnpricedDevices = money.Unpriced, money.UnpricedDevices
	m.Hashrates = hashrateMessages(hashrates)
	m.AiSharePpm = workload.MulDiv(training, int64(workload.One), m.Devices.Trainable, workload.Down)
	capped, caps := len(drawn) > 0, int64(0)
	for _, name := range slices.Sorted(maps.Keys(drawn)) {
		s := &sluicev1.SiteStatus{Name: string(name), NowW: drawn[name], WattsEstimated: estimated[name], EstimatedW: estimatedWatts[name]}
		var price *int64
		if s.EnergyMicroPerKwh, s.EnergyKnown = v.EnergyPrice(name); s.EnergyKnown {
			price = &s.EnergyMicroPerKwh
		} else if v.Book != nil {
			s.EnergyAssumedMicroPerKwh = v.Book.Energy[name].Now.Assumed
		}
		if doc := v.Policy.Site(name); doc != nil {
			s.Zone, s.LegalEntity = doc.Zone, doc.LegalEntity
		}
		at := workload.Instant(m.MarketMs)
		// By the policy itself: the last round's cap is an old one while decisions are frozen.
		capW, _ := v.Policy.SiteCap(name, at, price)
		s.CapW = max(capW, -1)
		s.DemandCharges, s.Promises = demandCharges(v, name, at), promises(v, name, at)
		if len(s.DemandCharges) > 0 {
			s.Highest = s.DemandCharges[0]
		}
		s.Quota, s.Floors = o.quota(v, name, s.NowW, at), floors(v, s, halls[name], at)
		s.GridMicroPerHour, s.PeakChargesMicroPerHour = int64(ofSites[name].Revenue.Grid()), int64(ofSites[name].Peaks)
		m.Sites = append(m.Sites, s)
		capped = capped && s.CapW >= 0
		caps += s.CapW
	}
	if capped { // one site without a cap leaves the whole without one
		m.PowerW.Cap = caps
	}
}

// wholeNet shows a net of which no more is known as revenue or as cost, so that
// the three figures add up.
func wholeNet(net workload.Rate) *sluicev1.MoneyPerHour {
	return perHour(max(net, 0), max(-net, 0))
}

func jobCounts(v *state.View) *sluicev1.JobCounts {
	c := &sluicev1.JobCounts{}
	for _, j := range v.Jobs.All() {
		switch {
		case j.Phase.Final():
			c.Done++
		case j.Phase == workload.Active:
			c.Active++
		default:
			c.Queued++
		}
	}
	return c
}

func quotes(v *state.View, now workload.Instant) []*sluicev1.Quote {
	var out []*sluicev1.Quote
	for _, name := range slices.Sorted(maps.Keys(v.Quotes)) {
		feed := v.Policy.Feed(name)
		if feed == nil {
			continue // its feed is gone; nothing is decided by it
		}
		q, fresh := v.Quotes.Fresh(v.Policy, name, now)
		m := &sluicev1.Quote{Feed: name, Value: q.Value, Unit: string(q.Unit), AtMs: int64(q.At), AgeMs: int64(max(now-q.At, 0)),
			Exact: q.Exact, HashUnit: market.HashUnitOf(v.Policy, name), Stale: !fresh, Scale: int64(q.Scale), Currency: cmp.Or(feed.ValueCurrency(), v.Policy.Cluster().Currency)}
		if fx := q.FX; fx.Feed != "" {
			m.Currency = v.Policy.Cluster().Currency
			m.Converted = &sluicev1.Conversion{Currency: fx.Currency, Value: fx.Value, Scale: int64(fx.Scale), RateMicro: fx.Rate, PerOurs: fx.PerOurs,
				Feed: fx.Feed, AtMs: int64(fx.At), Source: fx.Source, Exact: fx.Exact, ExactRate: fx.ExactRate}
		}
		out = append(out, m)
	}
	return out
}
