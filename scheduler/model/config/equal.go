package config

import (
	"bytes"
	"slices"
)

// Equal reports whether two policies render to the same documents. A policy read from the log may
// differ in ways that no document can express, such as an empty list in place of nil.
func (s *Set) Equal(other *Set) bool {
	return slices.EqualFunc(s.documents(), other.documents(), func(a, b Document) bool { return a.ImpliedBy == b.ImpliedBy && a.Equal(b) })
}

// Equal reports whether two documents are written alike.
func (d Document) Equal(other Document) bool {
	return d.Key() == other.Key() && bytes.Equal(Render(d), Render(other))
}
