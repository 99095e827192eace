package whatif

import (
	"cmp"
	"fmt"

	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/replay/sample"
	"github.com/sluice-project/sluice/workload"
)

const (
	// A sample is asked for so many devices that it has sampleJobs a day, within these bounds.
	minSampleDevices, maxSampleDevices = 200, 500
	sampleJobs                         = 300
	// busyJobs is the number of daily jobs above which a fleet gets a sample, unless it is small.
	busyJobs = 400
	// jobEffort is how many devices take as long to simulate for a day as one job does.
	jobEffort = 10
	// maxExactEffort is the effort, over all days and runs, up to which a comparison plays the whole fleet.
	maxExactEffort = 640_000
	// maxUnaskedEffort is the daily effort up to which a preview adds the next day and week.
	maxUnaskedEffort = 60_000
	// maxDeviceDays limits days times played devices times runs. It allows a year of 54,000 devices under two policies.
	maxDeviceDays = 40_000_000
)

func (p baseState) isLarge() bool { return p.v.Devices.Len() > planner.QuickFleet }

// isSmall reports whether even the smallest sample would be half of the fleet.
func (p baseState) isSmall() bool { return p.v.Devices.Len() <= 2*minSampleDevices }

// isEstimated reports whether the fleet has so many devices or jobs that its weeks get a sample and shared rounds.
func (p baseState) isEstimated() bool {
	return p.isLarge() || (!p.isSmall() && p.fleetDailyJobs > busyJobs)
}

func dailyJobs(w replay.Week) int64 { return int64(len(w.Arrivals)) * dayMillis / max(w.Millis(), 1) }

// devices returns how many devices the simulations play.
func (p baseState) devices() int {
	if p.sample != nil {
		return p.sample.Fleet.Devices.Len()
	}
	return p.v.Devices.Len()
}

// dailyEffort estimates the work of simulating one day, in devices.
func (p baseState) dailyEffort() int64 {
	return int64(p.devices()) + jobEffort*dailyJobs(p.week)
}

// sampled replaces a large or busy fleet and its week by a sample, if one can show how the policies differ.
func (p baseState) sampled(policies ...*config.Set) baseState {
	if !p.isEstimated() {
		return p
	}
	devices := p.v.Devices.Len() * sampleJobs / int(max(p.fleetDailyJobs, 1))
	devices = min(devices, p.v.Devices.Len()/3) // The sample needs room to grow below half of the fleet.
	return p.on(sample.Draw(p.v, min(max(devices, minSampleDevices), maxSampleDevices), policies...))
}

func (p baseState) on(s *sample.Sample) baseState {
	if s != nil {
		p.sample, p.week = s, s.Week(p.week, p.v)
		p.assumes = addClause(p.assumes, p.describeSample())
	}
	return p
}

func (p baseState) describeSample() string {
	return fmt.Sprintf("the figures are estimates from a sample of %d of the %d devices", p.devices(), p.v.Devices.Len())
}

// sampledIfLong is sampled for so many days under each policy, unless the whole fleet is quick enough.
func (p baseState) sampledIfLong(days int64, policies ...*config.Set) baseState {
	if days*int64(len(policies))*p.dailyEffort() <= maxExactEffort {
		return p
	}
	return p.sampled(policies...)
}

// checkSize returns an error if simulating the period so many times would take too long.
func (p baseState) checkSize(from, until workload.Instant, runs int) error {
	if days := (cmp.Or(p.excerpts.Millis(), int64(until-from)) + dayMillis - 1) / dayMillis; days*int64(runs*p.devices()) > maxDeviceDays {
		return workload.Errorf(workload.Invalid, "%d days of %d devices in %d simulations are too much for one preview", days, p.devices(), runs).
			Hint("ask for fewer days or variants, or use sluice sim run --history")
	}
	return nil
}
