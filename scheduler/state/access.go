package state

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// TokensRevoked ends tokens for good: one by its id, or all of a person.
type TokensRevoked struct {
	ID     string `json:"id,omitempty"`
	Person string `json:"person,omitempty"`
}

// NodeRemoved takes a node out of the state, and with Revoke out of the cluster: its
// certificates are good no more.
type NodeRemoved struct {
	Node   workload.NodeID `json:"node"`
	Revoke bool            `json:"revoke,omitempty"`
}

// Good reports whether a person's token may be used at an instant of the real clock.
func (b BearerIssued) Good(now workload.Instant) bool { return b.Expires == 0 || now < b.Expires }

// applyBearer lets in by a token. Logins that are over go, as there are many of them; a name
// that a local token has is no provider's to give.
func (s *State) applyBearer(c BearerIssued) Result {
	if c.ID == "" {
		return refuse(workload.Errorf(workload.Invalid, "a token without id was issued"))
	}
	if c.Login {
		for _, b := range s.Bearers { // a yes or no: order does not matter
			if !b.Login && b.Name == c.Name {
				return refuse(workload.Errorf(workload.Denied, "%.128q is somebody who has a token of this cluster", c.Name).
					Hint("an admin revokes that token, or takes the name from another claim: --oidc-name"))
			}
		}
		maps.DeleteFunc(s.Bearers, func(_ string, b BearerIssued) bool { return b.Login && !b.Good(s.Wall) })
	}
	s.Bearers[c.ID] = c
	return Result{}
}

func (c TokensRevoked) ends(b BearerIssued) bool {
	return (c.ID != "" && b.ID == c.ID) || (c.Person != "" && b.Name == c.Person)
}

// applyRevoke leaves an admin: nobody else could ever make a token again.
func (s *State) applyRevoke(c TokensRevoked) Result {
	ended, admins, logins := 0, 0, 0
	for _, b := range s.Bearers { // counted alone, order does not matter
		switch {
		case c.ends(b) && b.Login:
			logins++
		case c.ends(b):
			ended++
		case slices.Contains(b.Roles, "admin") && b.Tenant == "" && b.Good(s.Wall):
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
	maps.DeleteFunc(s.Bearers, func(_ string, b BearerIssued) bool { return c.ends(b) })
	if join {
		s.Tokens.Delete(c.ID)
	}
	return Result{}
}

// ShutOut is the instant, by the real clock, up to which certificates of a node are good
// no more; 0 = they all are.
func (s *State) ShutOut(id workload.NodeID) workload.Instant { return s.Shut[id] }

// applyRemove takes a node out once nothing of it can run: what a silent node was told may
// run until its lease is over. A node that is shut out goes by itself then.
func (s *State) applyRemove(c NodeRemoved) Result {
	node, known := s.Nodes.Get(c.Node)
	switch {
	case !workload.ValidName(string(c.Node)) || (!known && !c.Revoke):
		return refuse(workload.Errorf(workload.NotFound, "there is no node %.80q", c.Node).Hint("sluice node list"))
	case !c.Revoke && !node.Silent:
		return refuse(workload.Errorf(workload.Conflict, "node %s still answers, and would come back at once", c.Node).
			Hint("stop its agent first, or shut it out: sluice node remove %s --revoke", c.Node))
	case !c.Revoke && len(s.jobsOn(node)) > 0:
		return refuse(workload.Errorf(workload.Conflict, "job %s may still run on node %s, until its lease is over", s.jobsOn(node)[0], c.Node).
			Hint("wait, or where it is certainly off: sluice node fence %s", c.Node))
	}
	if c.Revoke {
		shut := maps.Clone(s.Shut) // views share the old one
		if shut == nil {
			shut = map[workload.NodeID]workload.Instant{}
		}
		shut[c.Node], s.Shut = max(s.Wall, 1), shut
	}
	if known {
		s.Leaving = append(slices.Clone(s.Leaving), c.Node)
		s.letGo()
	}
	return Result{}
}

// letGo removes the nodes that were told to go and have nothing left that could run.
func (s *State) letGo() {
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
			s.drop(node)
		}
	}
	s.Leaving = stay
}

func (s *State) drop(node Node) {
	for _, id := range node.Devices {
		s.dropDevice(s.Devices.At(id))
	}
	s.Nodes.Delete(node.ID)
	if node.Drain != nil {
		s.takeTurns()
	}
}
