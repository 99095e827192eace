package agent

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/diversion"
	"github.com/sluice-project/sluice/agent/stratum"
)

// poolLookupLimit bounds the name lookups of one round of checks, and also its probes.
const poolLookupLimit = 5 * time.Second

// poolAddresses are the places to which an endpoint leads now.
type poolAddresses struct {
	resolved []netip.AddrPort
	port     uint16
	named    bool // A name may resolve differently for the miner.
}

// resolvePools looks up each endpoint of the miners once.
func resolvePools(ctx context.Context, checks []*payoutCheck) {
	ctx, cancel := context.WithTimeout(ctx, poolLookupLimit)
	defer cancel()
	known := map[string]poolAddresses{}
	for _, c := range checks {
		for _, endpoint := range c.run.Mine.Endpoints {
			if _, ok := known[endpoint]; !ok {
				known[endpoint] = resolveEndpoint(ctx, endpoint)
			}
			c.pools = append(c.pools, known[endpoint])
		}
	}
}

func resolveEndpoint(ctx context.Context, endpoint string) poolAddresses {
	e, err := stratum.ParseEndpoint(endpoint)
	if err != nil {
		return poolAddresses{}
	}
	pool := poolAddresses{port: uint16(e.Port), named: net.ParseIP(e.Host) == nil}
	addrs, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", e.Host) // Without an answer, the port identifies the pool.
	for _, ip := range addrs {
		pool.resolved = append(pool.resolved, netip.AddrPortFrom(ip.Unmap(), pool.port))
	}
	return pool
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

// trafficMeter divides one miner's messages between its pool and other addresses.
type trafficMeter struct {
	pool    map[netip.AddrPort]bool // An address stays the pool's, because connections outlast DNS records.
	last    map[string]socket       // by inode
	busiest socket                  // busiest has sent most of all connections that lead elsewhere.
}

// measure returns the traffic since its previous call.
func (m *trafficMeter) measure(open []socket, pools []poolAddresses) diversion.Traffic {
	m.learn(open, pools)
	var t diversion.Traffic
	now := map[string]socket{}
	for _, s := range open {
		now[s.inode] = s
		sent := max(s.sent-m.last[s.inode].sent, 0)
		if m.pool[s.remote] {
			t.ToPool += sent
			t.Connected = true
			t.PoolUp = t.PoolUp || !s.stalled
			continue
		}
		t.Elsewhere += sent
		if s.sent > m.busiest.sent {
			m.busiest = s
		}
	}
	for inode, s := range m.last {
		if _, still := now[inode]; !still && m.pool[s.remote] {
			t.Incomplete = true
		}
	}
	m.last = now
	return t
}

// learn notes the pool's addresses. If a miner is connected to none of them, the pool's name
// may rotate, so each connection to the same port counts as the pool's.
func (m *trafficMeter) learn(open []socket, pools []poolAddresses) {
	if m.pool == nil {
		m.pool = map[netip.AddrPort]bool{}
	}
	for _, pool := range pools {
		for _, addr := range pool.resolved {
			m.pool[addr] = true
		}
	}
	if slices.ContainsFunc(open, func(s socket) bool { return m.pool[s.remote] }) {
		return
	}
	for _, s := range open {
		if slices.ContainsFunc(pools, func(p poolAddresses) bool { return p.named && p.port == s.remote.Port() }) {
			m.pool[s.remote] = true
		}
	}
}
