package checkpoint

import (
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Kept is what one node holds of the checkpoint of one step. A gang resumes at the step of its
// slowest node, which the others have already passed.
type Kept struct {
	Step int64  `json:"step"`
	Path string `json:"path,omitempty"`
	Share
}

// Share describes a checkpoint that several processes report.
type Share struct {
	// Parts is the number of parts that the job has declared, or 0. Held lists this node's, in order.
	Parts int   `json:"parts,omitempty"`
	Held  []int `json:"held,omitempty"`
	// More lists the step's further paths on this node.
	More []string `json:"more,omitempty"`
	// Sizes holds the bytes of each path when it was acknowledged, where known.
	Sizes map[string]int64 `json:"sizes,omitempty"`
	// Short says that fewer of the node's processes have reported this step than the one before.
	Short bool `json:"short,omitempty"`
}

// MaxNodeParts limits the parts and paths of one step on one node.
const MaxNodeParts = 256

// Covers reports whether a list names each of a checkpoint's parts.
func Covers(held []int, parts int) bool {
	held = slices.Compact(slices.Sorted(slices.Values(held)))
	return parts > 0 && len(held) == parts && held[0] == 0 && held[parts-1] == parts-1
}

// Paths lists all paths of the step on its node.
func (k Kept) Paths() []string {
	if k.Path == "" {
		return nil
	}
	return append([]string{k.Path}, k.More...)
}

// These limit the number of earlier checkpoints in a marker, and the total bytes of their first paths.
const (
	maxKept      = 32
	maxKeptBytes = 2 << 10
)

// Keep appends a checkpoint to a list that ends with the newest. An older one with the same step or
// one of its paths was overwritten, and is dropped.
func Keep(list []Kept, k Kept) []Kept {
	list = slices.DeleteFunc(slices.Clone(list), k.overwrites)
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

func (k Kept) overwrites(old Kept) bool {
	paths := k.Paths()
	return old.Step == k.Step || slices.ContainsFunc(old.Paths(), func(path string) bool { return slices.Contains(paths, path) })
}

// Add enters a report into the list of a node with some devices. The reports of one step add up.
func Add(list []Kept, l Line, devices int) []Kept {
	at := slices.IndexFunc(list, func(k Kept) bool { return k.Step == l.Step && k.Parts == l.Parts })
	var later []Kept
	k := Kept{Step: l.Step, Share: Share{Parts: l.Parts}}
	if at >= 0 && l.Parts != 1 {
		k, later, list = list[at], list[at+1:], list[:at]
	}
	k = k.with(l)
	list = Keep(list, k)
	list = append(list, slices.DeleteFunc(slices.Clone(later), k.overwrites)...)
	for i := 1; i < len(list); i++ {
		list[i].Short = list[i].shorterThan(list[i-1], devices)
	}
	return list
}

// with adds one report. Path becomes that of the lowest part, or the newest if the job declares no parts.
func (k Kept) with(l Line) Kept {
	first := len(k.Held) == 0 || l.Part <= k.Held[0]
	if l.Parts > 0 && len(k.Held) < MaxNodeParts {
		k.Held = slices.Compact(slices.Sorted(slices.Values(append(slices.Clone(k.Held), l.Part))))
	}
	if l.Path == "" {
		return k
	}
	if _, known := k.Sizes[l.Path]; known || (l.Bytes > 0 && len(k.Sizes) < MaxNodeParts) {
		sizes := map[string]int64{}
		maps.Copy(sizes, k.Sizes)
		sizes[l.Path] = l.Bytes
		k.Sizes = sizes
	}
	paths := slices.DeleteFunc(k.Paths(), func(path string) bool { return path == l.Path })
	if first || l.Path == k.Path {
		paths = slices.Insert(paths, 0, l.Path)
	} else {
		paths = append(paths, l.Path)
	}
	k.Path, k.More = paths[0], nil
	if len(paths) > 1 {
		k.More = paths[1:min(len(paths), MaxNodeParts)]
	}
	return k
}

// shorterThan reports whether a process that reported the step before has yet to report this one.
// Without declared parts, only one path for each device shows that several processes save.
func (k Kept) shorterThan(before Kept, devices int) bool {
	if k.Parts != before.Parts {
		return false
	}
	if k.Parts > 0 {
		return len(k.Held) < len(before.Held)
	}
	return devices > 1 && len(before.Paths()) >= devices && len(k.Paths()) < devices
}

// MarkerOf returns the marker for a list that is not empty.
func MarkerOf(list []Kept) Saved {
	newest := list[len(list)-1]
	return Saved{Step: newest.Step, Path: newest.Path, Share: newest.Share, Earlier: list[:len(list)-1]}
}

// All lists the checkpoints of a marker, the newest last.
func (s Saved) All() []Kept { return append(slices.Clone(s.Earlier), Kept{s.Step, s.Path, s.Share}) }

// At returns the checkpoint of a step, and whether the marker has that step.
func (s Saved) At(step int64) (Kept, bool) {
	for _, k := range slices.Backward(s.All()) {
		if k.Step == step {
			return k, true
		}
	}
	return Kept{}, false
}

// Present removes from a marker the checkpoints that have since been deleted, moved or cut short. A
// directory may have grown, as other nodes add their parts. It returns false if no checkpoint is left.
func (s Saved) Present(holds func(path string, atLeast int64) bool) (Saved, bool) {
	all := s.All()
	var left []Kept
	for _, k := range all[max(len(all)-maxKept-1, 0):] { // The job may have written a longer list.
		missing := func(path string) bool { return !holds(path, k.Sizes[path]) }
		if !slices.ContainsFunc(k.Paths(), missing) {
			left = append(left, k)
		}
	}
	if len(left) == 0 {
		return Saved{}, false
	}
	return MarkerOf(left), true
}

// MarkerRank returns the rank of the node that wrote a marker file, or false for other files.
func MarkerRank(name string) (int, bool) {
	rank, err := strconv.Atoi(strings.TrimSuffix(strings.TrimPrefix(name, ".sluice-saved-"), ".json"))
	return rank, err == nil && IsMarker(name)
}
