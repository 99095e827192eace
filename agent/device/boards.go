package device

import (
	"context"
	"slices"
	"strconv"

	"github.com/sluice-project/sluice/workload"
)

// vacantUUID stands in for hardware that has left its slot.
func vacantUUID(slot int) string { return "vacant-" + strconv.Itoa(slot) }

// SlotOf returns the slot of a UUID, if it has one.
func (s *Set) SlotOf(uuid string) (slot int, known bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	slot, known = s.slots[uuid]
	return slot, known
}

// Reassign gives a UUID a slot from the next Discover on. The hardware that had the slot becomes a new device if it
// answers again. The UUID's former slot is never given out again.
func (s *Set) Reassign(uuid string, slot int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if former, known := s.slots[uuid]; known {
		s.slots[vacantUUID(former)] = former
		s.vacate(former)
	}
	for other, taken := range s.slots { // Only one has the slot, so the order does not matter.
		if taken == slot {
			delete(s.slots, other)
			s.evicted[other] = true
		}
	}
	s.vacate(slot)
	s.slots[uuid] = slot
	delete(s.evicted, uuid)
}

// vacate lists the device in a slot as gone, and cuts it off from its hardware. The caller holds s.mu.
func (s *Set) vacate(slot int) {
	id := workload.NewDeviceID(s.node, slot)
	e, listed := s.devices[id]
	if !listed {
		return
	}
	e.device.UUID = vacantUUID(slot)
	e.device.Seat = workload.Seat{}
	e.device.SetCondition(workload.FaultGone, "its control board was replaced")
	s.devices[id] = e
	delete(s.refusals, id)
	s.list[slices.IndexFunc(s.list, func(d workload.Device) bool { return d.ID == id })] = e.device
}

// staysEvicted reports whether hardware that lost its slot is still silent. A driver goes on listing such a machine. The
// caller holds s.mu.
func (s *Set) staysEvicted(ctx context.Context, d Driver, uuid string) bool {
	if _, hasReading := d.(Herald); !hasReading || !s.evicted[uuid] {
		return false
	}
	if _, err := d.Sample(ctx, uuid); err != nil {
		return true
	}
	delete(s.evicted, uuid)
	return false
}
