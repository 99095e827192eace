// Package decidetest holds the problems that the tests of decide, solve and verify share.
package decidetest

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
)

// Hall is one node of eight GPUs and a few things to do with them.
func Hall() decide.Problem {
	return decide.Problem{
		Coins: 2, Tenants: 2, Policy: decide.Policy{HorizonMinutes: 60, HoldGapPPM: 1000},
		Zones: []decide.Zone{{Parent: decide.None, CapW: 10_000, EnergyMicroPerKWh: 100_000}},
		Classes: []decide.Class{{NodeSize: 8, Devices: 8, IdleWatts: 20, Trainable: true, Nodes: []decide.NodeShape{{Node: 0, Free: 8, Total: 8}}},
			{NodeSize: 4, Devices: 4, IdleWatts: 20, Nodes: []decide.NodeShape{{Node: 1, Free: 4, Total: 4}}}},
		Mining: []decide.MiningCell{
			{Class: 0, Option: 0, Coin: 0, GrossMicroPerHour: 73_100, HaircutPPM: 40_000, WattsMeter: 290, EnterMicro: 8000, Current: 8},
			{Class: 0, Option: 1, Coin: 1, GrossMicroPerHour: 75_000, HaircutPPM: 40_000, WattsMeter: 290, EnterMicro: 8000},
			{Class: 1, Option: 0, Coin: 1, GrossMicroPerHour: 900, WattsMeter: 120},
		},
		Jobs: []decide.Job{{Tenant: 0, Current: decide.None}, {Tenant: 0, Current: decide.None}, {Tenant: 1, Current: decide.None}, {Tenant: 0, Current: decide.None}},
		Offers: []decide.Offer{
			{Job: 0, Class: 0, Width: 2, NetMicroPerHour: 400_000, WattsMeter: 600},              // This job runs.
			{Job: 1, Class: 0, Width: 8, PerNode: 8, NetMicroPerHour: 100_000, WattsMeter: 2400}, // It is too big beside job 0.
			{Job: 2, Class: 0, Width: 2, NetMicroPerHour: 500_000, WattsMeter: 600},              // It exceeds its tenant's limit.
			{Job: 3, Class: 0, Width: 2, NetMicroPerHour: 40_000, WattsMeter: 600},               // It bids too little.
		},
		Rows: []decide.Row{{Kind: decide.RowTenant, Sense: decide.AtMost, Tenant: 1, Limit: 1}},
	}
}

// Sample is a valid problem in which every list has an entry.
func Sample() decide.Problem {
	p := Hall()
	p.Jobs[0].Current, p.Jobs[0].On = 0, []decide.NodeUse{{Node: p.Classes[0].Nodes[0].Node, Devices: p.Offers[0].Width}}
	p.Rows = append(p.Rows, decide.Row{Kind: decide.RowAIShare, Tier: 3, Sense: decide.AtLeast, Measure: decide.MeasureOwned, Zones: []int{0}, Classes: []int{0}})
	AddSpan(&p, 40_000,
		decide.Segment{Class: 0, Width: 1, WattsMeter: 300, On: []decide.NodeUse{{Node: 0, Devices: 1}}},
		decide.Segment{Class: 1, Width: 1, WattsMeter: 300, On: []decide.NodeUse{{Node: 1, Devices: 1}}})
	return p
}

// Capped returns five devices under a cap that can supply three, and more nearly equal jobs than a search can tell
// apart. Many plans are worth more than the optimum, and all of them break the cap.
func Capped(jobs int) decide.Problem {
	p := decide.Problem{Zones: []decide.Zone{{Parent: decide.None, CapW: 900, EnergyMicroPerKWh: 100_000}}, Tenants: 1, Coins: 3, Policy: decide.Policy{HorizonMinutes: 60}}
	for c := range 2 {
		p.Classes = append(p.Classes, decide.Class{Devices: int64(2 + c), IdleWatts: 20, Trainable: true})
		for k := range 4 {
			p.Mining = append(p.Mining, decide.MiningCell{Class: c, Option: k, Coin: k % 3, GrossMicroPerHour: 300_000 + int64(40_000*k), WattsMeter: 180 + int64(45*k), EnterMicro: 1000})
		}
	}
	for j := range jobs {
		p.Jobs = append(p.Jobs, decide.Job{Current: decide.None, Priority: j % 3})
		for c := range 2 {
			p.Offers = append(p.Offers, decide.Offer{Job: j, Class: c, Width: int64(1 + j%2), NetMicroPerHour: int64(1+j%2) * (350_000 + int64(j)*113), WattsMeter: int64(1+j%2) * (250 + int64(j%7))})
		}
	}
	return p
}

