package state

import (
	"reflect"

	"github.com/sluice-project/sluice/workload"
)

// Reservation lists the devices that a server found for a job's time window.
type Reservation struct {
	Devices []workload.DeviceID `json:"devices"`
	// Before is the number of the first job that the server did not know of.
	Before workload.JobID `json:"before"`
}

// reserve returns the GPUs of a submission that asks for a time window. Of two reservations that were
// checked concurrently it accepts only the first, as both may count on the same GPUs.
func (s *State) reserve(c JobSubmitted) ([]workload.DeviceID, *workload.Error) {
	switch {
	case !c.Spec.Reserve:
		return nil, nil
	case c.Reserved == nil || len(c.Reserved.Devices) == 0:
		return nil, workload.Errorf(workload.Conflict, "reserve: no GPUs were found for the window")
	case s.ReservedSince(c.Reserved.Before):
		return nil, workload.Errorf(workload.Conflict, "reserve: another reservation was made at the same time").Hint("submit the job again")
	}
	return c.Reserved.Devices, nil
}

// ReservedSince reports whether a job of that number or a later one has a reservation.
func (s *State) ReservedSince(first workload.JobID) bool {
	for id := first; id < s.NextJob; id++ {
		if j := s.Jobs.Ref(id); j != nil && j.Reserved != nil {
			return true
		}
	}
	return false
}

// checkReservedTerms refuses a change of the terms on which a reservation was granted.
func (j Job) checkReservedTerms(to workload.Spec) *workload.Error {
	was := j.Spec
	if j.Reserved == nil || (to.Tenant == was.Tenant && to.NotBefore == was.NotBefore && to.Limits.Time == was.Limits.Time &&
		to.Value.Bid == was.Value.Bid && reflect.DeepEqual(to.Gang, was.Gang)) {
		return nil
	}
	return workload.Errorf(workload.Conflict, "job %d has a reservation, so its tenant, GPUs, begin, time limit and bid are fixed", j.ID).
		Hint("cancel it and submit it again")
}
