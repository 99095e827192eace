package preview

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestATenantsStepIsADateOfItsChange(t *testing.T) {
	v := newCluster(t).View()
	changed := withDocuments(t, v.Policy, "{kind: Tenant, name: a, schedule: [{from: 2026-01-16, borrow: 1 GPU}]}")
	expect.Equal(t, "dates", changeDates(v, changed, noon), []workload.Instant{noon.Add(12 * time.Hour)})
}
