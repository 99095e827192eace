package doctor

import (
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// checkDataStore reports the store as the leader sees it.
func (c Checkup) checkDataStore(s *sluicev1.DataStoreStatus) {
	const check = "data store"
	size := workload.FormatBytes(s.GetBytes())
	switch {
	case s == nil: // An earlier release leads, or no server.
	case s.GetTrouble() != "":
		c.Warn(check, "docs/admin/store.md#when-it-fails", "holds %s, and fails: %s", size, s.GetTrouble())
	case s.GetBucket():
		c.OK(check, "holds %s in a bucket", size)
	default:
		c.OK(check, "holds %s on the servers; the leader has room for %s more", size, workload.FormatBytes(s.GetRoomBytes()))
	}
}
