package state

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// TokensRevoked revokes one token by its ID, or all tokens of a person.
type TokensRevoked struct {
	ID     string `json:"id,omitempty"`
	Person string `json:"person,omitempty"`
}

// NodeRemoved removes a node from the state. With Revoke it also invalidates the node's certificates.
type NodeRemoved struct {
	Node   workload.NodeID `json:"node"`
	Revoke bool            `json:"revoke,omitempty"`
}

// ValidAt reports whether a person's token may be used at an instant of the real clock.
func (b BearerIssued) ValidAt(now workload.Instant) bool { return b.Expires == 0 || now < b.Expires }

// Temporary reports whether a token only signs a person in: a login, a link or a link's session. Nobody relies on it
// to administer the cluster, and the state forgets it after it has expired.
func (b BearerIssued) Temporary() bool { return b.Login || b.Link || b.FromLink != "" }

// applyBearer stores a token. A temporary one also deletes those that have expired, as there are many. An identity
// provider may not use the name of a local token. The log orders two uses of one link, so the second is refused.
func (s *State) applyBearer(c BearerIssued) Result {
	if c.ID == "" {
		return refuse(workload.Errorf(workload.Invalid, "cannot issue a token without an id"))
	}
	if c.Login {
		for _, b := range s.Bearers { // Any match refuses, so order does not matter.
			if !b.Login && b.Name == c.Name {
				return refuse(workload.Errorf(workload.Denied, "the name %.128q is already used by a token of this cluster", c.Name).
					Hint("ask an admin to revoke that token, or to take the name from another claim: --oidc-name"))
			}
		}
	}
	if c.FromLink != "" {
		if link := s.Bearers[c.FromLink]; !link.Link || !link.ValidAt(s.Wall) {
			return refuse(ErrLinkUsed())
		}
		delete(s.Bearers, c.FromLink)
	}
	if c.Temporary() {
		maps.DeleteFunc(s.Bearers, func(_ string, b BearerIssued) bool { return b.Temporary() && !b.ValidAt(s.Wall) })
	}
	s.Bearers[c.ID] = c
	return Result{}
}

// ErrLinkUsed is the refusal of a sign-in link that no longer works.
func ErrLinkUsed() *workload.Error {
	return workload.Errorf(workload.Denied, "this link has been used or has expired: a link signs in once, within an hour").
		Hint("get a new one on the server: sudo sluice token link")
}

func (c TokensRevoked) revokes(b BearerIssued) bool {
	return (c.ID != "" && b.ID == c.ID) || (c.Person != "" && b.Name == c.Person)
}

// applyRevoke refuses to revoke the last admin token, as nobody could then issue another.
func (s *State) applyRevoke(c TokensRevoked) Result {
	ended, admins, logins := 0, 0, 0
	for _, b := range s.Bearers { // The loop only counts, so order does not matter.
		switch {
		case c.revokes(b) && b.Temporary():
			logins++
		case c.revokes(b):
			ended++
		case slices.Contains(b.Roles, "admin") && b.Tenant == "" && b.ValidAt(s.Wall) && !b.Temporary():
			admins++
		}
	}
	join := c.ID != "" && s.Tokens.Has(c.ID)
	switch {
	case ended+logins == 0 && !join:
		return refuse(workload.Errorf(workload.NotFound, "there is no such token").Hint("sluice token list"))
	case ended > 0 && admins == 0:
		return refuse(workload.Errorf(workload.Conflict, "no valid admin token would remain, so nobody could make another").
			Hint("make one first: sluice token person NAME --role admin"))
	}
	maps.DeleteFunc(s.Bearers, func(_ string, b BearerIssued) bool { return c.revokes(b) })
	if join {
		s.Tokens.Delete(c.ID)
	}
	return Result{}
}

// RevokedUntil returns the real time up to which a node's certificates are revoked, or 0 if none is.
func (s *State) RevokedUntil(id workload.NodeID) workload.Instant { return s.Shut[id] }

// applyRemove removes a node once nothing can run on it: a silent node's work may run until its lease
// expires. A revoked node is removed automatically at that point.
func (s *State) applyRemove(c NodeRemoved) Result {
	node, known := s.Nodes.Get(c.Node)
	switch {
	case !workload.ValidName(string(c.Node)) || (!known && !c.Revoke):
		return refuse(workload.Errorf(workload.NotFound, "there is no node %.80q", c.Node).Hint("sluice node list"))
	case !c.Revoke && !node.Silent:
		return refuse(workload.Errorf(workload.Conflict, "node %s is still responding and would rejoin immediately", c.Node).
			Hint("stop its agent first, or revoke its access: sluice node remove %s --revoke", c.Node))
	case !c.Revoke && len(s.jobsOn(node)) > 0:
		return refuse(workload.Errorf(workload.Conflict, "job %s may still run on node %s, until its lease expires", s.jobsOn(node)[0], c.Node).
			Hint("wait, or if you are sure that the node is off: sluice node fence %s", c.Node))
	}
	if c.Revoke {
		shut := maps.Clone(s.Shut) // Views share the old map.
		if shut == nil {
			shut = map[workload.NodeID]workload.Instant{}
		}
		shut[c.Node], s.Shut = max(s.Wall, 1), shut
	}
	if known {
		s.Leaving = append(slices.Clone(s.Leaving), c.Node)
		s.removeLeavingNodes()
	}
	return Result{}
}

// removeLeavingNodes removes the leaving nodes on which nothing can still run.
func (s *State) removeLeavingNodes() {
	if len(s.Leaving) == 0 {
		return
	}
	var stay []workload.NodeID
	for _, id := range s.Leaving {
		node, known := s.Nodes.Get(id)
		switch {
		case !known:
		case !node.Silent || len(s.jobsOn(node)) > 0:
			if !slices.Contains(stay, id) {
				stay = append(stay, id)
			}
		default:
			s.dropNode(node)
		}
	}
	s.Leaving = stay
}

func (s *State) dropNode(node Node) {
	for _, id := range node.Devices {
		s.dropDevice(s.Devices.At(id))
	}
	s.Nodes.Delete(node.ID)
	if node.Drain != nil {
		s.startWaitingDrains()
	}
}
