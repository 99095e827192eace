package ledger

import (
	"github.com/sluice-project/sluice/workload"
)

// Status says what a hosted machine's time counts as.
type Status uint8

// The state stores these numbers.
const (
	StatusUnknown   Status = iota
	StatusUp               // It hashed.
	StatusCurtailed        // A cap, a ban or the contract's price stopped it.
	StatusDown             // It was broken, off, starting, or parked by a person.
	statuses
)

// MachineKey is a hosted machine in one month, as yyyymm. Hour is set while that hour is not over.
type MachineKey struct {
	Month  int
	Hour   workload.Instant
	Tenant workload.TenantName
	Device workload.DeviceID
	MAC    string
	Model  workload.ModelName
}

// MachineSum is a hosted machine's energy, and its time by Status.
type MachineSum struct {
	Millis                          [statuses]int64
	WattMillis, EstimatedWattMillis int64
}

// AddMachine adds to the row of a machine.
func (s *Sheet) AddMachine(k MachineKey, more MachineSum) {
	if s.Machines == nil {
		s.Machines = map[MachineKey]MachineSum{}
	}
	s.Machines[k] = s.Machines[k].Plus(more)
}

// Plus returns the sum of two rows.
func (sum MachineSum) Plus(more MachineSum) MachineSum {
	for status, millis := range more.Millis {
		sum.Millis[status] += millis
	}
	sum.WattMillis += more.WattMillis
	sum.EstimatedWattMillis += more.EstimatedWattMillis
	return sum
}
