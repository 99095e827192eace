package payouts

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

// ResolvePools looks up the pools of the plan's miners beside the loop. A new pool is looked up as its miner
// starts, so that both are likely to get the same answer.
func (g *Guard) ResolvePools() {
	plan, now := g.State().Plan, g.Boottime()
	if plan == nil {
		return
	}
	maps.DeleteFunc(g.resolved, func(_ string, at time.Duration) bool { return now-at >= g.config.CheckPayouts })
	for _, order := range plan.Assignments {
		if order.Mine == nil || order.Barred != "" || mining.ControlsDevice(*order.Mine) {
			continue
		}
		for _, e := range parseEndpoints(order.Mine) {
			if _, fresh := g.resolved[e.Host]; !fresh {
				g.resolved[e.Host] = now
				g.Go(func() { g.resolveHost(e.Host) })
			}
		}
	}
}

func (g *Guard) resolveHost(name string) {
	ctx, cancel := context.WithTimeout(g.Context(), poolLookupLimit)
	defer cancel()
	addrs, err := net.DefaultResolver.LookupNetIP(ctx, "ip", name)
	if err != nil {
		return // The known addresses stay.
	}
	for i, addr := range addrs {
		addrs[i] = addr.Unmap()
	}
	g.Call(g.Context(), func() { g.rememberHost(name, addrs...) })
}

func (g *Guard) rememberHost(name string, addrs ...netip.Addr) {
	if g.config.Stored.PoolHosts == nil {
		g.config.Stored.PoolHosts = map[string]diversion.Host{}
	}
	old := g.config.Stored.PoolHosts[name]
	g.config.Stored.PoolHosts[name] = old.With(addrs, g.payoutTime())
	if slices.ContainsFunc(addrs, func(addr netip.Addr) bool { return !old.Has(addr) }) {
		g.SaveAfter(0)
	}
}

// renewHosts keeps the pool's addresses to which a miner is still connected.
func (g *Guard) renewHosts(order *workload.MineOrder, open []diversion.Connection) {
	for _, e := range parseEndpoints(order) {
		for _, c := range open {
			if g.config.Stored.PoolHosts[e.Host].Has(c.Remote.Addr()) {
				g.rememberHost(e.Host, c.Remote.Addr())
			}
		}
	}
}

// knownPool returns the known addresses of an order's endpoints.
func (g *Guard) knownPool(order *workload.MineOrder) (pool diversion.Pool) {
	for _, e := range parseEndpoints(order) {
		pool = append(pool, diversion.Endpoint{Host: g.config.Stored.PoolHosts[e.Host], Port: uint16(e.Port)})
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
			c.traffic.PoolUp = stratum.ProbeEndpoint(ctx, endpoints[c.run.Pool%len(endpoints)]) == nil
		}
	}
}
