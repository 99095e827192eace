package state

import (
	"slices"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
	"github.com/sluice-project/sluice/workload/training"
)

// Inheritance locates the files of an earlier job, which may be forgotten by the time that they are copied.
type Inheritance struct {
	Job workload.JobID `json:"job"`
	// Folders have its folders, and DirNodes its unreported checkpoints in Dir. Both are by node rank.
	Folders  []workload.NodeID `json:"folders,omitempty"`
	DirNodes []workload.NodeID `json:"dir_nodes,omitempty"`
	Dir      string            `json:"dir,omitempty"`

	// copies replaces all of these if only the store has the files. It moves into the new job at its submission.
	copies *Copies
}

// inheritanceOf returns what checkpoint.from gives a new job besides a reported checkpoint, or nil. A job
// without a snapshot that finds such a checkpoint may rely on an empty folder.
func (s *State) inheritanceOf(spec workload.Spec) *Inheritance {
	if spec.Checkpoint.From == "" || !s.Has(FeatureMovingFiles) {
		return nil
	}
	id, _ := workload.ParseJobID(spec.Checkpoint.From) // SeedOf refuses a bad one.
	earlier := s.Jobs.At(id)
	if copies := s.inheritedCopies(spec, &earlier); copies != nil {
		return &Inheritance{copies: copies}
	}
	if a, ok := earlier.Current(); ok && !a.Phase.Final() {
		s.updateHolders(&earlier, a)
	}
	if earlier.inheritsDir() { // Its folder alone would let the new job begin from nothing.
		return nil
	}
	gone := func(n workload.NodeID) bool { return !s.Nodes.Has(n) || earlier.filesRemovedOn(n) }
	unsendable := func(n workload.NodeID) bool { return gone(n) || !s.canSendDir(&earlier, n) }
	in, reported := Inheritance{Job: id}, len(earlier.CopySources()) > 0
	if reported && s.Keeps(legacy.FromCheckpoint) {
		return nil
	}
	if s.keepsFolder(spec) && (spec.Run.Code != "" || !reported) && !slices.ContainsFunc(earlier.FolderNodes, gone) {
		in.Folders = earlier.FolderNodes
	}
	if !reported && len(earlier.CheckpointNodes) > 0 && !slices.ContainsFunc(earlier.CheckpointNodes, unsendable) {
		in.DirNodes, in.Dir = earlier.CheckpointNodes, earlier.checkpointDir()
	}
	if len(in.Folders) == 0 && len(in.DirNodes) == 0 {
		return nil
	}
	return &in
}

// onlyInStore reports whether no node has what a job that goes on from this one needs.
func (s *State) onlyInStore(j *Job) bool {
	f, lost := s.FallbackOf(j)
	return lost && (f.Checkpoint || len(j.CopySources()) == 0)
}

// inheritedCopies returns an earlier job's copies as those of a new job's attempt 0, or nil. The new job then begins
// like one that has lost its nodes.
func (s *State) inheritedCopies(spec workload.Spec, earlier *Job) *Copies {
	if !s.Has(FeatureFileLists) || !s.onlyInStore(earlier) {
		return nil
	}
	_, hasDir := earlier.CurrentCopy(workload.CopyDirectory)
	_, hasStep := earlier.CurrentCopy(workload.CopyCheckpoint)
	lacksSaves := len(s.localSavers(earlier)) > 0 && !hasDir && !hasStep
	copies := &Copies{}
	for _, kind := range CopyKinds {
		c, current := earlier.CurrentCopy(kind)
		if len(c.Parts) == 0 || (kind == workload.CopyFolder && !s.keepsFolder(spec)) {
			continue
		}
		c.Attempt = 0
		c.Running = kind == workload.CopyFolder && (!current || lacksSaves) // The start then reports a loss.
		copies.Safe = withEntry(copies.Safe, kind, c)
		copies.Lost = []workload.NodeID{c.Parts[0].Node}
		copies.Resumes = copies.Resumes || kind != workload.CopyFolder
	}
	if copies.Safe == nil {
		return nil
	}
	return copies
}

// inherit gives a new job the files of an earlier one, or none.
func (j *Job) inherit(in *Inheritance) {
	j.Inherits, j.Copies, j.FolderNodes = in, nil, nil
	if in == nil || in.copies == nil {
		return
	}
	j.Inherits, j.Copies = nil, in.copies
	if folder, has := in.copies.Of(workload.CopyFolder); has || j.Folder { // The start reports a missing folder too.
		j.FolderNodes = make([]workload.NodeID, max(len(folder.Parts), 1))
	}
}

func (j *Job) checkpointDir() string {
	return training.CheckpointDir(workload.TrainOrder{Job: j.ID, Spec: j.Spec})
}

// neededInheritance is empty beside a reported checkpoint, which suffices.
func (j *Job) neededInheritance() []workload.NodeID {
	if j.Inherits == nil || j.Seed != nil || j.Started != 0 {
		return nil
	}
	return slices.Concat(j.Inherits.Folders, j.Inherits.DirNodes)
}

// FileSource says whose files a node copies, and from where. Node is empty if there are none.
type FileSource struct {
	Node workload.NodeID
	Job  workload.JobID
	Dir  string // Dir is set for a checkpoint directory.
}

func holderOfRank(nodes []workload.NodeID, rank int) workload.NodeID {
	return workload.Course{FolderFrom: nodes}.FolderHolder(rank)
}

// FolderSource locates the folder with which a node rank begins.
func (j *Job) FolderSource(rank int) FileSource {
	own := holderOfRank(j.FolderNodes, rank)
	if j.Inherits != nil && (own == "" || (rank >= 0 && rank < len(j.FolderNodes) && j.FolderNodes[rank] == "")) {
		return FileSource{Node: holderOfRank(j.Inherits.Folders, rank), Job: j.Inherits.Job}
	}
	return FileSource{Node: own, Job: j.ID}
}

// inheritsDir reports whether a job's checkpoint directory has yet to come from the earlier job.
func (j *Job) inheritsDir() bool {
	return j.Inherits != nil && len(j.Inherits.DirNodes) > 0 && j.Started == 0 && len(j.CheckpointNodes) == 0
}

// DirSource locates the whole checkpoint directory with which a node rank begins.
func (s *State) DirSource(j *Job, rank int) FileSource {
	if in := j.Inherits; j.inheritsDir() {
		return FileSource{Node: holderOfRank(in.DirNodes, rank), Job: in.Job, Dir: in.Dir}
	}
	return FileSource{Node: s.dirHolder(j), Job: j.ID, Dir: j.checkpointDir()}
}
