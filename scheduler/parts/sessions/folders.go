package sessions

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/training"
)

// holderTimeout is how long a job waits for a silent node that has its folder, unless the node is in maintenance.
const holderTimeout = time.Minute

// FilesOf returns a request for a job's files, with the account that owns them.
func FilesOf(v *state.View, j state.Job, action string) *sluicev1.JobFiles {
	files := &sluicev1.JobFiles{Id: j.ID.String(), Action: action, Tenant: string(j.Spec.Default().Tenant)}
	if u, ok := v.Policy.Tenant(j.Spec.Tenant).User(j.Spec.Run.User); ok {
		files.Account, files.Root = u.Account, u.Root
	}
	return files
}

// folderRead turns a node's request for a job's folder into one for the folder's holder. A node may read only
// the folder of its own rank in a live attempt. NotFound means that the job should wait no longer.
func folderRead(v *state.View, req *sluicev1.CheckpointRead, silence func(workload.NodeID) (time.Duration, bool)) (*sluicev1.JobFiles, error) {
	j := v.Jobs.At(workload.JobID(req.GetJob()))
	a, ok := j.Current()
	rank := slices.Index(training.Nodes(a.Devices), workload.NodeID(req.GetReader()))
	holder := workload.Course{FolderFrom: j.FolderNodes}.FolderHolder(rank)
	if !ok || a.Number != int(req.GetAttempt()) || a.Phase.Final() || rank < 0 || holder == "" {
		return nil, workload.Errorf(workload.Denied, "node %s may not fetch the directory of job %d", req.GetReader(), req.GetJob())
	}
	n, known := v.Nodes.Get(holder)
	silent, heard := silence(holder)
	if !known || (n.Silent && n.Service() == nil && (!heard || silent > holderTimeout)) {
		return nil, workload.Errorf(workload.NotFound, "node %s is gone", holder)
	}
	files := FilesOf(v, j, wire.MoveFolder)
	files.Node = string(holder)
	return files, nil
}
