package planner

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// leeway is what the holds leave of a class to one weaker job.
type leeway struct {
	job   workload.JobID
	class int
}

// admit goes through the queue by strength and leaves to each job of a class
// with holds what is free beyond them and beyond what jobs before it may
// take. A job that will certainly have ended when the gang can start may have
// everything.
func (rb *gangHoldBuilder) admit() {
	if len(rb.holds) == 0 {
		return
	}
	rb.admitted = map[leeway]int{}
	type turn struct {
		of *kin
		member
	}
	var queue []turn // a kind has a strong member and many that have only just come
	for i := range rb.queue.kins {
		k := &rb.queue.kins[i]
		for _, m := range k.members[:k.asked] {
			queue = append(queue, turn{k, m})
		}
	}
	slices.SortStableFunc(queue, func(x, y turn) int { return stronger(x.member, y.member) })
	free := rb.freeDevices()
	for _, t := range queue {
		rb.admitOne(t.of, t.member, free)
	}
}

func (rb *gangHoldBuilder) admitOne(k *kin, m member, free []int) {
	if m.level == guaranteed && rb.Policy.EnforcesLimits() { // No other job's claim delays a guarantee.
		return
	}
	done := map[int]bool{}
	for _, h := range rb.holds {
		if done[h.class] || stronger(h.by, m) >= 0 || !rb.inventory.suits(k.spec, rb.inventory.classes[h.class]) {
			continue
		}
		done[h.class] = true
		held, late := 0, false
		for _, other := range rb.holds {
			if other.class == h.class && stronger(other.by, m) < 0 {
				held += other.kept
				late = late || !rb.endsBefore(k.spec, m.id, other.at)
			}
		}
		if !late {
			continue
		}
		room := max(free[h.class]-held, 0)
		rb.admitted[leeway{m.id, h.class}] = room
		if width := narrowest(k.spec.Gang); width <= room {
			free[h.class] -= min(widest(k.spec.Gang), room)
		}
	}
}

// endsBefore reports whether a job that starts now has certainly ended by an
// instant.
func (b *base) endsBefore(spec workload.Spec, id workload.JobID, at workload.Instant) bool {
	if spec.Limits.Time == 0 || at >= never {
		return false
	}
	j := b.View.Jobs.At(id)
	return b.endOfRun(&j)+workload.Instant((startMargin).Milliseconds()) <= at
}

// startMargin is what a start may take before a job's run time begins.
const startMargin = 2 * time.Minute

func widest(g workload.Gang) int {
	if g.Elastic != nil {
		return max(g.Elastic.Max, g.GPUs)
	}
	return g.GPUs
}

// freeDevices counts by class the devices that no job holds.
func (rb *gangHoldBuilder) freeDevices() []int {
	free := make([]int, len(rb.inventory.classes))
	for i, c := range rb.inventory.classes {
		free[i] = len(c.devices)
	}
	for _, id := range rb.active {
		_, a, runs := rb.attempt(id)
		if _, ends := rb.excluded.ends[id]; !runs || ends {
			continue
		}
		for _, dev := range a.Devices {
			if i, inside := rb.inventory.place(dev); inside {
				free[rb.inventory.units[i].class]--
			}
		}
	}
	return free
}

// admittedWidth is the width up to which a job may be offered a class; every width where
// nothing is reserved from it.
func (rs *gangHolds) admittedWidth(id workload.JobID, ci int) int {
	if room, limited := rs.admitted[leeway{id, ci}]; limited {
		return room
	}
	return workload.MaxGang
}

// keepOff tells Place the nodes that a job which may have the rest of a class
// must leave alone: those whose shares stronger gangs wait for.
func (ob *offerBuilder) keepOff(pos int, id workload.JobID) {
	n := 0 // the holds come by strength, so that those in its way are the first
	limited := false
	for i, h := range ob.gangHolds.holds {
		if _, limits := ob.gangHolds.admitted[leeway{id, h.class}]; limits && h.perNode > 0 && stronger(h.by, ob.queue.memberOf(id)) < 0 {
			n, limited = i+1, true
		}
	}
	if !limited {
		return
	}
	if ob.outsideOf == nil {
		ob.outsideOf = make([][]int, len(ob.gangHolds.holds)+1)
	}
	if ob.outsideOf[n] == nil {
		off := map[int]bool{}
		for _, h := range ob.gangHolds.holds[:n] {
			for _, node := range h.nodes {
				off[node] = true
			}
		}
		rest := make([]int, 0, len(ob.inventory.nodes))
		for node := range ob.inventory.nodes {
			if !off[node] {
				rest = append(rest, node)
			}
		}
		ob.outsideOf[n] = rest
	}
	ob.setLocal(pos, ob.outsideOf[n])
}
