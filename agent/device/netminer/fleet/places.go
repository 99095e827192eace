package fleet

import (
	"maps"
	"net/netip"

	"github.com/sluice-project/sluice/workload"
)

// Places say where miners stand, as operators keep a list of them. One that is not in it
// stands where its agent does.
type Places struct {
	ByAddress map[netip.Addr]workload.Seat
	ByMAC     map[string]workload.Seat // lower case, with colons
}

// With returns the places of two lists; the second counts where both have a miner.
func (p Places) With(more Places) Places {
	out := Places{ByAddress: map[netip.Addr]workload.Seat{}, ByMAC: map[string]workload.Seat{}}
	for _, list := range []Places{p, more} {
		maps.Copy(out.ByAddress, list.ByAddress)
		maps.Copy(out.ByMAC, list.ByMAC)
	}
	return out
}

// For finds the place of a miner. Its MAC counts first: addresses change hands.
func (p Places) For(addr netip.Addr, mac string) workload.Seat {
	location, known := p.ByMAC[mac]
	if !known {
		location = p.ByAddress[addr]
	}
	location.Address, location.MAC = addr.String(), mac
	return location
}
