package files

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
	"github.com/sluice-project/sluice/workload/filetree"
	"github.com/sluice-project/sluice/workload/training"
)

// A node that lacks part of a checkpoint copies it from the nodes that have it, through the leader,
// before it frees its devices for the attempt.

const (
	// restoreTimeout is how long a copy that keeps failing is tried again. A node may be rebooting, or
	// the leader changing.
	restoreTimeout = time.Minute
	restorePause   = time.Second
	// restoreSilence is how long a holder may send nothing.
	restoreSilence = 2 * time.Minute
	// maxMarkersBytes bounds the markers that a holder may send.
	maxMarkersBytes = 64 << 20
)

// checkpointMissing is the error of a checkpoint that no node has.
type checkpointMissing struct{ error }

func (m checkpointMissing) Unwrap() error { return m.error }

// Fetch brings what an attempt needs to this node: its files, what they lack of its checkpoint, its code and its image.
func (fm *Manager) Fetch(e reconcile.Fetch) {
	if e.Resumes == nil && e.Follows == nil && e.Stored == nil {
		fm.fetchCode(e)
		return
	}
	fm.Go(func() {
		var err, folderErr error
		if e.Stored != nil {
			folderErr = fm.prepareFromStore(*e.Stored, e.Epoch)
		}
		if folderErr == nil && e.Follows != nil {
			folderErr = fm.fetchFiles(*e.Follows)
		}
		if folderErr == nil && e.Stored != nil {
			folderErr = fm.restoreSpare(*e.Stored)
		}
		if folderErr == nil && e.Resumes != nil {
			err = fm.restoreWithRetries(e)
		}
		fm.Call(fm.Context(), func() {
			switch {
			case IsCheckpointMissing(err):
				fm.Apply(reconcile.Fetched{Attempt: e.Attempt, Fault: part.FaultOf(err), Cause: workload.CauseCheckpointMissing})
			case err != nil:
				fm.Apply(reconcile.Fetched{Attempt: e.Attempt, Fault: part.FaultOf(err), Cause: workload.CauseCheckpointCopy})
			case errors.Is(folderErr, errUnreachable):
				fm.Apply(reconcile.Fetched{Attempt: e.Attempt, Fault: part.FaultOf(folderErr), Cause: workload.CauseFilesUnreachable})
			case folderErr != nil:
				fm.Apply(reconcile.Fetched{Attempt: e.Attempt, Fault: part.FaultOf(folderErr)})
			default:
				fm.fetchCode(e)
			}
		})
	})
}

// restoreWithRetries restores a checkpoint, and tries again while a node or the leader is out of reach.
func (fm *Manager) restoreWithRetries(e reconcile.Fetch) error {
	var failing time.Time
	for {
		began := time.Now()
		err := fm.restore(*e.Resumes, e.Epoch)
		if e.Resumes.Checkpoint().Pathless { // Its state may lie anywhere, so the start decides.
			return nil
		}
		if workload.KindOf(err) != workload.Unavailable {
			return err
		}
		if failing.IsZero() {
			failing = time.Now()
		}
		if began.Sub(failing) > restoreTimeout {
			return err
		}
		select {
		case <-fm.Context().Done():
			return err
		case <-time.After(restorePause):
		}
	}
}

// restoration is one try at completing a checkpoint on this node.
type restoration struct {
	manager *Manager
	order   workload.TrainOrder
	rank    int
	saves   *runner.Saves
	epoch   string
}

func (fm *Manager) restore(order workload.TrainOrder, epoch workload.Epoch) error {
	saves, err := fm.openSaves(checkpointDirOf(order))
	if err != nil {
		return nil // The start fails for the same reason, and reports it as the job's or the node's.
	}
	defer saves.Close()
	local := training.Local{Node: fm.Name, Epoch: epoch}
	if err := saves.Read(func(dir string, epochs []string) { local.Saved = readEpochs(dir, epochs) }); err != nil {
		return err
	}
	from := training.Required(order.Course, local)
	if from == nil {
		return nil
	}
	r := restoration{manager: fm, order: order, rank: slices.Index(training.Nodes(order.Devices), fm.Name), saves: saves, epoch: training.EpochDir(from.Epoch)}
	own := local.Saved[r.epoch]
	if own.Suffice(*from, r.rank) {
		return nil
	}
	copies, err := r.plan(*from, own)
	if err != nil {
		return err
	}
	// Two nodes may have saved different files under one name. Those of this rank come first, and stay.
	if i := slices.IndexFunc(copies, func(c training.Copy) bool { return c.Rank == r.rank }); i >= 0 {
		copies[0], copies[i] = copies[i], copies[0]
		if copies[0].Parts == 0 { // See Markers.Suffice.
			copies = copies[:1]
		}
	}
	for _, c := range copies {
		fm.Log.Info("copying a checkpoint", "job", order.Job, "step", c.Step, "from", c.From)
		if err := r.copy(c); err != nil {
			return fmt.Errorf("copying from node %s: %w", c.From, err)
		}
	}
	return nil
}

