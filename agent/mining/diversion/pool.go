package diversion

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// HostMemory is how long an address stays a pool's after its last lookup or use.
const HostMemory = 7 * 24 * time.Hour

// Host is what a node knows of one of a pool's names. A value is replaced, never edited.
type Host struct {
	Seen map[netip.Addr]workload.Instant `json:"seen,omitempty"`
	// Changed is when the name last led to a new address. It is 0 for a steady name.
	Changed workload.Instant `json:"changed,omitempty"`
}

// With adds the answer of a lookup, or renews known addresses that are in use.
func (h Host) With(addrs []netip.Addr, now workload.Instant) Host {
	seen := map[netip.Addr]workload.Instant{}
	maps.Copy(seen, h.Seen)
	for _, addr := range addrs {
		if len(h.Seen) > 0 && !h.Has(addr) {
			h.Changed = now
		}
		seen[addr] = now
	}
	maps.DeleteFunc(seen, func(_ netip.Addr, at workload.Instant) bool { return now.Sub(at) > HostMemory })
	if now.Sub(h.Changed) > HostMemory {
		h.Changed = 0
	}
	h.Seen = seen
	return h
}

// Has reports whether the name has led to an address.
func (h Host) Has(addr netip.Addr) bool {
	_, known := h.Seen[addr]
	return known
}

// Endpoint is one of the places that an order names.
type Endpoint struct {
	Host
	Port uint16
}

// Pool lists the endpoints of an order.
type Pool []Endpoint

// Owns reports whether an address is the pool's. The port does not matter, as pools redirect their miners.
func (p Pool) Owns(remote netip.AddrPort) bool {
	return slices.ContainsFunc(p, func(e Endpoint) bool { return e.Has(remote.Addr()) })
}

// UsesPort reports whether an endpoint has the port.
func (p Pool) UsesPort(port uint16) bool {
	return slices.ContainsFunc(p, func(e Endpoint) bool { return e.Port == port })
}

// mayOwn reports whether a miner's own lookup could have led to an address that the node has never seen.
func (p Pool) mayOwn(remote netip.AddrPort) bool {
	return slices.ContainsFunc(p, func(e Endpoint) bool { return len(e.Seen) == 0 || (e.Changed != 0 && e.Port == remote.Port()) })
}

// Connection is one of a miner's TCP connections.
type Connection struct {
	ID      string
	Remote  netip.AddrPort
	Sent    int64 // messages since it was opened
	Stalled bool  // The peer has stopped acknowledging.
}

// Meter divides one miner's messages between its pool and other addresses. The zero value is ready.
type Meter struct {
	last map[string]Connection
	// Busiest has sent most of all connections that lead elsewhere.
	Busiest Connection
}

// Measure returns the traffic since its previous call.
func (m *Meter) Measure(open []Connection, pool Pool) Traffic {
	t := Traffic{Connected: slices.ContainsFunc(open, func(c Connection) bool { return pool.Owns(c.Remote) })}
	if pool.Owns(m.Busiest.Remote) {
		m.Busiest = Connection{} // A later lookup has found the address.
	}
	now := map[string]Connection{}
	for _, c := range open {
		now[c.ID] = c
		sent := max(c.Sent-m.last[c.ID].Sent, 0)
		if pool.Owns(c.Remote) {
			t.ToPool += sent
			t.PoolUp = t.PoolUp || !c.Stalled
			continue
		}
		t.Elsewhere += sent
		if !t.Connected && pool.mayOwn(c.Remote) {
			t.Doubtful += sent
		}
		if c.Sent > m.Busiest.Sent {
			m.Busiest = c
		}
	}
	for id, c := range m.last { // Any one closed connection decides, so the order does not matter.
		if _, still := now[id]; !still && pool.Owns(c.Remote) {
			t.Incomplete = true
		}
	}
	m.last = now
	return t
}
