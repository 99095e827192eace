package raftlog

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"github.com/sluice-project/sluice/workload"
)

// handTime bounds a hand-over, during which the leader takes no commands. Servers with a long
// election timeout have slow links or disks, and need longer for their vote too.
func (t Timers) handTime() time.Duration { return max(time.Second, 3*t.Election) }

// Transfer hands leadership to another voter, to the first that has all entries
// where id is empty. Errors: NotLeader, Unavailable where none took over in
// time, NotFound, Conflict while members change and for this server itself.
//
// Raft has such a call, which waits for ever in the hands of a leader that is
// deposed meanwhile; elected again, it then refuses all commands. (Found by
// TestSchedules.) So this one is made of the calls that raft answers always.
func (r *Replica) Transfer(ctx context.Context, id string) error {
	ctx, cancel := context.WithTimeout(ctx, r.conf.Timers.handTime())
	defer cancel()
	if !r.IsLeader() {
		return r.notLeader()
	}
	var to []Server
	found := id == ""
	for _, s := range r.Servers() {
		found = found || s.ID == id
		if s.Voter && s.ID != r.conf.ID && (id == "" || s.ID == id) {
			to = append(to, s)
		}
	}
	switch {
	case !found:
		return workload.Errorf(workload.NotFound, "server %q is not in the cluster", id)
	case len(to) == 0:
		return workload.Errorf(workload.Conflict, "cannot transfer leadership from server %s: no other eligible voter", r.conf.ID)
	case !r.changing.TryLock():
		return errChanging
	}
	defer r.changing.Unlock()
	// No further entries from here: who has the last one has all.
	r.handing.Store(true)
	defer r.handing.Store(false)
	if err := r.barrier(ctx); err != nil { // On a full disk it deposes this leader, which serves as well.
		return err
	}
	term, last := r.raft.CurrentTerm(), r.raft.LastIndex()
	if !r.IsLeader() || r.raft.CurrentTerm() != term { // in between it led that term
		return r.notLeader()
	}
	ready := make(chan Server, len(to))
	for _, s := range to {
		go func() { // ends with the transport at the latest
			if r.levelWith(ctx, s, term, last) {
				ready <- s
			}
		}()
	}
	select {
	case s := <-ready:
		q := raft.TimeoutNowRequest{RPCHeader: r.header()}
		go func() {
			_ = r.trans.TimeoutNow(raftID(s.ID, s.Life), raft.ServerAddress(s.Address), &q, new(raft.TimeoutNowResponse))
		}()
	case <-ctx.Done():
		return workload.Errorf(workload.Unavailable, "no other voter has all entries; server %s remains the leader", r.conf.ID).Hint("see sluice cluster status")
	case <-r.closed:
		return r.mapError(raft.ErrRaftShutdown)
	}
	look := time.NewTicker(5 * time.Millisecond)
	defer look.Stop()
	for r.IsLeader() && r.raft.CurrentTerm() == term {
		select {
		case <-look.C:
		case <-ctx.Done():
			return workload.Errorf(workload.Unavailable, "no other voter took over in time; server %s remains the leader", r.conf.ID).Hint("try again")
		case <-r.closed:
			return r.mapError(raft.ErrRaftShutdown)
		}
	}
	return nil
}

func (r *Replica) header() raft.RPCHeader {
	id := raftID(r.conf.ID, r.life)
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: r.trans.EncodePeer(id, r.trans.LocalAddr())}
}

// levelWith waits until a follower has the last entry of the leader of a term. It
// asks as raft itself does that has nothing new to send.
func (r *Replica) levelWith(ctx context.Context, s Server, term, last uint64) bool {
	head := r.header()
	//lint:ignore SA1019 raft itself still fills in both
	q := raft.AppendEntriesRequest{RPCHeader: head, Leader: head.Addr, Term: term, PrevLogEntry: last, PrevLogTerm: term}
	for r.raft.CurrentTerm() == term {
		var a raft.AppendEntriesResponse
		err := r.trans.AppendEntries(raftID(s.ID, s.Life), raft.ServerAddress(s.Address), &q, &a)
		if err == nil && a.Success {
			return true
		}
		select {
		case <-time.After(10 * time.Millisecond):
		case <-ctx.Done():
			return false
		case <-r.closed:
			return false
		}
	}
	return false
}
