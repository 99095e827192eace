package leader

import (
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// rejectNoise is the smallest change of a reject rate that is worth an entry in the log.
	rejectNoise workload.PPM = 2_000
	// minRejectError is by how many shares the booked rate must be off. A few stale shares at a new block prove no rate.
	minRejectError = 5
	// rejectSigmas is by how many standard deviations the booked rate must be off, so that chance seldom fills the log.
	rejectSigmas = 3
	// maxCountedShares bounds the count, so that a long steady past hides no change.
	maxCountedShares = 10_000
)

// rejectCounter counts a device's shares since its reject rate was last booked.
type rejectCounter struct {
	// lastAccepted and lastRejected are the miner's counters at the last sample, if sampled is set.
	sampled                    bool
	lastAccepted, lastRejected int64

	shares, rejected int64
}

// rate takes a sample, and returns the reject rate that the ledger should hold. A customer's machine earns the host no coins.
func (c *rejectCounter) rate(v *state.View, d *state.Device, s workload.Sample) workload.PPM {
	if !v.Has(state.FeatureRejectRates) || d.Hosting != nil {
		return 0
	}
	booked := d.RejectRate()
	measured := s.RejectRate
	if s.Accepted >= 0 && s.Rejected >= 0 {
		c.add(s.Accepted, s.Rejected)
	}
	if c.sampled {
		if !c.contradicts(booked) {
			return booked
		}
		measured = workload.PPM(workload.MulDiv(c.rejected, int64(workload.One), c.shares, workload.Down))
	}
	if distance(measured, booked) < rejectNoise {
		return booked
	}
	c.shares = 0
	c.rejected = 0
	return measured
}

// add counts the shares since the last sample. Lower counters mean that the miner has restarted.
func (c *rejectCounter) add(accepted, rejected int64) {
	if c.sampled && accepted >= c.lastAccepted && rejected >= c.lastRejected {
		more := min(rejected-c.lastRejected, maxCountedShares)
		c.rejected += more
		c.shares += more + min(accepted-c.lastAccepted, maxCountedShares)
	}
	c.sampled = true
	c.lastAccepted = accepted
	c.lastRejected = rejected
	for c.shares > maxCountedShares {
		c.shares /= 2
		c.rejected /= 2
	}
}

// contradicts reports whether chance cannot explain the counted rejects under a rate.
func (c *rejectCounter) contradicts(rate workload.PPM) bool {
	expected := rate.Of(c.shares, workload.Down)
	variance := (workload.One - rate).Of(expected, workload.Up)
	off := distance(c.rejected, expected)
	return off >= minRejectError && off*off >= rejectSigmas*rejectSigmas*variance
}
