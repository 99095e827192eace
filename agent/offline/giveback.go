package offline

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"github.com/sluice-project/sluice/agent/guest"
	"github.com/sluice-project/sluice/agent/parts/occupancy"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/store"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pace"
)

// GiveBack gives a node to its guest, and returns its state there once it is open. It needs no server. If no agent
// runs, it ends the workloads and opens the node itself. It changes this process's PATH to the agent's.
func GiveBack(ctx context.Context, dataDir string) (workload.Guest, guest.Node, error) {
	config, path, err := guest.LastConfig(dataDir)
	if err == nil {
		err = os.Setenv("PATH", path)
	}
	if err == nil {
		config, err = config.Complete(occupancy.GuestCache(dataDir))
	}
	if err == nil {
		err = guest.GiveBack(dataDir)
	}
	if err != nil {
		return "", guest.Node{}, err
	}
	for err == nil {
		if err = openWithoutAgent(ctx, config, dataDir); err != nil {
			break
		}
		var node guest.Node
		var has bool
		if node, has, err = guest.HasNode(ctx, config.Guest, dataDir); has {
			return config.Kind, node, nil
		}
		if !pace.Sleep(ctx, time.Second) {
			err = ctx.Err()
		}
	}
	return "", guest.Node{}, workload.Errorf(workload.Unavailable, "the node was returned to the guest, but does not accept its work yet: %w", err).Hint("check %s, and run the command again", config.Kind)
}

// openWithoutAgent does nothing while an agent runs.
func openWithoutAgent(ctx context.Context, config guest.Config, dataDir string) error {
	s, err := store.Open(dataDir)
	if workload.KindOf(err) == workload.Conflict {
		return nil
	}
	if err != nil {
		return err
	}
	defer s.Close()
	root := filepath.Join(dataDir, "runs")
	relieveASICs(s, root)
	if _, err := runner.Clear(ctx, root); err != nil {
		return err
	}
	return guest.OpenGivenBack(ctx, config, dataDir)
}
