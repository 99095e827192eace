// Package startup models how an emulated miner reaches its full hashrate. It is pure.
package startup

import (
	"time"

	"github.com/sluice-project/sluice/workload"
)

// tuningPace is the share of the full hashrate while a miner tunes. It is an assumption.
const tuningPace workload.PPM = 850_000

// Phases are the times that follow each start. The zero value gives the full hashrate at once.
type Phases struct {
	Start time.Duration // Start has no hashrate: a GPU builds its DAG, and an ASIC tests its boards.
	Tune  time.Duration // Tune follows Start, at a lower hashrate.
}

// Pace returns the share of the full hashrate at some time after a start.
func (p Phases) Pace(age time.Duration) workload.PPM {
	switch age = max(age, 0); {
	case age < p.Start:
		return 0
	case age < p.Start+p.Tune:
		return tuningPace
	}
	return workload.One
}
