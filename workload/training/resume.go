package training

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

// Markers are the markers that a node finds in one epoch's directory, by the rank of the node
// that wrote each. A shared directory shows those of all nodes, a local one the node's own.
type Markers map[int]checkpoint.Saved

// Point is the checkpoint from which a node resumes.
type Point struct {
	Dir string // Dir names the epoch's directory; it is empty if the node has none.
	// Saved says that Step and Path are known. Path lies below Dir, and may be empty.
	Saved bool
	Step  int64
	Path  string
}

// ResumeFrom finds the checkpoint of the node with a rank. The leader's decision counts where
// there is one. A node that lacks its shard of that step gets an error: another step would mix
// two states of the model.
func ResumeFrom(decided *workload.Resume, local Local, rank int) (Point, error) {
	if decided != nil && decided.Epoch != 0 {
		return decidedPoint(*decided, local, rank)
	}
	before := local.Epoch
	if decided != nil { // The job's own markers are from saves that not all nodes completed.
		before = decided.First
	}
	if e, ok := newestBefore(slices.Collect(maps.Keys(local.Saved)), before); ok {
		markers := local.Saved[EpochDir(e)]
		steps := markers.commonSteps()
		if len(steps) == 0 {
			return Point{}, workload.Errorf(workload.Conflict, "the nodes that saved in %s have no step in common", EpochDir(e)).Hint(keepMore)
		}
		return markers.point(EpochDir(e), slices.Max(steps), rank), nil
	}
	if e, ok := newestBefore(local.Earlier, local.Epoch); ok { // The job writes no markers.
		return Point{Dir: EpochDir(e)}, nil
	}
	return Point{}, nil
}

const keepMore = "save at the same steps on all nodes, each under a name of its own, and keep the newest two"

func decidedPoint(r workload.Resume, local Local, rank int) (Point, error) {
	dir := EpochDir(r.Epoch)
	markers := local.Saved[dir]
	if len(markers) == 0 && !slices.Contains(r.Savers, rank) {
		if !slices.Contains(local.Earlier, dir) {
			dir = ""
		}
		return Point{Dir: dir, Saved: true, Step: r.Step}, nil
	}
	steps := markers.commonSteps()
	if slices.Contains(steps, r.Step) {
		return markers.point(dir, r.Step, rank), nil
	}
	// The leader learns of saves some seconds late, and a lost node reports nothing more, so the job may
	// have deleted the step since. Nodes that see every marker all choose the same substitute.
	if len(steps) > 0 && !slices.ContainsFunc(r.Savers, func(saver int) bool { _, seen := markers[saver]; return !seen }) {
		return markers.point(dir, slices.Max(steps), rank), nil
	}
	return Point{}, workload.Errorf(workload.Conflict, "the job goes on at step %d, which node %s does not find whole in %s: %s", r.Step, local.Node, dir, keepMore)
}

// commonSteps lists the steps that all markers have.
func (m Markers) commonSteps() []int64 {
	var steps []int64
	for i, rank := range slices.Sorted(maps.Keys(m)) {
		if i == 0 {
			for _, k := range m[rank].All() {
				steps = append(steps, k.Step)
			}
		}
		steps = slices.DeleteFunc(steps, func(step int64) bool { _, has := m[rank].At(step); return !has })
	}
	return steps
}

// point returns a rank's checkpoint at a common step: its own shard, or else that of the first node that saved.
func (m Markers) point(dir string, step int64, rank int) Point {
	own, saved := m[rank]
	if !saved {
		own = m[slices.MinFunc(slices.Collect(maps.Keys(m)), cmp.Compare)]
	}
	path, _ := own.At(step)
	return Point{Dir: dir, Saved: true, Step: step, Path: path}
}
