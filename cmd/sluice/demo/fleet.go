package demo

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent"
	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/sim"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/cmd/sluice/agentcmd"
	"github.com/sluice-project/sluice/cmd/sluice/release"
	"github.com/sluice-project/sluice/workload"
)

// fleet describes the devices on which a demo runs.
type fleet struct {
	devices       int
	descriptions  []string
	realGPUs      string            // real describes the real hardware that was found.
	exampleDevice workload.DeviceID // example is a device for the banner to suggest.
}

func (f fleet) describe() string {
	if len(f.descriptions) == 0 {
		return "no simulated devices"
	}
	return strings.Join(f.descriptions, ", ")
}

// startAgents runs an agent for each simulated node and, where this machine has
// hardware that a driver finds, one for the machine itself.
func (d *cluster) startAgents(ctx context.Context, run func(func(context.Context) error)) (fleet, error) {
	var f fleet
	self, err := os.Executable()
	if err != nil {
		return f, err
	}
	// The available isolation features are probed once, because all agents share a machine and an account.
	available := shim.Survey([]string{self, "shim"})
	start := func(node, hall string, drivers ...device.Driver) error {
		token, err := d.server.IssueToken(ctx, "node", node, nil, time.Minute, "dev")
		if err != nil {
			return err
		}
		conf := agent.Config{Node: workload.NodeID(node), Site: "demo", Hall: workload.HallName(hall), Rack: "r1", Address: "127.0.0.1",
			Version: release.Version(), DataDir: filepath.Join(d.dir, "nodes", node), Servers: []string{d.server.GRPCAddr()}, Drivers: drivers,
			Available: &available, StopWorkloadsOnExit: true, Log: d.log.With("node", node)}
		run(func(ctx context.Context) error { return agentcmd.Run(ctx, conf, token) })
		return nil
	}
	add := func(node, hall string, model sim.Model, count int) error {
		model.Count = count
		f.devices += count
		if f.exampleDevice == "" {
			f.exampleDevice = workload.NewDeviceID(workload.NodeID(node), 0)
		}
		return start(node, hall, sim.New(sim.Config{Name: node, Models: []sim.Model{model}}))
	}
	for i := range d.o.nodes {
		// The first four are alike, as ranks of one job are: scripts that ask for
		// four nodes are common.
		model := "RTX 3080"
		if i%2 == 1 && i > 3 {
			model = "RTX 3070"
		}
		if err := add(fmt.Sprintf("n%02d", i+1), "air", agentcmd.KnownModels[model], d.o.gpus); err != nil {
			return f, err
		}
	}
	if d.o.nodes*d.o.gpus > 0 {
		f.descriptions = append(f.descriptions, fmt.Sprintf("%d simulated nodes with %d GPUs each", d.o.nodes, d.o.gpus))
	}
	if d.o.asics > 0 {
		if err := add("a01", "tank", agentcmd.KnownModels["S19j Pro"], d.o.asics); err != nil {
			return f, err
		}
		f.descriptions = append(f.descriptions, fmt.Sprintf("%d simulated ASICs", d.o.asics))
	}
	return f, d.addLocalGPUs(ctx, &f, start)
}

// addLocalGPUs starts an agent for this machine's real GPUs, if it has any, and adds them to f. Finding none is no
// error.
func (d *cluster) addLocalGPUs(ctx context.Context, f *fleet, startAgent func(string, string, ...device.Driver) error) error {
	drivers := agentcmd.HardwareDrivers()
	n := 0
	for _, driver := range drivers {
		found, err := driver.Discover(ctx)
		if err != nil {
			f.realGPUs = err.Error()
		}
		n += len(found)
	}
	if n == 0 {
		for _, driver := range drivers {
			driver.Close()
		}
		return nil
	}
	f.realGPUs = fmt.Sprintf("%d real ones on node local; they stay parked until a DeviceProfile names their model", n)
	f.devices += n
	if f.exampleDevice == "" {
		f.exampleDevice = "local/0"
	}
	return startAgent("local", "air", drivers...)
}
