package agent

import (
	"path/filepath"

	"github.com/sluice-project/sluice/agent/reconcile"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/code"
)

// codeFolder caches the snapshots that this node's jobs run from.
func (a *Agent) codeFolder() code.Folder { return code.Folder(filepath.Join(a.config.DataDir, "code")) }

// fetchCode brings an attempt's code if it has any, and then its image.
func (a *Agent) fetchCode(e reconcile.Fetch) {
	a.wg.Go(func() {
		err := a.downloadCode(e)
		a.call(a.ctx, func() {
			switch {
			case err != nil:
				a.apply(reconcile.Fetched{Attempt: e.Attempt, Fault: faultOf(err), Passes: workload.KindOf(err) != workload.NotFound})
			case e.Image != "":
				a.fetch(e)
			default:
				a.apply(reconcile.Fetched{Attempt: e.Attempt})
			}
		})
	})
}

func (a *Agent) downloadCode(e reconcile.Fetch) error {
	folder := a.codeFolder()
	if e.Code == "" || folder.Touch(e.Code) {
		return nil
	}
	conn, err := a.connectionFor(e.Attempt)
	if err != nil {
		return err
	}
	folder.Prune()
	return wire.DownloadCode(a.ctx, conn, &pb.DownloadCodeRequest{Digest: e.Code, Job: uint64(e.Attempt.Job)}, folder)
}
