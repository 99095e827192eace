package checkpoint

import (
	"slices"
	"strconv"
	"strings"
)

// Kept is a checkpoint that a node had before its newest. A gang goes on at the step of its
// slowest node, which the others have passed.
type Kept struct {
	Step int64  `json:"step"`
	Path string `json:"path,omitempty"`
}

// A marker remembers so many earlier checkpoints, with so many bytes of paths.
const (
	maxKept      = 32
	maxKeptBytes = 2 << 10
)

// Keep adds a checkpoint to a list, the newest last. An older one at the same path is
// overwritten, and leaves the list.
func Keep(list []Kept, k Kept) []Kept {
	list = slices.DeleteFunc(slices.Clone(list), func(old Kept) bool { return old.Step == k.Step || (k.Path != "" && old.Path == k.Path) })
	list = append(list, k)
	from, size := len(list)-1, 0
	for from > 0 && len(list)-from <= maxKept {
		if size += len(list[from-1].Path); size > maxKeptBytes {
			break
		}
		from--
	}
	return list[from:]
}

// All lists the checkpoints of a marker, the newest last.
func (s Saved) All() []Kept { return append(slices.Clone(s.Earlier), Kept{s.Step, s.Path}) }

// At is the path of a step; false where the marker does not have the step.
func (s Saved) At(step int64) (path string, ok bool) {
	for _, k := range slices.Backward(s.All()) {
		if k.Step == step {
			return k.Path, true
		}
	}
	return "", false
}

// Present leaves out of a marker what the job has deleted or moved since. The newest step stays
// without its path: the job knows its own directory.
func (s Saved) Present(exists func(path string) bool) Saved {
	if s.Path != "" && !exists(s.Path) {
		s.Path = ""
	}
	earlier := s.Earlier[max(len(s.Earlier)-maxKept, 0):] // the job could have written it
	s.Earlier = nil
	for _, k := range earlier {
		if k.Path == "" || exists(k.Path) {
			s.Earlier = append(s.Earlier, k)
		}
	}
	return s
}

// MarkerRank is the rank of the node whose marker a file is; false for other files.
func MarkerRank(name string) (int, bool) {
	rank, err := strconv.Atoi(strings.TrimSuffix(strings.TrimPrefix(name, ".sluice-saved-"), ".json"))
	return rank, err == nil && IsMarker(name)
}
