package solve

import "github.com/sluice-project/sluice/scheduler/decide"

// mostFor bounds what jobs can add to floor r: by class size and by job and
// tenant, whichever is less. Locked mining in scope counts against it. All rows
// are worked out together the first time one is asked for, because each needs
// to see every offer.
func (in *instance) mostFor(r int) int64 {
	if in.mostRow == nil {
		in.mostRow = in.mostRows()
	}
	return in.mostRow[r]
}

// most collects what bounds one floor.
type most struct {
	at                  int // the row
	jobDev, jobW        int64
	byClass, classTop   []int64 // classTop: the most one device of a class adds
	byTenant, perDevice []int64 // perDevice: the most one device of a tenant adds
	best                int64   // of the job at hand
	locked              int64
	want                int64 // beyond this nobody asks
}

func (in *instance) mostRows() []int64 {
	floors, seeing := in.floors()
	for j := range in.p.Jobs {
		if j%enoughEvery == enoughEvery-1 && in.enough(floors) {
			break
		}
		tenant := in.p.Jobs[j].Tenant
		for f := in.offLo[j]; f < in.offLo[j+1]; f++ {
			if !in.usable[f] {
				continue
			}
			k := &in.kinds[in.kind[f]]
			for _, m := range seeing[k.class] {
				m.add(k, tenant, in.offW[f]+k.width*in.p.Classes[k.class].IdleWatts)
			}
		}
		for _, m := range floors {
			m.byTenant[tenant] += m.best
			m.best = 0
		}
	}
	out := make([]int64, len(in.p.Rows))
	for _, m := range floors {
		out[m.at] = in.mostOf(m)
	}
	return out
}

// floors lists the rows that anybody asks about, all of them and per class. A floor
// that starts out met cannot be missed for want of jobs, and only shares of owned
// devices report how far jobs could take them.
func (in *instance) floors() (all []*most, seeing [][]*most) {
	p := in.p
	locked := make([]int64, len(p.Rows))
	for k, n := range in.lock {
		if n > 0 {
			for _, r := range in.scope[p.Mining[k].Class] {
				locked[r] += n * in.cellRow(r, k)
			}
		}
	}
	seeing = make([][]*most, len(p.Classes))
	for r, pr := range p.Rows {
		cr, owned := &in.rows[r], pr.Measure == decide.MeasureOwned
		if !cr.soft || cr.special || cr.coin != decide.None || pr.Sense != decide.AtLeast || (!owned && cr.c+locked[r] >= 0) {
			continue
		}
		m := &most{at: r, jobDev: cr.jobDev, jobW: cr.jobW, locked: locked[r], want: -cr.c, byClass: make([]int64, len(p.Classes)),
			classTop: make([]int64, len(p.Classes)), byTenant: make([]int64, p.Tenants), perDevice: make([]int64, p.Tenants)}
		whole := int64(0)
		for c := range p.Classes {
			if seen(in.scope[c], r) {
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

// add counts an offer of kind k.
func (m *most) add(k *kind, tenant int, watts int64) {
	sum, each := m.jobDev*k.width, m.jobDev
	if m.jobW != 0 { // only then do devices of one kind differ
		sum += m.jobW * watts
		each = ceilDiv(sum, k.width)
	}
	m.byClass[k.class] += sum
	m.classTop[k.class] = max(m.classTop[k.class], each)
	m.perDevice[tenant] = max(m.perDevice[tenant], each)
	m.best = max(m.best, sum)
}

// enoughEvery is after how many jobs it is asked whether the others matter.
const enoughEvery = 256

// enough tells whether what the jobs seen so far could add already fills all
// that each row could ask for. Sums only grow, and nobody looks at them beyond
// that.
func (in *instance) enough(floors []*most) bool {
	for _, m := range floors {
		if in.mostOf(m) < m.want {
			return false
		}
	}
	return true
}

// mostOf draws the sums of one row together.
func (in *instance) mostOf(m *most) int64 {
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
