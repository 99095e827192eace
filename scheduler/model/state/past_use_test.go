package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestPastUseCountsForKnownTenantsFromVersion12(t *testing.T) {
	for name, tc := range map[string]struct {
		version int
		tenant  workload.TenantName
		want    int64
	}{
		"the default":       {Version12, "default", 2000},
		"without a weight":  {Version12, "red", 2000},
		"made up":           {Version12, "blue", 0},
		"before version 12": {Version11, "red", 0},
	} {
		t.Run(name, func(t *testing.T) {
			c := upgraded(t, tc.version, `{kind: Tenant, name: red}`)
			job := c.running(onAB, func(s *workload.Spec) { s.Tenant = tc.tenant })
			c.pass(1000)
			c.stop(job)
			c.freed(onAB...)
			c.start(job, onAB...)
			c.pass(1000)
			expect.Equal(t, "use", c.s.UseByWeight(c.s.Policy, []workload.JobID{job}, c.at)[tc.tenant], tc.want)
		})
	}
}
