package solve

import (
	"cmp"
	"encoding/json"
	"flag"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/decidetest"
	"github.com/sluice-project/sluice/scheduler/decision/decide/verify"
)

// brute goes through every plan without any pruning and returns the best
// shortfalls and value. Only promises that the whole fleet can keep together
// are supported: ok is false otherwise.
func brute(p *decide.Problem) (short []int64, value int64, ok bool) {
	must := make([]bool, len(p.Jobs))
	hold := make([]int64, len(p.Mining))
	least := decide.Plan{Cells: make([]decide.CellPlan, len(p.Mining)), Jobs: make([]int, len(p.Jobs))}
	for k, m := range p.Mining {
		if !m.Banned {
			hold[k] = m.Locked
			least.Cells[k].Keep = m.Locked
		}
	}
	for j, job := range p.Jobs {
		least.Jobs[j] = decide.None
		if job.Pinned || job.Protected {
			must[j], least.Jobs[j] = true, job.Current
		}
	}
	if _, _, fine := weigh(p, &least); !fine {
		return nil, 0, false
	}
	pl := decide.Plan{Cells: make([]decide.CellPlan, len(p.Mining)), Jobs: make([]int, len(p.Jobs))}
	var mine func(k int)
	mine = func(k int) {
		if k == len(p.Mining) {
			if s, v, fine := weigh(p, &pl); fine && (!ok || better(s, v, short, value)) {
				short, value, ok = s, v, true
			}
			return
		}
		m := p.Mining[k]
		for n := hold[k]; n <= p.Classes[m.Class].Devices; n++ {
			pl.Cells[k] = decide.CellPlan{Keep: min(n, m.Current), Enter: n - min(n, m.Current)}
			mine(k + 1)
			if m.Banned {
				break
			}
		}
	}
	var jobs func(j int)
	jobs = func(j int) {
		if j == len(p.Jobs) {
			mine(0)
			return
		}
		if pl.Jobs[j] = decide.None; !must[j] {
			jobs(j + 1)
		}
		for f, o := range p.Offers {
			if o.Job == j && (!must[j] || f == p.Jobs[j].Current) {
				pl.Jobs[j] = f
				jobs(j + 1)
			}
		}
	}
	jobs(0)
	return short, value, ok
}

// weigh values a plan straight from the model's text, slowly.
func weigh(p *decide.Problem, pl *decide.Plan) ([]int64, int64, bool) {
	over := func(micro, minutes int64) int64 { return (micro*60_000 + minutes - 1) / minutes }
	hourly := func(micro int64) int64 { return over(micro, p.Policy.HorizonMinutes) }
	under := func(z, top int) bool {
		for ; z != decide.None; z = p.Zones[z].Parent {
			if z == top {
				return true
			}
		}
		return false
	}
	var value, moves int64
	used, watts := make([]int64, len(p.Classes)), make([]int64, len(p.Classes))
	for k, x := range pl.Cells {
		m := p.Mining[k]
		n := x.Keep + x.Enter
		used[m.Class] += n
		watts[m.Class] += n * m.WattsMeter
		value += n*(m.GrossMicroPerHour*(decide.PPM-m.HaircutPPM)/1000) - x.Enter*over(m.EnterMicro, cmp.Or(m.HorizonMinutes, p.Policy.HorizonMinutes))
		moves += x.Enter
	}
	tenant := make([]int64, p.Tenants)
	for j, f := range pl.Jobs {
		job := p.Jobs[j]
		if f == decide.None {
			if job.Current != decide.None {
				value -= hourly(job.KillMicro)
			}
			continue
		}
		o := p.Offers[f]
		for _, s := range p.SegmentsOf(f) {
			if !p.Classes[s.Class].Trainable {
				return nil, 0, false
			}
			used[s.Class] += s.Width
			watts[s.Class] += s.WattsMeter
		}
		tenant[job.Tenant] += o.Width
		value += o.NetMicroPerHour * 1000
		if f != job.Current {
			moves += o.Width
			if job.Current != decide.None {
				if slices.EqualFunc(p.SegmentsOf(job.Current), p.SegmentsOf(f), func(a, b decide.Segment) bool { return a.Class == b.Class }) {
					value -= hourly(job.ResizeMicro)
				} else {
					value -= hourly(job.MigrateMicro)
				}
			}
		}
	}
	for c, cl := range p.Classes {
		if used[c] > cl.Devices-cl.Resting || !crowd(p, c, pl) {
			return nil, 0, false
		}
		watts[c] += (cl.Devices - used[c]) * cl.IdleWatts
		value -= watts[c] * p.Zones[cl.Zone].EnergyMicroPerKWh
	}
	for z, zone := range p.Zones {
		var draw, idle int64
		for c, cl := range p.Classes {
			if under(cl.Zone, z) {
				draw += watts[c]
				idle += cl.Devices * cl.IdleWatts
			}
		}
		if zone.CapW >= 0 && draw > zone.CapW && draw > idle {
			return nil, 0, false
		}
	}
	if p.Policy.MaxMoves > 0 && moves > p.Policy.MaxMoves {
		return nil, 0, false
	}
	short := make([]int64, 7)
	for _, r := range p.Rows {
		if r.Kind == decide.RowTenant {
			if tenant[r.Tenant] > r.Limit {
				return nil, 0, false
			}
			continue
		}
		if r.Kind == decide.RowAmount {
			short[r.Tier] += max(0, lacksAmount(p, pl, r, under))
			continue
		}
		if special(r.Kind) {
			short[r.Tier] += max(0, lacks(p, pl, r, watts, under))
			continue
		}
		var part, base int64
		for k, x := range pl.Cells {
			m, n := p.Mining[k], x.Keep+x.Enter
			switch {
			case r.Kind == decide.RowCoin:
				base += n * m.GrossMicroPerHour
				if m.Coin == r.Coin {
					part += n * m.GrossMicroPerHour
				}
			case r.Measure == decide.MeasurePower:
				base += n * m.WattsMeter
			case r.Measure == decide.MeasureActive && p.Classes[m.Class].Trainable:
				base += n
			}
		}
		for _, f := range pl.Jobs {
			if f == decide.None || r.Kind == decide.RowCoin {
				continue
			}
			n := p.Offers[f].Width
			if r.Measure == decide.MeasurePower {
				n = p.Offers[f].WattsMeter
			}
			part += n
			if r.Measure != decide.MeasureOwned {
				base += n
			}
		}
		if r.Kind == decide.RowAIShare && r.Measure == decide.MeasureOwned {
			for _, cl := range p.Classes {
				if cl.Trainable {
					base += cl.Devices
				}
			}
		}
		miss := r.SharePPM*base - part*decide.PPM
		if r.Sense == decide.AtMost {
			miss = -miss
		}
		short[r.Tier] += max(0, miss)
	}
	return short, value, true
}

