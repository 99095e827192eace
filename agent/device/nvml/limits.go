package nvml

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/atomicfile"
)

var _ device.Restorer = (*Driver)(nil)

const (
	// limitsFile holds the power limits that the driver has overwritten, because they outlive the agent.
	limitsFile = "power-limits.json"
	// keepCap is how long a cap that someone else changed is left before it is written again.
	keepCap = 30 * time.Second
)

// savedLimits is the content of limitsFile.
type savedLimits struct {
	// Boot is the boot in which the file was written. A reboot resets every limit.
	Boot workload.BootID       `json:"boot"`
	GPUs map[string]savedLimit `json:"gpus"` // The key is the UUID.
}

// savedLimit describes a power limit that the driver has to restore.
type savedLimit struct {
	// AdminMW is the limit that the GPU had before.
	AdminMW uint32 `json:"admin_mw"`
	// OwnMW lists the values that the driver may have written: one, or more during a change and after a failed one.
	OwnMW []uint32 `json:"own_mw"`
}

// adminLimit returns the administrator's limit for a GPU that now shows current.
func (s savedLimit) adminLimit(current, defaultMW uint32) uint32 {
	switch {
	case slices.Contains(s.OwnMW, current):
		return s.AdminMW
	case s.AdminMW > 0 && current == defaultMW: // A reset or a reload of the driver also leads here.
		return min(s.AdminMW, current)
	}
	return current
}

// KeepSettingsIn implements device.Restorer.
func (d *Driver) KeepSettingsIn(dir string, boot workload.BootID) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.limitsPath, d.limits.Boot = filepath.Join(dir, limitsFile), boot
	data, err := os.ReadFile(d.limitsPath)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var saved savedLimits
	if err == nil {
		err = json.Unmarshal(data, &saved)
	}
	if err != nil {
		return fmt.Errorf("nvml: %s: %w", d.limitsPath, err)
	}
	if saved.Boot == boot && saved.GPUs != nil {
		d.limits = saved
	}
	return nil
}

// Overwritten implements device.Restorer.
func (d *Driver) Overwritten() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Sorted(maps.Keys(d.limits.GPUs))
}

func (d *Driver) savedLimit(uuid string) (savedLimit, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s, saved := d.limits.GPUs[uuid]
	return s, saved
}

// saveLimit stores a GPU's entry, or removes it if it is zero. The caller holds d.capping.
func (d *Driver) saveLimit(uuid string, s savedLimit) {
	d.mu.Lock()
	d.limits.GPUs[uuid] = s
	if s.AdminMW == 0 {
		delete(d.limits.GPUs, uuid)
	}
	path, none := d.limitsPath, len(d.limits.GPUs) == 0
	data, err := json.Marshal(d.limits)
	d.mu.Unlock()
	if path != "" && none {
		_ = os.Remove(path) // An entry that stays names the limit that the GPU has now.
	} else if path != "" && err == nil {
		// A full disk must not prevent a cap. The next agent then takes the cap for the administrator's
		// limit, which errs on the safe side.
		_ = atomicfile.Write(path, data, atomicfile.Options{Mode: 0o600, Temp: path + ".tmp"})
	}
}

// minWatts returns the lowest cap that a GPU takes, or 0 if that is unknown.
func (f facts) minWatts() int64 { return (int64(f.MinMW) + 999) / 1000 }

// SetPowerCap implements device.PowerCapper. A cap above the administrator's limit becomes that limit. A cap
// below the device's minimum becomes that minimum, as no cap at all would draw more.
func (d *Driver) SetPowerCap(ctx context.Context, uuid string, watts int64) (int64, error) {
	g, err := d.find(uuid)
	if err != nil {
		return 0, err
	}
	switch f := g.facts; {
	case f.Parent != "" && watts == 0:
		return 0, nil // There is nothing to lift.
	case f.Parent != "":
		return 0, workload.Errorf(workload.Invalid, "nvml: %s is a GPU slice, which cannot have its own power cap", uuid)
	case watts < 0 || watts > maxMilliwatts/1000:
		return 0, workload.Errorf(workload.Invalid, "invalid power cap of %d W", watts)
	case watts > 0:
		watts = max(watts, f.minWatts())
	}
	d.capping.Lock()
	defer d.capping.Unlock()
	got, err := d.applyCap(ctx, g.facts, uint32(watts*1000))
	return int64(got) / 1000, err
}

