package replay

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAStepOfAScheduleIsAnEdgeOfThePolicy(t *testing.T) {
	tenant := &config.Tenant{Schedule: []config.TenantStep{{From: "1970-01-03", Borrow: new(1)}}}
	policy := config.NewSet(config.Document{Kind: config.KindTenant, Name: "a", Tenant: tenant})
	expect.Equal(t, "edges", edgesOf(policy, 0, 72*workload.HourMillis), []workload.Instant{48 * workload.HourMillis})
}
