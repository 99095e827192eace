package workload

// Symptoms is a set of figures that are out of range on a device that still works. Its node judges them.
type Symptoms uint8

// The log and the protocol hold these bits, so their values must not change.
const (
	SymptomHotCore Symptoms = 1 << iota
	SymptomHotMemory
	SymptomFanStopped
	SymptomRejectedShares

	// SymptomsOfHeat are those of a temperature.
	SymptomsOfHeat = SymptomHotCore | SymptomHotMemory
	// KnownSymptoms are those that this version can describe.
	KnownSymptoms = SymptomsOfHeat | SymptomFanStopped | SymptomRejectedShares
)

// MaxRejectedShares is the part of its shares that a pool may reject until that is a symptom.
const MaxRejectedShares PPM = 50_000

// Has reports whether the set holds any of some symptoms.
func (s Symptoms) Has(some Symptoms) bool { return s&some != 0 }

// HeatLimits are a device's temperature limits in milli-degrees. A limit of 0 is unknown, or does not apply.
type HeatLimits struct {
	// Core and Memory are the temperatures from which the device counts as hot.
	Core   int64 `json:"core,omitempty"`
	Memory int64 `json:"memory,omitempty"`
	// Stop is the temperature at which its node stops all its work.
	Stop int64 `json:"stop,omitempty"`
}
