package device

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-project/sluice/agent/device/health"
	"github.com/sluice-project/sluice/workload"
)

// DefaultLimit bounds one call to a driver.
const DefaultLimit = 3 * time.Second

// discoverLimits is how many limits a search may take: it opens libraries and
// wakes devices, and nothing waits for it.
const discoverLimits = 5

// Set is all hardware of one node.
type Set struct {
	node      workload.NodeID
	drivers   []Driver
	limit     time.Duration
	cut       Division
	tolerance time.Duration // See TolerateSilence.
	releases  atomic.Int64  // It counts the calls of Release and Reopen.

	mu      sync.Mutex
	slots   map[string]int  // by UUID; none is ever free again
	evicted map[string]bool // These UUIDs have lost their slots to new control boards.
	devices map[workload.DeviceID]entry
	list    []workload.Device // of devices, in the order of their ids
	status  []DriverStatus
	busy    map[string]pendingCall // calls that have not come back, by driver and UUID
	cards   map[string]*card       // by UUID; nil for hardware that stays whole

	refusals map[workload.DeviceID]health.Refusals
}

type entry struct {
	device      workload.Device
	driver      Driver
	silentSince time.Time // It is zero while the driver answers.
}

// NewSet joins drivers. slots is what an earlier Slots returned, so that a
// device keeps its id though another was removed or the driver lists them
// differently. limit bounds each call; 0 means DefaultLimit.
func NewSet(node workload.NodeID, drivers []Driver, slots map[string]int, limit time.Duration) *Set {
	if limit == 0 {
		limit = DefaultLimit
	}
	s := &Set{node: node, drivers: drivers, limit: limit, slots: map[string]int{}, devices: map[workload.DeviceID]entry{}, busy: map[string]pendingCall{}}
	s.refusals = map[workload.DeviceID]health.Refusals{}
	s.evicted = map[string]bool{}
	maps.Copy(s.slots, slots)
	return s
}

// Slots returns the slot of every UUID ever seen.
func (s *Set) Slots() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.slots)
}

// Discover asks every driver again. A device that has gone, or whose driver
// failed, stays in the list as failing: it may still hold a workload, and
// forgetting it would be to call it free.
func (s *Set) Discover(ctx context.Context) []DriverStatus {
	type answer struct {
		devices []workload.Device
		err     error
	}
	answers, releases := make([]answer, len(s.drivers)), s.releases.Load()
	var wg sync.WaitGroup
	for i, d := range s.drivers {
		wg.Go(func() {
			answers[i].devices, answers[i].err = within(ctx, s, discoverLimits*s.limit, d.Name()+"/", func(ctx context.Context) ([]workload.Device, error) { return s.search(ctx, d) })
		})
	}
	wg.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	status := make([]DriverStatus, len(s.drivers))
	seen := map[workload.DeviceID]bool{}
	named := map[string]bool{}
	for _, a := range answers {
		for _, dev := range a.devices {
			named[dev.UUID] = true
		}
	}
	for i, d := range s.drivers {
		if s.wasReleased(d, releases) && s.status != nil {
			status[i] = s.status[i]
			continue
		}
		status[i] = DriverStatus{Driver: d.Name(), Devices: len(answers[i].devices), Err: answers[i].err}
		if c, ok := d.(Counter); ok && answers[i].err == nil {
			if n, known := c.Expected(); known {
				status[i].Missing = max(n-hardware(answers[i].devices), 0)
			}
		}
		found := answers[i].devices
		slices.SortFunc(found, func(a, b workload.Device) int {
			if a.UUID < b.UUID {
				return -1
			}
			return 1
		})
		for _, dev := range found {
			if s.staysEvicted(ctx, d, dev.UUID) {
				continue
			}
			s.rename(d, dev.UUID, named)
			dev.ID = workload.NewDeviceID(s.node, s.slot(dev.UUID))
			dev.Driver = d.Name()
			if seen[dev.ID] {
				continue // two drivers see the same hardware: the first has it
			}
			seen[dev.ID] = true
			s.update(entry{device: dev, driver: s.driverOf(d, dev.UUID)}, dev.HasCondition(workload.FaultUnresponsive))
		}
	}
	for id, e := range s.devices {
		if seen[id] || s.wasReleased(e.driver, releases) {
			continue
		}
		unseen := workload.NewCondition(workload.FaultGone, "its driver no longer finds it")
		silent := false
		for _, st := range status {
			if st.Driver == e.driver.Name() && st.Err != nil {
				unseen = workload.NewCondition(workload.FaultDriver, st.Err.Error())
				silent = st.isSilent()
			}
		}
		lastSeen := e.device.OpenConditions().Without(workload.FaultGone, workload.FaultDriver)
		e.device.ReplaceConditions(lastSeen.With(unseen))
		s.update(e, silent)
	}
	s.list = s.list[:0:0]
	for _, e := range s.devices {
		s.list = append(s.list, e.device)
	}
	slices.SortFunc(s.list, func(a, b workload.Device) int {
		if a.ID.Less(b.ID) {
			return -1
		}
		return 1
	})
	s.status = status
	return slices.Clone(status)
}

