package state

import (
	"maps"
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// FilesDeleted says that a job's nodes have deleted some files of one kind of copy. Servers propose it only before
// FeatureCopyRewrites.
type FilesDeleted struct {
	Job  workload.JobID    `json:"job"`
	Kind workload.CopyKind `json:"kind"`
}

// CopyHoldsDeleted reports whether the store has, or may be getting, a copy of a stopped job from before a deletion. A running
// job's next copy follows by itself.
func (s *State) CopyHoldsDeleted(c FilesDeleted) bool {
	j := s.Jobs.Ref(c.Job)
	if j == nil || !s.Data.InUse() || !s.Has(FeatureDeletedFiles) || !j.lastStarted().Phase.Final() {
		return false
	}
	_, current := j.CurrentCopy(c.Kind)
	return current || s.wantsCopy(j, c.Kind)
}

// LostSender returns a node that can never send its part of a job's copy again, or "".
func (s *State) LostSender(c FilesDeleted) workload.NodeID {
	j := s.Jobs.At(c.Job)
	safe, _ := j.Copies.Of(c.Kind)
	if i := slices.IndexFunc(safe.Parts, func(p CopyPart) bool { return s.diskLost(&j, p.Node) }); i >= 0 {
		return safe.Parts[i].Node
	}
	return ""
}

// renewCopy has the nodes send a copy again. The old one stays until then, for the loss of a node, but no reader takes it for
// the job's files. It stays current if it holds some node's only files.
func (s *State) renewCopy(c FilesDeleted) {
	if !s.CopyHoldsDeleted(c) {
		return
	}
	s.closeUploads(func(u Upload) bool { return u.Job == c.Job && u.Copy.Kind == c.Kind })
	j := s.Jobs.At(c.Job)
	safe, current := j.CurrentCopy(c.Kind)
	if !current || s.LostSender(c) != "" {
		return
	}
	safe.Outdated = true
	j.Copies = j.Copies.settled(c.Kind, CopyPoint{Attempt: safe.Attempt - 1})
	j.Copies.Safe = withEntry(j.Copies.Safe, c.Kind, safe)
	s.putJob(j)
}

// rewriteLife bounds how long a server that has died during a rewrite holds up the job's next copy.
const rewriteLife = time.Hour

// CopiesRewritten ends the upload of a rewrite. Without trees, it changes no copy.
type CopiesRewritten struct {
	TreeID
	Trees []RewrittenTree `json:"trees,omitempty"`
}

// RewrittenTree is a part of a copy before and after a deletion.
type RewrittenTree struct {
	Old workload.Tree `json:"old"`
	New workload.Tree `json:"new"`
}

// NeedsRewrite reports whether the store has or is getting files of a stopped job. A running job's next copy follows by itself.
func (s *State) NeedsRewrite(id workload.JobID) bool {
	j := s.Jobs.Ref(id)
	if j == nil || !s.Has(FeatureCopyRewrites) || !j.lastStarted().Phase.Final() {
		return false
	}
	_, uploads := s.Data.Uploads[s.Data.jobDir(j)]
	return uploads || len(j.Copies.trees()) > 0
}

// RewriteOf returns the open upload that rewrites a job's copies.
func (s *State) RewriteOf(j *Job) (Upload, bool) {
	u := s.Data.Uploads[s.Data.jobDir(j)]
	return u, u.Rewrites
}

// All lists every copy that the store keeps of a job.
func (c *Copies) All() (all []Copy) {
	if c == nil {
		return nil
	}
	for _, kind := range CopyKinds {
		for _, byKind := range []map[workload.CopyKind]Copy{c.Unpaired, c.Safe, c.Quiet} {
			if kept, found := byKind[kind]; found {
				all = append(all, kept)
			}
		}
	}
	return all
}

// openRewrite replaces the job's open upload, which may hold the deleted files. Its nodes begin again after the rewrite.
func (s *State) openRewrite(id workload.JobID) *workload.Error {
	j := s.Jobs.Ref(id)
	if j == nil || !j.lastStarted().Phase.Final() || s.Data.Prefix == "" {
		return workload.Errorf(workload.Conflict, "job %s has no copies that can be rewritten now", id)
	}
	s.closeUploads(func(u Upload) bool { return u.Job == id })
	u := s.newUpload(j.Spec.Tenant, s.Data.jobDir(j), j.Copies.trees())
	u.Job = id
	u.Rewrites = true
	u.Copy.Attempt = j.lastStarted().Number
	s.Data.Uploads = withEntry(s.Data.Uploads, u.Dir, u)
	return nil
}

func (s *State) finishRewrite(c CopiesRewritten) *workload.Error {
	u := s.Data.Uploads[c.Dir]
	if !u.Rewrites || u.TreeID != c.TreeID {
		return workload.Errorf(workload.Conflict, "the job's copies have changed meanwhile").Hint("delete the files again")
	}
	s.closeUpload(u.Dir)
	j, known := s.Jobs.Get(u.Job)
	if !known || j.Copies == nil {
		return nil
	}
	j.Copies = new(*j.Copies)
	j.Copies.Safe = withTrees(j.Copies.Safe, c.Trees)
	j.Copies.Quiet = withTrees(j.Copies.Quiet, c.Trees)
	j.Copies.Unpaired = withTrees(j.Copies.Unpaired, c.Trees)
	s.putJob(j)
	return nil
}

// withTrees returns some copies with their rewritten parts.
func withTrees(copies map[workload.CopyKind]Copy, trees []RewrittenTree) map[workload.CopyKind]Copy {
	copies = maps.Clone(copies)
	for kind, c := range copies { // Each stands alone, so order does not matter.
		c.Parts = slices.Clone(c.Parts)
		for i, p := range c.Parts {
			if at := slices.IndexFunc(trees, func(t RewrittenTree) bool { return t.Old == p.Tree }); at >= 0 {
				c.Parts[i].Tree = trees[at].New
			}
		}
		copies[kind] = c
	}
	return copies
}
