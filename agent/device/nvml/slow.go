package nvml

import (
	"fmt"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// brakes are the reasons for low clocks that are faults, the most telling first. A power cap is
// none: somebody has set it.
var brakes = []struct {
	bits       uint64
	code, name string
}{{0x80, workload.FaultPowerBrake, "the power brake"}, {0x40 | 0x20, workload.FaultThermal, "heat"}, {0x8, workload.FaultSlowdown, "a hardware slowdown"}}

const (
	// atWork is the utilisation, in percent, from which a clock tells how fast a GPU is.
	atWork = 50
	// nearlyFull is the pace from which a brake does no harm.
	nearlyFull = 900_000
	// restClears is after how long a GPU that is not at work counts as well again. At rest it
	// cannot show that it is.
	restClears = 30 * time.Minute
)

// pace follows the clock of one GPU.
type pace struct {
	full  uint32    // MHz at work without a brake, as last seen
	links int       // the most NVLinks that were ever up
	due   int       // how many should be
	held  time.Time // since when a brake holds without a break; zero: none does
	free  time.Time // since when it works without one
	last  time.Time // when a brake last held
	// code, note and share are the verdict; code is empty for a GPU that is well.
	code, note string
	share      workload.PPM
}

// took keeps a reading of a GPU and judges its pace. d.mu is held.
func (d *Driver) took(g *gpu, r reading) {
	now := d.config.Now()
	g.last, g.read = r, now
	p := &g.pace
	p.links = max(p.links, g.facts.Links)
	if r.Throttle == nil {
		return
	}
	works := r.GPU == nil || *r.GPU >= atWork
	for _, b := range brakes {
		if *r.Throttle&b.bits == 0 {
			continue
		}
		share, figures := workload.PPM(0), ""
		if full := d.fullClock(g); works && full > 0 && r.CoreMHz != nil {
			share = max(workload.PPM(uint64(*r.CoreMHz)*uint64(workload.One)/uint64(full)), 1)
			figures = fmt.Sprintf(" to %d of %d MHz", *r.CoreMHz, full)
		}
		if share >= nearlyFull {
			break
		}
		if p.held.IsZero() {
			p.held = now
		}
		p.free, p.last = time.Time{}, now
		// Each new verdict is an entry of the log: ripple makes none.
		changed := p.code == "" || (share != 0 && (p.share == 0 || max(share-p.share, p.share-share) > workload.One/5))
		if changed && now.Sub(p.held) >= d.config.SlowAfter {
			p.code, p.note, p.share = b.code, b.name+" holds its clock down"+figures, share
		}
		return
	}
	p.held = (time.Time{})
	if !works {
		p.free = time.Time{}
	} else if p.free.IsZero() {
		p.free = now
	}
	if works && r.CoreMHz != nil && *r.Throttle&anyBrake == 0 {
		p.full = *r.CoreMHz
	}
	if (works && now.Sub(p.free) >= d.config.SlowAfter) || now.Sub(p.last) >= restClears {
		p.code, p.note, p.share = "", "", 0
	}
}

const anyBrake = 0x80 | 0x40 | 0x20 | 0x8

// fullClock is what a GPU ran at without a brake, or else the fastest of its equals. d.mu is held.
func (d *Driver) fullClock(g *gpu) uint32 {
	if g.pace.full > 0 {
		return g.pace.full
	}
	full := uint32(0)
	for _, o := range d.gpus { // the greatest: order does not matter
		if o.facts.Name == g.facts.Name {
			full = max(full, o.pace.full)
		}
	}
	return full
}

// dueLinks is how many NVLinks a GPU should have up: as many as it had, or as its equals have.
// A GPU without any may just have no bridge, where it is the odd one or one of many. d.mu is held.
func (d *Driver) dueLinks(g *gpu) int {
	most, linked, equals := 0, 0, 0
	for _, o := range d.gpus { // counts: order does not matter
		if o.facts.Name != g.facts.Name || o.facts.Parent != "" {
			continue
		}
		equals++
		if o.pace.links > 0 {
			linked++
		}
		most = max(most, o.pace.links)
	}
	if g.pace.links == 0 && (2*linked <= equals || (linked%2 == 0 && linked == equals-1)) {
		return 0
	}
	return most
}

// slowed marks the healthy GPUs that give less than they should.
func (d *Driver) slowed(devices []workload.Device) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range devices {
		dev := &devices[i]
		g, known := d.gpus[dev.UUID]
		if !known || g.facts.Parent != "" {
			continue
		}
		g.pace.due = d.dueLinks(g)
		if dev.Health != workload.Healthy {
			continue
		}
		if due := g.pace.due; g.facts.Links < due {
			dev.Health, dev.Code, dev.Note = workload.Degraded, workload.FaultNVLink, fmt.Sprintf("%d of %d NVLinks are up", g.facts.Links, due)
		}
		if p := g.pace; p.code != "" {
			if dev.Note != "" {
				p.note += "; " + dev.Note
			}
			dev.Health, dev.Code, dev.Note, dev.Pace = workload.Degraded, p.code, p.note, p.share
		}
	}
}
