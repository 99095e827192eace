package reconcile

import "github.com/sluice-project/sluice/workload"

// A node may have a thousand miners, so a lookup by device must not scan them all.

// deviceIndex indexes assignments and runs by device, for one step.
type deviceIndex struct {
	plan   *workload.NodePlan // orders indexes this plan.
	orders map[workload.DeviceID]int
	runs   map[workload.DeviceID]RunID // It may name runs that have ended.
}

// byDevice indexes assignments by device. Of duplicates the first counts.
func byDevice(list []workload.Assignment) map[workload.DeviceID]int {
	at := make(map[workload.DeviceID]int, len(list))
	for i, a := range list {
		if _, twice := at[a.Device]; !twice {
			at[a.Device] = i
		}
	}
	return at
}

// assignment finds what the plan says of a device.
func (s *step) assignment(d workload.DeviceID) (workload.Assignment, bool) {
	if s.Plan == nil {
		return workload.Assignment{}, false
	}
	if s.deviceIndex.plan != s.Plan {
		s.deviceIndex.plan, s.deviceIndex.orders = s.Plan, byDevice(s.Plan.Assignments)
	}
	i, ok := s.deviceIndex.orders[d]
	if !ok {
		return workload.Assignment{}, false
	}
	return s.Plan.Assignments[i], true
}

// runOn is RunOn with an index, for loops over all devices.
func (s *step) runOn(d workload.DeviceID) (Run, bool) {
	if s.deviceIndex.runs == nil {
		s.deviceIndex.runs = s.RunsByDevice()
	}
	run, ok := s.Runs[s.deviceIndex.runs[d]]
	return run, ok
}

// indexRun adds a run's devices to the index.
func (s *step) indexRun(run Run) {
	for _, d := range run.Devices {
		if _, taken := s.Runs[s.deviceIndex.runs[d]]; !taken && s.deviceIndex.runs != nil {
			s.deviceIndex.runs[d] = run.ID
		}
	}
}
