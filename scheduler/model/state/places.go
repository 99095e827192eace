package state

import (
	"maps"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

// NodePlaced is an admin's permission for a node to register at a site and hall. An empty hall allows
// any hall of the site.
type NodePlaced struct {
	Node workload.NodeID   `json:"node"`
	Site workload.SiteName `json:"site"`
	Hall workload.HallName `json:"hall,omitempty"`
}

func (p NodePlaced) covers(c NodeRegistered) bool {
	return p.Site == c.Site && (p.Hall == "" || p.Hall == c.Hall)
}

func (s *State) applyPlaced(c NodePlaced) Result {
	switch {
	case !workload.ValidName(string(c.Node)):
		return refuse(workload.Errorf(workload.Invalid, "node: %.80q is not a node name", c.Node))
	case c.Site == "":
		return refuse(workload.Errorf(workload.Invalid, "site: is missing"))
	}
	placed := map[workload.NodeID]NodePlaced{} // Views share the old map.
	maps.Copy(placed, s.Placed)
	placed[c.Node], s.Placed = c, placed
	return Result{}
}

// clearMovePermission deletes an admin's permission once the node has registered at that location.
func (s *State) clearMovePermission(c NodeRegistered) {
	if p, told := s.Placed[c.Node]; told && p.covers(c) {
		s.Placed = maps.Clone(s.Placed)
		delete(s.Placed, c.Node)
	}
}

// CheckLocation refuses a node that names a site or hall other than its last one, or the one that an admin
// allowed. The location decides the node's tariff, bans and jobs. A node whose token named no location
// chooses one at its first registration.
func (s *State) CheckLocation(c NodeRegistered) error {
	p, told := s.Placed[c.Node]
	if !s.MovesUnasked(c) || (!told && s.Keeps(legacy.FreeNodeMoves)) || !s.Has(FeatureNodePlaces) {
		return nil
	}
	if !told {
		old := s.Nodes.At(c.Node)
		p = NodePlaced{Site: old.Site, Hall: old.Hall}
	}
	move := "sluice node move " + string(c.Node) + " --site " + string(c.Site)
	if c.Hall != "" {
		move += " --hall " + string(c.Hall)
	}
	return workload.Errorf(workload.Conflict, "node %s belongs in %s, but its agent reports %s", c.Node, formatLocation(p.Site, p.Hall), formatLocation(c.Site, c.Hall)).
		Hint("correct --site and --hall of the agent; if the node has moved, ask an admin to run: %s", move)
}

// MovesUnasked reports whether a node names a location that is neither its last nor one that an admin allowed.
func (s *State) MovesUnasked(c NodeRegistered) bool {
	old, known := s.Nodes.Get(c.Node)
	p, told := s.Placed[c.Node]
	stays := known && old.Site == c.Site && old.Hall == c.Hall
	allowed := told && p.covers(c)
	return (known || told) && !stays && !allowed
}

func formatLocation(site workload.SiteName, hall workload.HallName) string {
	if hall == "" {
		return "site " + string(site)
	}
	return "hall " + string(hall) + " of site " + string(site)
}
