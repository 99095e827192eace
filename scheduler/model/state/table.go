package state

import (
	"encoding/json"
	"hash/maphash"
	"iter"
	"maps"
	"sync/atomic"
)

// Table is a map whose copies cost next to nothing, so that a view of a hundred
// thousand jobs may be taken at every change. It holds its values in shards, which
// copies share; whoever changes one of them copies that shard, and of it only the
// references. Values are replaced, never edited in place. A nil Table reads as
// empty. Reading and Clone may go on concurrently, but not beside a change of the
// same Table; copies are independent of each other.
//
// In JSON it is the map that it stands for, to the byte.
type Table[K ~uint64 | ~string, V any] struct {
	shards [shards]map[K]*V
	own    [shards]bool // that no copy shares it
	lent   atomic.Bool  // a copy was taken since own was last right
	n      int
}

// shards trades the cost of a copy (a word each) for that of the first change of a
// shard after one.
const shards = 256

// seed chooses shards; which of them holds what is never seen.
var seed = maphash.MakeSeed()

func (t *Table[K, V]) shard(k K) int { return int(maphash.Comparable(seed, k) % shards) }

// At returns a value, the zero value where there is none.
func (t *Table[K, V]) At(k K) (v V) {
	if p := t.Ref(k); p != nil { // not through Get, which would copy it twice
		return *p
	}
	return v
}

// Get returns a value and whether there is one.
func (t *Table[K, V]) Get(k K) (v V, ok bool) {
	if p := t.Ref(k); p != nil {
		return *p, true
	}
	return v, false
}

// Ref returns a value without copying it, nil where there is none. It is not to be changed.
func (t *Table[K, V]) Ref(k K) *V {
	if t == nil {
		return nil
	}
	return t.shards[t.shard(k)][k]
}

// Has reports whether there is a value, without copying it.
func (t *Table[K, V]) Has(k K) bool { return t.Ref(k) != nil }

// Len is the number of entries.
func (t *Table[K, V]) Len() int {
	if t == nil {
		return 0
	}
	return t.n
}

// Put stores a value.
func (t *Table[K, V]) Put(k K, v V) {
	m := t.mine(t.shard(k))
	if m[k] == nil {
		t.n++
	}
	m[k] = &v
}

// Delete removes an entry, if it is there.
func (t *Table[K, V]) Delete(k K) {
	if t.Has(k) {
		delete(t.mine(t.shard(k)), k)
		t.n--
	}
}

// mine is a shard that no copy shares.
func (t *Table[K, V]) mine(i int) map[K]*V {
	if t.lent.Load() {
		t.own = [shards]bool{}
		t.lent.Store(false)
	}
	if !t.own[i] {
		if t.shards[i] = maps.Clone(t.shards[i]); t.shards[i] == nil {
			t.shards[i] = map[K]*V{}
		}
		t.own[i] = true
	}
	return t.shards[i]
}

// All goes through the entries, in no order. Entries may be replaced meanwhile.
func (t *Table[K, V]) All() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		if t == nil {
			return
		}
		for i := range t.shards {
			for k, v := range t.shards[i] {
				if !yield(k, *v) {
					return
				}
			}
		}
	}
}

// Refs goes through the entries without copying them, in no order. They are not to be
// changed.
func (t *Table[K, V]) Refs() iter.Seq2[K, *V] {
	return func(yield func(K, *V) bool) {
		if t == nil {
			return
		}
		for i := range t.shards {
			if len(t.shards[i]) == 0 { // Most are empty in a small table, and even an empty loop has a price.
				continue
			}
			for k, v := range t.shards[i] {
				if !yield(k, v) {
					return
				}
			}
		}
	}
}

// Keys goes through the keys, in no order.
func (t *Table[K, V]) Keys() iter.Seq[K] {
	return func(yield func(K) bool) {
		if t == nil {
			return
		}
		for i := range t.shards {
			for k := range t.shards[i] {
				if !yield(k) {
					return
				}
			}
		}
	}
}

// Clone returns a copy.
func (t *Table[K, V]) Clone() *Table[K, V] {
	c := &Table[K, V]{}
	if t != nil {
		t.lent.Store(true)
		c.shards, c.n = t.shards, t.n
	}
	return c
}

func (t *Table[K, V]) MarshalJSON() ([]byte, error) {
	m := make(map[K]*V, t.Len())
	for i := range t.shards {
		maps.Copy(m, t.shards[i])
	}
	return json.Marshal(m)
}

func (t *Table[K, V]) UnmarshalJSON(data []byte) error {
	var m map[K]*V
	if err := json.Unmarshal(data, &m); err != nil {
		return err
	}
	*t = Table[K, V]{}
	for k, v := range m {
		if v != nil {
			t.mine(t.shard(k))[k] = v
			t.n++
		}
	}
	return nil
}
