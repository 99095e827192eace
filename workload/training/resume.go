package training

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

// Markers are the markers that a node finds in one epoch's directory, by the rank of the node
// that wrote each. A shared directory shows those of all nodes, a local one the node's own and
// those whose files it has copied.
type Markers map[int]checkpoint.Saved

// Point is the checkpoint from which a node resumes.
type Point struct {
	Dir string // Dir names the epoch's directory; it is empty if the node has none.
	// Saved says that Step and Path are known. Path lies below Dir, and may be empty.
	Saved bool
	Step  int64
	Path  string
	// Common is the directory of the node's paths, if it has reported several without numbering them.
	Common string
}

// Required returns the checkpoint that a node has to resume from, or nil if it may choose. A job on one
// node may choose, as long as that node has a checkpoint at least as new as the leader's.
func Required(c workload.Course, local Local) *workload.Resume {
	if c.Resume != nil || c.Saved == nil {
		return c.Resume
	}
	epoch, step, ok := local.newestComplete(local.Epoch)
	if ok && (epoch > c.Saved.Epoch || (epoch == c.Saved.Epoch && step >= c.Saved.Step)) {
		return nil
	}
	return c.Saved
}

// ResumeFrom finds the checkpoint of the node with a rank. The leader's decision counts where
// there is one. A node that lacks that step gets a NotFound error: another step would mix
// two states of the model.
func ResumeFrom(decided *workload.Resume, local Local, rank int) (Point, error) {
	if decided != nil && decided.Epoch != 0 {
		return decidedPoint(*decided, local, rank)
	}
	before := local.Epoch
	if decided != nil { // The job's own markers are from saves that not all nodes completed.
		before = decided.First
	}
	if e, step, ok := local.newestComplete(before); ok {
		return local.Saved[EpochDir(e)].point(EpochDir(e), step, rank), nil
	}
	if e, ok := newestBefore(slices.Collect(maps.Keys(local.Saved)), before); ok && !local.Saved[EpochDir(e)].declared() {
		return Point{}, workload.Errorf(workload.Conflict, "the nodes that saved checkpoints in %s have no step in common", EpochDir(e)).Hint(keepMore)
	}
	if e, ok := newestBefore(local.Earlier, local.Epoch); ok { // The job writes no markers.
		return Point{Dir: EpochDir(e)}, nil
	}
	return Point{}, nil
}

const keepMore = "save at the same steps on all nodes, each under a name of its own, and keep the newest two"

// newestComplete finds the newest complete checkpoint in the epochs below a limit.
func (l Local) newestComplete(before workload.Epoch) (workload.Epoch, int64, bool) {
	names := slices.Collect(maps.Keys(l.Saved))
	for {
		epoch, ok := newestBefore(names, before)
		if !ok {
			return 0, 0, false
		}
		if steps := l.Saved[EpochDir(epoch)].completeSteps(nil); len(steps) > 0 {
			return epoch, slices.Max(steps), true
		}
		before = epoch
	}
}

func decidedPoint(r workload.Resume, local Local, rank int) (Point, error) {
	dir := EpochDir(r.Epoch)
	markers := local.Saved[dir]
	if markers.Suffice(r, rank) {
		return markers.point(dir, r.Step, rank), nil
	}
	if step, ok := substitute(r, markers.completeSteps(r.Savers)); ok {
		return markers.point(dir, step, rank), nil
	}
	if r.Pathless && len(markers) == 0 && !slices.Contains(r.Savers, rank) {
		if !slices.Contains(local.Earlier, dir) {
			dir = ""
		}
		return Point{Dir: dir, Saved: true, Step: r.Step}, nil
	}
	return Point{}, workload.Errorf(workload.NotFound, "cannot resume at step %d: node %s has no complete checkpoint of that step in %s", r.Step, local.Node, dir).Hint(keepMore)
}

// substitute chooses another step, as the leader's is gone. The leader learns of saves some seconds
// late, and a lost node reports nothing more, so the job may have deleted the step since. An older
// step loses work, and needs a person's consent.
func substitute(r workload.Resume, complete []int64) (int64, bool) {
	if len(complete) == 0 {
		return 0, false
	}
	step := slices.Max(complete)
	return step, step > r.Step || r.AllowOlder
}

// Suffice reports whether a node with these markers has all that its rank needs of the leader's step.
// If a job declares no parts and each node saves, a node needs only its own shard.
func (m Markers) Suffice(r workload.Resume, rank int) bool {
	if m.complete(r.Step, r.Savers) {
		return true
	}
	marker, saved := m[rank]
	own, has := marker.At(r.Step)
	return saved && has && own.Parts == 0 && m.allHave(r.Step)
}

// complete reports whether the markers hold all of a step: each declared part, or else the report of
// each node that saves.
func (m Markers) complete(step int64, savers []int) bool {
	held := map[int][]int{}
	for _, marker := range m { // The parts form a set, so the order does not matter.
		if k, ok := marker.At(step); ok && k.Parts > 0 {
			held[k.Parts] = append(held[k.Parts], k.Held...)
		}
	}
	for parts, list := range held { // Any number of parts will do.
		if checkpoint.Covers(list, parts) {
			return true
		}
	}
	unseen := func(rank int) bool { _, seen := m[rank]; return !seen }
	return len(held) == 0 && len(m) > 0 && m.allHave(step) && !slices.ContainsFunc(savers, unseen)
}

func (m Markers) allHave(step int64) bool {
	for _, marker := range m { // All must have it, so the order does not matter.
		if k, ok := marker.At(step); !ok || k.Short {
			return false
		}
	}
	return true
}

// declared reports whether the job numbers the parts of its checkpoints.
func (m Markers) declared() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(m)), func(s checkpoint.Saved) bool { return s.Parts > 0 })
}

// steps lists the steps that any marker has, in order.
func (m Markers) steps() []int64 {
	var steps []int64
	for _, marker := range m { // The result is sorted.
		for _, k := range marker.All() {
			steps = append(steps, k.Step)
		}
	}
	slices.Sort(steps)
	return slices.Compact(steps)
}

func (m Markers) completeSteps(savers []int) []int64 {
	return slices.DeleteFunc(m.steps(), func(step int64) bool { return !m.complete(step, savers) })
}

// point returns a rank's checkpoint at a step: its own path, or else that of the first node that has one.
func (m Markers) point(dir string, step int64, rank int) Point {
	p := Point{Dir: dir, Saved: true, Step: step}
	for _, r := range append([]int{rank}, slices.Sorted(maps.Keys(m))...) {
		k, ok := m[r].At(step)
		if _, saved := m[r]; saved && ok && (k.Path != "" || k.Parts == 0) {
			p.Path = k.Path
			if k.Parts == 0 && len(k.More) > 0 {
				p.Common = commonDir(k.Paths())
			}
			break
		}
	}
	return p
}

// commonDir returns the nearest directory above all of some relative paths.
func commonDir(paths []string) string {
	dir := path.Dir(path.Clean(paths[0]))
	for _, p := range paths {
		for dir != "." && dir != "/" && !strings.HasPrefix(path.Clean(p), dir+"/") {
			dir = path.Dir(dir)
		}
	}
	return dir
}
