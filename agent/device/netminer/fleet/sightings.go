package fleet

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

// sightingsFile names the file in Memory that holds the sightings by MAC.
const sightingsFile = "machines.json"

// sighting is what the fleet knows of a machine that has once shown its MAC. An empty field is unknown.
type sighting struct {
	// Address is where the machine answered last. It is empty once another machine has answered there.
	Address netip.Addr `json:"address,omitzero"`
	// LastSlots are the pools that were last seen at Address, with or without the MAC.
	LastSlots workload.PoolSlots `json:"last_slots,omitempty"`

	// These fields come only from readings with the MAC, so a wrong assumption cannot change them.
	Family parse.Family       `json:"family,omitempty"`
	Model  string             `json:"model,omitempty"`
	Serial string             `json:"serial,omitempty"`
	Slots  workload.PoolSlots `json:"slots,omitempty"`
}

// recordSighting notes a full reading of a named entry. The caller holds f.mu.
func (f *Fleet) recordSighting(k *minerEntry) {
	if k.duplicateOf != "" {
		return
	}
	r := &k.report
	before := f.sightings[r.MAC]
	if before.Address != k.addr {
		f.vacate(k.addr)
	}
	if r.MAC == "" {
		return
	}
	now := before
	now.Address = k.addr
	now.LastSlots = f.slotsByUUID[k.uuid]
	if k.evidence == byMAC {
		now.Family = k.miner.Identity.Family
		now.Slots = now.LastSlots
		now.Model = cmp.Or(before.Model, r.Model)
		now.Serial = cmp.Or(before.Serial, r.Serial)
	}
	if k.evidence == byMAC && isComplete(r) && r.MayHash() { // Other readings may take these from a page that needs the login.
		now.Model = r.Model
		now.Serial = r.Serial
	}
	if now != before {
		f.sightings[r.MAC] = now
		notify(f.sighted)
	}
}

// vacate records that no known machine is at an address any longer. The caller holds f.mu.
func (f *Fleet) vacate(addr netip.Addr) {
	for mac, s := range f.sightings { // The order does not matter.
		if s.Address == addr {
			s.Address = netip.Addr{}
			f.sightings[mac] = s
			notify(f.sighted)
		}
	}
}

// loadSightings reads the sightings of the last agent. It must precede the first reading.
func (f *Fleet) loadSightings() {
	var saved map[string]sighting
	if err := f.config.Memory.Load(sightingsFile, &saved); err != nil {
		f.config.Log.Error("the miners' last addresses cannot be read", "error", err)
		saved = nil
	}
	if saved == nil {
		saved = f.rebuildSightings()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.sightings = saved
}

// rebuildSightings derives sightings from what an agent stores besides: each machine's pools, and the addresses in its runs.
func (f *Fleet) rebuildSightings() map[string]sighting {
	out := map[string]sighting{}
	for _, uuid := range f.config.Memory.UUIDs() {
		if mac, named := control.MACOf(uuid); named {
			var slots workload.PoolSlots
			f.memoryOf(uuid).Recall(control.SlotsFact, &slots)
			out[mac] = sighting{Slots: slots, LastSlots: slots}
		}
	}
	if f.config.FormerRuns == nil {
		return out
	}
	for _, env := range f.config.FormerRuns() {
		m, err := control.FromEnvironment(lookupIn(env))
		if err != nil {
			continue // The run has controlled no network miner.
		}
		if mac, named := control.MACOf(m.UUID); named {
			s := out[mac]
			s.Address = netip.MustParseAddr(m.Host) // FromEnvironment has checked it.
			s.Family = m.Identity.Family
			out[mac] = s
		}
	}
	return out
}

// lookupIn returns a function like os.Getenv for a list of NAME=VALUE.
func lookupIn(env []string) func(string) string {
	return func(name string) string {
		for _, variable := range env {
			if value, found := strings.CutPrefix(variable, name+"="); found {
				return value
			}
		}
		return ""
	}
}

// memoryOf returns a Miner that serves only to recall and remember the facts of a UUID.
func (f *Fleet) memoryOf(uuid string) *control.Miner {
	m := control.NewMiner("", f.config.Ports, control.Identity{}, control.Login{})
	m.UUID = uuid
	m.Memory = f.config.Memory
	m.Log = f.config.Log
	return m
}

// saveSightings writes the sightings after each change, until the context ends. It runs by itself, so that a slow disk
// delays no order.
func (f *Fleet) saveSightings(ctx context.Context) {
	for ctx.Err() == nil || len(f.sighted) > 0 {
		select {
		case <-ctx.Done():
			continue
		case <-f.sighted:
		}
		f.mu.Lock()
		sightings := maps.Clone(f.sightings)
		f.mu.Unlock()
		if err := f.config.Memory.Save(sightingsFile, sightings); err != nil {
			f.config.Log.Error("the miners' addresses are not saved to disk", "error", err)
		}
	}
}
