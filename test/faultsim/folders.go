package faultsim

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/training"
)

// folders stands for the jobs' folders on a node's disk. A folder is the number of the last attempt that wrote to it.
type folders struct {
	own    map[workload.JobID]int
	copies map[workload.AttemptID]int
}

func newFolders() folders {
	return folders{own: map[workload.JobID]int{}, copies: map[workload.AttemptID]int{}}
}

func (n *node) folderHolder(t *workload.TrainOrder) workload.NodeID {
	return t.FolderHolder(slices.Index(training.Nodes(t.Devices), n.id))
}

// fetchFolder copies a job's folder from the node that the order names, if that node can send it.
func (n *node) fetchFolder(t *workload.TrainOrder) {
	for _, holder := range n.w.nodes {
		if written, has := holder.folders.own[t.Job]; has && holder.id == n.folderHolder(t) && holder.inTouch() {
			n.folders.copies[workload.AttemptID{Job: t.Job, Attempt: t.Attempt}] = written
			n.w.cover["folder moved"]++
		}
	}
}

// beginFolder gives a process its job's folder, and returns the cause that its node reports with the start. Unless
// that is a loss, the job's first node must have what the last attempt wrote there.
func (p *proc) beginFolder() (cause string) {
	n, t := p.n, p.run.Train
	if t == nil || !t.Folder {
		return ""
	}
	written, found := n.folders.copies[workload.AttemptID{Job: t.Job, Attempt: t.Attempt}]
	maps.DeleteFunc(n.folders.copies, func(at workload.AttemptID, _ int) bool { return at.Job == t.Job })
	holder := n.folderHolder(t)
	if holder == n.id {
		written, found = n.folders.own[t.Job]
	}
	n.folders.own[t.Job] = t.Attempt
	if holder != "" && !found {
		n.w.cover["folder lost"]++
		return workload.CauseFilesLost
	}
	for _, a := range n.w.state.Jobs.At(t.Job).Attempts {
		if t.Devices[0].Node() == n.id && a.Number < t.Attempt && a.Up[0] && written < a.Number {
			n.w.fail(ruleFiles, "attempt %d of job %d begins with the files of attempt %d, want those of %d", t.Attempt, t.Job, written, a.Number)
		}
	}
	return ""
}
