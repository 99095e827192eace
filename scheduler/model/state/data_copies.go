package state

import (
	"cmp"
	"math"
	"path"
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/training"
)

// copyPause lies between two copies of a running job's checkpoints.
const copyPause = 20 * time.Second

// CopyKinds lists the kinds in the order of their upload.
var CopyKinds = []workload.CopyKind{workload.CopyCheckpoint, workload.CopyFolder, workload.CopyDirectory}

// Copies is what the store has of a job's files. It is replaced, never edited.
type Copies struct {
	// Safe holds the newest whole copy of each kind.
	Safe map[workload.CopyKind]Copy `json:"safe,omitempty"`
	// Settled holds the last point of each kind that needs no further upload.
	Settled map[workload.CopyKind]CopyPoint `json:"settled,omitempty"`
	// Due holds the real time of the next copy of each kind while the job runs.
	Due map[workload.CopyKind]workload.Instant `json:"due,omitempty"`
	// Next holds the other terms of those copies.
	Next map[workload.CopyKind]NextCopy `json:"next,omitempty"`
	// Quiet holds the last copy from between two saves, while the safe one is from within a save.
	Quiet map[workload.CopyKind]Copy `json:"quiet,omitempty"`
	// SteppedBack says that the last fallback took the quiet copies, as the job had failed on the newer ones.
	SteppedBack bool `json:"stepped_back,omitempty"`
	// Resumes says that the safe checkpoint counts until the job has saved another.
	Resumes bool `json:"resumes,omitempty"`
	// Lost lists the nodes whose files the copies replace.
	Lost []workload.NodeID `json:"lost,omitempty"`
	Pairing
}

// CopyPoint is a moment in a job's life. Only a checkpoint has a step.
type CopyPoint struct {
	Attempt int   `json:"attempt"`
	Step    int64 `json:"step,omitempty"`
}

// Copy is one kind of a job's files at one point, with a part from each node.
type Copy struct {
	Kind workload.CopyKind `json:"kind"`
	// Outdated says that a person has since deleted some of its files.
	Outdated bool `json:"outdated,omitempty"`
	CopyPoint
	Epoch workload.Epoch   `json:"epoch"`
	Parts []CopyPart       `json:"parts"`
	At    workload.Instant `json:"at,omitempty"` // It became whole then, by the real clock.
	// Running says that the attempt went on. With Moments each part is one moment; else it has the files that had settled.
	Running bool `json:"running,omitempty"`
	Moments bool `json:"moments,omitempty"`
	// Paired says of checkpoints that the safe copy of the folder is no older.
	Paired bool `json:"paired,omitempty"`
	// SavedAt is the time at which the job's checkpoint was acknowledged, by the market clock.
	SavedAt workload.Instant `json:"saved_at,omitempty"`
}

// CopyPart is one node's share of a copy.
type CopyPart struct {
	Node workload.NodeID `json:"node"`
	Rank int             `json:"rank,omitempty"`
	Tree workload.Tree   `json:"tree,omitzero"`
	Path string          `json:"path,omitempty"` // It is set for a checkpoint with one path.

	Saves  []workload.SaveState `json:"saves,omitempty"`
	Moment workload.Moment      `json:"moment,omitzero"`
}

func (p CopyPart) stored() bool { return p.Tree.Manifest != "" }

func partsOf(nodes []workload.NodeID) (parts []CopyPart) {
	for rank, node := range nodes {
		parts = append(parts, CopyPart{Node: node, Rank: rank})
	}
	return parts
}

// Trees lists the parts by rank.
func (c Copy) Trees() (trees []workload.NodeTree) {
	for _, p := range c.Parts {
		trees = append(trees, workload.NodeTree{Node: p.Node, Tree: p.Tree})
	}
	return trees
}

// Bytes sums the parts.
func (c Copy) Bytes() (n int64) {
	for _, p := range c.Parts {
		n += p.Tree.Bytes
	}
	return n
}

// Of returns the safe copy of a kind. Like the other methods, it accepts nil.
func (c *Copies) Of(kind workload.CopyKind) (Copy, bool) {
	if c == nil {
		return Copy{}, false
	}
	safe, found := c.Safe[kind]
	return safe, found
}

func (c *Copies) trees() (trees []workload.Tree) {
	for _, kind := range CopyKinds {
		safe, _ := c.Of(kind)
		for _, p := range slices.Concat(safe.Parts, c.quietParts(kind), c.pairing().Unpaired[kind].Parts) {
			trees = append(trees, p.Tree)
		}
	}
	return trees
}

func (c *Copies) quietParts(kind workload.CopyKind) []CopyPart {
	if c == nil {
		return nil
	}
	return c.Quiet[kind].Parts
}

// bytes leaves out the quiet copies, which share most of their pieces with the safe ones.
func (c *Copies) bytes() (n int64) {
	for _, kind := range CopyKinds {
		safe, _ := c.Of(kind)
		n += safe.Bytes()
	}
	return n
}

func (c *Copies) isSettled(kind workload.CopyKind, p CopyPoint) bool {
	return c != nil && cmp.Or(cmp.Compare(c.Settled[kind].Attempt, p.Attempt), cmp.Compare(c.Settled[kind].Step, p.Step)) >= 0
}

