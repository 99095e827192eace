package baseline

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// AllParked returns the devices' money and usage if all rest.
func AllParked(classes []Class) (sum market.PerHour, _ Usage) {
	for _, c := range classes {
		sum.Energy += workload.Rate(c.Devices) * c.Idle.Energy
	}
	return sum, AtRest(classes)
}

// AllMining returns the devices' money and usage if each class mines in the best of its modes, even at a loss. A rule
// that breaks the caps would be no comparison, so the best net per watt goes first and devices without power rest.
func AllMining(classes []Class, zones []decide.Zone, modes [][]market.Money) (market.PerHour, Usage) {
	sum, u := AllParked(classes)
	h := Hall{Classes: classes}
	for _, z := range zones {
		h.Zones = append(h.Zones, Zone{Parent: z.Parent, CapW: z.CapW})
	}
	var list []Miners
	best := make([]market.Money, len(classes))
	for i, c := range classes {
		for z := c.Zone; z != decide.None; z = zones[z].Parent {
			h.Zones[z].IdleW += u.Watts[i]
		}
		if len(modes[i]) == 0 {
			continue
		}
		best[i] = slices.MaxFunc(modes[i], func(x, y market.Money) int { return cmp.Compare(x.Gross-x.Energy, y.Gross-y.Energy) })
		m := Miners{Class: i, Count: c.Devices, Watts: best[i].Watts - c.Idle.Watts, Net: best[i].Gross - best[i].Energy + c.Idle.Energy}
		list = append(list, m)
	}
	perKW := func(m Miners) int64 { return workload.MulDiv(int64(m.Net), 1000, max(m.Watts, 1), workload.Down) }
	slices.SortStableFunc(list, func(x, y Miners) int { return cmp.Compare(perKW(y), perKW(x)) })
	room := h.Room()
	for _, m := range list {
		if m.Watts > 0 {
			m.Count = h.take(room, m.Class, m.Count, m.Watts)
		}
		sum.Gross += workload.Rate(m.Count) * best[m.Class].Gross
		sum.Energy += workload.Rate(m.Count) * (best[m.Class].Energy - classes[m.Class].Idle.Energy)
		u.Add(m.Class, m.Count, best[m.Class])
	}
	return sum, u
}
