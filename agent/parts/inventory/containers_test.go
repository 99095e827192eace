package inventory

import (
	"context"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// oneDevice is a driver that finds only that device.
type oneDevice struct {
	device.Driver
	found workload.Device
}

func (oneDevice) Name() string { return "one" }

func (d oneDevice) Discover(context.Context) ([]workload.Device, error) {
	return []workload.Device{d.found}, nil
}

func TestOnlyANodeWithRealGPUsOfItsOwnReportsThatItRunsNoContainers(t *testing.T) {
	withoutRights, err := runner.New(runner.Config{Root: t.TempDir(), Shim: []string{"unused"}, Available: new(shim.Available)})
	expect.NoError(t, err)
	defer withoutRights.Close()
	gpu := workload.Device{UUID: "a", Kind: workload.GPU}
	surveyed := make([]workload.DriverStatus, 1)
	for name, c := range map[string]struct {
		found     workload.Device
		owner     workload.Guest
		isolation []workload.DriverStatus
		statuses  int
	}{
		"a real GPU":        {gpu, "", surveyed, 1},
		"a simulated one":   {workload.Device{UUID: "a", Kind: workload.GPU, Sim: true}, "", surveyed, 0},
		"an ASIC":           {workload.Device{UUID: "a", Kind: workload.ASIC}, "", surveyed, 0},
		"Slurm's GPU":       {gpu, "slurm", surveyed, 0},
		"before the survey": {gpu, "", nil, 0},
	} {
		set := device.NewSet("n1", []device.Driver{oneDevice{found: c.found}}, nil, time.Hour)
		set.Discover(t.Context())
		outdated := make([]workload.DriverStatus, 2)
		inv := &Reporter{Node: &part.Node{Devices: set, Runner: withoutRights, Owner: c.owner}, isolation: c.isolation, containers: outdated}
		inv.checkContainers()
		expect.Equal(t, name, len(inv.containers), c.statuses)
	}
}
