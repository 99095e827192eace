package sessions

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestAJobsFilesStayWithItsFormerLinuxUser(t *testing.T) {
	j := state.Job{ID: 7, FormerLinuxUser: &config.User{Account: "ann", Groups: []string{"data"}}}
	expect.Equal(t, "the request", FilesOf(state.New().View(), j, "read"),
		&sluicev1.JobFiles{Id: "7", Action: "read", Tenant: "default", Account: "ann", Groups: []string{"data"}})
}
