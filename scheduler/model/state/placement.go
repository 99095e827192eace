package state

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// setLocation sets a device's location to its node's, unless the node reports another for it. One agent may
// control the miners of several halls.
func (d *Device) setLocation(n Node) {
	seat := d.listedSeat()
	d.Node, d.Site, d.Hall, d.Rack = n.ID, n.Site, cmp.Or(seat.Hall, n.Hall), seat.Rack
	if seat.Hall == "" && d.Rack == "" {
		d.Rack = n.Rack
	}
}

// listedSeat returns the device's seat. A new control board without a hall and rack has those of the old one.
func (d *Device) listedSeat() workload.Seat {
	seat := d.Seat
	if d.NewBoard != nil && seat.Hall == "" && seat.Rack == "" {
		seat.Hall = d.NewBoard.Hall
		seat.Rack = d.NewBoard.Rack
	}
	return seat
}

// anyHasPlacement reports whether any device has a location of its own.
func anyHasPlacement(devices []workload.Device) bool {
	return slices.ContainsFunc(devices, func(d workload.Device) bool { return d.Seat != workload.Seat{} })
}
