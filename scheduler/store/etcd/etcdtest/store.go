// Package etcdtest is an in-memory etcd for simulations. It offers revisions, transactions, watches
// and restores, over connections that a test can delay and cut. It has no process, port or clock, so
// it also runs in virtual time.
package etcdtest

import (
	"bytes"
	"fmt"
	"sync"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// Store is what all members of an etcd have agreed on.
type Store struct {
	mu       sync.Mutex
	cluster  uint64 // The cluster ID changes with each restore.
	revision int64
	events   []*clientv3.Event // The events of all keys are kept, oldest first.
	changed  chan struct{}     // It is closed at the next change.
	refusal  error
}

// New returns an empty store.
func New() *Store { return &Store{cluster: 1, revision: 1, changed: make(chan struct{})} }

// Revision returns the revision of the newest change.
func (s *Store) Revision() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.revision
}

func (s *Store) clusterID() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cluster
}

// Refuse makes every write fail with err. A nil error allows writes again.
func (s *Store) Refuse(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refusal = err
}

// Restore resets the store to a revision, as if from a snapshot taken then. New revisions continue
// from there, plus bump.
func (s *Store) Restore(revision, bump int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := 0
	for n < len(s.events) && s.events[n].Kv.ModRevision <= revision {
		n++
	}
	s.events = s.events[:n:n]
	s.cluster, s.revision = s.cluster+1, min(revision, s.revision)+bump
	s.wake()
}

// Put writes a key as somebody with etcdctl would; an empty value deletes it.
func (s *Store) Put(key, value string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	op := clientv3.OpPut(key, value)
	if value == "" {
		op = clientv3.OpDelete(key)
	}
	s.write([]clientv3.Op{op})
}

func (s *Store) wake() {
	close(s.changed)
	s.changed = make(chan struct{})
}

func (s *Store) header() *etcdserverpb.ResponseHeader {
	return &etcdserverpb.ResponseHeader{ClusterId: s.cluster, Revision: s.revision}
}

// write applies the operations under one new revision, unless they change nothing.
func (s *Store) write(ops []clientv3.Op) {
	next, before := s.revision+1, len(s.events)
	for _, op := range ops {
		old := s.at(op.KeyBytes(), nil, s.revision)
		switch {
		case op.IsPut():
			kv := &mvccpb.KeyValue{Key: op.KeyBytes(), Value: op.ValueBytes(), CreateRevision: next, ModRevision: next, Version: 1}
			if len(old) > 0 {
				kv.CreateRevision, kv.Version = old[0].CreateRevision, old[0].Version+1
			}
			s.events = append(s.events, &clientv3.Event{Type: clientv3.EventTypePut, Kv: kv})
		case len(old) > 0:
			s.events = append(s.events, &clientv3.Event{Type: clientv3.EventTypeDelete, Kv: &mvccpb.KeyValue{Key: op.KeyBytes(), ModRevision: next}})
		}
	}
	if len(s.events) > before {
		s.revision = next
		s.wake()
	}
}

// commit applies the operations if all comparisons hold.
func (s *Store) commit(ifs []clientv3.Cmp, then []clientv3.Op) (*clientv3.TxnResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.refusal != nil {
		return nil, s.refusal
	}
	holds := true
	for _, cmp := range ifs {
		c := cmp.GetCompare()
		mod, compared := c.TargetUnion.(*etcdserverpb.Compare_ModRevision)
		if !compared {
			return nil, fmt.Errorf("etcdtest compares %s only", etcdserverpb.Compare_MOD)
		}
		kvs := s.at(c.Key, c.RangeEnd, s.revision)
		if len(kvs) == 0 {
			kvs = []*mvccpb.KeyValue{{}} // Like etcd, treat a missing key as revision 0.
		}
		for _, kv := range kvs {
			switch c.Result {
			case etcdserverpb.Compare_LESS:
				holds = holds && kv.ModRevision < mod.ModRevision
			case etcdserverpb.Compare_EQUAL:
				holds = holds && kv.ModRevision == mod.ModRevision
			default:
				return nil, fmt.Errorf("etcdtest does not compare by %s", c.Result)
			}
		}
	}
	if holds {
		s.write(then)
	}
	return &clientv3.TxnResponse{Header: s.header(), Succeeded: holds}, nil
}

// at returns the keys of a range as they were at a revision, in order.
func (s *Store) at(key, end []byte, revision int64) []*mvccpb.KeyValue {
	var out []*mvccpb.KeyValue
	for i := len(s.events) - 1; i >= 0; i-- {
		e := s.events[i]
		if e.Kv.ModRevision > revision || !within(e.Kv.Key, key, end) {
			continue
		}
		at, seen := 0, false
		for at < len(out) && !seen && bytes.Compare(out[at].Key, e.Kv.Key) <= 0 {
			if seen = bytes.Equal(out[at].Key, e.Kv.Key); !seen {
				at++
			}
		}
		if !seen {
			out = append(out[:at], append([]*mvccpb.KeyValue{e.Kv}, out[at:]...)...)
		}
	}
	live := out[:0]
	for _, kv := range out {
		if kv.Version > 0 { // A deletion has no version.
			live = append(live, kv)
		}
	}
	return live
}

func within(k, key, end []byte) bool {
	if len(end) == 0 {
		return bytes.Equal(k, key)
	}
	return bytes.Compare(k, key) >= 0 && bytes.Compare(k, end) < 0
}
