package agent

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/sluice-project/sluice/agent/runner"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/filetree"
	"github.com/sluice-project/sluice/workload/training"
)

// serveFiles copies files out of a job or into it.
func (v *execSession) serveFiles(req *pb.JobFiles) *pb.VisitEnd {
	end := &pb.VisitEnd{}
	err := v.copyFiles(req, end)
	if pathErr, is := errors.AsType[*fs.PathError](err); is && workload.KindOf(err) == workload.Internal {
		kind := workload.Conflict
		if errors.Is(err, fs.ErrNotExist) {
			kind = workload.NotFound
		}
		err = workload.Errorf(kind, "%s: %v", pathErr.Path, pathErr.Err) // A person needs no name of a system call.
	}
	if err != nil {
		return &pb.VisitEnd{Error: faultOf(err), NotFound: workload.KindOf(err) == workload.NotFound}
	}
	return end
}

func (v *execSession) copyFiles(req *pb.JobFiles, end *pb.VisitEnd) error {
	a := v.agent
	job, err := workload.ParseJobID(req.GetId())
	if err != nil {
		return err
	}
	if action, known := storageActions[req.GetAction()]; known {
		return a.serveStorage(action, runner.JobKey{Tenant: workload.TenantName(req.GetTenant()), Job: job}, req.GetPath(), end)
	}
	folder, err := a.folderOf(job, workload.TenantName(req.GetTenant()), req.GetAccount(), req.GetRoot())
	if err != nil {
		return err
	}
	var run string
	if dir, kept := a.runDir(uint64(job), req.GetAttempt()); kept {
		if err := a.refuseVisit(dir); err != nil {
			return err
		}
		run = filepath.Base(dir)
	}
	folder.Sparse = req.GetExtended()
	packer := &filetree.Packer{Name: filetree.NameOf(req.GetPath()), Sparse: req.GetExtended()}
	send := func(root *os.Root, name string) error {
		packer.Root, packer.Path, packer.Aliases = root, name, runner.AliasesOf(root)
		return v.sendFiles(packer, end)
	}
	switch req.GetAction() {
	case wire.MoveFolder:
		end.Sha256, err = filetree.Send(folder.Pack, v.sendOutput)
		return err
	case wire.MoveDir:
		end.Sha256, err = v.sendCheckpointDir(job, req)
		return err
	case wire.ReadFiles:
		packer.Inputs = inputsToMark(folder, req)
		return a.runner.InFiles(folder, run, req.GetPath(), send)
	case wire.ReadCheckpoint:
		return a.inCheckpoint(job, req, send)
	case wire.WriteFiles:
		if _, err := a.liveRun(uint64(job), req.GetAttempt()); err != nil {
			return err
		}
		room := a.runner.Room(workload.DiskLimit{}) // The tenant's limit holds as for the job's own writes.
		inputs := filetree.Inputs{}
		err := a.runner.InFiles(folder, run, req.GetPath(), func(root *os.Root, name string) error {
			return v.receiveFiles(&filetree.Unpacker{Root: root, Path: name, MaxBytes: room, Inputs: inputs})
		})
		if err == nil && (!req.GetSnapshot() || folder.Inputs() != nil) { // A list without the snapshot would pass for a whole one.
			folder.AddInputs(inputs)
		}
		return err
	}
	return workload.Errorf(workload.Invalid, "this agent does not support the action %q on a job's files", req.GetAction())
}

// inputsToMark returns nil if the reader wants no marks, or if the folder lacks the list of the job's snapshot.
func inputsToMark(folder runner.Folder, req *pb.JobFiles) filetree.Inputs {
	if !req.GetExtended() {
		return nil
	}
	if inputs := folder.Inputs(); inputs != nil || req.GetSnapshot() {
		return inputs
	}
	return filetree.Inputs{}
}

// inCheckpoint calls use in the directory of one attempt's checkpoints.
func (a *Agent) inCheckpoint(job workload.JobID, req *pb.JobFiles, use func(*os.Root, string) error) error {
	saves, err := a.openSaves(checkpointDir{Job: job, Tenant: workload.TenantName(req.GetTenant()), Dir: req.GetCheckpointDir(), Account: req.GetAccount(), Root: req.GetRoot()})
	if err != nil {
		return err
	}
	defer saves.Close()
	epoch, name := training.EpochDir(workload.Epoch(req.GetEpoch())), req.GetPath()
	if name == "" || name == "../"+epoch {
		name = "."
	}
	found := false
	err = inEpoch(saves, epoch, func(root *os.Root, _ training.Markers) error {
		found = true
		return use(root, name)
	})
	if err == nil && !found {
		return workload.Errorf(workload.NotFound, "the checkpoint no longer exists")
	}
	return err
}

func (v *execSession) sendOutput(piece []byte) error {
	_, err := outputWriter{v}.Write(piece)
	return err
}

// sendFiles sends the size of a file or folder, and then its archive.
func (v *execSession) sendFiles(packer *filetree.Packer, end *pb.VisitEnd) error {
	packer.Skip = func(name string) bool { return strings.HasPrefix(path.Base(name), runner.OwnPrefix) }
	total, err := packer.Size()
	if err != nil {
		return err
	}
	if err := v.send(&pb.VisitReply{Body: &pb.VisitReply_TotalBytes{TotalBytes: total}}); err != nil {
		return err
	}
	end.Sha256, err = filetree.Send(packer.Pack, v.sendOutput)
	for _, name := range packer.Changed {
		end.Changed = append(end.Changed, strings.ToValidUTF8(name, "?"))
	}
	return err
}

// receiveFiles says that the node is ready, and unpacks the caller's archive.
func (v *execSession) receiveFiles(unpacker *filetree.Unpacker) error {
	if err := v.send(&pb.VisitReply{Body: &pb.VisitReply_Node{Node: string(v.agent.config.Node)}, Extended: true}); err != nil {
		return err
	}
	return unpacker.Unpack(v.archive())
}

func (v *execSession) archive() io.Reader {
	return filetree.Receive(func() (piece, digest []byte, err error) {
		m, err := v.stream.Recv()
		return m.GetInput(), m.GetInputSha256(), err
	})
}
