package api

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/filetree"
	"github.com/sluice-project/sluice/workload/training"
)

// storedCopy returns the copy in the store that stands in for a node's files, or false. An older folder would pass
// for the job's newest, so it serves only once its node is fenced or removed.
func storedCopy(v *state.View, j *state.Job, req *sluicev1.ReadJobFilesRequest) (state.Copy, bool) {
	c, current := j.CurrentCopy(workload.CopyFolder)
	if req.GetCheckpoint() {
		c, current = j.CurrentCopy(workload.CopyDirectory)
		if step, has := j.Copies.Newest(workload.CopyCheckpoint); has && (!current || req.GetPath() == "") {
			save, attempt, _ := j.Checkpoint()
			c, current = step, step.Attempt == attempt && step.Step >= save.Step
		}
	}
	if only := workload.NodeID(req.GetNode()); only != "" {
		c.Parts = slices.DeleteFunc(slices.Clone(c.Parts), func(p state.CopyPart) bool { return p.Node != only })
	}
	away := slices.ContainsFunc(c.Parts, func(p state.CopyPart) bool {
		stored, _ := j.StoredOn(p.Node)
		return !isOnline(v, p.Node) || stored.Removed != ""
	})
	_, lost := v.FallbackOf(j)
	return c, len(c.Parts) > 0 && ((away && current) || lost) && req.GetExtended() // Only an extended archive has holes.
}

// checkCopyAge refuses an earlier attempt's folder, unless the caller asks for it by naming its node.
func checkCopyAge(j *state.Job, c state.Copy, req *sluicev1.ReadJobFilesRequest) error {
	if _, current := j.CurrentCopy(c.Kind); current || c.Kind != workload.CopyFolder || req.GetNode() != "" {
		return nil
	}
	if c.Outdated {
		return workload.Errorf(workload.Conflict, "a node of job %s is lost, and the store's copy has files that were deleted since", j.ID).
			Hint("add --node %s to copy it all the same", c.Parts[0].Node)
	}
	if c.Running {
		return workload.Errorf(workload.Conflict, "the newest files of job %s are on a lost node, and the store has those that had settled", j.ID).
			Hint("add --node %s to copy that node's, or go on with sluice run --from %s", c.Parts[0].Node, j.ID)
	}
	return workload.Errorf(workload.Conflict, "the newest files of job %s are on a lost node, and the store has only those of attempt %d", j.ID, c.Attempt).
		Hint("add --node %s to copy the older files", c.Parts[0].Node)
}

// pathInCopy returns where a requested path lies in a copy's archive, and its name for the caller.
func pathInCopy(c state.Copy, typed string) (from, name string, err error) {
	top, below := training.EpochDir(c.Epoch), typed
	switch first, rest, _ := strings.Cut(typed, "/"); {
	case c.Kind == workload.CopyFolder:
		top, below, err = workload.SplitJobPath(typed)
	case typed == "" && len(c.Parts) == 1:
		typed, below = c.Parts[0].Path, c.Parts[0].Path
	case training.IsEpochDir(first) && (first == top || c.Kind == workload.CopyDirectory):
		top, below = first, rest
	}
	return path.Join(top, below), filetree.NameOf(typed), err
}

// sendCopy answers ReadJobFiles from the store.
func (o *operator) sendCopy(ctx context.Context, j state.Job, c state.Copy, req *sluicev1.ReadJobFilesRequest,
	send func(*sluicev1.ReadJobFilesResponse) error) error {
	typed := req.GetPath()
	from, name, err := pathInCopy(c, typed)
	if err != nil {
		return err
	}
	release, err := o.storeReads.Take(string(j.Spec.Tenant), identity.StoreReads, time.Now())
	if err != nil {
		return err
	}
	defer release()
	deed := state.DeedNoted{What: readDeed(req), Kind: "job", Name: j.ID.String(), Why: "in the store: " + commandText([]string{from})}
	if err := o.recordAction(ctx, "", deed); err != nil {
		return err
	}
	failed := func(err error) error {
		return workload.Errorf(workload.Conflict, "the store's copy of job %s: %v", j.ID, err)
	}
	union := &filetree.Union{FirstSuffices: c.Kind == workload.CopyFolder}
	var folders []filetree.Source
	for _, part := range c.Trees() {
		if err := union.Add(o.core.Data.Source(ctx, part).Select(workload.JobDir, from, name)); err != nil {
			return failed(err)
		}
		if c.Kind == workload.CopyFolder {
			folders = append(folders, o.core.Data.Source(ctx, part).Select(workload.JobDir, workload.WorkPart, "."))
		}
	}
	if err := addMovedFiles(union, folders, typed); err != nil {
		return failed(err)
	}
	if req.GetList() {
		return sendList(union, send)
	}
	missing := workload.Errorf(workload.NotFound, "job %s has no %.200q in the store, and its node cannot send it", j.ID, typed).
		Hint("sluice job show %s", j.ID)
	if union.Listed() && !union.Has(name) {
		return missing
	}
	// The first message has no data, and says that the path exists.
	begin := sync.OnceValue(func() error { return send(&sluicev1.ReadJobFilesResponse{TotalBytes: c.Bytes()}) })
	last := &sluicev1.ReadJobFilesResponse{}
	last.Sha256, err = filetree.Send(func(w io.Writer) error {
		if err := union.Write(w, filetree.ReadHave(req.GetHave()).Covers); err != nil {
			return failed(err)
		}
		if !union.Has(name) {
			return missing
		}
		return nil
	}, func(piece []byte) error {
		return cmp.Or(begin(), send(&sluicev1.ReadJobFilesResponse{Data: bytes.Clone(piece)}))
	})
	if err != nil {
		return err
	}
	last.Differing = union.Differing
	return send(last)
}

// discardCopies drops what the store has of an ended job, and lists that.
func (o *operator) discardCopies(ctx context.Context, j state.Job) (dropped []*sluicev1.FileEntry, err error) {
	v := o.core.View()
	if !v.Data.InUse() || !v.Jobs.Has(j.ID) {
		return nil, nil
	}
	for _, other := range v.Jobs.Refs() { // Any of them is reason enough.
		reads := slices.ContainsFunc(other.Spec.Run.Results, func(entry string) bool { return state.ResultJob(entry) == j.ID })
		if (reads || other.ID == j.ID) && !other.Phase.Final() {
			return nil, workload.Errorf(workload.Conflict, "job %s has not ended, and needs the files", other.ID).
				Hint("delete single paths, or first run: sluice job cancel %s", other.ID)
		}
	}
	for _, c := range safeCopiesOf(v, &j) {
		dropped = append(dropped, &sluicev1.FileEntry{Node: storeName, Path: c.Kind, Directory: true, Bytes: c.Bytes, ModifiedMs: c.CopiedMs})
	}
	_, _, err = o.commit(ctx, state.Command{Data: &state.DataChanged{Discard: j.ID}})
	return dropped, err
}
