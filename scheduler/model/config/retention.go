package config

import (
	"cmp"

	"github.com/sluice-project/sluice/workload"
)

// Cluster.KeepJobs lies in this range. Below it a job could be forgotten before its owner sees how it
// ended. Above it the snapshots of the state get slow.
const (
	minKeepJobs = 100
	maxKeepJobs = 100_000
)

// KeepJobs returns about how many ended jobs the servers remember.
func (s *Set) KeepJobs() int { return cmp.Or(s.Cluster().KeepJobs, workload.MaxEndedJobs) }

func (c *Cluster) checkKeepJobs(bad report) {
	if n := c.KeepJobs; n != 0 && (n < minKeepJobs || n > maxKeepJobs) {
		bad("keepJobs", "must be %d to %d, not %d", minKeepJobs, maxKeepJobs, n)
	}
}
