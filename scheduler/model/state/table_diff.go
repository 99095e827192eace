package state

import (
	"iter"
	"reflect"
)

// Since yields the old and the new value of each entry that changed since an earlier copy, in no order.
// A missing value is nil. It skips shared shards, so its cost depends on the size of the change.
func (t *Table[K, V]) Since(earlier *Table[K, V]) iter.Seq2[*V, *V] {
	return func(yield func(before, now *V) bool) {
		for i := range shards {
			old, fresh := earlier.shardAt(i), t.shardAt(i)
			if reflect.ValueOf(old).UnsafePointer() == reflect.ValueOf(fresh).UnsafePointer() {
				continue
			}
			for k, now := range fresh {
				if before := old[k]; before != now && !yield(before, now) {
					return
				}
			}
			for k, before := range old {
				if fresh[k] == nil && !yield(before, nil) {
					return
				}
			}
		}
	}
}

func (t *Table[K, V]) shardAt(i int) map[K]*V {
	if t == nil {
		return nil
	}
	return t.shards[i]
}
