package recovery

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/store/backup"
	"github.com/sluice-project/sluice/test/expect"
)

func TestARestoreTakesOnlyTheAuthorityOfTheBackupsCluster(t *testing.T) {
	o := Restore{Dir: t.TempDir()}
	check := func(clusterID string) (found, refused bool) {
		found, err := o.checkAuthority(&backup.File{Header: backup.Header{ClusterID: clusterID}})
		return found, err != nil
	}
	expect.Equal(t, "found and refused without an authority", fmt.Sprint(check("other")), "false false")
	_, err := identity.CreateCA(o.caDir(), "lab", time.Now())
	expect.NoError(t, err)
	own, err := identity.ClusterIDIn(o.caDir())
	expect.NoError(t, err)
	for id, want := range map[string]string{own: "true false", "": "true false", "other": "false true"} {
		expect.Equal(t, "found and refused for a backup of "+id, fmt.Sprint(check(id)), want)
	}
}
