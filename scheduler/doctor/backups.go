package doctor

import (
	"cmp"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload/display"
)

// maxBackupAge is how old the newest backup may be if no interval is configured.
const maxBackupAge = 48 * time.Hour

// checkBackups checks the age of the newest backup of all servers, and reports a backup that
// fails.
func (c Checkup) checkBackups(m *sluicev1.GetMembersResponse, now time.Time) {
	var newest, every int64
	var to string
	told := false // Older servers and demos report no backups.
	for _, s := range m.GetMembers() {
		b := s.GetBackups()
		if b == nil {
			continue
		}
		told = true
		newest = max(newest, b.GetNewestMs())
		if b.GetTo() != "" {
			to, every = b.GetTo(), b.GetEveryMs()
		}
		if backup := wire.ConditionFromProto(b.GetCondition(), b.GetTrouble()); backup.Fails() {
			c.Warn("backups", cmp.Or(backup.Next, "check "+b.GetTo()), "%s has failed to take one for %s: %s", s.GetId(), display.Duration(now.UnixMilli()-b.GetTroubleSinceMs()), backup.Text)
			return
		}
	}
	old := maxBackupAge
	if every > 0 {
		old = 2 * time.Duration(every) * time.Millisecond
	}
	age := now.Sub(time.UnixMilli(newest))
	const take = "sluice cluster snapshot save FILE; --backup-to has the servers take them: docs/operations.md#backups"
	switch {
	case !told:
	case newest == 0 && to == "":
		c.Warn("backups", take, "none was taken yet")
	case newest == 0:
		c.OK("backups", "the first goes to %s", to)
	case age > old:
		c.Warn("backups", take, "the newest is %s old", display.Duration(age.Milliseconds()))
	case to == "":
		c.OK("backups", "the newest is %s old; no automatic backups are set up", display.Duration(age.Milliseconds()))
	default:
		c.OK("backups", "the newest is %s old; they go to %s", display.Duration(age.Milliseconds()), to)
	}
}
