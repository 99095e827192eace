package raftlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"path/filepath"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
)

// diskStore is the log of a server on its disk. It is raft-wal with what that
// leaves open: each entry has a checksum, what was promised in an election is one
// record, and a mark tells how far the log must reach when it is opened again.
type diskStore struct {
	store              // raft-wal
	mark  *mark        // nil where a test simulates the disk
	cuts  atomic.Int32 // of the log's end, since dropCutFiles

	mu     sync.Mutex
	term   uint64
	voted  uint64 // newest term in which a vote was given
	voter  []byte // to whom
	voting uint64 // term of the vote whose candidate follows
}

var _ store = (*diskStore)(nil)

// Names under which raft keeps what a server promised.
var (
	keyTerm     = []byte("CurrentTerm")
	keyVoteTerm = []byte("LastVoteTerm")
	keyVoteFor  = []byte("LastVoteCand")
	keyVote     = []byte("Vote") // ours: both of the former
)

// openDisk opens or makes the log in a directory, reads all of it once, and
// refuses one that has lost or altered an entry or a vote.
func openDisk(dir string, segment int, log hclog.Logger) (_ *diskStore, err error) {
	// The library's index is a memory-mapped tree, which trusts its pages, and
	// faults where its file was cut short.
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("its index is damaged: %v", p)
		}
	}()
	m, fresh, err := openMark(dir)
	if err != nil {
		return nil, err
	}
	w, err := wal.Open(dir, wal.WithLogger(log), wal.WithSegmentSize(segment))
	if err != nil {
		return nil, errors.Join(err, m.close())
	}
	return newDisk(w, m, fresh)
}

// newDisk examines a log; it closes it where it refuses it.
func newDisk(below store, m *mark, fresh bool) (*diskStore, error) {
	s := &diskStore{store: below, mark: m}
	if err := s.examine(fresh); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// examine reads the whole log.
func (s *diskStore) examine(fresh bool) error {
	first, err := s.FirstIndex()
	if err != nil {
		return err
	}
	last, err := s.LastIndex()
	if err != nil {
		return err
	}
	term, vote, err := s.promises()
	if err != nil {
		return err
	}
	if fresh && (last > 0 || term > 0) {
		return fmt.Errorf("it has entries to %d but %s is missing", last, filepath.Base(markName))
	}
	var newest uint64
	for i := first; i <= last && last > 0; i++ {
		var l raft.Log
		if err := s.GetLog(i, &l); err != nil {
			return err
		}
		if l.Term < newest {
			return fmt.Errorf("entry %d is of term %d, its predecessor of term %d", i, l.Term, newest)
		}
		newest = l.Term
	}
	var at position
	if s.mark != nil {
		at = s.mark.at
	}
	switch {
	case last < at.Last:
		return fmt.Errorf("it ends with entry %d, but this server acknowledged entries to %d", last, at.Last)
	case term < at.Term:
		return fmt.Errorf("its newest term is %d, but this server took part in term %d", term, at.Term)
	case vote < at.Vote:
		return fmt.Errorf("its newest vote is of term %d, but this server voted in term %d", vote, at.Vote)
	}
	// A leader that was deposed and elected again may send entries of its new term in
	// a call of the old one; raft takes them without noting the term.
	term = max(term, newest)
	s.note(func() { s.term = term })
	return s.mark.advance(func(p *position) { *p = position{last, term, vote} })
}

// promises reads term and vote.
func (s *diskStore) promises() (term, vote uint64, err error) {
	read := func(key []byte) []byte {
		var sealed, value []byte
		if err == nil {
			sealed, err = s.store.Get(key)
		}
		if err == nil {
			value, err = unseal(string(key), sealed)
		}
		return value
	}
	t, v := read(keyTerm), read(keyVote)
	if err != nil {
		return 0, 0, err
	}
	if len(t) == 8 {
		s.term = binary.LittleEndian.Uint64(t)
	}
	if len(v) >= 8 {
		s.voted, s.voter = binary.LittleEndian.Uint64(v), bytes.Clone(v[8:])
	}
	return s.term, s.voted, nil
}

// GetLog reads an entry and checks that it is the one asked for, unaltered.
func (s *diskStore) GetLog(i uint64, l *raft.Log) error {
	err := s.decode(i, l)
	if errors.Is(err, raft.ErrLogNotFound) {
		return err
	}
	if err == nil && l.Index != i {
		err = fmt.Errorf("entry %d is in its place", l.Index)
	}
	if err == nil {
		err = checkSum(l)
	}
	if err != nil {
		return fmt.Errorf("entry %d is damaged: %w", i, err)
	}
	return nil
}

// decode reads an entry. The library's decoder takes lengths on trust.
func (s *diskStore) decode(i uint64, l *raft.Log) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("it cannot be read: %v", p)
		}
	}()
	return s.store.GetLog(i, l)
}