// plan asks the holders what they have, until their offers complete the checkpoint.
func (r restoration) plan(from workload.Resume, own training.Markers) ([]training.Copy, error) {
	var offers []training.Offer
	var unanswered error
	for _, node := range training.Holders(from, r.order.Devices) {
		if node == r.manager.Name && r.order.Spec.Checkpoint.From == "" { // An earlier job's checkpoint lies in another directory.
			continue
		}
		offer := training.Offer{Node: node}
		err := r.manager.readFromNode(r.order, &pb.CheckpointRead{Holder: string(node)}, func(in io.Reader) error {
			data, err := io.ReadAll(io.LimitReader(in, maxMarkersBytes))
			if err != nil {
				return err
			}
			return json.Unmarshal(data, &offer.Markers)
		})
		if err != nil {
			if workload.KindOf(err) != workload.NotFound && unanswered == nil {
				unanswered = fmt.Errorf("asking node %s: %w", node, err)
			}
			continue
		}
		offers = append(offers, offer)
		if copies, ok := training.Copies(own, offers, from.Step, from.Savers); ok {
			return copies, nil
		}
	}
	if copies, ok := training.SubstituteCopies(own, offers, from); ok {
		return copies, nil
	}
	if unanswered != nil {
		return nil, unanswered
	}
	return nil, checkpointMissing{workload.Errorf(workload.NotFound, "no node has the complete checkpoint in %s/%s", r.saves.Dir, r.epoch).
		Hint("restore the files, or accept the loss; then: sluice job release %d", r.order.Job)}
}

// copy fetches one node's files, and then writes that node's marker here.
func (r restoration) copy(c training.Copy) error {
	if err := r.saves.Begin(r.epoch); err != nil {
		return err
	}
	paths := c.Paths()
	if len(paths) == 0 && c.Parts <= 1 { // The job named no path, so any file may belong to it.
		paths = []string{"."}
	}
	done := false
	err := inEpoch(r.saves, r.epoch, func(root *os.Root, markers training.Markers) error {
		done = true
		var acknowledged []string
		for _, marker := range markers { // The paths form a set, so the order does not matter.
			k, _ := marker.At(c.Step)
			acknowledged = append(acknowledged, k.Paths()...)
		}
		have, err := runner.ListFiles(root, acknowledged)
		if err != nil {
			return err
		}
		if len(paths) > 0 {
			if err := r.receive(root, c, paths, have); err != nil {
				return err
			}
		}
		c.Sizes = runner.Sizes(root, c.Paths()) // A file that was here before may have another length.
		var kept []checkpoint.Kept
		if old, ok := markers[c.Rank]; ok {
			kept = old.All()
		}
		return shim.Mark(root, c.Rank, checkpoint.MarkerOf(checkpoint.Keep(kept, c.Kept)))
	})
	if err == nil && !done {
		return fmt.Errorf("%s/%s belongs to another job", r.saves.Dir, r.epoch)
	}
	return err
}

// maxSkipped bounds the names that a request lists, so that it fits in one message.
const maxSkipped = 4096

// receive copies paths into the epoch. The files in have are acknowledged here, and stay.
func (r restoration) receive(root *os.Root, c training.Copy, paths, have []string) error {
	req := &pb.CheckpointRead{Holder: string(c.From), Paths: paths}
	if c.Rank != r.rank { // The files of this rank are compared with those here.
		req.Skip = have[:min(len(have), maxSkipped)]
	}
	incoming, err := runner.NewIncoming(root)
	if err != nil {
		return err
	}
	defer incoming.Discard()
	if err := r.manager.readFromNode(r.order, req, incoming.Unpack); err != nil {
		return err
	}
	if name, differs := incoming.Differs(have); differs && c.Rank == r.rank {
		return workload.Errorf(workload.Conflict, "two nodes saved different files as %s, and this node now has the other's rank", name).
			Hint("give each rank's files a name of their own, or use a directory in the Site's sharedPaths")
	}
	return incoming.Commit(have)
}