// Tiny draws a random problem of at most 8 devices from a stream of numbers;
// pick(n) is in [0, n).
func Tiny(pick func(n int) int) decide.Problem {
	p := decide.Problem{Coins: 2, Tenants: 2, Policy: decide.Policy{HorizonMinutes: int64(30 + 30*pick(4)), HoldGapPPM: int64(pick(3) * 5000)}}
	p.Zones = []decide.Zone{{Parent: decide.None, CapW: int64(pick(3000)) - 500, EnergyMicroPerKWh: int64(pick(200_000)) - 20_000}}
	if pick(2) == 0 {
		p.Zones = append(p.Zones, decide.Zone{Parent: 0, CapW: int64(pick(2000)) - 500, EnergyMicroPerKWh: int64(pick(150_000))})
	}
	left := int64(1 + pick(8))
	for c := 0; c < 1+pick(2) && left > 0; c++ {
		n := 1 + int64(pick(int(left)))
		left -= n
		cl := decide.Class{Zone: pick(len(p.Zones)), NodeSize: 4, Devices: n, IdleWatts: int64(pick(40)), Trainable: pick(5) > 0}
		if pick(2) == 0 {
			for node, rest := 0, n; rest > 0; node++ {
				t := min(rest, int64(1+pick(4)))
				cl.Nodes = append(cl.Nodes, decide.NodeShape{Node: node, Free: t - int64(pick(8)/7)*min(t, 1), Total: t})
				rest -= t
			}
		}
		p.Classes = append(p.Classes, cl)
	}
	for c, cl := range p.Classes {
		now := cl.Devices
		for o := 0; o < pick(4); o++ {
			m := decide.MiningCell{Class: c, Option: o, Coin: pick(2), GrossMicroPerHour: int64(pick(120_000)), HaircutPPM: int64(pick(50_000)),
				WattsMeter: cl.IdleWatts + int64(pick(400)), EnterMicro: int64(pick(20_000)), HorizonMinutes: int64(pick(2) * pick(200)), Banned: pick(6) == 0}
			if pick(2) == 0 && now > 0 {
				m.Current = int64(pick(int(now) + 1))
				now -= m.Current
				if pick(3) == 0 {
					m.Locked = int64(pick(int(m.Current) + 1))
				}
			}
			p.Mining = append(p.Mining, m)
		}
		if now > 0 && pick(4) == 0 {
			p.Classes[c].Resting = int64(pick(int(now) + 1))
		}
	}
	for j := 0; j < pick(4); j++ {
		job := decide.Job{Tenant: pick(2), Priority: pick(3), KillMicro: int64(pick(100_000)), MigrateMicro: int64(pick(50_000)), ResizeMicro: int64(pick(20_000)), Current: decide.None}
		first := len(p.Offers)
		for range pick(4) {
			c := pick(len(p.Classes))
			o := decide.Offer{Job: j, Class: c, Width: int64(1 + pick(5)), NetMicroPerHour: int64(pick(500_000))}
			o.PaidMicroPerHour = o.NetMicroPerHour / 4 * (o.NetMicroPerHour % 3)
			o.PerNode = []int64{0, 1, o.Width, max(1, o.Width/2)}[pick(4)]
			if o.PerNode > 0 && o.Width%o.PerNode != 0 {
				o.PerNode = 0
			}
			o.WattsMeter = o.Width * (p.Classes[c].IdleWatts + int64(pick(300)))
			o.OverdrawWatts = (o.WattsMeter/o.Width - p.Classes[c].IdleWatts) / 8 * (o.WattsMeter % 2)
			same := func(x decide.Offer) bool { return x.Class == o.Class && x.Width == o.Width && x.PerNode == o.PerNode }
			if !slices.ContainsFunc(p.Offers[first:], same) {
				p.Offers = append(p.Offers, o)
			}
		}
		if n := len(p.Offers) - first; n > 0 && pick(2) == 0 {
			job.Current = first + pick(n)
			job.Pinned, job.Protected = pick(6) == 0, pick(6) == 0
		}
		p.Jobs = append(p.Jobs, job)
	}
	for range pick(4) {
		r := decide.Row{Kind: decide.RowAIShare, Tier: 3, Sense: []decide.Sense{decide.AtLeast, decide.AtLeast, decide.AtMost}[pick(3)], Measure: []decide.Measure{decide.MeasureOwned, decide.MeasureActive}[pick(2)], SharePPM: int64(pick(decide.PPM))}
		switch pick(8) {
		case 3, 4:
			share := []decide.Measure{decide.MeasureOwned, decide.MeasureActive, decide.MeasurePower, decide.MeasureRevenue}[pick(4)]
			r = decide.Row{Kind: decide.RowShare, Tier: map[decide.Measure]int{decide.MeasurePower: 4, decide.MeasureRevenue: 5}[share], Sense: []decide.Sense{decide.AtLeast, decide.AtMost}[pick(2)], Measure: share,
				Part: []decide.Part{decide.PartJobs, decide.PartMining, decide.PartCoin, decide.PartTenant}[pick(4)], Tenant: pick(2), Coin: pick(2), SharePPM: int64(pick(decide.PPM))}
			if r.Tier == 0 {
				r.Tier = 3
			}
			if pick(3) == 0 {
				r.Zones = []int{pick(len(p.Zones))}
			}
			if r.SharePPM%3 == 0 {
				r = amountLike(r)
			}
		case 5:
			r = decide.Row{Kind: decide.RowPower, Tier: 4, Sense: decide.AtMost, Limit: int64(pick(2000)), Zones: []int{pick(len(p.Zones))}}
			if r.Limit%2 == 1 {
				r.Sense = decide.AtLeast
			}
		case 6:
			r = decide.Row{Kind: decide.RowCash, Tier: 5, Sense: decide.AtLeast, Limit: int64(pick(400_000)), Coins: []int{0, 1}[:pick(3)]}
		case 7:
			r = decide.Row{Kind: decide.RowPreempt, Tier: 6, Sense: decide.AtMost, Limit: int64(pick(2))}
		case 0:
			r = decide.Row{Kind: decide.RowTenant, Sense: decide.AtMost, Tenant: pick(2), Limit: int64(pick(6))}
		case 1:
			r = decide.Row{Kind: decide.RowCoin, Tier: 5, Sense: decide.AtMost, Coin: pick(2), SharePPM: int64(300_000 + pick(700_000))}
		case 2:
			r.Measure, r.Tier = decide.MeasurePower, 4
		}
		p.Rows = append(p.Rows, r)
	}
	if pick(5) == 0 {
		p.Policy.MaxMoves = int64(1 + pick(6))
	}
	return p
}

