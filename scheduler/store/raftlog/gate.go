package raftlog

import (
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"
)

// gate stands between the network and raft, and answers or completes calls that
// raft would come to harm by. All but the last case were found by TestSchedules.
//
// Entries, while the disk is nearly full. Were they refused by the log, the leader
// would take it for a log that differs and go back entry by entry, beyond what this
// server has folded into its snapshot, from where raft knows no way forward. A call
// that fails is simply made again.
//
// A snapshot that this server has no need of. Over a log that must have no gap, raft empties the log for any snapshot, also
// for one that ends before it: entries that this server acknowledged are gone, and
// as it keeps their number in memory it then refuses what the leader sends behind
// the snapshot, for ever.
//
// Entries that begin before those in the log. Once a snapshot was installed, the
// log has nothing of what the snapshot holds, not even the term of its last entry.
// A call that was made again, because its first answer was lost, then finds no
// predecessor; the leader goes back, sends the snapshot again, and is answered as
// above, for ever. See bridge.
//
// A call for votes, where this server seeks votes too and yet knows a leader. Raft
// has a server that was told to take over note the old leader once more when that
// is heard again; where the old leader then dies, the note stays, and both votes are
// refused for its sake, for ever.
//
// A call for votes by a member that this server has not heard of yet, as it was down
// when that joined or is itself still catching up. Raft refuses both votes; where the server that could tell has lost
// its disk, no leader ever comes. Raft's rules look at the candidate's log alone.
//
// A word of what is committed that goes beyond the entries it comes with. Raft
// believes it of all that it has, also of what lies behind those entries and was
// not compared with the leader's yet.
type gate struct {
	transport
	r     *Replica
	snaps *sealedSnapshots
	calls chan raft.RPC
}

func newGate(below transport, r *Replica, snaps *sealedSnapshots) *gate {
	g := &gate{transport: below, r: r, snaps: snaps, calls: make(chan raft.RPC)}
	go g.pass()
	return g
}

// Consumer implements raft.Transport.
func (g *gate) Consumer() <-chan raft.RPC { return g.calls }

func (g *gate) pass() {
	select {
	case <-g.r.ready: // what follows asks raft
	case <-g.r.closed:
		return
	}
	for {
		select {
		case <-g.r.closed:
			return
		case c := <-g.transport.Consumer():
			switch q := c.Command.(type) {
			case *raft.AppendEntriesRequest:
				if g.r.keeper.full.Load() && len(q.Entries) > 0 {
					c.Respond(&raft.AppendEntriesResponse{}, errFull)
					continue
				}
				c.Command = g.bridge(q)
			case *raft.InstallSnapshotRequest:
				if g.held(q) {
					_, err := io.Copy(io.Discard, c.Reader)
					c.Respond(&raft.InstallSnapshotResponse{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}, Term: q.Term, Success: err == nil}, err)
					continue
				}
				c = g.watched(c, q)
			case *raft.RequestPreVoteRequest:
				met := *q
				met.ID = g.member(q.ID)
				if was := g.former(); was != "" {
					met.Addr = g.EncodePeer("", was) // read for the comparison with the leader alone
				}
				c.Command = &met
			case *raft.RequestVoteRequest:
				met := *q
				met.ID = g.member(q.ID)
				if g.former() != "" {
					met.LeadershipTransfer = true // as a vote that is asked for in spite of a leader
				}
				c.Command = &met
			}
			select {
			case g.calls <- c:
			case <-g.r.closed:
				return
			}
		}
	}
}

// campaignIfAlone spares the only server of a group its election timeout, since no other server can lead.
func (g *gate) campaignIfAlone() {
	servers := g.r.Servers()
	if len(servers) != 1 || servers[0].ID != g.r.conf.ID || servers[0].Life != g.r.life {
		return
	}
	request := &raft.TimeoutNowRequest{RPCHeader: g.r.header()}
	g.calls <- raft.RPC{Command: request, RespChan: make(chan raft.RPCResponse, 1)}
}

