package guest

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// A person gives a node back by a file in the agent's data directory. The agent, the replica and their successors
// all see it, and none of them needs a leader for that.
const (
	givenBackFile = "given-back"
	givenBackText = "the node is given back"
	// configFile tells a command how the last agent reached its guest.
	configFile = "guest.json"
)

type savedConfig struct {
	Config
	Path string // The agent found the guest's tools in this PATH.
}

func isGivenBack(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, givenBackFile))
	return err == nil
}

// LastConfig returns the guest that the last agent of a data directory named, and that agent's PATH.
func LastConfig(dir string) (config Config, path string, err error) {
	var saved savedConfig
	err = shim.ReadJSON(dir, configFile, &saved)
	if errors.Is(err, os.ErrNotExist) {
		err = workload.Errorf(workload.NotFound, "no agent with a guest has run in %s", dir).Hint("name the agent's --data-dir, or start the agent with --guest")
	}
	return saved.Config, saved.Path, err
}

// GiveBack marks the node as the guest's. The agent then ends its work on the GPUs, and opens the node.
func GiveBack(dir string) error { return shim.WriteJSON(dir, givenBackFile, struct{}{}, true) }

// UndoGiveBack lets Sluice use the node again, once it is empty.
func UndoGiveBack(dir string) error {
	if err := os.Remove(filepath.Join(dir, givenBackFile)); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// OpenGivenBack does the agent's part of GiveBack. The caller holds the data directory, and has ended all workloads.
func OpenGivenBack(ctx context.Context, config Config, dir string) error {
	l, err := NewLender(config, Host{Dir: dir, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		return err
	}
	l.acting.Lock()
	defer l.acting.Unlock()
	if err := l.record(func(n *loan) { n.Lent, n.Open = false, true }); err != nil {
		return err
	}
	_, err = l.open(ctx, Node{})
	return err
}

// HasNode reports whether the guest has a node that was given back: Sluice has let go of it, and it is open.
func HasNode(ctx context.Context, g Guest, dir string) (Node, bool, error) {
	var now loan
	if err := shim.ReadJSON(dir, loanFile, &now); err != nil && !errors.Is(err, os.ErrNotExist) {
		return Node{}, false, err
	}
	node, err := g.Inspect(ctx)
	return node, err == nil && node.Open && !now.Lent && !now.Fenced, err
}
