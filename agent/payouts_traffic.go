package agent

import (
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/mining/diversion"
	"github.com/sluice-project/sluice/agent/mining/stratum"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// poolLookupLimit bounds a name lookup, and the probes of one round of checks.
const poolLookupLimit = 5 * time.Second

// resolvePools looks up the pools of the plan's miners beside the loop. A new pool is looked up as its miner
// starts, so that both are likely to get the same answer.
func (a *Agent) resolvePools() {
	plan, now := a.controller.State.Plan, a.config.Boottime()
	if plan == nil {
		return
	}
	if a.payouts.resolved == nil {
		a.payouts.resolved = map[string]time.Duration{}
	}
	maps.DeleteFunc(a.payouts.resolved, func(_ string, at time.Duration) bool { return now-at >= a.config.CheckPayouts })
	for _, order := range plan.Assignments {
		if order.Mine == nil || order.Barred != "" || mining.ControlsDevice(*order.Mine) {
			continue
		}
		for _, e := range parseEndpoints(order.Mine) {
			if _, fresh := a.payouts.resolved[e.Host]; !fresh {
				a.payouts.resolved[e.Host] = now
				a.wg.Go(func() { a.resolveHost(e.Host) })
			}
		}
	}
}

func (a *Agent) resolveHost(name string) {
	ctx, cancel := context.WithTimeout(a.ctx, poolLookupLimit)
	defer cancel()
	addrs, err := net.DefaultResolver.LookupNetIP(ctx, "ip", name)
	if err != nil {
		return // The known addresses stay.
	}
	for i, addr := range addrs {
		addrs[i] = addr.Unmap()
	}
	a.call(a.ctx, func() { a.rememberHost(name, addrs...) })
}

func (a *Agent) rememberHost(name string, addrs ...netip.Addr) {
	if a.record.PoolHosts == nil {
		a.record.PoolHosts = map[string]diversion.Host{}
	}
	old := a.record.PoolHosts[name]
	a.record.PoolHosts[name] = old.With(addrs, a.payoutTime())
	a.dirty = a.dirty || slices.ContainsFunc(addrs, func(addr netip.Addr) bool { return !old.Has(addr) })
}

// renewHosts keeps the pool's addresses to which a miner is still connected.
func (a *Agent) renewHosts(order *workload.MineOrder, open []diversion.Connection) {
	for _, e := range parseEndpoints(order) {
		for _, c := range open {
			if a.record.PoolHosts[e.Host].Has(c.Remote.Addr()) {
				a.rememberHost(e.Host, c.Remote.Addr())
			}
		}
	}
}

// knownPool returns the known addresses of an order's endpoints.
func (a *Agent) knownPool(order *workload.MineOrder) (pool diversion.Pool) {
	for _, e := range parseEndpoints(order) {
		pool = append(pool, diversion.Endpoint{Host: a.record.PoolHosts[e.Host], Port: uint16(e.Port)})
	}
	return pool
}

func parseEndpoints(order *workload.MineOrder) (list []stratum.Endpoint) {
	for _, text := range order.Endpoints {
		if e, err := stratum.ParseEndpoint(workload.HostPort(text)); err == nil {
			list = append(list, e)
		}
	}
	return list
}

// probeLeftPools finds out whether a miner that talks only to others could have reached its pool.
func probeLeftPools(ctx context.Context, checks []*payoutCheck) {
	ctx, cancel := context.WithTimeout(ctx, poolLookupLimit)
	defer cancel()
	for _, c := range checks {
		if endpoints := c.run.Mine.Endpoints; len(endpoints) > 0 && !c.traffic.Connected && c.traffic.Elsewhere > 0 {
			c.traffic.PoolUp = probeEndpoint(ctx, endpoints[c.run.Pool%len(endpoints)]) == nil
		}
	}
}
