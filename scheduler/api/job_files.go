package api

import (
	"cmp"
	"context"
	"errors"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/sessions"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/training"
)

// maxPath is Linux's limit on a path.
const maxPath = 4096

func (o *operator) ReadJobFiles(req *sluicev1.ReadJobFilesRequest, stream sluicev1.Operator_ReadJobFilesServer) error {
	return o.statusOf("ReadJobFiles", o.readJobFiles(stream.Context(), req, stream.Send))
}

func (o *operator) readJobFiles(ctx context.Context, req *sluicev1.ReadJobFilesRequest, send func(*sluicev1.ReadJobFilesResponse) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	j, err := o.filesTarget(ctx, identity.Read, req.GetId(), req.GetPath())
	if err != nil {
		return err
	}
	if ctx, leader, elsewhere := o.leader(ctx); elsewhere {
		there, err := leader.ReadJobFiles(ctx, req)
		if err != nil {
			return err
		}
		return forwardFiles(there, send)
	}
	files, err := filesToRead(o.core.View(), j, req)
	if err != nil {
		return err
	}
	node, done, err := o.openFiles(ctx, j, files, "copied files from")
	if err != nil {
		return err
	}
	defer done()
	if err := node.Send(&sluicev1.Visit{Body: &sluicev1.Visit_Files{Files: files}}); err != nil {
		return copyCut(files.Node)
	}
	for {
		m, err := node.Recv()
		if err != nil {
			return copyCut(files.Node)
		}
		if end := m.GetEnd(); end != nil {
			if err := wire.FilesError(end); err != nil {
				return workload.Errorf(workload.KindOf(err), "job %s on node %s: %w", j.ID, files.Node, err)
			}
			return send(&sluicev1.ReadJobFilesResponse{Sha256: end.GetSha256(), Changed: end.GetChanged()})
		}
		if err := send(&sluicev1.ReadJobFilesResponse{Data: m.GetOutput(), TotalBytes: m.GetTotalBytes()}); err != nil {
			return err
		}
	}
}

func copyCut(node string) error {
	return workload.Errorf(workload.Unavailable, "the connection to node %s was lost", node).Hint("copy again")
}

// forwardFiles passes on the leader's answer.
func forwardFiles(leader sluicev1.Operator_ReadJobFilesClient, send func(*sluicev1.ReadJobFilesResponse) error) error {
	for {
		m, err := leader.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return wire.FromStatus(err)
		}
		if err := send(m); err != nil {
			return err
		}
	}
}

// filesTarget finds the job of a copy, for as long as the caller may do this with it.
func (o *operator) filesTarget(ctx context.Context, do identity.Action, job, name string) (state.Job, error) {
	j, err := o.target(ctx, do, job)
	if err != nil {
		return j, err
	}
	if len(name) > maxPath || strings.ContainsRune(name, 0) {
		return j, workload.Errorf(workload.Invalid, "path: may have at most %d bytes, and no NUL", maxPath)
	}
	o.while(ctx, do, j)
	return j, nil
}

// filesToRead chooses the node and the attempt that have a job's newest files, or its checkpoint.
func filesToRead(v *state.View, j state.Job, req *sluicev1.ReadJobFilesRequest) (*sluicev1.JobFiles, error) {
	attempts, node := slices.Clone(j.Attempts), workload.NodeID(req.GetNode())
	slices.Reverse(attempts)
	files := sessions.FilesOf(v, j, wire.ReadFiles)
	files.Path = req.GetPath()
	if saved, found := j.CheckpointAttempt(); found && req.GetCheckpoint() {
		attempts, node = []state.Attempt{saved}, cmp.Or(node, saved.Saves[0].Node)
		if files.Path == "" && len(saved.Saves) == 1 && (saved.Saves[0].Parts == 1 || len(saved.Devices) == 1) { // Any other may have paths that the log does not know.
			files.Path = saved.Saves[0].Path
		}
	}
	for _, a := range attempts {
		on := cmp.Or(node, training.Nodes(a.Devices)[0])
		if !a.StartedOn(on) {
			continue
		}
		files.Node, files.Attempt = string(on), int32(a.Number)
		if !req.GetCheckpoint() {
			return files, nil
		}
		place := j.CheckpointPlace(a.Epoch)
		if place.Dir == "" {
			return nil, workload.Errorf(workload.NotFound, "job %s has no checkpoint.dir", j.ID)
		}
		files.Action, files.Id, files.CheckpointDir, files.Epoch = wire.ReadCheckpoint, place.Job.String(), place.Dir, uint64(place.Epoch)
		return files, nil
	}
	if req.GetNode() != "" {
		return nil, workload.Errorf(workload.NotFound, "node: job %s has no such files on %.80s", j.ID, node).Hint("sluice job show %s lists its nodes", j.ID)
	}
	if len(j.FolderNodes) > 0 && !req.GetCheckpoint() { // The attempts that ran have been forgotten.
		files.Node = string(j.FolderNodes[0])
		return files, nil
	}
	return nil, workload.Errorf(workload.NotFound, "job %s has not run yet", j.ID).Hint("sluice explain job %s", j.ID)
}

