package doctor

import (
	"iter"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// checkOrders warns of Overrides that match no device.
func (c Checkup) checkOrders(policies []*sluicev1.Policy, devices []*sluicev1.Gpu, now workload.Instant) {
	var orders []config.Document
	for _, p := range policies {
		if p.GetKind() == string(config.KindOverride) {
			parsed, _ := config.Parse(PolicyKey(p), []byte(p.GetYaml())) // A newer version may have written it.
			orders = append(orders, parsed...)
		}
	}
	if notes := config.IdleOrders(orders, DeviceScopes(devices), now); len(notes) > 0 {
		c.Advise("orders", "sluice policy delete Override/NAME, unless its devices have yet to join", "%s", display.FirstFew(notes))
	}
}

// DeviceScope returns the narrowest scope of a device.
func DeviceScope(d *sluicev1.Gpu) config.Scope {
	return config.Scope{Site: workload.SiteName(d.GetSite()), Hall: workload.HallName(d.GetHall()), Rack: workload.RackName(d.GetRack()),
		Node: workload.NodeID(d.GetNode()), Device: workload.DeviceID(d.GetId()), Model: workload.ModelName(d.GetModel())}
}

// DeviceScopes yields the narrowest scope of each device.
func DeviceScopes(devices []*sluicev1.Gpu) iter.Seq[config.Scope] {
	return func(yield func(config.Scope) bool) {
		for _, d := range devices {
			if !yield(DeviceScope(d)) {
				return
			}
		}
	}
}
