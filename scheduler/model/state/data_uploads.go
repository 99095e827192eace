package state

import (
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Upload is the permission to write pieces. Its number is the log index that opened it, so no name is used again.
type Upload struct {
	TreeID
	Tenant workload.TenantName `json:"tenant"`
	Bucket bool                `json:"bucket,omitempty"`
	Opened workload.Instant    `json:"opened"` // It uses the real clock. Opening a set's upload again renews it.
	// Bases are the only trees whose pieces it may reuse. They stay while it is open.
	Bases []workload.Tree `json:"bases,omitempty"`

	// An upload has either Set and Owner, or Job and the Copy so far.
	Set   string          `json:"set,omitempty"`
	Owner workload.UserID `json:"owner,omitempty"`
	Job   workload.JobID  `json:"job,omitempty"`
	Copy  Copy            `json:"copy,omitzero"`
	// Rewrites says that a server rewrites the job's copies. Copy then has only the job's last attempt.
	Rewrites bool `json:"rewrites,omitempty"`
	// Paused is the longest time for which one of the job's nodes has paused it so far.
	Paused time.Duration `json:"paused,omitempty"`
}

// Awaits reports whether a node has yet to send its part.
func (u Upload) Awaits(node workload.NodeID) bool {
	return slices.ContainsFunc(u.Copy.Parts, func(p CopyPart) bool { return p.Node == node && !p.stored() })
}

// UploadFinished says that the store has all pieces of a tree.
type UploadFinished struct {
	// Tree has no manifest if the upload is given up, as when a node no longer has the files.
	Tree workload.Tree `json:"tree"`
	// Added counts the bytes that no base has.
	Added int64 `json:"added,omitempty"`
	// Node, Step and Path describe a part of a job's copy.
	Node workload.NodeID `json:"node,omitempty"`
	Step int64           `json:"step,omitempty"`
	Path string          `json:"path,omitempty"`
	// Saves describes a part of a running job's copy.
	Saves  []workload.SaveState `json:"saves,omitempty" since:"15"`
	Moment workload.Moment      `json:"moment,omitzero" since:"16"`
	// Obstacle says why a running job's node has made no part.
	Obstacle string `json:"obstacle,omitempty" since:"16"`
	// Paused is the time for which the node has paused the job, over all its tries.
	Paused time.Duration `json:"paused,omitempty" since:"17"`
}

// ErrUploadClosed refuses the pieces and the end of an upload that is not open.
var ErrUploadClosed = workload.Errorf(workload.Conflict, "the upload is closed: another has finished first, or its set or store has changed").Hint("upload again")

func (s *State) newUpload(tenant workload.TenantName, dir string, bases []workload.Tree) Upload {
	u := Upload{TreeID: TreeID{dir, s.Index}, Tenant: tenant, Bucket: s.Data.Bucket != "", Opened: s.Wall}
	for _, t := range bases {
		if t.Dir == dir && t.Bucket == u.Bucket {
			u.Bases = append(u.Bases, t)
		}
	}
	return u
}

func (s *State) finishUpload(c UploadFinished) *workload.Error {
	u, open := s.Data.Uploads[c.Tree.Dir]
	switch {
	case !open || u.Upload != c.Tree.Upload || u.Rewrites:
		return ErrUploadClosed
	case u.Job != 0:
		return s.finishCopy(u, c)
	case c.Tree.Manifest == "":
		s.closeUpload(u.Dir)
		return nil
	}
	return s.finishSet(u, c)
}

func (s *State) closeUpload(dir string) {
	s.closeUploads(func(u Upload) bool { return u.Dir == dir })
}

func (s *State) closeUploads(match func(Upload) bool) {
	s.Data.Uploads = withoutEntries(s.Data.Uploads, func(_ string, u Upload) bool {
		if !match(u) {
			return false
		}
		for _, p := range u.Copy.Parts {
			s.touch(p.Node)
		}
		return true
	})
}

// LiveTrees returns all trees whose pieces must stay, by directory and in no order.
func (s *State) LiveTrees() map[string][]workload.Tree {
	live := map[string][]workload.Tree{}
	add := func(trees ...workload.Tree) {
		for _, t := range trees {
			if !slices.Contains(live[t.Dir], t) {
				live[t.Dir] = append(live[t.Dir], t)
			}
		}
	}
	for _, set := range s.Data.Sets {
		for _, version := range set.Versions {
			add(version.Tree)
		}
	}
	for _, u := range s.Data.Uploads {
		add(u.Bases...)
	}
	for _, j := range s.Jobs.Refs() {
		add(j.Trees()...)
	}
	return live
}

// Trees lists a job's copies, and the inputs of its live attempt.
func (j *Job) Trees() []workload.Tree {
	trees := j.Copies.trees()
	if n := len(j.Attempts); n > 0 && !j.Attempts[n-1].Phase.Final() {
		for _, in := range j.Attempts[n-1].Inputs {
			trees = append(trees, in.Tree)
			for _, part := range in.Others {
				trees = append(trees, part.Tree)
			}
		}
	}
	return trees
}

// CleansEarlier reports whether sweeps clean the Earlier prefixes in a place. The original of a restored cluster may use the
// bucket, but not this server's disk.
func (d *Data) CleansEarlier(bucket bool) bool { return !bucket || d.OwnsEarlier }

// MayCollect reports whether this cluster has opened an upload and closed it again. A piece of such an upload that
// no live tree lists can never be needed again, so even a server with an old view may delete it.
func (s *State) MayCollect(id TreeID, bucket bool) bool {
	prefix, _, _ := strings.Cut(id.Dir, "/")
	if prefix != s.Data.Prefix {
		last, own := s.Data.Earlier[prefix]
		return own && s.Data.CleansEarlier(bucket) && id.Upload <= last
	}
	if bucket && s.Data.Borrowed { // A server may have a bucket's address before the log has.
		return false
	}
	return id.Upload <= s.Index && s.Data.Uploads[id.Dir].TreeID != id
}
