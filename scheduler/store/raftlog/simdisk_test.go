package raftlog

import (
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// simDisk is a disk that outlives the servers which use it. What a write brings
// is there when its latency has passed; a crash in between loses all of a write or,
// as seldom happens, finds it whole. Bytes within a write are the business of the
// sweeps over real files.
type simDisk struct {
	mu     sync.Mutex
	rng    *rand.Rand
	life   int // of the server that may write
	logs   map[uint64]raft.Log
	first  uint64
	last   uint64
	values map[string][]byte
	thaw   chan struct{} // not nil while the disk hangs
	broken bool          // the next write fails
	slow   time.Duration // of a write
	lost   int           // writes that a crash took back
	landed int           // writes that a crash found whole, though nobody was told
}

var errSimDisk = errors.New("simulated input/output error")

func newSimDisk(rng *rand.Rand) *simDisk {
	return &simDisk{rng: rng, logs: map[uint64]raft.Log{}, values: map[string][]byte{}, slow: 500 * time.Microsecond}
}

// crash takes the disk from whoever writes to it.
func (d *simDisk) crash() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.life++
}

// wipe loses everything.
func (d *simDisk) wipe() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.life++
	clear(d.logs)
	clear(d.values)
	d.first, d.last = 0, 0
}

func (d *simDisk) setHang(on bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if on && d.thaw == nil {
		d.thaw = make(chan struct{})
	} else if !on && d.thaw != nil {
		close(d.thaw)
		d.thaw = nil
	}
}

func (d *simDisk) setBroken(on bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.broken = on
}

func (d *simDisk) open() *simHandle {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.life++
	return &simHandle{d: d, life: d.life}
}

// simHandle is a disk as one life of a server sees it.
type simHandle struct {
	d    *simDisk
	life int
}

var errSimGone = errors.New("this server was killed")

func (h *simHandle) write(f func()) error {
	d := h.d
	d.mu.Lock()
	thaw, slow, early := d.thaw, d.slow, d.rng.IntN(4) == 0
	slow += time.Duration(d.rng.Int64N(int64(slow)))
	if h.life != d.life {
		d.mu.Unlock()
		return errSimGone
	}
	if early && thaw == nil && !d.broken {
		f()
	} else {
		early = false
	}
	d.mu.Unlock()
	if thaw != nil {
		<-thaw
	}
	time.Sleep(slow)
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case h.life != d.life && early:
		d.landed++
		return errSimGone
	case h.life != d.life:
		d.lost++
		return errSimGone
	case d.broken && !early:
		return errSimDisk
	case !early:
		f()
	}
	return nil
}

func (h *simHandle) StoreLog(l *raft.Log) error { return h.StoreLogs([]*raft.Log{l}) }

func (h *simHandle) StoreLogs(ls []*raft.Log) error {
	kept := make([]raft.Log, len(ls))
	for i, l := range ls {
		kept[i] = copyLog(l)
	}
	return h.write(func() {
		for _, l := range kept {
			if h.d.last != 0 && l.Index != h.d.last+1 {
				panic("a gap in the log")
			}
			if h.d.first == 0 {
				h.d.first = l.Index
			}
			h.d.logs[l.Index], h.d.last = l, l.Index
		}
	})
}

func copyLog(l *raft.Log) raft.Log {
	c := *l
	c.Data, c.Extensions = append([]byte(nil), l.Data...), append([]byte(nil), l.Extensions...)
	return c
}

func (h *simHandle) DeleteRange(low, high uint64) error {
	return h.write(func() {
		d := h.d
		for i := max(low, d.first); i <= min(high, d.last); i++ {
			delete(d.logs, i)
		}
		switch {
		case low <= d.first && high >= d.last:
			d.first, d.last = 0, 0
		case low <= d.first:
			d.first = max(d.first, high+1)
		case high >= d.last:
			d.last = low - 1
		}
	})
}

func (h *simHandle) Set(k, v []byte) error {
	v = append([]byte(nil), v...)
	return h.write(func() { h.d.values[string(k)] = v })
}

func (h *simHandle) SetUint64([]byte, uint64) error { panic("the log above keeps numbers itself") }

func (h *simHandle) GetUint64([]byte) (uint64, error) { panic("the log above keeps numbers itself") }

func (h *simHandle) Get(k []byte) ([]byte, error) {
	h.d.mu.Lock()
	defer h.d.mu.Unlock()
	return h.d.values[string(k)], nil
}

func (h *simHandle) FirstIndex() (uint64, error) {
	h.d.mu.Lock()
	defer h.d.mu.Unlock()
	return h.d.first, nil
}

func (h *simHandle) LastIndex() (uint64, error) {
	h.d.mu.Lock()
	defer h.d.mu.Unlock()
	return h.d.last, nil
}

func (h *simHandle) GetLog(i uint64, l *raft.Log) error {
	h.d.mu.Lock()
	defer h.d.mu.Unlock()
	kept, ok := h.d.logs[i]
	if !ok {
		return raft.ErrLogNotFound
	}
	*l = copyLog(&kept)
	return nil
}

func (h *simHandle) Close() error { return nil }