func (s *diskStore) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

func (s *diskStore) StoreLogs(ls []*raft.Log) error {
	if err := s.store.StoreLogs(summed(ls)); err != nil || len(ls) == 0 {
		return err
	}
	return s.mark.advance(func(p *position) { p.Last = ls[len(ls)-1].Index })
}

// DeleteRange keeps one entry more than it is told to where the head of the log
// goes. Raft cuts up to the end of a snapshot and then cannot tell a leader, that
// asks for the entry before its own, that the snapshot ends with it: a follower
// whose log went on otherwise right behind its snapshot would refuse for ever.
// (Found by TestSchedules.)
func (s *diskStore) DeleteRange(low, high uint64) error {
	first, err := s.FirstIndex()
	if err != nil {
		return err
	}
	last, err := s.LastIndex()
	if err != nil {
		return err
	}
	if low <= first && high < last {
		if high--; high < low {
			return nil
		}
	}
	if high >= last { // the end goes, or all
		keep := uint64(0)
		if low > first {
			keep = low - 1
			s.cuts.Add(1)
		}
		if err := s.mark.retreat(keep); err != nil {
			return err
		}
	}
	return s.store.DeleteRange(low, high)
}

// SetUint64 keeps the term. The term of a vote waits for its candidate: raft
// writes them one after the other, and a crash between the two would leave a vote
// of the new term for the candidate of an older one, which raft then repeats to
// that candidate without looking at its log.
func (s *diskStore) SetUint64(key []byte, v uint64) error {
	switch {
	case bytes.Equal(key, keyVoteTerm):
		s.note(func() { s.voting = v })
		return nil
	case bytes.Equal(key, keyTerm):
		// Raft handles heartbeats beside its main loop, and one of an older term that
		// was let in just before an election may write its term after the newer one.
		var newest uint64
		if s.note(func() { newest = s.term }); v < newest {
			return nil
		}
		if err := s.store.Set(key, seal(string(key), binary.LittleEndian.AppendUint64(nil, v))); err != nil {
			return err
		}
		s.note(func() { s.term = v })
		return s.mark.advance(func(p *position) { p.Term = v })
	}
	return fmt.Errorf("the log keeps no number named %q", key)
}

// note guards what is read while a write may hang. There is one writer.
func (s *diskStore) note(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *diskStore) Set(key, value []byte) error {
	var term uint64
	s.note(func() { term = s.voting })
	if !bytes.Equal(key, keyVoteFor) || term == 0 {
		return fmt.Errorf("the log keeps no value named %q", key)
	}
	if err := s.store.Set(keyVote, seal(string(keyVote), append(binary.LittleEndian.AppendUint64(nil, term), value...))); err != nil {
		return err
	}
	s.note(func() { s.voted, s.voter, s.voting = term, bytes.Clone(value), 0 })
	return s.mark.advance(func(p *position) { p.Vote = term })
}

func (s *diskStore) Get(key []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if bytes.Equal(key, keyVoteFor) {
		return s.voter, nil
	}
	return nil, fmt.Errorf("the log keeps no value named %q", key)
}

func (s *diskStore) GetUint64(key []byte) (uint64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case bytes.Equal(key, keyVoteTerm):
		return s.voted, nil
	case bytes.Equal(key, keyTerm):
		return s.term, nil
	}
	return 0, fmt.Errorf("the log keeps no number named %q", key)
}

// IsMonotonic tells raft to empty the log before it stores entries beyond a gap.
func (s *diskStore) IsMonotonic() bool { return true }

func (s *diskStore) Close() error { return errors.Join(s.store.Close(), s.mark.close()) }
