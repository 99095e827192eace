package solve

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
)

// maxForFloor bounds what jobs can add to floor r, by class size or by job and tenant, whichever is less. Locked
// mining in scope counts against it. The first call computes all rows together, because each needs to see every
// offer.
func (in *instance) maxForFloor(r int) int64 {
	if in.mostRow == nil {
		in.mostRow = in.maxForFloors()
	}
	return in.mostRow[r]
}

// floorBound collects the sums that bound one floor.
type floorBound struct {
	at                  int // at is the index of the row.
	jobDev, jobW        int64
	byClass, classTop   []int64 // classTop is the most that one device of a class adds.
	byTenant, perDevice []int64 // perDevice is the most that one device of a tenant adds.
	best                int64   // best belongs to the job at hand.
	offer               int     // offer is the one at hand, and offerSum what its segments add.
	offerSum            int64
	locked              int64
	want                int64 // No caller needs a bound above want.
}

func (in *instance) maxForFloors() []int64 {
	floors, seeing := in.floors()
	for j := range in.p.Jobs {
		if j%saturationInterval == saturationInterval-1 && in.floorsSaturated(floors) {
			break
		}
		tenant := in.p.Jobs[j].Tenant
		for f := in.offLo[j]; f < in.offLo[j+1]; f++ {
			if !in.usable[f] {
				continue
			}
			for seg := range in.segmentsOf(f) {
				k := &in.kinds[in.kind[seg]]
				for _, m := range seeing[k.class] {
					m.add(f, k, tenant, in.offW[seg]+k.width*in.p.Classes[k.class].IdleWatts)
				}
			}
		}
		for _, m := range floors {
			m.byTenant[tenant] += m.best
			m.best = 0
		}
	}
	out := make([]int64, len(in.p.Rows))
	for _, m := range floors {
		out[m.at] = in.maxOf(m)
	}
	return out
}

// floors lists the rows that need a bound, in all and for each class. A floor that starts out met cannot be missed
// for lack of jobs, and only shares of owned devices report how far jobs could take them.
func (in *instance) floors() (all []*floorBound, seeing [][]*floorBound) {
	p := in.p
	locked := make([]int64, len(p.Rows))
	for k, n := range in.lock {
		if n > 0 {
			for _, r := range in.scope[p.Mining[k].Class] {
				locked[r] += n * in.cellRow(r, k)
			}
		}
	}
	seeing = make([][]*floorBound, len(p.Classes))
	for r, pr := range p.Rows {
		cr, owned := &in.rows[r], pr.Measure == decide.MeasureOwned
		if !cr.soft || cr.special || cr.coin != decide.None || pr.Sense != decide.AtLeast || (!owned && cr.c+locked[r] >= 0) {
			continue
		}
		m := &floorBound{at: r, jobDev: cr.jobDev, jobW: cr.jobW, locked: locked[r], want: -cr.c, byClass: make([]int64, len(p.Classes)),
			classTop: make([]int64, len(p.Classes)), byTenant: make([]int64, p.Tenants), perDevice: make([]int64, p.Tenants)}
		whole := int64(0)
		for c := range p.Classes {
			if slices.Contains(in.scope[c], r) {
				seeing[c] = append(seeing[c], m)
				whole += decide.PPM * p.Classes[c].Devices
			}
		}
		if owned {
			m.want = max(m.want, whole)
		}
		all = append(all, m)
	}
	return all, seeing
}

// add counts a segment of kind k of offer f.
func (m *floorBound) add(f int, k *kind, tenant int, watts int64) {
	sum, each := m.jobDev*k.width, m.jobDev
	if m.jobW != 0 { // Only then do devices of one kind differ.
		sum += m.jobW * watts
		each = ceilDiv(sum, k.width)
	}
	m.byClass[k.class] += sum
	m.classTop[k.class] = max(m.classTop[k.class], each)
	m.perDevice[tenant] = max(m.perDevice[tenant], each)
	if m.offer != f {
		m.offer, m.offerSum = f, 0
	}
	m.offerSum += sum
	m.best = max(m.best, m.offerSum)
}

// saturationInterval is the number of jobs between two calls of floorsSaturated.
const saturationInterval = 256

// floorsSaturated reports whether the jobs seen so far could already add all that each row wants. Sums only grow,
// so the remaining jobs cannot matter then.
func (in *instance) floorsSaturated(floors []*floorBound) bool {
	for _, m := range floors {
		if in.maxOf(m) < m.want {
			return false
		}
	}
	return true
}

// maxOf combines the sums of one row into its bound.
func (in *instance) maxOf(m *floorBound) int64 {
	p := in.p
	var classes, jobs int64
	for c := range p.Classes {
		free := in.awake[c]
		for k := in.cellLo[c]; k < in.cellLo[c+1]; k++ {
			free -= in.lock[k]
		}
		classes += min(m.byClass[c], mulStick(max(0, free), m.classTop[c]))
	}
	for t := range m.byTenant {
		limit := m.byTenant[t]
		for _, q := range in.tenRow[t] {
			limit = min(limit, mulStick(p.Rows[q].Limit, m.perDevice[t]))
		}
		jobs += limit
	}
	return min(classes, jobs) + m.locked
}
