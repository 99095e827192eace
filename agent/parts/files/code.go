package files

import (
	"path/filepath"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/code"
)

// codeFolder caches the snapshots that this node's jobs run from.
func (fm *Manager) codeFolder() code.Folder { return code.Folder(filepath.Join(fm.DataDir, "code")) }

// fetchCode brings an attempt's code if it has any, and then its image.
func (fm *Manager) fetchCode(e reconcile.Fetch) {
	fm.Go(func() {
		err := fm.downloadCode(e)
		fm.Call(fm.Context(), func() {
			switch {
			case err != nil:
				fm.Apply(reconcile.Fetched{Attempt: e.Attempt, Fault: part.FaultOf(err), Passes: workload.KindOf(err) != workload.NotFound})
			case e.Image != "":
				fm.fetch(e)
			default:
				fm.Apply(reconcile.Fetched{Attempt: e.Attempt})
			}
		})
	})
}

func (fm *Manager) downloadCode(e reconcile.Fetch) error {
	folder := fm.codeFolder()
	if e.Code == "" || folder.Touch(e.Code) {
		return nil
	}
	conn, err := fm.connectionFor(e.Attempt)
	if err != nil {
		return err
	}
	folder.Prune()
	return wire.DownloadCode(fm.Context(), conn, &pb.DownloadCodeRequest{Digest: e.Code, Job: uint64(e.Attempt.Job)}, folder)
}
