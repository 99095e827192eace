package scaling

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Stage says how far a replica is from taking work. Replicas in earlier stages are stopped first.
type Stage int

const (
	Blocked  Stage = iota // It has waited long for GPUs.
	Waiting               // It waits for GPUs.
	Failing               // It has exited, and waits for its next attempt.
	Starting              // It holds GPUs, and is not ready.
	Ready
)

// Replica is what the rule needs to know of one replica.
type Replica struct {
	ID    workload.JobID
	Stage Stage
	Load  int64
	// Outdated says that it belongs to an earlier revision.
	Outdated bool
	// Busy says that a stop would end a guest's work, so the replica stays until it is empty.
	Busy bool
}

// Moves bring the replicas one step closer to the wanted number and the newest revision.
type Moves struct {
	Start int
	Stop  []workload.JobID
	// MakesRoom says that an outdated replica stops before its successor is ready.
	MakesRoom bool
}

// Step returns the next moves. An update adds one replica, and stops an outdated one once the new
// one is ready. If the new one finds no GPUs, an outdated one makes room. madeRoom says that this
// has happened, and that no new replica has become ready since: a broken update then costs no more.
func Step(wanted int, replicas []Replica, madeRoom bool) Moves {
	var current, outdated []Replica
	for _, r := range slices.SortedFunc(slices.Values(replicas), firstToStop) {
		if r.Outdated {
			outdated = append(outdated, r)
		} else {
			current = append(current, r)
		}
	}
	var m Moves
	current = m.keep(current, wanted)
	ready := count(current, Ready)
	outdated = m.keep(outdated, max(wanted-ready, 0))

	unproven := count(current, Starting) + count(current, Failing)
	if count(current, Blocked) > 0 && unproven == 0 && !madeRoom {
		// An outdated replica that waits would take the GPUs that are freed, so it goes too.
		placed := count(outdated, Starting) + count(outdated, Ready)
		outdated = m.keep(outdated, max(placed-1, 0))
		m.MakesRoom = len(outdated) < placed
	}

	total := wanted
	if ready == len(current) {
		total++ // Only an update uses this place.
	}
	m.Start = max(min(wanted-len(current), total-len(current)-len(outdated)), 0)
	return m
}

// keep stops the first replicas of a list until n are left, and returns the others.
func (m *Moves) keep(replicas []Replica, n int) []Replica {
	surplus := len(replicas) - n
	var kept []Replica
	for _, r := range replicas {
		if surplus > 0 && !r.Busy {
			m.Stop = append(m.Stop, r.ID)
			surplus--
		} else {
			kept = append(kept, r)
		}
	}
	return kept
}

// firstToStop orders replicas by what their stop costs. Among equals the newest goes.
func firstToStop(a, b Replica) int {
	return cmp.Or(cmp.Compare(a.Stage, b.Stage), cmp.Compare(a.Load, b.Load), cmp.Compare(b.ID, a.ID))
}

func count(replicas []Replica, stage Stage) (n int) {
	for _, r := range replicas {
		if r.Stage == stage {
			n++
		}
	}
	return n
}