// readFromNode passes a holder's answer to use. It fails unless the answer is complete and has the holder's digest.
func (fm *Manager) readFromNode(order workload.TrainOrder, req *pb.CheckpointRead, use func(io.Reader) error) error {
	at := workload.AttemptID{Job: order.Job, Attempt: order.Attempt}
	conn, err := fm.connectionFor(at)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(fm.Context())
	defer cancel()
	req.Job, req.Attempt, req.Reader = uint64(at.Job), int32(at.Attempt), string(fm.Name)
	req.Extended = true
	stream, err := pb.NewAgentServiceClient(conn).ReadCheckpoint(ctx, req)
	if err != nil {
		return workload.Errorf(workload.Unavailable, "%v", wire.FromStatus(err))
	}
	holder := &checkpointReader{stream: stream, folder: req.GetFolder(), cancel: cancel, wanted: func() error { _, err := fm.connectionFor(at); return err }}
	in := filetree.Receive(holder.next)
	if err = use(in); err == nil {
		_, err = io.Copy(io.Discard, in)
	}
	if errors.Is(err, filetree.ErrDamaged) {
		return workload.Errorf(workload.Unavailable, "%w", err)
	}
	return err
}

// connectionFor returns the connection to the leader, as long as an attempt waits for its files.
func (fm *Manager) connectionFor(at workload.AttemptID) (*grpc.ClientConn, error) {
	var conn *grpc.ClientConn
	wanted, ok := part.Read(fm.Context(), fm.Loop, func() bool {
		if fm.Leader.Session() != nil {
			conn = fm.Leader.Session().Conn
		}
		return fm.State().Awaits(at)
	})
	if !ok {
		return nil, fm.Context().Err()
	}
	if !wanted {
		return nil, workload.Errorf(workload.Conflict, "the attempt was withdrawn")
	}
	if conn == nil {
		return nil, workload.Errorf(workload.Unavailable, "the node is not connected to a leader")
	}
	return conn, nil
}

// checkpointReader reads a holder's output.
type checkpointReader struct {
	stream  grpc.ServerStreamingClient[pb.VisitReply]
	cancel  context.CancelFunc
	folder  bool         // A holder's refusal of a folder is final.
	wanted  func() error // It returns an error once the copy is of no more use.
	checked time.Time
}

func (r *checkpointReader) next() (piece, digest []byte, err error) {
	if time.Since(r.checked) > restorePause {
		r.checked = time.Now()
		if err := r.wanted(); err != nil {
			return nil, nil, err
		}
	}
	silence := time.AfterFunc(restoreSilence, r.cancel)
	reply, err := r.stream.Recv()
	silence.Stop()
	end := reply.GetEnd()
	switch {
	case err != nil && workload.KindOf(wire.FromStatus(err)) == workload.NotFound:
		return nil, nil, wire.FromStatus(err)
	case err != nil:
		return nil, nil, workload.Errorf(workload.Unavailable, "%v", wire.FromStatus(err))
	case end.GetError() != "":
		kind := workload.Unavailable
		if r.folder {
			kind = workload.KindOf(wire.FilesError(end))
		}
		return nil, nil, workload.Errorf(kind, "%s", end.GetError())
	}
	return reply.GetOutput(), end.GetSha256(), nil
}

// SendCheckpoint answers another node's request for markers or files.
func (fm *Manager) SendCheckpoint(stream pb.AgentService_AttendClient, req *pb.CheckpointRead) *pb.VisitEnd {
	v := &visit{manager: fm, stream: stream}
	saves, err := fm.openSaves(checkpointDir{Job: workload.JobID(req.GetJob()), Tenant: workload.TenantName(req.GetTenant()), Dir: req.GetDir(),
		Account: req.GetAccount(), Root: req.GetRoot(), Groups: req.GetGroups()})
	if err != nil {
		return &pb.VisitEnd{Error: part.FaultOf(err)}
	}
	defer saves.Close()
	sum, err := filetree.Send(func(out io.Writer) error { return writeCheckpoint(out, saves, req) }, v.sendOutput)
	if err != nil {
		return &pb.VisitEnd{Error: part.FaultOf(err)}
	}
	return &pb.VisitEnd{Sha256: sum}
}

func writeCheckpoint(out io.Writer, saves *runner.Saves, req *pb.CheckpointRead) error {
	var found training.Markers
	err := inEpoch(saves, training.EpochDir(workload.Epoch(req.GetEpoch())), func(root *os.Root, markers training.Markers) error {
		found = markers
		if len(req.GetPaths()) == 0 {
			return nil
		}
		return runner.Pack(out, root, req.GetPaths(), req.GetSkip(), req.GetExtended())
	})
	switch {
	case err == nil && len(req.GetPaths()) == 0:
		err = json.NewEncoder(out).Encode(found)
	case err == nil && len(found) == 0:
		err = errors.New("the checkpoint is no longer there")
	}
	return err
}
