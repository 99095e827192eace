package offline

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/parts/tuning"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// RestoreSettings gives all GPUs the settings that an earlier agent has overwritten, and reports whether nothing is
// left to restore. It changes nothing while an agent uses the data directory, and opens the driver only if it must.
func RestoreSettings(ctx context.Context, dataDir, settingsDir string, driver device.Driver) (done bool) {
	return restoreSettings(ctx, dataDir, settingsDir, driver, func(string) bool { return true })
}

// restoreSettings is RestoreSettings for the wanted UUIDs. It closes the driver.
func restoreSettings(ctx context.Context, dataDir, settingsDir string, driver device.Driver, wanted func(uuid string) bool) bool {
	devices := device.NewSet("local", []device.Driver{driver}, nil, 0)
	defer devices.Close()
	lock, err := os.OpenFile(filepath.Join(dataDir, "lock"), os.O_RDWR, 0)
	alone := os.IsNotExist(err) // No agent has run in a new data directory.
	if err == nil {
		defer lock.Close()
		alone = part.TryLock(lock, 0)
	}
	tuner := tuning.Open(settingsDir, devices, slog.New(slog.DiscardHandler))
	changed := tuner.Tuned()
	boot, _ := shim.BootID() // Without it, no power limit counts as changed.
	if r, restores := driver.(device.Restorer); restores && r.KeepSettingsIn(settingsDir, workload.BootID(boot)) == nil {
		changed = append(changed, r.Overwritten()...)
	}
	changed = slices.DeleteFunc(changed, func(uuid string) bool { return !wanted(uuid) })
	if len(changed) == 0 || !alone {
		return len(changed) == 0
	}
	devices.DiscoverAwake(ctx)
	return tuner.HandBack(ctx, changed) && len(devices.Devices()) > 0
}
