package checkpoint

import (
	"slices"
	"strconv"
	"strings"
)

// Kept is one of a node's earlier checkpoints. A gang resumes at the step of its slowest node, which
// the others have already passed.
type Kept struct {
	Step int64  `json:"step"`
	Path string `json:"path,omitempty"`
}

// These limit the number of earlier checkpoints in a marker, and the total bytes of their paths.
const (
	maxKept      = 32
	maxKeptBytes = 2 << 10
)

// Keep appends a checkpoint to a list that ends with the newest. An older one with the same step or
// path was overwritten, and is dropped.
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

// At returns the path of a step, and whether the marker has that step.
func (s Saved) At(step int64) (path string, ok bool) {
	for _, k := range slices.Backward(s.All()) {
		if k.Step == step {
			return k.Path, true
		}
	}
	return "", false
}

// Present removes from a marker the checkpoints that the job has since deleted or moved. The newest
// step stays, without its path, because the job knows its own directory.
func (s Saved) Present(exists func(path string) bool) Saved {
	if s.Path != "" && !exists(s.Path) {
		s.Path = ""
	}
	earlier := s.Earlier[max(len(s.Earlier)-maxKept, 0):] // The job may have written a longer list.
	s.Earlier = nil
	for _, k := range earlier {
		if k.Path == "" || exists(k.Path) {
			s.Earlier = append(s.Earlier, k)
		}
	}
	return s
}

// MarkerRank returns the rank of the node that wrote a marker file, or false for other files.
func MarkerRank(name string) (int, bool) {
	rank, err := strconv.Atoi(strings.TrimSuffix(strings.TrimPrefix(name, ".sluice-saved-"), ".json"))
	return rank, err == nil && IsMarker(name)
}