// applyCap lowers a GPU's limit to capMW, or restores the administrator's if capMW is 0. It returns the limit
// that the GPU then has, or 0 if that is unknown. The caller holds d.capping.
func (d *Driver) applyCap(ctx context.Context, f facts, capMW uint32) (uint32, error) {
	// The order is noted first. If it fails, upkeep repeats it instead of lifting the cap of the previous use.
	d.edit(f.UUID, func(g *gpu) { g.cap, g.lift, g.capped = capMW, capMW == 0, d.config.Now() })
	setting := d.limit(f.UUID)
	current, err := setting.Read(ctx)
	if err != nil {
		return 0, err
	}
	before, wasSaved := d.savedLimit(f.UUID)
	admin := before.adminLimit(current, f.DefaultMW)
	want, after := admin, savedLimit{}
	if capMW > 0 {
		want = min(capMW, admin)
		after = savedLimit{AdminMW: admin, OwnMW: []uint32{want}}
	}
	if want != current {
		d.saveLimit(f.UUID, savedLimit{AdminMW: admin, OwnMW: []uint32{current, want}})
		if _, err := device.Change(ctx, setting, want); err != nil {
			kept, _ := setting.Read(ctx) // A write that went wrong must not pass for the administrator's limit.
			d.saveLimit(f.UUID, savedLimit{AdminMW: admin, OwnMW: []uint32{current, want, kept}})
			return kept, err
		}
	}
	if wasSaved || capMW > 0 {
		d.saveLimit(f.UUID, after)
	}
	d.edit(f.UUID, func(g *gpu) { g.lift, g.last.LimitMW = false, &want })
	return want, nil
}

func (d *Driver) limit(uuid string) device.Setting[uint32] {
	return device.Setting[uint32]{Name: "the power limit of " + uuid,
		Read: func(ctx context.Context) (uint32, error) {
			r, err := d.asked(ctx, uuid, request{Op: opSample}, "power limit of")
			if err != nil {
				return 0, err
			}
			if r.Reading.LimitMW == nil {
				return 0, workload.Errorf(workload.Invalid, "nvml: %s reports no power limit", uuid)
			}
			return *r.Reading.LimitMW, nil
		},
		Write: func(ctx context.Context, mw uint32) error {
			_, err := d.asked(ctx, uuid, request{Op: opLimit, Limit: mw}, "set the power limit of")
			return err
		},
		Equal: func(a, b uint32) bool { return a == b }}
}

// upkeep restores the administrator's limit after a use, also after one that ended while no agent ran. During
// a use it sets a cap again that has failed, or that somebody has changed. A later sample retries whatever fails.
func (d *Driver) upkeep(ctx context.Context, uuid string) {
	if _, _, due := d.needsUpkeep(uuid); !due {
		return
	}
	d.capping.Lock()
	defer d.capping.Unlock()
	g, s, due := d.needsUpkeep(uuid)
	if !due {
		return
	}
	switch {
	case g.lift || (g.cap == 0 && !g.works()):
		_, _ = d.applyCap(ctx, g.facts, 0)
	case g.cap > 0 && *g.last.LimitMW != min(g.cap, s.AdminMW) && d.config.Now().Sub(g.capped) >= keepCap:
		_, _ = d.applyCap(ctx, g.facts, g.cap)
	}
}

// needsUpkeep reports whether a GPU shows its limit, and has a cap to keep or a limit to restore.
func (d *Driver) needsUpkeep(uuid string) (gpu, savedLimit, bool) {
	g, err := d.find(uuid)
	s, saved := d.savedLimit(uuid)
	return g, s, err == nil && g.last.LimitMW != nil && (saved || g.cap > 0)
}

// adminLimit returns the administrator's limit by a GPU's last reading, or 0 if it has none.
func (d *Driver) adminLimit(g gpu) uint32 {
	if g.last.LimitMW == nil {
		return 0
	}
	s, _ := d.savedLimit(g.facts.UUID)
	return s.adminLimit(*g.last.LimitMW, g.facts.DefaultMW)
}

// restoreLater has upkeep restore a limit that a reset may have cleared.
func (d *Driver) restoreLater(uuid string, adminMW uint32) {
	d.capping.Lock()
	defer d.capping.Unlock()
	if _, saved := d.savedLimit(uuid); !saved {
		d.saveLimit(uuid, savedLimit{AdminMW: adminMW})
	}
}

// noteLimits adds each GPU's power limit and range, and a note to each healthy GPU that the administrator has limited.
func (d *Driver) noteLimits(devices []workload.Device) {
	for i, dev := range devices {
		g, err := d.find(dev.UUID)
		if err != nil {
			continue
		}
		admin := d.adminLimit(g)
		devices[i].PowerLimit = workload.BoardWatts(admin / 1000)
		switch {
		case g.facts.Parent != "" || g.facts.FixedLimit:
			devices[i].PowerRange = workload.PowerRange{Fixed: true}
		case g.facts.MinMW > 0:
			devices[i].PowerRange = workload.PowerRange{Min: g.facts.minWatts(), Max: int64(admin / 1000)}
		}
		if dev.Health == workload.Healthy && admin > 0 && admin < g.facts.DefaultMW {
			devices[i].Note = fmt.Sprintf("its node limits it to %d of %d W", admin/1000, g.facts.DefaultMW/1000)
		}
	}
}
