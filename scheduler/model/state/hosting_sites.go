package state

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// hostingSites finds the sites where customers have machines. It is valid for one policy and one entry of the log.
type hostingSites struct {
	state *State
	hosts *hosts
	index uint64
	known map[workload.SiteName]bool
}

func (s *State) newHostingSites(h *hosts) *hostingSites {
	return &hostingSites{state: s, hosts: h, index: s.Index, known: map[workload.SiteName]bool{}}
}

// hostingSites returns those of the policy in force.
func (s *State) hostingSites() *hostingSites {
	if h := s.memo.hostingSites; h == nil || h.state != s || h.hosts != s.hosts() || h.index != s.Index {
		s.memo.hostingSites = s.newHostingSites(s.hosts())
	}
	return s.memo.hostingSites
}

// has reports whether a customer has a machine at a site, or expects one there.
func (h *hostingSites) has(site workload.SiteName) bool {
	if len(h.hosts.contracts) == 0 {
		return false
	}
	if _, known := h.known[site]; !known {
		h.known[site] = h.search(site)
	}
	return h.known[site]
}

func (h *hostingSites) search(site workload.SiteName) bool {
	delivered := map[workload.TenantName]bool{}
	for _, d := range h.state.Devices.Refs() { // The order does not matter, as any one decides.
		contract := h.hosts.of(d)
		if contract != nil && d.Site == site {
			return true
		}
		if contract != nil {
			delivered[contract.Owner] = true
		}
	}
	for owner := range h.hosts.contracts { // Likewise.
		// The first machines of a contract without a site may arrive anywhere.
		isExpected := func(m config.Machines) bool { return m.Site == site || (m.Site == "" && !delivered[owner]) }
		if slices.ContainsFunc(h.hosts.rules.Tenant(owner).Machines, isExpected) {
			return true
		}
	}
	return false
}
