package raftlog

import (
	"context"
	"errors"

	"github.com/hashicorp/raft"

	"github.com/sluice-project/sluice/workload"
)

// errChanging: a second change made before the first is committed would be
// judged by a group that may never come to be.
var errChanging = workload.Errorf(workload.Conflict, "another change of the cluster's members is under way").Hint("wait until it is done")

// AddVoter takes a server into the group; this one must lead, and the new one
// must already listen, or a group of one would wait for it. A member that asks
// again with its old address is welcome and nothing changes; one that has moved
// is given its new address. Errors: NotLeader, Unavailable, Conflict for an
// address that another member uses, and for a member that comes back without the
// log by which the group knows it.
func (r *Replica) AddVoter(ctx context.Context, n Server) error { return r.add(ctx, n, true) }

// AddLearner is AddVoter for a server that gets the log without a vote, so that no commit waits for it. A voter
// keeps its vote.
func (r *Replica) AddLearner(ctx context.Context, n Server) error { return r.add(ctx, n, false) }

func (r *Replica) add(ctx context.Context, n Server, votes bool) error {
	if !workload.ValidName(n.ID) || n.Address == "" {
		return workload.Errorf(workload.Invalid, "invalid member %q at %q: needs an id of a-z, 0-9 and hyphens, and an address", n.ID, n.Address)
	}
	for _, s := range r.Servers() {
		switch {
		case s.ID == n.ID && s.Life != n.Life:
			return workload.Errorf(workload.Conflict, "server %s joined the cluster with a different data directory, which was lost or replaced", n.ID).
				Hint("restore the original data directory; or, if it is gone permanently, run sluice cluster remove %s, and it joins again", n.ID)
		case s.ID == n.ID && s.Address == n.Address && (s.Voter || !votes):
			return r.VerifyLeader(ctx)
		case s.ID != n.ID && s.Address == n.Address:
			return workload.Errorf(workload.Conflict, "server %s already has the address %s", s.ID, n.Address).
				Hint("remove %s first if it is gone permanently", s.ID)
		}
	}
	if !r.changing.TryLock() {
		return errChanging
	}
	defer r.changing.Unlock()
	id, to := raftID(n.ID, n.Life), raft.ServerAddress(n.Address)
	r.detours.Delete(at(id, to)) // of a time when it had this address before
	change := r.raft.AddNonvoter
	if votes {
		change = r.raft.AddVoter
	}
	return r.mapError(r.wait(ctx, change(id, to, 0, r.conf.WriteDeadline)))
}

// Remove takes a server out of the group. A server that lost its disk is
// removed before it comes back empty, as it could vote against what it
// acknowledged. Errors: NotLeader, Unavailable, NotFound, Conflict for the last
// voter.
func (r *Replica) Remove(ctx context.Context, id string) error {
	found, others := false, 0
	var gone raft.ServerID
	for _, s := range r.Servers() {
		if s.ID == id {
			found, gone = true, raftID(s.ID, s.Life)
		} else if s.Voter {
			others++
		}
	}
	if !found {
		if err := r.VerifyLeader(ctx); err != nil {
			return err
		}
		return workload.Errorf(workload.NotFound, "server %q is not in the cluster", id)
	}
	if others == 0 {
		return workload.Errorf(workload.Conflict, "server %s is the last voter and cannot be removed", id)
	}
	if !r.changing.TryLock() {
		return errChanging
	}
	defer r.changing.Unlock()
	return r.mapError(r.wait(ctx, r.raft.RemoveServer(gone, 0, r.conf.WriteDeadline)))
}

// Snapshot folds the log into a snapshot now. It returns nil when nothing is
// new.
func (r *Replica) Snapshot(ctx context.Context) error {
	err := r.wait(ctx, r.raft.Snapshot())
	if errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return nil
	}
	return r.mapError(err)
}

// Detour reaches a member at the address that it has just told, for as long as the log names the
// one that it names now. Only a majority can change the log, and servers that have all moved need
// a way to become one.
func (r *Replica) Detour(n Server) {
	for _, s := range r.Servers() {
		if s.ID != n.ID || s.Life != n.Life || n.Address == "" {
			continue
		}
		if key := at(raftID(s.ID, s.Life), raft.ServerAddress(s.Address)); s.Address == n.Address {
			r.detours.Delete(key)
		} else {
			r.detours.Store(key, raft.ServerAddress(n.Address))
		}
	}
}
