package api

import (
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/filetree"
)

// saveProgressEvery is the pause between two messages of SaveDataSet.
const saveProgressEvery = time.Second

func (o *operator) SaveDataSet(req *sluicev1.SaveDataSetRequest, stream sluicev1.Operator_SaveDataSetServer) error {
	return o.statusOf("SaveDataSet", o.saveDataSet(stream.Context(), req, stream.Send))
}

func (o *operator) saveDataSet(ctx context.Context, req *sluicev1.SaveDataSetRequest, send func(*sluicev1.SaveDataSetResponse) error) error {
	v := o.core.View()
	if array, tasks := arrayNamed(ctx, v, req.GetId()); len(tasks) > 1 {
		return workload.Errorf(workload.Invalid, "%s is an array", req.GetId()).
			Hint("name one of its jobs as %s_INDEX, or gather their files in a job with --after %[1]s", array)
	}
	j, err := o.filesTarget(ctx, identity.Read, req.GetId(), req.GetPath())
	if err != nil {
		return err
	}
	release, err := o.storeReads.Take("saves of "+string(j.Spec.Tenant), identity.SetSaves, time.Now())
	if err != nil {
		return err
	}
	defer release()
	source := jobArchive{operator: o, report: send}
	source.request = &sluicev1.ReadJobFilesRequest{Id: j.ID.String(), Path: req.Path, Node: req.Node, Checkpoint: req.Checkpoint, Extended: true}
	name := state.SetName{Tenant: j.Spec.Tenant, Name: req.GetName()}
	set, err := o.core.Data.SaveSet(ctx, name, func(use func(io.Reader) error) error { return source.read(ctx, use) })
	if err != nil {
		return saveError(j.ID, cmp.Or(ctx.Err(), err))
	}
	return send(&sluicev1.SaveDataSetResponse{Set: set, Differing: source.differing})
}

// saveError gives a kind to the faults of a job's files.
func saveError(job workload.JobID, err error) error {
	switch {
	case errors.As(err, new(*workload.Error)) || errors.Is(err, context.Canceled):
		return err
	case errors.Is(err, filetree.ErrChanged) || errors.Is(err, filetree.ErrCut) || errors.Is(err, filetree.ErrDamaged):
		return workload.Errorf(workload.Conflict, "job %s: %v", job, err).Hint("save again once the job has written them")
	}
	return workload.Errorf(workload.Invalid, "job %s: %v", job, err).Hint("name a folder with only the data, as in %s:out", job)
}

// jobArchive reads on the server what a client of ReadJobFiles would get.
type jobArchive struct {
	operator *operator
	request  *sluicev1.ReadJobFilesRequest
	report   func(*sluicev1.SaveDataSetResponse) error

	done, total int64
	reported    time.Time
	differing   []string
}

// read passes the archive to use, and fails unless all of it has the sender's digest.
func (a *jobArchive) read(ctx context.Context, use func(io.Reader) error) error {
	ctx, cancel := context.WithCancel(ctx)
	messages := make(chan *sluicev1.ReadJobFilesResponse)
	var failure error
	go func() {
		defer close(messages)
		failure = a.operator.readJobFiles(ctx, a.request, func(m *sluicev1.ReadJobFilesResponse) error {
			messages <- m
			return ctx.Err()
		})
	}()
	defer func() {
		cancel()
		for range messages { // This waits for the sender.
		}
	}()
	archive := filetree.Receive(func() (piece, digest []byte, err error) {
		m, open := <-messages
		if !open {
			return nil, nil, cmp.Or(failure, io.EOF)
		}
		return m.GetData(), m.GetSha256(), a.note(m)
	})
	if err := use(archive); err != nil {
		return err
	}
	_, err := io.Copy(io.Discard, archive) // The digest follows the archive's end.
	return err
}

func (a *jobArchive) note(m *sluicev1.ReadJobFilesResponse) error {
	if len(m.GetChanged()) > 0 {
		return filetree.ErrChanged
	}
	const readings = 2
	a.differing = m.GetDiffering()
	a.done += int64(len(m.GetData()))
	a.total = max(a.total, readings*m.GetTotalBytes(), a.done)
	if time.Since(a.reported) < saveProgressEvery {
		return nil
	}
	a.reported = time.Now()
	return a.report(&sluicev1.SaveDataSetResponse{DoneBytes: a.done, TotalBytes: a.total})
}