// InventoryOf lays a problem's classes out on its nodes.
func InventoryOf(p *decide.Problem) decide.Inventory {
	var inv decide.Inventory
	for c, cl := range p.Classes {
		if len(cl.Nodes) == 0 {
			for range cl.Devices {
				inv.Devices = append(inv.Devices, decide.Device{Class: c, Node: 1000})
			}
		}
		for _, n := range cl.Nodes {
			for range n.Total {
				inv.Devices = append(inv.Devices, decide.Device{Class: c, Node: n.Node})
			}
		}
	}
	return inv
}

// TakeUp writes a placement into the problem as the present state.
func TakeUp(p *decide.Problem, inv decide.Inventory, pl decide.Placement) {
	for k := range p.Mining {
		p.Mining[k].Current, p.Mining[k].Locked = 0, 0
	}
	for c := range p.Classes {
		p.Classes[c].Resting = 0
	}
	on := map[int]map[int]int64{}
	for d, u := range pl.Uses {
		switch u.Kind {
		case decide.UseParked:
			if inv.Devices[d].Dwell {
				p.Classes[inv.Devices[d].Class].Resting++
			}
		case decide.UseMining:
			p.Mining[u.Index].Current++
			if inv.Devices[d].Dwell {
				p.Mining[u.Index].Locked++
			}
		case decide.UseJob:
			if on[u.Index] == nil {
				on[u.Index] = map[int]int64{}
			}
			on[u.Index][inv.Devices[d].Node]++
		}
	}
	for j := range p.Jobs {
		p.Jobs[j].Current, p.Jobs[j].On = decide.None, nil
	}
	for f := range p.Offers {
		j := &p.Jobs[p.Offers[f].Job]
		for node := 0; node <= 1000 && on[f] != nil; node++ {
			j.Current = f
			if n := on[f][node]; n > 0 {
				j.On = append(j.On, decide.NodeUse{Node: node, Devices: n})
			}
		}
	}
}

// amountLike turns a row of a share into one of an amount.
func amountLike(r decide.Row) decide.Row {
	if r.Measure == decide.MeasureOwned || r.Measure == decide.MeasureActive {
		r.Measure = decide.MeasureDevices
	}
	r.Kind, r.Others = decide.RowAmount, r.SharePPM%2 == 0
	r.NoJobs = r.Others && r.Part == decide.PartCoin && r.SharePPM%4 == 0
	r.Limit, r.SharePPM = r.SharePPM%r.Measure.Pick(7, 1999, 399_999), 0
	return r
}
