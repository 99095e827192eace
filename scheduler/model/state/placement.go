package state

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// setLocation sets a device's location to its node's, unless the node reports another for it. One agent may
// control the miners of several halls.
func (d *Device) setLocation(n Node) {
	d.Node, d.Site, d.Hall, d.Rack = n.ID, n.Site, cmp.Or(d.Seat.Hall, n.Hall), d.Seat.Rack
	if d.Seat.Hall == "" && d.Rack == "" {
		d.Rack = n.Rack
	}
}

// anyHasPlacement reports whether any device has a location of its own.
func anyHasPlacement(devices []workload.Device) bool {
	return slices.ContainsFunc(devices, func(d workload.Device) bool { return d.Seat != workload.Seat{} })
}
