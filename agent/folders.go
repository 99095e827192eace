package agent

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/runner"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/training"
)

// folderTimeout is how long a node tries to get a job's folder from a node that is out of reach, such as one
// that reboots for maintenance. The leader ends the wait sooner for a node that is simply gone.
const folderTimeout = 15 * time.Minute

// folderOf returns a job's folder on this node.
func (a *Agent) folderOf(job workload.JobID, tenant workload.TenantName, account string, root bool) (runner.Folder, error) {
	spec := runner.Spec{Tenant: tenant, User: account, Root: root}
	if a.config.OwnAccounts {
		spec.UID = tenant.Account()
	}
	return a.runner.FolderOf(spec, job)
}

// fetchFolder copies a job's folder from the node that has it. A folder that cannot be had any more is no
// error: the job goes on, and its start reports the loss.
func (a *Agent) fetchFolder(order workload.TrainOrder) error {
	folder, err := a.folderOf(order.Job, order.Spec.Default().Tenant, order.Account, order.Root)
	if err != nil || folder.HasCopy(order.Attempt) {
		return nil // The start fails for the same reason.
	}
	var failing time.Time
	for {
		err := a.readFromNode(order, &pb.CheckpointRead{Folder: true}, func(archive io.Reader) error {
			return folder.Receive(order.Attempt, archive, order.Disk)
		})
		if failing.IsZero() {
			failing = time.Now()
		}
		switch kind := workload.KindOf(err); {
		case err == nil:
			return nil
		case kind == workload.NotFound || (kind == workload.Unavailable && time.Since(failing) > folderTimeout):
			a.config.Log.Warn("a job's folder is lost", "job", order.Job, "error", err)
			return nil
		case kind != workload.Unavailable:
			return fmt.Errorf("the job's folder cannot be copied to this node: %w", err)
		}
		select {
		case <-a.ctx.Done():
			return context.Cause(a.ctx)
		case <-time.After(restorePause):
		}
	}
}

// beginFolder gives a run its job's folder. It notes with the run if earlier files are missing.
func (w *worker) beginFolder(spec *runner.Spec, order workload.TrainOrder) error {
	a := w.agent
	folder, err := a.runner.FolderOf(*spec, order.Job)
	if err != nil {
		return err
	}
	holder := order.FolderHolder(slices.Index(training.Nodes(order.Devices), a.config.Node))
	found, err := folder.Begin(order.Attempt, holder == "", spec.Code)
	if err != nil {
		return fmt.Errorf("the job's folder: %w", err)
	}
	spec.Folder = folder.Dir
	switch {
	case holder == "" || found == runner.FoundCopy || (found == runner.FoundOwn && holder == a.config.Node):
	case holder == a.config.Node:
		w.meta.FilesLost = fmt.Sprintf("node %s no longer kept them, so the attempt began with a new folder", holder)
	case found == runner.FoundOwn:
		w.meta.FilesLost = fmt.Sprintf("node %s could not send them, so the attempt began with the older files on node %s", holder, a.config.Node)
	default:
		w.meta.FilesLost = fmt.Sprintf("node %s could not send them, so the attempt began with a new folder", holder)
	}
	return nil
}