// former is the leader that a candidate still has a note of, or "".
func (g *gate) former() raft.ServerAddress {
	if g.r.raft == nil || g.r.raft.State() != raft.Candidate {
		return ""
	}
	addr, _ := g.r.raft.LeaderWithID()
	return addr
}

// member is the candidate's id, or where this server does not know that, a voter's
// whom it knows: raft reads it only to see that there is such a voter.
func (g *gate) member(candidate []byte) []byte {
	if g.r.raft == nil {
		return candidate
	}
	known := candidate
	for _, s := range g.r.raft.GetConfiguration().Configuration().Servers {
		if string(s.ID) == string(candidate) {
			return candidate
		}
		if s.Suffrage == raft.Voter {
			known = []byte(s.ID)
		}
	}
	return known
}

// bridge lets a call meet the log. What a snapshot holds was committed, so a leader
// has the same entries: those of the call that the snapshot holds are dropped, and
// with the snapshot's own end for predecessor raft, which no longer has that entry,
// is told that there is none to compare. It also holds the commit index to the
// entries that the call speaks of.
func (g *gate) bridge(q *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	met := *q
	end := q.PrevLogEntry + uint64(len(q.Entries))
	met.LeaderCommitIndex = min(q.LeaderCommitIndex, end)
	first, err := g.r.guard.FirstIndex()
	if err != nil || g.r.raft == nil || first != 0 && q.PrevLogEntry >= first {
		return &met
	}
	folded, term, err := g.snaps.newest()
	// A snapshot whose state is not in place yet holds nothing.
	if err != nil || folded == 0 || q.PrevLogEntry > folded || g.r.raft.AppliedIndex() < folded {
		return &met
	}
	if q.PrevLogEntry == folded && q.PrevLogTerm != term {
		return &met
	}
	met.Entries = q.Entries[min(folded-q.PrevLogEntry, uint64(len(q.Entries))):]
	met.PrevLogEntry, met.PrevLogTerm = 0, 0
	return &met
}

// held reports whether this server has all that a snapshot of its leader holds.
func (g *gate) held(q *raft.InstallSnapshotRequest) bool {
	term, err := g.r.guard.GetUint64(keyTerm)
	if err != nil || term != q.Term {
		return false // raft answers calls of other terms itself
	}
	if folded, _, err := g.snaps.newest(); err == nil && folded >= q.LastLogIndex {
		return true
	}
	var l raft.Log
	return g.r.guard.GetLog(q.LastLogIndex, &l) == nil && l.Term == q.LastLogTerm
}

var errBehind = errors.New("its log went on in another way than the leader's, whose snapshot took its place")

// watched looks at the end of an installation: where the log went to the end of the
// snapshot or beyond, though otherwise, raft still holds the old end in memory, and only a
// start from the disk lets go of it.
func (g *gate) watched(c raft.RPC, q *raft.InstallSnapshotRequest) raft.RPC {
	before, err := g.r.guard.LastIndex()
	beyond := err == nil && before >= q.LastLogIndex
	answer, done := c.RespChan, make(chan raft.RPCResponse, 1)
	c.RespChan = done
	go func() {
		select {
		case r := <-done:
			answer <- r
			if resp, ok := r.Response.(*raft.InstallSnapshotResponse); ok && resp.Success && (beyond || g.stale(q.LastLogIndex)) {
				g.r.fail(fmt.Errorf("%w: start it again", errBehind))
			}
		case <-g.r.closed:
			answer <- raft.RPCResponse{Error: raft.ErrRaftShutdown}
		}
	}()
	return c
}

// stale reports whether raft remembers entries behind a snapshot that its log no
// longer has: some may have been on their way to the disk when the call came.
func (g *gate) stale(folded uint64) bool {
	<-g.r.ready
	last, err := g.r.guard.LastIndex()
	return err == nil && g.r.raft != nil && last == 0 && g.r.raft.LastIndex() > folded
}
