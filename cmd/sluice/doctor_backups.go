package main

import (
	"strings"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

// backupOld is how old the newest backup may be where nobody said how often one is taken.
const backupOld = 48 * time.Hour

// backups judges the newest backup of all servers, and why the next one fails.
func (c checkup) backups(m *sluicev1.GetMembersResponse, now time.Time) {
	var newest, every int64
	var to string
	told := false // older servers, and demos, say nothing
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
		if b.GetTrouble() != "" {
			text, next, _ := strings.Cut(b.GetTrouble(), "; next: ")
			c.warn("backups", first(next, "check "+b.GetTo()), "%s has failed to take one for %s: %s", s.GetId(), span(now.UnixMilli()-b.GetTroubleSinceMs()), text)
			return
		}
	}
	old := backupOld
	if every > 0 {
		old = 2 * time.Duration(every) * time.Millisecond
	}
	age := now.Sub(time.UnixMilli(newest))
	const take = "sluice cluster snapshot save FILE; --backup-to has the servers take them: docs/operations.md#backups"
	switch {
	case !told:
	case newest == 0 && to == "":
		c.warn("backups", take, "none was taken yet")
	case newest == 0:
		c.ok("backups", "the first goes to %s", to)
	case age > old:
		c.warn("backups", take, "the newest is %s old", span(age.Milliseconds()))
	case to == "":
		c.ok("backups", "the newest is %s old; no automatic backups are set up", span(age.Milliseconds()))
	default:
		c.ok("backups", "the newest is %s old; they go to %s", span(age.Milliseconds()), to)
	}
}
