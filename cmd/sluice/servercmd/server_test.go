package servercmd

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/parts/record"
	"github.com/sluice-project/sluice/test/expect"
)

func TestABackupGroupIsOneLinuxGroupOfAFolder(t *testing.T) {
	dir := t.TempDir()
	for want, plan := range map[string]record.BackupPlan{
		"<nil>":                        {Address: dir, Group: "sluice-backup", Every: time.Hour, Keep: 1},
		`invalid --backup-group "a:b"`: {Address: dir, Group: "a:b"},
		"--backup-group needs a folder in --backup-to": {Group: "sluice-backup"},
	} {
		_, err := openBackupLocation(plan)
		expect.Equal(t, "the refusal", fmt.Sprint(err), want)
	}
}