// rename leaves a device its slot though its driver has a better name for it now. What
// still goes by the old name is another one. s.mu is held.
func (s *Set) rename(d Driver, uuid string, named map[string]bool) {
	r, some := d.(Renamer)
	if _, known := s.slots[uuid]; known || !some {
		return
	}
	for _, old := range r.Former(uuid) {
		if slot, known := s.slots[old]; known && !named[old] {
			delete(s.slots, old)
			s.slots[uuid] = slot
			return
		}
	}
}

// slot finds or gives a UUID its slot; s.mu is held.
func (s *Set) slot(uuid string) int {
	slot, ok := s.slots[uuid]
	if !ok {
		for _, used := range s.slots {
			slot = max(slot, used+1)
		}
		s.slots[uuid] = slot
	}
	return slot
}

// Devices lists all known devices in the order of their ids.
func (s *Set) Devices() []workload.Device {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := slices.Clone(s.list)
	for i, d := range list {
		list[i] = s.withoutRefusedCaps(d)
	}
	return list
}

// Heralded reports whether the driver of a device reads it by itself and says when there is
// news: to ask more often brings none.
func (s *Set) Heralded(id workload.DeviceID) bool {
	e, err := s.entry(id)
	if err != nil {
		return false
	}
	_, is := e.driver.(Herald)
	return is
}

// Device finds one device.
func (s *Set) Device(id workload.DeviceID) (workload.Device, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e, ok := s.devices[id]
	return s.withoutRefusedCaps(e.device), ok
}

func (s *Set) entry(id workload.DeviceID) (entry, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e, ok := s.devices[id]
	if !ok {
		return e, workload.Errorf(workload.NotFound, "device %s is not on this node", id)
	}
	return e, nil
}

// Sample measures one device. A device that does not answer costs its own
// caller the limit once; until it comes back further calls fail at once.
func (s *Set) Sample(ctx context.Context, id workload.DeviceID) (workload.Sample, error) {
	e, err := s.entry(id)
	if err != nil {
		return workload.Sample{}, err
	}
	if _, reads := e.driver.(Herald); reads { // by itself, and has the answer at hand
		sample, err := e.driver.Sample(ctx, e.device.UUID)
		sample.Device, sample.Sim = id, e.device.Sim
		return sample, err
	}
	releases := s.releases.Load()
	sample, err := bounded(ctx, s, e.driver.Name()+"/"+e.device.UUID, func(ctx context.Context) (workload.Sample, error) { return e.driver.Sample(ctx, e.device.UUID) })
	if err != nil && s.wasReleased(e.driver, releases) {
		sample, err = workload.UnknownSample(id, workload.InstantOf(time.Now())), nil
	}
	sample.Device, sample.Sim = id, e.device.Sim
	return sample, err
}