// openFiles records a copy in the history, and opens the stream to its node until done is called.
func (o *operator) openFiles(ctx context.Context, j state.Job, files *sluicev1.JobFiles, deed string) (node sessions.ExecStream, done func(), err error) {
	release, err := o.core.AdmitCommand(ctx, j.Spec.Tenant, workload.NodeID(files.Node))
	if err != nil {
		return nil, nil, err
	}
	why := "on " + files.Node + ": " + commandText([]string{path.Clean(files.Path)})
	if files.Action == wire.ReadCheckpoint {
		why += " of its checkpoint"
	}
	if err := o.recordAction(ctx, "", state.DeedNoted{What: deed, Kind: "job", Name: j.ID.String(), Why: why}); err != nil {
		release()
		return nil, nil, err
	}
	node, hangUp, err := o.core.Visit(ctx, workload.NodeID(files.Node))
	if err != nil {
		release()
		return nil, nil, err
	}
	stop := context.AfterFunc(ctx, hangUp)
	return node, func() { stop(); hangUp(); release() }, nil
}

func (o *operator) WriteJobFiles(stream sluicev1.Operator_WriteJobFilesServer) error {
	return o.statusOf("WriteJobFiles", o.writeJobFiles(stream))
}

func (o *operator) writeJobFiles(stream sluicev1.Operator_WriteJobFilesServer) error {
	ctx, cancel := context.WithCancel(stream.Context())
	defer cancel()
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	req := first.GetFiles()
	if req == nil {
		return workload.Errorf(workload.Invalid, "files: the first message must name the job and the path")
	}
	j, err := o.filesTarget(ctx, identity.Control, req.GetId(), req.GetPath())
	if err != nil {
		return err
	}
	if ctx, leader, elsewhere := o.leader(ctx); elsewhere {
		there, err := leader.WriteJobFiles(ctx)
		if err != nil {
			return err
		}
		return o.relayStreams(stream, there, first, cancel)
	}
	at, nodes, err := runningAttempt(j)
	if err != nil {
		return err
	}
	files := sessions.FilesOf(o.core.View(), j, wire.WriteFiles)
	files.Path, files.Node, files.Attempt = req.GetPath(), cmp.Or(req.GetNode(), string(nodes[0])), int32(at.Number)
	if !slices.Contains(nodes, workload.NodeID(files.Node)) {
		return workload.Errorf(workload.Invalid, "node: job %s is not running on %.80s", j.ID, files.Node).Hint("it runs on %s", nodeNames(nodes))
	}
	node, done, err := o.openFiles(ctx, j, files, "copied files into")
	if err != nil {
		return err
	}
	defer done()
	return o.relayStreams(stream, node, &sluicev1.Visit{Body: &sluicev1.Visit_Files{Files: files}}, cancel)
}

// resolveSeed replaces the name in checkpoint.from by the id of a job whose files the caller may read.
func (o *operator) resolveSeed(ctx context.Context, spec *workload.Spec) error {
	if spec.Checkpoint.From == "" {
		return nil
	}
	earlier, err := o.target(ctx, identity.Read, spec.Checkpoint.From)
	if err != nil {
		return workload.FieldErrorf(workload.KindOf(err), "checkpoint.from", "%v", err).Hint("%s", cmp.Or(workload.NextOf(err), "sluice job list --all"))
	}
	spec.Checkpoint.From = earlier.ID.String()
	if err := o.core.CaughtUp(ctx); err != nil { // The checkpoint may be a moment old.
		return err
	}
	if _, _, refusal := o.core.View().SeedOf(*spec); refusal != nil {
		return refusal
	}
	return nil
}
