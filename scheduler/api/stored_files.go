package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/sessions"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/training"
)

func (o *operator) ListJobFiles(ctx context.Context, req *sluicev1.ListJobFilesRequest) (*sluicev1.FileList, error) {
	j, err := o.storageTarget(ctx, identity.Read, req.GetId(), req.GetPath())
	if err != nil {
		return nil, err
	}
	if ctx, leader, elsewhere := o.leader(ctx); elsewhere {
		return leader.ListJobFiles(ctx, req)
	}
	call := storageCall{job: j, action: wire.ListFiles, path: req.GetPath(), deed: "listed files of"}
	if req.GetCheckpoints() {
		call.action, call.deed = wire.ListCheckpoints, "listed checkpoints of"
	}
	stored, err := o.listOnlyStored(ctx, j, req)
	if err != nil {
		return nil, err
	}
	nodes, err := nodesWithFiles(o.core.View(), j, req.GetNode())
	if err != nil && len(stored) == 0 {
		return nil, err
	}
	list, failures := o.callStorage(ctx, call, nodes)
	if !req.GetCheckpoints() && req.GetNode() == "" { // With a node, the list shows that node's disk as it is.
		renamed, listed := o.findRenamed(ctx, j, req.GetPath())
		list.Entries = renamed.relist(listed, list.Entries)
	}
	list.Entries = append(list.Entries, stored...)
	if len(list.Entries) > 0 {
		failures = withoutNotFound(failures)
	}
	if len(failures) > 0 && len(list.Entries) == 0 {
		return nil, failures[0]
	}
	for _, err := range failures {
		list.Warnings = append(list.Warnings, err.Error())
	}
	return list, nil
}

func (o *operator) DeleteJobFiles(ctx context.Context, req *sluicev1.DeleteJobFilesRequest) (*sluicev1.FileList, error) {
	j, err := o.storageTarget(ctx, identity.Control, req.GetId(), req.GetPath())
	if err != nil {
		return nil, err
	}
	if req.GetAll() == (req.GetPath() != "") || (req.GetAll() && req.GetCheckpoints()) {
		return nil, workload.FieldErrorf(workload.Invalid, "path", "give either a path, or all alone").Hint("sluice job files list %s", j.ID)
	}
	if ctx, leader, elsewhere := o.leader(ctx); elsewhere {
		return leader.DeleteJobFiles(ctx, req)
	}
	nodes, err := nodesWithFiles(o.core.View(), j, req.GetNode())
	withCopies := req.GetAll() && req.GetNode() == ""
	inStore := (withCopies && len(safeCopiesOf(o.core.View(), &j)) > 0) || (!req.GetAll() && o.core.View().NeedsRewrite(j.ID))
	if err != nil && !inStore {
		return nil, err
	}
	call := storageCall{job: j, action: wire.DeleteFiles, path: req.GetPath(), deed: "deleted files of"}
	switch {
	case req.GetAll():
		if err := checkUnclaimed(o.core.View(), j.ID, nodes); err != nil {
			return nil, err
		}
		call.action, call.deed = wire.DeleteAll, "deleted all files of"
	case req.GetCheckpoints():
		call.action, call.deed = wire.DeleteCheckpoints, "deleted checkpoints of"
	}
	var copies []*sluicev1.FileEntry // These are in the store, or on a node under an old name.
	var unreached []error
	if withCopies {
		if copies, err = o.discardCopies(ctx, j); err != nil {
			return nil, err
		}
	}
	// A running job may use an old name again at any time. A rename can be found only before its directory is deleted.
	if a, _ := j.Current(); a.Phase.Final() && call.action == wire.DeleteFiles && req.GetNode() == "" {
		renamed, deleted := o.findRenamed(ctx, j, req.GetPath())
		copies, unreached = o.deleteRenamed(ctx, call, renamed, deleted)
	}
	list, failures := o.callStorage(ctx, call, nodes)
	failures = append(unreached, failures...)
	if !req.GetAll() {
		if err := o.renewCopy(ctx, j.ID, req.GetCheckpoints(), list); err != nil {
			return nil, err
		}
		stored, err := o.deleteStored(ctx, j, req)
		if err != nil {
			return nil, err
		}
		if len(list.Entries)+len(copies) == 0 { // A file that a node had gets no second row.
			copies = stored
		}
		if len(nodes)+len(copies) == 0 {
			return nil, workload.Errorf(workload.NotFound, "job %s has no %.200q in the store, and no files on a node", j.ID, req.GetPath()).
				Hint("sluice job files list %s", j.ID)
		}
	}
	if len(copies) > 0 {
		list.Entries = append(list.Entries, copies...)
		failures = withoutNotFound(failures)
	}
	switch {
	case len(failures) == 0:
		return list, nil
	case len(list.Entries) > 0:
		return nil, workload.Errorf(workload.Conflict, "only some nodes have deleted the files: %v", failures[0]).Hint("delete them again later")
	}
	return nil, failures[0]
}

// renewCopy stands in for deleteStored until an upgrade is finalized. It keeps the store from bringing deleted files back, or adds a
// warning that it still has them. It also follows a deletion that has found nothing, so that a second try completes a first one.
func (o *operator) renewCopy(ctx context.Context, job workload.JobID, checkpoints bool, deleted *sluicev1.FileList) error {
	v, c := o.core.View(), state.FilesDeleted{Job: job, Kind: workload.CopyFolder}
	if checkpoints {
		c.Kind = workload.CopyDirectory
	}
	if !v.CopyHoldsDeleted(c) || v.Has(state.FeatureCopyRewrites) {
		return nil
	}
	if node := v.LostSender(c); node != "" {
		deleted.Warnings = append(deleted.Warnings, fmt.Sprintf("the store's copy of job %s keeps the deleted files, "+
			"as it has the only ones of node %s; --all deletes that copy too", job, node))
	}
	_, _, err := o.commit(ctx, state.Command{Data: &state.DataChanged{Renew: &c}})
	return err
}

