package config

import (
	"bytes"
	"slices"
)

// Equal reports whether two policies are written alike. One that has travelled through the
// log may differ in what no document can express, such as an empty list for none.
func (s *Set) Equal(other *Set) bool {
	return slices.EqualFunc(s.documents(), other.documents(), func(a, b Document) bool { return a.ImpliedBy == b.ImpliedBy && a.Equal(b) })
}

// Equal reports whether two documents are written alike.
func (d Document) Equal(other Document) bool {
	return d.Key() == other.Key() && bytes.Equal(Render(d), Render(other))
}
