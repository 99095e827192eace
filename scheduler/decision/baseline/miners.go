package baseline

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/lookahead"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// Miners are devices of one class that go from rest to their most efficient mode, or from one mode to the next.
type Miners struct {
	Class int
	Count int64
	Watts int64         // Watts is what the step adds to each device's draw.
	Net   workload.Rate // Net is what it adds to each device's net at the present prices.
	Worth int64         // Worth is what a kWh earns before its price.
}

// AllMiners lists a site's miners, the best first.
func (h *Hall) AllMiners(site workload.SiteName, heedBans bool) (list []Miners) {
	for ci := range h.Classes {
		if c := &h.Classes[ci]; c.Site == site && c.OnlyMines {
			list = append(list, h.steps(ci, heedBans)...)
		}
	}
	slices.SortStableFunc(list, func(a, b Miners) int { return cmp.Compare(b.Worth, a.Worth) })
	return list
}

// steps lists a class's way from rest to its highest gross.
func (h *Hall) steps(ci int, heedBans bool) (list []Miners) {
	c := &h.Classes[ci]
	device := lookahead.Device{Idle: c.Idle.Watts}
	gross := map[int64]workload.Rate{} // It holds the best gross for each draw.
	for _, m := range h.Prices.Modes(ci, heedBans) {
		watts := max(m.Watts, c.Idle.Watts+1)
		device.Modes = append(device.Modes, lookahead.Mode{Watts: watts, Gross: int64(m.Net())})
		gross[watts] = max(gross[watts], m.Gross)
	}
	watts, before := c.Idle.Watts, -c.Idle.Energy
	for _, u := range device.Uses() {
		watts += u.Watts
		net := gross[watts] - market.EnergyRate(watts, h.Sites[c.Site].MiningPrice)
		list = append(list, Miners{Class: ci, Count: c.Devices, Watts: u.Watts, Net: net - before, Worth: u.Worth})
		before = net
	}
	return list
}

// Room returns the watts that each zone's cap leaves above the idle draw.
func (h *Hall) Room() []int64 {
	room := slices.Repeat([]int64{lookahead.Unlimited}, len(h.Zones))
	for z, zone := range h.Zones {
		if zone.CapW >= 0 {
			room[z] = max(zone.CapW-zone.IdleW, 0)
		}
	}
	return room
}

// take gives a class as many of some portions of watts as the zones above it have room for, and returns their number.
func (h *Hall) take(room []int64, ci int, portions, watts int64) int64 {
	zone := h.Classes[ci].Zone
	for z := zone; z != decide.None; z = h.Zones[z].Parent {
		portions = min(portions, room[z]/watts)
	}
	for z := zone; z != decide.None; z = h.Zones[z].Parent {
		room[z] -= portions * watts
	}
	return portions
}

// Fit returns the miners of a list that have room, and that together add at most limit watts.
func (h *Hall) Fit(list []Miners, room []int64, limit int64) []Miners {
	list, room = slices.Clone(list), slices.Clone(room)
	reached := map[int]int64{} // It counts the devices of each class that took its last step.
	for i := range list {
		m := &list[i]
		if n, stepped := reached[m.Class]; stepped {
			m.Count = min(m.Count, n)
		}
		m.Count = h.take(room, m.Class, min(m.Count, limit/m.Watts), m.Watts)
		limit -= m.Count * m.Watts
		reached[m.Class] = m.Count
	}
	return list
}

// NetOf returns what the miners that pay add to the net per hour.
func NetOf(list []Miners) (net workload.Rate) {
	for _, m := range list {
		net += workload.Rate(m.Count) * max(m.Net, 0)
	}
	return net
}

// plugged returns the miners that the caps have room for, and whether some gave way to the GPUs' full power.
func (h *Hall) plugged(site workload.SiteName, list []Miners, room []int64) (_ []Miners, gaveWay bool) {
	all := h.Fit(list, room, lookahead.Unlimited)
	beside := func(gpus []GPULoad) []Miners {
		left := slices.Clone(room)
		for _, g := range gpus {
			h.take(left, g.Class, g.FullWatts, 1)
		}
		return h.Fit(list, left, lookahead.Unlimited)
	}
	if h.SharesPower || slices.Equal(beside(h.GPUs(site)), all) { // The second test saves reading the jobs.
		return all, false
	}
	gpus, sum := h.GPUsWithJobs(site)
	fewer := beside(gpus)
	if slices.Equal(fewer, all) || NetOf(all)-NetOf(fewer) > sum.Net {
		return all, false
	}
	return fewer, true
}

// Caps returns each zone's cap for the miners that are plugged in, and for those that run now. Each model of miners
// must have zones of its own.
func (h *Hall) Caps(timers map[workload.SiteName]Timers) (plugged, running []int64) {
	for _, zone := range h.Zones {
		plugged, running = append(plugged, zone.CapW), append(running, zone.CapW)
	}
	room := h.Room()
	for site := range h.Sites { // Sites share no zone, so order does not matter.
		list, gaveWay := h.plugged(site, h.AllMiners(site, true), room)
		if gaveWay {
			h.setCaps(plugged, list)
			h.setCaps(running, list)
		}
		if limit := h.limitNow(site, timers[site].Limits); limit != lookahead.Unlimited {
			h.setCaps(running, h.Fit(list, room, limit))
		}
	}
	return plugged, running
}

func (h *Hall) setCaps(capW []int64, list []Miners) {
	for _, m := range list {
		zone := h.Classes[m.Class].Zone
		capW[zone] = h.Zones[zone].IdleW
	}
	for _, m := range list {
		capW[h.Classes[m.Class].Zone] += m.Count * m.Watts
	}
}
