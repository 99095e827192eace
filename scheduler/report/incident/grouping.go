package incident

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
	"github.com/sluice-project/sluice/workload/legacy"
)

// rackMark parts a key from its rack. No name in a key contains it.
const rackMark = ":"

// mendedOnSite lists the kinds for which somebody walks to the machine.
var mendedOnSite = []Kind{Failing, Degraded, Quarantined, Probation, Offline, Hot, FanStopped}

// faultyDevice is a device with what is wrong with it.
type faultyDevice struct {
	*state.Device
	fault
}

// faultKey joins the devices of one node that have one kind and cause. Machines that need a visit are parted by rack.
func (l *list) faultKey(d faultyDevice) string {
	k := key(d.kind, string(d.Node))
	if d.cause != "" {
		k = key(d.kind, string(d.Node), d.cause)
	}
	needsVisit := slices.Contains(mendedOnSite, d.kind) || d.cause == string(workload.NoAnswer)
	if !needsVisit || d.Seat.Rack == "" || l.View.Keeps(legacy.NodeIncidents) {
		return k
	}
	return k + rackMark + strings.TrimPrefix(key("", Place{Hall: d.Hall, Rack: d.Rack}.parts()...), "/")
}

// Selects reports whether a key that a person has typed means an incident. A key without a rack means all racks.
func Selects(typed, key string) bool { return key == typed || strings.HasPrefix(key, typed+rackMark) }

// OfRack reports whether the incident is that of one rack's machines.
func (i Incident) OfRack() bool { return strings.Contains(i.Key, rackMark) }

// findDeviceFaults finds the faulty devices and prices their faults.
func (l *list) findDeviceFaults() {
	var keys []string
	groups := map[string][]faultyDevice{}
	l.worth.faulty = map[workload.DeviceID]bool{}
	for _, d := range l.candidates() {
		if d.Use.Kind == workload.Unknown {
			l.silent = append(l.silent, *d)
			continue
		}
		faulty := faultyDevice{d, l.fault(*d)}
		if faulty.kind == "" {
			continue
		}
		k := l.faultKey(faulty)
		if groups[k] == nil {
			keys = append(keys, k)
		}
		groups[k] = append(groups[k], faulty)
		l.worth.faulty[d.ID] = true
	}
	for _, i := range l.found {
		delete(groups, i.Key) // The miner's avoidance is the incident.
	}
	counted := LossesIn(l.found)
	for _, k := range keys {
		if group := groups[k]; group != nil {
			l.add(l.incidentOf(k, group, counted))
		}
	}
}

// incidentOf describes a group by its gravest fault. counted holds the losses that other incidents bear.
func (l *list) incidentOf(key string, group []faultyDevice, counted map[workload.DeviceID]workload.Rate) Incident {
	grave := func(d faultyDevice) bool { return !d.harmless && !d.lossOnly }
	first := group[max(slices.IndexFunc(group, grave), 0)]
	i := Incident{Key: key, Kind: first.kind, Code: first.code, Cause: first.cause, Place: placeOf(*first.Device), Node: first.Node,
		Text: first.text, Next: first.next, Step: first.step, Harmless: first.harmless, LossOnly: first.lossOnly}
	for _, d := range group {
		i.Devices = append(i.Devices, d.ID)
		if since := l.shortSince(*d.Device); since != 0 {
			i.Since = min(cmp.Or(i.Since, since), since)
		}
		loss := d.cost
		switch {
		case loss == idle || loss == unpaid:
			loss = l.loss(*d.Device, loss == unpaid)
		case d.kind == DoesNotObey: // It costs energy, and loses no revenue.
			i.Cost = addCosts(i.Cost, d.cost)
			continue
		}
		if loss > 0 && counted[d.ID] > 0 {
			loss = max(loss-counted[d.ID], 0)
		}
		i.addShare(d.ID, Share{Loss: loss, Text: d.text})
	}
	i.What = FormatDevices(i.Devices)
	if !first.Local() {
		l.locate(&i, group)
	}
	return i
}

// shortSince returns when a device's rate fell, by the market clock. It is 0 if its node does not say.
func (l *list) shortSince(d state.Device) workload.Instant {
	s := l.sampleOf(d)
	if s.Shortfall.Since == 0 || d.Sim {
		return 0
	}
	return l.Now - l.marketSpan(int64(max(l.Wall-s.Shortfall.Since, 0)))
}

// locate adds what a technician needs to find machines on the network.
func (l *list) locate(i *Incident, group []faultyDevice) {
	var seats []string
	for _, d := range group {
		seat := d.Seat.Address
		if d.Seat.Place != "" {
			seat += " in place " + d.Seat.Place
		}
		switch {
		case d.text == i.Text, i.Kind == FanStopped:
		case i.Kind == Hot:
			seat += " (" + heatSummary(d.Device, l.sampleOf(*d.Device)) + ")"
		case slices.Contains(mendedOnSite, i.Kind):
			seat += " (" + workload.OneLine(cmp.Or(d.Note, d.text), maxSeatNote) + ")"
		}
		seats = append(seats, seat)
	}
	i.Text += "; at " + display.FirstFew(seats)
	silent := i.Cause == string(workload.NoAnswer)
	if silent {
		i.Text += "; the site's draw still counts " + workload.FormatWatts(l.presumedDraw(group))
	}
	if !i.OfRack() {
		return
	}
	all := l.rackSize(i.Node, i.Place)
	i.What = fmt.Sprintf("rack %s: %s", i.Rack, i.What)
	i.Text = fmt.Sprintf("%s, %d of %s. %s", i.RackInWords(), len(group), display.Count(all, "machine"), i.Text)
	if silent && len(group) > 1 && 2*len(group) > all {
		i.Next = "check the rack's breaker and its network switch"
	}
}

// maxSeatNote bounds what an incident says of one machine among several, in bytes.
const maxSeatNote = 80

// RackInWords names a rack at the start of a sentence.
func (p Place) RackInWords() string {
	if p.Hall == "" {
		return "Rack " + string(p.Rack)
	}
	return fmt.Sprintf("Rack %s in %s", p.Rack, p.Hall)
}

// presumedDraw returns the watts that count for silent machines. One without a network looks like one without power.
func (l *list) presumedDraw(group []faultyDevice) (watts int64) {
	for _, d := range group {
		watts += l.View.Rate(l.View.Policy, d.Device).Expected()
	}
	return watts
}

// rackSize counts a node's devices in a rack. It reads each node once.
func (l *list) rackSize(node workload.NodeID, rack Place) int {
	if l.racks == nil {
		l.racks = map[workload.NodeID]map[Place]int{}
	}
	if l.racks[node] == nil {
		l.racks[node] = map[Place]int{}
		for _, id := range l.View.Nodes.At(node).Devices {
			l.racks[node][placeOf(l.View.Devices.At(id))]++
		}
	}
	return l.racks[node][rack]
}