// settled returns a new record.
func (c *Copies) settled(kind workload.CopyKind, p CopyPoint) *Copies {
	next := *cmp.Or(c, &Copies{})
	next.Settled = withEntry(next.Settled, kind, p)
	return &next
}

// CopyBytes returns what the copies of each tenant's jobs count against its share.
func (s *State) CopyBytes() map[workload.TenantName]int64 {
	held := map[workload.TenantName]int64{}
	for _, j := range s.Jobs.Refs() { // The loop sums, so order does not matter.
		if j.Copies != nil {
			held[j.Spec.Tenant] += j.Copies.bytes()
		}
	}
	return held
}

// lastStarted returns the newest attempt that has run on some node, or an empty one.
func (j *Job) lastStarted() *Attempt {
	for i := len(j.Attempts) - 1; i >= 0; i-- {
		if slices.Contains(j.Attempts[i].Up, true) {
			return &j.Attempts[i]
		}
	}
	return &Attempt{}
}

// CurrentCopy returns a safe copy, and whether the job has not run since.
func (j *Job) CurrentCopy(kind workload.CopyKind) (Copy, bool) {
	c, found := j.Copies.Of(kind)
	return c, found && !c.Running && !c.Outdated && c.Attempt == j.lastStarted().Number
}

func (d *Data) jobDir(j *Job) string {
	return path.Join(d.Prefix, string(j.Spec.Tenant), "job-"+j.ID.String())
}

// DueCopy returns the copy that a job's nodes should upload next. Without a bucket, only results are copied.
func (s *State) DueCopy(j *Job, wall workload.Instant) (Copy, bool) {
	if s.Data.Prefix == "" || len(j.Attempts) == 0 {
		return Copy{}, false
	}
	var whole, running []Copy
	for _, kind := range CopyKinds {
		if s.wantsCopy(j, kind) && !s.defersPoint(j, kind, wall) {
			whole = append(whole, s.nextCopy(j, kind, wall))
			running = append(running, s.runningCopy(j, kind, wall))
		}
	}
	slices.SortStableFunc(running, func(a, b Copy) int { return cmp.Compare(j.Copies.DueAt(a.Kind), j.Copies.DueAt(b.Kind)) })
	for _, c := range append(whole, running...) {
		blocked := slices.ContainsFunc(c.Parts, func(p CopyPart) bool { return !s.canUpload(j, p.Node) })
		if len(c.Parts) > 0 && !blocked && !j.Copies.isSettled(c.Kind, c.CopyPoint) {
			_, busy := s.Data.Uploads[s.Data.jobDir(j)]
			return c, !busy
		}
	}
	return Copy{}, false
}

func (s *State) wantsCopy(j *Job, kind workload.CopyKind) bool {
	if kind == workload.CopyFolder && j.Awaited && j.Phase == workload.Succeeded {
		return true
	}
	if safe, _ := j.Copies.Of(kind); safe.Outdated && safe.Attempt == j.lastStarted().Number {
		return true
	}
	longOver := j.Phase.Final() && s.At-j.Ended > retryWindow // A new bucket does not get the whole past.
	return s.Data.Bucket != "" && j.Spec.Replica == nil && !j.Blank && !longOver
}

func (s *State) canUpload(j *Job, node workload.NodeID) bool {
	n := s.Nodes.Ref(node)
	return n != nil && !n.Silent && n.Agent.Has(FeatureData) && !j.filesRemovedOn(node)
}

// nextCopy describes the job's files of one kind as they are now. It has no parts if there is nothing to copy.
func (s *State) nextCopy(j *Job, kind workload.CopyKind, wall workload.Instant) Copy {
	if kind == workload.CopyCheckpoint {
		return s.nextCheckpointCopy(j, wall)
	}
	a := j.lastStarted()
	if !a.Phase.Final() && kind == workload.CopyFolder && !slices.ContainsFunc(j.FolderNodes, a.on) { // The nodes that it has left still have it.
		before := j.before()
		a = before.lastStarted()
	}
	c := Copy{Kind: kind, CopyPoint: CopyPoint{Attempt: a.Number}, Epoch: a.Epoch}
	if !a.Phase.Final() {
		return c
	}
	nodes := j.FolderNodes
	if kind == workload.CopyDirectory {
		nodes = []workload.NodeID{s.dirHolder(j)}
		if !j.UsesCheckpointDir() {
			return c
		}
	}
	c.Parts = partsOf(nodes)
	return c
}

func (s *State) nextCheckpointCopy(j *Job, wall workload.Instant) Copy {
	a, _ := j.CheckpointAttempt()
	save, _ := a.Acknowledged()
	c := Copy{Kind: workload.CopyCheckpoint, CopyPoint: CopyPoint{a.Number, save.Step}, Epoch: a.Epoch}
	if s.Has(FeatureRestorePoints) {
		c.SavedAt = save.At
	}
	last, _ := j.Copies.Newest(c.Kind)
	tooSoon := !a.Phase.Final() && wall < last.At.Add(copyPause)
	if a.Number == 0 || tooSoon || !j.UsesCheckpointDir() || s.SharesDir(save.Node, j.Spec.Checkpoint.Dir) {
		return c
	}
	for _, node := range j.CopySources() {
		c.Parts = append(c.Parts, CopyPart{Node: node, Rank: slices.Index(training.Nodes(a.Devices), node)})
	}
	return c
}

