package raftlog

import (
	"net"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
)

// TestEntriesMeetTheSnapshot: a server whose log begins behind a snapshot is sent
// entries from before its end, from there and from behind it. No leader may have to
// go back for it, and a word of what is committed counts for the entries it is about.
func TestEntriesMeetTheSnapshot(t *testing.T) {
	g := newGroup(t)
	const end, term = 1 << 30, 7
	old := newTally()
	old.last = end
	state, err := old.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if err := Plant(filepath.Join(g.dir, "s1"), Seed{ID: "s1", Address: l.Addr().String(), Index: end, Term: term, State: state}); err != nil {
		t.Fatal(err)
	}
	m := g.start("s1", func(c *Config) { c.Listener = l })
	g.waitLeader(m)
	g.must(m, 1)
	for _, c := range []struct {
		name                  string
		prev, term            uint64
		entries               int
		commit                uint64
		wantPrev, wantEntries uint64
		wantCommit            uint64
	}{
		{"right behind the snapshot, again", end, term, 2, end + 2, 0, 2, end + 2},
		{"with nothing new", end, term, 0, end + 9, 0, 0, end},
		{"of another history", end, term - 1, 2, end, end, 2, end},
		{"across its end", end - 2, 3, 3, end + 9, 0, 1, end + 1},
		{"all of it in the snapshot", end - 5, 3, 2, end + 9, 0, 0, end - 3},
		{"behind what the log has", end + 1, term + 1, 64, end + 900, end + 1, 64, end + 65},
	} {
		q := &raft.AppendEntriesRequest{PrevLogEntry: c.prev, PrevLogTerm: c.term, LeaderCommitIndex: c.commit}
		for i := range c.entries {
			q.Entries = append(q.Entries, &raft.Log{Index: c.prev + 1 + uint64(i)})
		}
		got := m.trans.(*gate).bridge(q)
		if got.PrevLogEntry != c.wantPrev || uint64(len(got.Entries)) != c.wantEntries || got.LeaderCommitIndex != c.wantCommit {
			t.Errorf("%s: passed on with predecessor %d, %d entries, commit %d; want %d, %d, %d", c.name,
				got.PrevLogEntry, len(got.Entries), got.LeaderCommitIndex, c.wantPrev, c.wantEntries, c.wantCommit)
		}
		if n := len(got.Entries); n > 0 && got.Entries[n-1].Index != c.prev+uint64(c.entries) {
			t.Errorf("%s: it ends with entry %d", c.name, got.Entries[n-1].Index)
		}
	}
}