// storageTarget is filesTarget for jobs that the state may have forgotten.
func (o *operator) storageTarget(ctx context.Context, do identity.Action, job, name string) (state.Job, error) {
	j, err := o.filesTarget(ctx, do, job, name)
	if workload.KindOf(err) != workload.NotFound {
		return j, err
	}
	v, forgotten := o.core.View(), state.Job{Phase: workload.Cancelled}
	r := rights(ctx, v)
	for _, node := range v.NodeIDs() {
		for _, f := range v.Nodes.Ref(node).Forgotten {
			if f.Job.String() == job && r.Sees(f.Tenant) && (forgotten.ID == 0 || forgotten.Spec.Tenant == f.Tenant) {
				forgotten.ID, forgotten.Spec.Tenant = f.Job, f.Tenant
				forgotten.User = cmp.Or(forgotten.User, f.Owner)
				forgotten.Actor = v.UserName(forgotten.User)
				forgotten.Stored = append(forgotten.Stored, state.StoredFiles{Node: node, Bytes: f.Bytes})
			}
		}
	}
	if forgotten.ID == 0 {
		return j, err
	}
	return forgotten, r.Check(do, subject(forgotten))
}

// nodesWithFiles lists the nodes that may have files of a job, or only the chosen one.
func nodesWithFiles(v *state.View, j state.Job, chosen string) ([]workload.NodeID, error) {
	nodes := j.FileHolders()
	if a, tried := j.Current(); tried {
		nodes = append(nodes, training.Nodes(a.Devices)...)
	}
	for _, f := range j.Stored {
		if f.Bytes > 0 {
			nodes = append(nodes, f.Node)
		}
	}
	slices.Sort(nodes)
	nodes = slices.DeleteFunc(slices.Compact(nodes), func(n workload.NodeID) bool { return !v.Nodes.Has(n) || (chosen != "" && chosen != string(n)) })
	if len(nodes) == 0 {
		return nil, workload.Errorf(workload.NotFound, "job %s has no files on %.80s", j.ID, cmp.Or(chosen, "any node")).Hint("sluice job files usage")
	}
	return nodes, nil
}

// checkUnclaimed refuses to delete all files of a job while an open job needs them.
func checkUnclaimed(v *state.View, job workload.JobID, nodes []workload.NodeID) error {
	for _, id := range v.JobIDs() {
		for _, claim := range v.Jobs.Ref(id).FileClaims() {
			if claim.Job == job && !claim.Stopped && slices.Contains(nodes, claim.Node) {
				return workload.Errorf(workload.Conflict, "job %s has not ended, and needs the files on node %s", id, claim.Node).
					Hint("delete single paths, or first run: sluice job cancel %s", id)
			}
		}
	}
	return nil
}

// storageCall lists or deletes one path. deed is its name in the audit trail.
type storageCall struct {
	job                state.Job
	action, path, deed string
}

// callStorage joins the answers of some nodes. A missing path is a failure only if no node has it.
func (o *operator) callStorage(ctx context.Context, call storageCall, nodes []workload.NodeID) (list *sluicev1.FileList, failures []error) {
	list = &sluicev1.FileList{}
	var missing []error
	for _, node := range nodes {
		found, err := o.callStorageOn(ctx, call, node)
		switch {
		case err == nil:
			list.Entries, list.Warnings = append(list.Entries, found.GetEntries()...), append(list.Warnings, found.GetWarnings()...)
		case workload.KindOf(err) == workload.NotFound:
			missing = append(missing, err)
		default:
			failures = append(failures, err)
		}
	}
	if len(missing) == len(nodes) {
		return list, missing
	}
	return list, failures
}

func (o *operator) callStorageOn(ctx context.Context, call storageCall, id workload.NodeID) (*sluicev1.FileList, error) {
	v := o.core.View()
	switch n := v.Nodes.At(id); {
	case n.Silent:
		return nil, workload.Errorf(workload.Conflict, "node %s is offline", id).Hint("try again once it is back")
	case !n.Agent.Has(state.FeatureStoredFiles):
		return nil, workload.Errorf(workload.Conflict, "the agent of node %s is older, and neither lists nor deletes files", id).Hint("upgrade it")
	}
	files := sessions.FilesOf(v, call.job, call.action)
	files.Path, files.Node = call.path, string(id)
	node, done, err := o.openFiles(ctx, call.job, files, call.deed)
	if err != nil {
		return nil, err
	}
	defer done()
	err = node.Send(&sluicev1.Visit{Body: &sluicev1.Visit_Files{Files: files}})
	var reply *sluicev1.VisitReply
	for err == nil && reply.GetEnd() == nil {
		reply, err = node.Recv()
	}
	if err != nil {
		return nil, workload.Errorf(workload.Unavailable, "the connection to node %s was lost", id).Hint("sluice job files list %s", call.job.ID)
	}
	if err := wire.FilesError(reply.GetEnd()); err != nil {
		return nil, workload.Errorf(workload.KindOf(err), "job %s on node %s: %w", call.job.ID, id, err)
	}
	return reply.GetEnd().GetFiles(), nil
}
