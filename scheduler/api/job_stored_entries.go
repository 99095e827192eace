package api

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/filetree"
)

// storeName stands in the place of a node in a list of files.
const storeName = "the store"

// archivePath returns where a path that a user has typed lies in a job's copies. It returns "" for an invalid one.
func archivePath(typed string, checkpoints bool) string {
	if checkpoints {
		return path.Clean(typed)
	}
	part, below, err := workload.SplitJobPath(typed)
	if err != nil {
		return ""
	}
	return path.Join(part, below)
}

// typedPath is the inverse of archivePath for the copy of a folder.
func typedPath(name string) string {
	if below, inHome := strings.CutPrefix(name, workload.HomePart); inHome {
		return "~" + below
	}
	return strings.TrimPrefix(name, workload.WorkPart+"/")
}

// namesInCopy returns a function that gives an entry of a copy its present name, as one node may have renamed another's directory.
func (o *operator) namesInCopy(ctx context.Context, c state.Copy) func(string) string {
	var union filetree.Union
	if c.Kind == workload.CopyFolder && len(c.Parts) > 1 {
		for _, part := range c.Trees() {
			if union.Add(o.core.Data.Source(ctx, part).Select(workload.JobDir, workload.WorkPart, ".")) != nil {
				return func(name string) string { return name } // The next reader of that part meets the same error.
			}
		}
	}
	return func(name string) string {
		below, inWork := strings.CutPrefix(name, workload.WorkPart+"/")
		if newName, moved := union.NewName(below); inWork && moved {
			return path.Join(workload.WorkPart, newName)
		}
		return name
	}
}

// deleteStored deletes a path from the store's copies of a stopped job, and lists it if they had it. An open job keeps its
// reported checkpoint, as it may have to resume from that.
func (o *operator) deleteStored(ctx context.Context, j state.Job, req *sluicev1.DeleteJobFilesRequest) ([]*sluicev1.FileEntry, error) {
	deleted := archivePath(req.GetPath(), req.GetCheckpoints())
	isTop := deleted == "." || (!req.GetCheckpoints() && !strings.Contains(deleted, "/"))
	if deleted == "" || isTop || !o.core.View().NeedsRewrite(j.ID) {
		return nil, nil
	}
	omitted, err := o.core.Data.OmitFromCopies(ctx, j.ID, func(c state.Copy) filetree.Omission {
		if (c.Kind == workload.CopyFolder) == req.GetCheckpoints() || (c.Kind == workload.CopyCheckpoint && !j.Phase.Final()) {
			return nil
		}
		presentName := o.namesInCopy(ctx, c)
		return func(node, name string) bool {
			if req.GetNode() == "" {
				name = presentName(name)
			} else if node != req.GetNode() {
				return false
			}
			return strings.HasPrefix(name+"/", deleted+"/")
		}
	})
	if err != nil {
		return nil, workload.Errorf(workload.KindOf(err), "the store's copy of job %s may still have the files: %w", j.ID, err)
	}
	if len(omitted) == 0 {
		return nil, nil
	}
	row := &sluicev1.FileEntry{Node: storeName, Path: shownPath(deleted, req.GetCheckpoints()), Checkpoints: req.GetCheckpoints()}
	for _, e := range omitted {
		addToRow(row, e, e.Mode.IsDir())
	}
	return []*sluicev1.FileEntry{row}, o.recordStoreAccess(ctx, "deleted files of", j, row.Path)
}

func shownPath(name string, checkpoints bool) string {
	if !checkpoints {
		name = typedPath(name)
	}
	return strings.ToValidUTF8(name, "?")
}

func addToRow(row *sluicev1.FileEntry, e filetree.Entry, isDir bool) {
	row.Directory = row.Directory || isDir
	row.Bytes += e.Size
	row.ModifiedMs = max(row.ModifiedMs, time.Unix(0, e.ModTime).UnixMilli())
}

// listOnlyStored lists a path in those parts of a stopped job's copies that no node can show. A part that cannot be read adds nothing.
func (o *operator) listOnlyStored(ctx context.Context, j state.Job, req *sluicev1.ListJobFilesRequest) (entries []*sluicev1.FileEntry, _ error) {
	v := o.core.View()
	if !v.NeedsRewrite(j.ID) {
		return nil, nil
	}
	isShown := func(p state.CopyPart) bool {
		stored, _ := j.StoredOn(p.Node)
		return (req.GetNode() != "" && req.GetNode() != string(p.Node)) || (isOnline(v, p.Node) && stored.Removed == "")
	}
	for _, kind := range state.CopyKinds {
		c, _ := j.Copies.Newest(kind)
		checkpoints := kind != workload.CopyFolder
		parts := slices.DeleteFunc(slices.Clone(c.Parts), isShown)
		listsAll := req.GetPath() == "" && !req.GetCheckpoints()
		if len(parts) == 0 || (checkpoints != req.GetCheckpoints() && !listsAll) {
			continue
		}
		release, err := o.storeReads.Take(string(j.Spec.Tenant), identity.StoreReads, time.Now())
		if err != nil {
			return nil, err
		}
		rows := o.rowsOfParts(ctx, c, parts, req)
		release()
		for _, row := range rows {
			isListed := func(e *sluicev1.FileEntry) bool { return e.Path == row.Path && e.Checkpoints == row.Checkpoints }
			if kind != workload.CopyDirectory || !slices.ContainsFunc(entries, isListed) { // The reported checkpoint is in both kinds.
				entries = append(entries, row)
			}
		}
	}
	if len(entries) == 0 {
		return nil, nil
	}
	return entries, o.recordStoreAccess(ctx, "listed files of", j, path.Clean(req.GetPath()))
}

func (o *operator) recordStoreAccess(ctx context.Context, what string, j state.Job, name string) error {
	return o.recordAction(ctx, "", state.DeedNoted{What: what, Kind: "job", Name: j.ID.String(), Why: "in the store: " + commandText([]string{name})})
}

// rowsOfParts sums up the entries of some parts of a copy, as a node would list them.
func (o *operator) rowsOfParts(ctx context.Context, c state.Copy, parts []state.CopyPart, req *sluicev1.ListJobFilesRequest) (
	entries []*sluicev1.FileEntry,
) {
	checkpoints := c.Kind != workload.CopyFolder
	listed := archivePath(req.GetPath(), checkpoints)
	presentName := o.namesInCopy(ctx, c)
	rows := map[string]*sluicev1.FileEntry{}
	for _, p := range parts {
		list, _ := o.core.Data.Source(ctx, workload.NodeTree{Node: p.Node, Tree: p.Tree}).Select(workload.JobDir, ".", ".").List()
		for _, e := range list {
			name := e.Name
			if req.GetNode() == "" {
				name = presentName(name)
			}
			row := rowOf(listed, name, e.Mode.IsDir())
			if req.GetPath() == "" && !checkpoints && strings.HasPrefix(name, workload.HomePart+"/") {
				row = workload.HomePart
			}
			if e.Deleted || row == "" || row == "." {
				continue
			}
			if rows[row] == nil {
				rows[row] = &sluicev1.FileEntry{Node: storeName, Path: shownPath(row, checkpoints), Checkpoints: checkpoints}
			}
			addToRow(rows[row], e, e.Mode.IsDir() || name != row)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(rows)) {
		entries = append(entries, rows[name])
	}
	return entries
}
