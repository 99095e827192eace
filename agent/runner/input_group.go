package runner

import (
	"bytes"
	"os"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// An overlay lets a job change only what the modes below allow, and the same modes must stop a job without mounts.
// So layerGroup may write the cache's files, and only jobs that cannot see the cache are its members.
const (
	layerGroup     = workload.MinerAccounts - 1
	layerGroupName = "sluice-layers"
)

// hasLayerGroup reports whether the agent can give that group away. Root of a user namespace lacks so high a number.
var hasLayerGroup = sync.OnceValue(func() bool {
	ranges, err := os.ReadFile("/proc/self/gid_map")
	return os.Geteuid() == 0 && (err != nil || bytes.Contains(ranges, []byte("4294967295")))
})

func withLayerGroup(account shim.Reach) shim.Reach {
	if account.Switch && hasLayerGroup() {
		account.Groups = append(slices.Clip(account.Groups), layerGroup)
	}
	return account
}

// openToLayers lets layerGroup write an entry's files. The top folder comes last, so it shows that all is done.
func (r *Runner) openToLayers(files string) {
	const writable = 0o220
	info, err := os.Stat(files)
	if err != nil || info.Mode()&writable == writable || !hasLayerGroup() || !r.Available().Mounts {
		return
	}
	walkEntry(unix.AT_FDCWD, files, 0, func(parent int, name string, st *unix.Stat_t) {
		if st.Mode&unix.S_IFMT == unix.S_IFLNK || st.Mode&writable == writable {
			return
		}
		if unix.Fchownat(parent, name, -1, layerGroup, unix.AT_SYMLINK_NOFOLLOW) == nil {
			unix.Fchmodat(parent, name, st.Mode&0o777|writable, 0) // Otherwise the file stays read-only.
		}
	})
}
