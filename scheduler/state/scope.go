package state

import (
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/market"
)

// Pools returns the pools that the device mines for under a policy.
func (d Device) Pools(set *config.Set) market.Pools {
	seat := d.Seat
	seat.Hall, seat.Rack = d.Hall, d.Rack
	return market.PoolsOf(set, d.Device, d.Site, seat, d.Avoids...)
}

// In reports whether a scope includes the device. A scope with a tenant includes no device.
func (d Device) In(s *config.Scope) bool {
	return s == nil || ((s.Site == "" || s.Site == d.Site) && (s.Hall == "" || s.Hall == d.Hall) &&
		(s.Model == "" || s.Model == d.Model) && (s.Node == "" || s.Node == d.Node) && (s.Device == "" || s.Device == d.ID) && s.Tenant == "")
}
