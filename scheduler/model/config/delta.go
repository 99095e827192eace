package config

import (
	"bytes"
	"encoding/json"
	"slices"
)

// Delta turns one policy into another. It lists implied documents too, so the result does not depend on
// what the program that applies it would imply.
type Delta struct {
	Put    []Document `json:"put,omitempty"`
	Delete []Key      `json:"delete,omitempty"`
}

// DeltaTo returns the delta that turns s into after.
func (s *Set) DeltaTo(after *Set) *Delta {
	delta := &Delta{}
	for _, d := range after.documents() {
		if old, found := s.Lookup(d.Key()); !found || !storedAlike(old, d) {
			delta.Put = append(delta.Put, d)
		}
	}
	for _, d := range s.documents() {
		if _, found := after.Lookup(d.Key()); !found {
			delta.Delete = append(delta.Delete, d.Key())
		}
	}
	return delta
}

// storedAlike reports whether the log would hold the same bytes for two documents.
func storedAlike(a, b Document) bool {
	x, errA := json.Marshal(a)
	y, errB := json.Marshal(b)
	return errA == nil && errB == nil && bytes.Equal(x, y)
}

// Patched returns the policy after a delta.
func (s *Set) Patched(delta *Delta) *Set {
	deleted := make(map[Key]bool, len(delta.Delete))
	for _, key := range delta.Delete {
		deleted[key] = true
	}
	docs := slices.DeleteFunc(slices.Clone(s.documents()), func(d Document) bool { return deleted[d.Key()] })
	return sortedSet(append(docs, delta.Put...))
}
