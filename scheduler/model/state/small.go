package state

import "github.com/sluice-project/sluice/scheduler/model/config"

// maxSmallDevices is as many devices as a person still looks at one by one.
const maxSmallDevices = 50

// Small reports whether the cluster is a rig or a few: one site, no tenants and few devices. Its owner thinks of money by
// the day, and gets a short dashboard.
func (s *State) Small() bool {
	for range s.Policy.OfKind(config.KindTenant) {
		return false
	}
	sites := 0
	for range s.Policy.OfKind(config.KindSite) {
		sites++
	}
	return sites <= 1 && s.Devices.Len() <= maxSmallDevices
}