func (s *State) openCopies(ids []workload.JobID) {
	for _, id := range ids {
		j := s.Jobs.At(id)
		c, due := s.DueCopy(&j, s.Wall)
		if !due {
			continue
		}
		u := s.newUpload(j.Spec.Tenant, s.Data.jobDir(&j), j.Copies.trees())
		u.Job, u.Copy = id, c
		s.Data.Uploads = withEntry(s.Data.Uploads, u.Dir, u)
		for _, p := range c.Parts {
			s.touch(p.Node)
		}
	}
}

// overtaken reports whether a job's upload must not finish. A later attempt may write to the files that it reads,
// and a silent node must not hold up that attempt's copies.
func (s *State) overtaken(u Upload) bool {
	j := s.Jobs.Ref(u.Job)
	if j == nil || j.Spec.Tenant != u.Tenant {
		return true
	}
	wentOn := j.lastStarted().Number > u.Copy.Attempt
	if u.Rewrites {
		return wentOn || s.Wall > u.Opened.Add(rewriteLife)
	}
	if u.Copy.Running {
		return wentOn || j.lastStarted().Phase != workload.Running || s.blocksCheckpoint(j, u)
	}
	return slices.ContainsFunc(u.Copy.Parts, func(p CopyPart) bool {
		rewrites := func(a Attempt) bool { return a.Number > u.Copy.Attempt && a.StartedOn(p.Node) }
		changed := u.Copy.Kind == workload.CopyDirectory || (u.Copy.Kind == workload.CopyFolder && slices.ContainsFunc(j.Attempts, rewrites))
		return !p.stored() && (s.diskLost(j, p.Node) || (wentOn && (changed || !s.canUpload(j, p.Node))))
	})
}

// finishCopy takes one node's part. The last part makes the copy safe, and only that replaces the one before.
func (s *State) finishCopy(u Upload, c UploadFinished) *workload.Error {
	if !u.Awaits(c.Node) || s.overtaken(u) {
		return workload.Errorf(workload.Conflict, "job %s no longer needs this copy from node %s", u.Job, c.Node)
	}
	j := s.Jobs.At(u.Job)
	u.Copy.Parts = slices.Clone(u.Copy.Parts)
	for i, p := range u.Copy.Parts {
		if p.Node == c.Node {
			u.Copy.Parts[i].Tree, u.Copy.Parts[i].Path = c.Tree, c.Path
			u.Copy.Parts[i].Saves, u.Copy.Parts[i].Moment = c.Saves, c.Moment
		}
	}
	u.Paused = max(u.Paused, c.Paused)
	if len(u.Copy.Parts) == 1 {
		u.Copy.Step = max(u.Copy.Step, c.Step)
		if save, attempt, _ := j.Checkpoint(); u.Copy.SavedAt != 0 && attempt == u.Copy.Attempt && save.Step <= u.Copy.Step {
			u.Copy.SavedAt = save.At
		}
	}
	whole := !slices.ContainsFunc(u.Copy.Parts, func(p CopyPart) bool { return !p.stored() })
	if !whole && c.Tree.Manifest != "" {
		s.Data.Uploads = withEntry(s.Data.Uploads, u.Dir, u)
		s.touch(c.Node)
		return nil
	}
	switch {
	case u.Copy.Moments:
		j.Copies, whole = s.afterMoment(&j, u, c)
	case u.Copy.Running:
		j.Copies, whole = s.afterSettledCopy(&j, u), whole && !u.Copy.isTorn()
	default:
		j.Copies = j.Copies.settled(u.Copy.Kind, u.Copy.CopyPoint)
	}
	s.recordTry(&j, u, c.Obstacle, whole)
	s.putJob(j)
	s.closeUpload(u.Dir)
	return nil
}

// discardCopies drops a job's copies. Only another attempt, or a reader of its results, makes new ones.
func (s *State) discardCopies(id workload.JobID) {
	j, known := s.Jobs.Get(id)
	if !known || !s.Data.InUse() {
		return
	}
	j.Copies = nil
	for _, kind := range CopyKinds {
		j.Copies = j.Copies.settled(kind, CopyPoint{j.lastStarted().Number, math.MaxInt64})
	}
	s.putJob(j)
	s.closeUploads(func(u Upload) bool { return u.Job == id })
}

// claimsOnResult keeps the folder that another job waits for, until the store has it.
func (j *Job) claimsOnResult() (claims []FileClaim) {
	if !j.Awaited || j.Phase != workload.Succeeded {
		return nil
	}
	if _, safe := j.CurrentCopy(workload.CopyFolder); safe {
		return nil
	}
	for _, node := range j.FolderNodes {
		claims = append(claims, FileClaim{Node: node, Job: j.ID})
	}
	return claims
}
