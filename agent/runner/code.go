package runner

import (
	"os"
	"path/filepath"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload/code"
)

const codePart = "code"

// CodeDir is where a run gets its own copy of the code, if its job keeps no folder.
func (r *Runner) CodeDir(id string) string { return filepath.Join(r.WorkDir(id), codePart) }

// unpackCode gives a run its copy. No workload can reach the work directory yet.
func (r *Runner) unpackCode(spec Spec, account shim.Reach) error {
	if spec.Code == "" {
		return nil
	}
	if spec.Folder != "" {
		recordSnapshot(spec, account)
		return nil
	}
	archive, err := os.Open(spec.Code)
	if err != nil {
		return err
	}
	defer archive.Close()
	uid, gid := owner(account)
	return code.Unpack(archive, r.CodeDir(spec.ID), uid, gid)
}