// SetUse tells the driver what a device does, where the driver wants to know.
func (s *Set) SetUse(id workload.DeviceID, a Activity) {
	e, err := s.entry(id)
	if err != nil {
		return
	}
	if u, ok := e.driver.(UseSetter); ok {
		u.SetUse(e.device.UUID, a)
	}
}

// SetPowerCap limits a device's draw. It returns an Invalid error where the
// driver cannot.
func (s *Set) SetPowerCap(ctx context.Context, id workload.DeviceID, watts int64) (int64, error) {
	e, err := s.entry(id)
	if err != nil {
		return 0, err
	}
	capper, ok := e.driver.(PowerCapper)
	if !ok {
		return 0, workload.Errorf(workload.Invalid, "driver %s cannot limit power", e.driver.Name())
	}
	return bounded(ctx, s, e.driver.Name()+"/"+e.device.UUID, func(ctx context.Context) (int64, error) { return capper.SetPowerCap(ctx, e.device.UUID, watts) })
}

// Driver finds the driver of a device.
func (s *Set) Driver(id workload.DeviceID) (Driver, bool) {
	e, err := s.entry(id)
	return e.driver, err == nil
}

// Find lists the devices on the hardware that a driver calls uuid: itself, or its shares.
func (s *Set) Find(driver, uuid string) (found []workload.Device) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range s.list {
		if card, _ := workload.CardOf(d.UUID); card == uuid && d.Driver == driver {
			found = append(found, d)
		}
	}
	return found
}

// hardware counts devices, and all parts of a card as one.
func hardware(devices []workload.Device) int {
	cards := map[string]bool{}
	for _, d := range devices {
		card, _ := workload.CardOf(d.UUID)
		cards[cmp.Or(d.Card.BusID, card)] = true
	}
	return len(cards)
}

// repairLimit bounds a reset and a self-test; both may be long at work.
const repairLimit = 90 * time.Second

// Reset resets a device. Invalid: its driver cannot.
func (s *Set) Reset(ctx context.Context, id workload.DeviceID) error {
	e, err := s.entry(id)
	if err != nil {
		return err
	}
	r, ok := e.driver.(Resetter)
	if !ok {
		return workload.Errorf(workload.Invalid, "driver %s cannot reset a device", e.driver.Name())
	}
	_, err = within(ctx, s, repairLimit, e.driver.Name()+"/"+e.device.UUID+"/repair", func(ctx context.Context) (struct{}, error) { return struct{}{}, r.Reset(ctx, e.device.UUID) })
	return err
}

// SelfTest tests a device. Invalid: its driver cannot.
func (s *Set) SelfTest(ctx context.Context, id workload.DeviceID) error {
	e, err := s.entry(id)
	if err != nil {
		return err
	}
	r, ok := e.driver.(Tester)
	if !ok {
		return workload.Errorf(workload.Invalid, "driver %s cannot test a device", e.driver.Name())
	}
	_, err = within(ctx, s, repairLimit, e.driver.Name()+"/"+e.device.UUID+"/repair", func(ctx context.Context) (struct{}, error) { return struct{}{}, r.SelfTest(ctx, e.device.UUID) })
	return err
}

// Traits lists further facts for people; none where the driver has none.
func (s *Set) Traits(ctx context.Context, id workload.DeviceID) []Trait {
	e, err := s.entry(id)
	if err != nil {
		return nil
	}
	d, ok := e.driver.(Describer)
	if !ok {
		return nil
	}
	list, _ := bounded(ctx, s, e.driver.Name()+"/"+e.device.UUID, func(ctx context.Context) ([]Trait, error) { return d.Traits(ctx, e.device.UUID) })
	return list
}

// Close closes every driver.
func (s *Set) Close() error {
	var first error
	for _, d := range s.drivers {
		if err := d.Close(); err != nil && first == nil {
			first = err
		}
	}
	return first
}