// crowd packs the gangs of class c in the model's order.
func crowd(p *decide.Problem, c int, pl *decide.Plan) bool {
	if len(p.Classes[c].Nodes) == 0 {
		return true
	}
	var free []int64
	for _, n := range p.Classes[c].Nodes {
		free = append(free, n.Free)
	}
	for _, s := range p.Segments {
		if s.Class != c || pl.Jobs[p.Offers[s.Offer].Job] != s.Offer {
			continue
		}
		for _, u := range s.On {
			if free[u.Node] -= u.Devices; free[u.Node] < 0 { // The generators number nodes from 0.
				return false
			}
		}
	}
	for per := int64(8); per > 0; per-- {
		for width := int64(8); width > 0; width-- {
			for f, o := range p.Offers {
				if o.Class != c || o.PerNode != per || o.Width != width || pl.Jobs[o.Job] != f {
					continue
				}
				taken := map[int]bool{}
				for n := o.Width / per; n > 0; n-- {
					at := -1
					for i, x := range free {
						if x >= per && !taken[i] && (at < 0 || x < free[at]) {
							at = i
						}
					}
					if at < 0 {
						return false
					}
					taken[at] = true
					free[at] -= per
				}
			}
		}
	}
	return true
}

var tinyCount = flag.Int("tiny", 3000, "tiny problems to compare with brute force")

func TestTinyFleetsEqualBruteForce(t *testing.T) {
	n := *tinyCount
	if testing.Short() {
		n = 500
	}
	compared, targets, gangs := 0, 0, 0
	for seed := range n {
		rng := splitmix(seed)
		p := decidetest.Tiny(func(n int) int { return int(rng.below(int64(n))) })
		if issues := decide.Validate(&p); issues != nil {
			t.Fatalf("seed %d: generator made %v", seed, issues)
		}
		r, _ := Solve(&p, nil, decide.Budget{})
		if err := verify.Verify(&p, &r); err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, dump(&p))
		}
		if !r.Cert.Enumerated || (r.Stage != decide.StageOptimal) {
			t.Errorf("seed %d: stage %s, enumerated %v", seed, r.Stage, r.Cert.Enumerated)
		}
		short, value, ok := brute(&p)
		if !ok {
			continue
		}
		compared++
		all := make([]int64, 7)
		for _, x := range r.Cert.Tiers {
			all[x.Tier] = x.Short
			if x.Short > 0 {
				targets++
			}
		}
		for _, f := range r.Plan.Jobs {
			if f != decide.None && p.Offers[f].PerNode > 1 {
				gangs++
			}
		}
		if !slices.Equal(all, short) || value != r.Cert.ValueNano {
			t.Fatalf("seed %d: got shortfalls %v value %d, brute force %v %d\n%s", seed, all, r.Cert.ValueNano, short, value, dump(&p))
		}
	}
	if compared < n/2 || targets < n/50 || gangs < n/50 {
		t.Fatalf("instances too tame: %d compared, %d missed targets, %d gangs", compared, targets, gangs)
	}
	t.Logf("figure tiny_equal_to_brute_force %d instances", compared)
	t.Logf("figure tiny_proven_by_enumeration_only %d instances", n-compared)
	t.Logf("%d instances equal brute force (%d missed targets, %d gangs placed)", compared, targets, gangs)
}

