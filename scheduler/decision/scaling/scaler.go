// Package scaling decides how many replicas a service has, and which of them start and stop. It is
// pure, so the leader and the replay run the same rule.
package scaling

import (
	"time"

	"github.com/sluice-project/sluice/workload"
)

const (
	// Burst is how long the load of a serving service must stay high before replicas are added. A
	// shorter burst is over before a model has loaded.
	Burst = 5 * time.Second
	// SpareAfter is how long the load of a serving service must stay low before a replica counts as spare.
	SpareAfter = 30 * time.Second
	// tolerance is the share by which the load must be able to grow before a serving replica goes.
	// Without it, a load near a multiple of Each would add and remove the same replica all day.
	tolerance = workload.One / 10
)

// Demand is a service's running and waiting work: requests, or a guest's GPUs.
type Demand struct {
	Load int64
	// Partial says that some or all of the work could not be counted. Load is then a lower bound.
	Partial bool
}

// Scaler follows the demand of one service. The zero value remembers nothing, and therefore keeps
// every replica for a whole linger.
type Scaler struct {
	// needed holds, for each wanted replica, the last instant at which the load needed it.
	needed []workload.Instant
	inUse  int // So many of them are not spare.

	// The load has needed at least riseTo replicas since riseAt. riseTo is 0 while there are enough.
	riseTo int
	riseAt workload.Instant
}

// NewScaler returns the scaler of a service that has spare replicas already. They stay spare until a load needs them.
func NewScaler(wanted, spare int, now workload.Instant) *Scaler {
	s := &Scaler{inUse: wanted - spare}
	s.resize(wanted, now)
	return s
}

// Observe takes the demand at an instant. It returns the new number of wanted replicas, and the
// reason for a change. The spec must have its defaults.
func (s *Scaler) Observe(spec workload.ServiceSpec, wanted int, d Demand, now workload.Instant) (int, workload.Reason) {
	r := spec.Replicas
	need, keep, burst := replicasFor(d.Load, r.Each), replicasFor(d.Load, r.Each), time.Duration(0)
	if spec.Serve != nil {
		keep, burst = replicasFor(d.Load+tolerance.Of(d.Load, workload.Down), r.Each), Burst
	}
	if d.Partial {
		keep = wanted
	}
	if len(s.needed) < wanted {
		s.inUse = wanted
	}
	asked := max(s.stillNeeded(wanted, keep, r.Linger, now), s.risen(wanted, need, burst, now))
	limited := min(max(asked, r.Min), r.Max)
	s.resize(limited, now)
	s.countInUse(spec, max(s.inUse, need), now)
	switch {
	case wanted < r.Min && limited == r.Min:
		return limited, workload.Why(workload.CodeReplicaLimit, workload.FigMin.Of(int64(r.Min)))
	case wanted > r.Max && limited == r.Max:
		return limited, workload.Why(workload.CodeReplicaLimit, workload.FigMax.Of(int64(r.Max)))
	}
	return limited, workload.Why(workload.CodeDemand, workload.FigLoad.Of(d.Load), workload.FigEach.Of(r.Each))
}

// Needed returns how many of the wanted replicas the latest load needs. The others only linger.
func (s *Scaler) Needed() int { return s.inUse }

// countInUse finds the replicas that are not spare. A spare one stays so within the tolerance, as its stop raises the load of
// the others a little, and it would otherwise take its GPUs back at once.
func (s *Scaler) countInUse(spec workload.ServiceSpec, atMost int, now workload.Instant) {
	since := now
	if spec.Serve != nil {
		since = now.Add(-SpareAfter) + 1
	}
	s.inUse = len(s.needed)
	for s.inUse > spec.Replicas.Min && (s.inUse > atMost || s.needed[s.inUse-1] < since) {
		s.inUse--
	}
}

// replicasFor returns how many replicas carry a load. A service of fixed size has no Each.
func replicasFor(load, each int64) int {
	if each <= 0 || load <= 0 {
		return 0
	}
	return int(min((load-1)/each+1, workload.MaxReplicas))
}

// resize keeps one instant for each wanted replica. A new one counts as needed now.
func (s *Scaler) resize(wanted int, now workload.Instant) {
	for len(s.needed) < wanted {
		s.needed = append(s.needed, now)
	}
	s.needed = s.needed[:wanted]
}

// stillNeeded counts the wanted replicas that the load has needed within the linger.
func (s *Scaler) stillNeeded(wanted, keep int, linger time.Duration, now workload.Instant) int {
	s.resize(wanted, now)
	for i := range min(keep, wanted) {
		s.needed[i] = now
	}
	for wanted > 0 && s.needed[wanted-1].Add(linger) <= now {
		wanted--
	}
	return wanted
}

// risen returns the number of replicas above wanted that the load has needed for a whole burst, or 0.
func (s *Scaler) risen(wanted, need int, burst time.Duration, now workload.Instant) int {
	if need <= wanted {
		s.riseTo = 0
		return 0
	}
	if s.riseTo <= wanted {
		s.riseTo, s.riseAt = need, now
	}
	s.riseTo = min(s.riseTo, need)
	if now < s.riseAt.Add(burst) {
		return 0
	}
	risen := s.riseTo
	s.riseTo = 0
	return risen
}
