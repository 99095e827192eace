package raftlog

import (
	"encoding/binary"
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// verifier compares three checksums of the same stretch of the log: what the
// leader sent, what this server wrote, and what it reads back. The leader asks
// for it by marking a command now and then; what it sums up of the stretch before
// that command travels in the command. A difference between sent and written is
// the network's or a memory's, one between written and read the disk's.
//
// raft-wal has such a package; it takes entries that a follower rewrote after an
// election for damaged ones, so this is our own.
type verifier struct {
	store
	wrong func(error) // called once, from a goroutine of the verifier
	jobs  chan stretch
	ended chan struct{}

	turn   chan struct{} // has one element while nobody looks at what follows
	base   uint64        // index of the entry of sums[0]
	sums   []uint64      // total[i] of entries base..base+i
	before uint64        // total of the entries before base

	cuts    atomic.Uint64 // how often entries were deleted
	checked atomic.Uint64 // stretches that were read back and found right
}

// stretch is the entries from start to end, without end.
type stretch struct {
	start, end, sum uint64
	cuts            uint64 // when it was written
}

// Extensions of a command that asks for a comparison: as proposed, and with
// start and sum after the leader has filled them in.
const (
	verifyAsk   = "sluice?v"
	verifyMagic = "sluice!v"
	verifySize  = len(verifyMagic) + 2*8
	// verifyKept bounds the entries that are remembered while nobody asks.
	verifyKept = 1 << 16
)

func newVerifier(inner store, wrong func(error)) *verifier {
	v := &verifier{store: inner, wrong: wrong, jobs: make(chan stretch, 1), ended: make(chan struct{}), turn: make(chan struct{}, 1)}
	v.turn <- struct{}{}
	go v.readBack()
	return v
}

func (v *verifier) StoreLog(l *raft.Log) error { return v.StoreLogs([]*raft.Log{l}) }

// StoreLogs fills in what the leader asks for, and compares what was sent.
func (v *verifier) StoreLogs(ls []*raft.Log) error {
	<-v.turn
	defer func() { v.turn <- struct{}{} }()
	var due []stretch
	for _, l := range ls {
		if l.Index != v.base+uint64(len(v.sums)) || len(v.sums) >= verifyKept {
			v.base, v.sums, v.before = l.Index, v.sums[:0], 0
		}
		switch {
		case string(l.Extensions) == verifyAsk:
			s := stretch{start: v.base, end: l.Index, sum: v.total(l.Index) - v.before}
			l.Extensions = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64([]byte(verifyMagic), s.start), s.sum)
			due = append(due, s)
			v.forget(l.Index)
		case len(l.Extensions) == verifySize && string(l.Extensions[:len(verifyMagic)]) == verifyMagic:
			s := stretch{start: binary.LittleEndian.Uint64(l.Extensions[len(verifyMagic):]), end: l.Index,
				sum: binary.LittleEndian.Uint64(l.Extensions[len(verifyMagic)+8:])}
			if s.start >= v.base && s.start <= s.end {
				if wrote := v.total(s.end) - v.total(s.start); wrote != s.sum {
					err := fmt.Errorf("entries %d to %d arrived otherwise than the leader sent them", s.start, s.end-1)
					go v.wrong(err)
					return err
				}
			}
			due = append(due, s)
			v.forget(l.Index)
		}
		v.sums = append(v.sums, v.total(l.Index)+entrySum(l))
	}
	if err := v.store.StoreLogs(ls); err != nil {
		v.sums = v.sums[:0]
		v.base = 0
		return err
	}
	for _, s := range due {
		s.cuts = v.cuts.Load()
		select {
		case v.jobs <- s:
		default: // still busy with another: this one is passed over
		}
	}
	return nil
}

// total sums the entries up to end, without end, which must be remembered.
func (v *verifier) total(end uint64) uint64 {
	if end <= v.base {
		return v.before
	}
	return v.sums[end-v.base-1]
}

// forget drops what lies before an entry.
func (v *verifier) forget(before uint64) {
	n := before - v.base
	v.before = v.total(before)
	v.sums = append(v.sums[:0], v.sums[n:]...)
	v.base = before
}

// DeleteRange also forgets entries that another leader's replace.
func (v *verifier) DeleteRange(low, high uint64) error {
	<-v.turn
	if end := v.base + uint64(len(v.sums)); high+1 >= end && low < end {
		if low <= v.base {
			v.base, v.sums, v.before = 0, v.sums[:0], 0
		} else {
			v.sums = v.sums[:low-v.base]
		}
	}
	v.turn <- struct{}{}
	v.cuts.Add(1) // before others can stand in their place
	return v.store.DeleteRange(low, high)
}

// readBack reads stretches from the disk, one after the other.
func (v *verifier) readBack() {
	for {
		select {
		case <-v.ended:
			return
		case s := <-v.jobs:
			switch same, err := v.reread(s); {
			case err != nil: // it was cut off meanwhile
			case !same && v.cuts.Load() != s.cuts: // likewise, and another leader's entries are there
			case !same:
				v.wrong(fmt.Errorf("entries %d to %d read back from the disk otherwise than they were written", s.start, s.end-1))
			default:
				v.checked.Add(1)
			}
		}
	}
}

func (v *verifier) reread(s stretch) (same bool, err error) {
	var sum uint64
	for i := s.start; i < s.end; i++ {
		select {
		case <-v.ended:
			return true, raft.ErrLogNotFound
		default:
		}
		var l raft.Log
		if err := v.store.GetLog(i, &l); err != nil {
			return false, err
		}
		sum += entrySum(&l)
	}
	return sum == s.sum, nil
}

func (v *verifier) IsMonotonic() bool {
	m, ok := v.store.(raft.MonotonicLogStore)
	return ok && m.IsMonotonic()
}

// Close ends the reading and closes the log below.
func (v *verifier) Close() error {
	close(v.ended)
	return v.store.Close()
}