func dump(p *decide.Problem) string {
	b, _ := json.Marshal(p)
	return string(b)
}

// lacks is what a plan misses of a row of the kinds counted column by column,
// from the text of the model. watts is what each class draws, idle included.
func lacks(p *decide.Problem, pl *decide.Plan, r decide.Row, watts []int64, under func(z, top int) bool) int64 {
	sees := func(c int) bool {
		if (r.Measure == decide.MeasureOwned || r.Measure == decide.MeasureActive) && !p.Classes[c].Trainable {
			return false
		}
		return len(r.Zones) == 0 || under(p.Classes[c].Zone, r.Zones[0])
	}
	var draw, cash, stopped, part, base int64
	for c := range p.Classes {
		if sees(c) {
			draw += watts[c]
		}
		cash -= watts[c] * p.Zones[p.Classes[c].Zone].EnergyMicroPerKWh * 1000 // ppm of micro
		if r.Measure == decide.MeasureOwned && sees(c) {
			base += p.Classes[c].Devices
		}
	}
	count := func(class int, counts bool, n, devices, watts, money int64) {
		if !sees(class) {
			return
		}
		u := devices
		switch r.Measure {
		case decide.MeasurePower:
			u = watts
		case decide.MeasureRevenue:
			u = money
		}
		if counts {
			part += n * u
		}
		if r.Measure != decide.MeasureOwned {
			base += n * u
		}
	}
	for k, x := range pl.Cells {
		m, n := p.Mining[k], x.Keep+x.Enter
		if slices.Contains(r.Coins, m.Coin) {
			cash += n * m.GrossMicroPerHour * (decide.PPM - m.HaircutPPM)
		}
		count(m.Class, r.Part == decide.PartMining || r.Part == decide.PartCoin && r.Coin == m.Coin, n, 1, m.WattsMeter, m.GrossMicroPerHour)
	}
	for j, f := range pl.Jobs {
		if f == decide.None {
			if p.Jobs[j].Current != decide.None {
				stopped++
			}
			continue
		}
		o := p.Offers[f]
		cash += o.Revenue() * decide.PPM
		if r.Part == decide.PartCoin {
			continue
		}
		for _, o := range prorated(p, f) {
			if sees(o.Class) && r.Sense == decide.AtLeast {
				draw -= o.Width * p.Offers[f].OverdrawWatts
			}
			count(o.Class, r.Part == decide.PartJobs || r.Part == decide.PartTenant && r.Tenant == p.Jobs[j].Tenant, 1, o.Width, o.WattsMeter, o.Revenue())
		}
	}
	switch r.Kind {
	case decide.RowPower:
		if r.Sense == decide.AtLeast {
			return (r.Limit - draw) * decide.PPM
		}
		return (draw - r.Limit) * decide.PPM
	case decide.RowCash:
		return r.Limit*decide.PPM - cash
	case decide.RowPreempt:
		return (stopped - r.Limit) * decide.PPM
	}
	if r.Sense == decide.AtMost {
		return part*decide.PPM - r.SharePPM*base
	}
	return r.SharePPM*base - part*decide.PPM
}

// lacksAmount is by how much a plan misses a row of an amount.
func lacksAmount(p *decide.Problem, pl *decide.Plan, r decide.Row, under func(zone, top int) bool) int64 {
	inScope := func(class int) bool { return len(r.Zones) == 0 || under(p.Classes[class].Zone, r.Zones[0]) }
	miss := r.Limit
	for k, x := range pl.Cells {
		if m := p.Mining[k]; inScope(m.Class) && r.CountsCoin(m.Coin) {
			miss -= (x.Keep + x.Enter) * r.Measure.Pick(1, m.WattsMeter, m.GrossMicroPerHour)
		}
	}
	for j, f := range pl.Jobs {
		if f == decide.None || !r.CountsTenant(p.Jobs[j].Tenant) {
			continue
		}
		for _, o := range prorated(p, f) {
			if inScope(o.Class) {
				miss -= r.Measure.Pick(o.Width, o.WattsMeter, o.Revenue())
			}
		}
	}
	return sign(&r) * miss * decide.PPM
}

// prorated lists the segments of an offer with their shares of its revenue.
func prorated(p *decide.Problem, f int) (out []decide.Offer) {
	o := p.Offers[f]
	devices, revenue := o.Width, o.NetMicroPerHour
	for _, s := range p.SegmentsOf(f) {
		devices -= s.Width
		rest := o.NetMicroPerHour * devices / o.Width
		paid := (o.PaidMicroPerHour*s.Width + o.Width - 1) / o.Width
		out = append(out, decide.Offer{Class: s.Class, Width: s.Width, WattsMeter: s.WattsMeter, NetMicroPerHour: revenue - rest, PaidMicroPerHour: paid})
		revenue = rest
	}
	return out
}
