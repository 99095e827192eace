package authority

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/sluice-project/sluice/scheduler/store/raftlog"
	"github.com/sluice-project/sluice/workload"
)

// begunFile stands in the authority's directory once a cluster was made under it.
const begunFile = "cluster-begun"

// MayBootstrap refuses to make a second cluster under an authority that has one.
// A unit file says --bootstrap for ever; on the day the disk with the log is lost,
// the server would begin anew, and whoever trusts its certificate would believe it.
func (k *Keys) MayBootstrap(log string) error {
	if raftlog.HasState(log) {
		return nil
	}
	if _, err := os.Stat(filepath.Join(k.conf.CADir, begunFile)); err != nil {
		return nil
	}
	return workload.Errorf(workload.Conflict, "a cluster was already created with the certificate authority in %s, and the log in %s is missing: --bootstrap would make a second cluster", k.conf.CADir, log).
		Hint("if other servers have the cluster, run sluice cluster remove %s there and start this one with --join in place of --bootstrap; else restore a backup: sluice cluster snapshot restore", k.conf.ID)
}

// NoteBegun remembers that a cluster was made.
func (k *Keys) NoteBegun() error { return noteBegun(k.conf.CADir) }

func noteBegun(caDir string) error {
	f, err := os.OpenFile(filepath.Join(caDir, begunFile), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
