// Package claim keeps the claims that `sluice agent yield` lays on a node's GPUs. They are files in the agent's
// data directory, so they need no running agent and outlast its restart.
package claim

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pace"
)

const (
	folder   = "claims"
	lockPoll = 10 * time.Millisecond
)

// Claim keeps Sluice's work off some GPUs.
type Claim struct {
	By string `json:"by"`
	// Cards are the UUIDs of whole GPUs. Without any, the claim covers all.
	Cards []string `json:"cards,omitempty"`
	// For is how long the claim lasts at least. It also lasts as long as Process lives.
	For     time.Duration `json:"for"`
	Process shim.Process  `json:"process,omitzero"`
	// Prolog says that another scheduler starts work. Its own list of work replaces such a claim.
	Prolog bool `json:"prolog,omitempty"`

	Boot string        `json:"boot"`
	Made time.Duration `json:"made"` // It is by the boot clock.
}

// Covers reports whether the claim includes a GPU, or the card of a share.
func (c Claim) Covers(uuid string) bool {
	card, _ := workload.CardOf(uuid)
	return len(c.Cards) == 0 || slices.Contains(c.Cards, card)
}

// Add dates a claim and stores it. Each claim has its own file, so any number of callers may add at once.
func Add(dataDir string, c Claim) (err error) {
	if c.Boot, err = shim.BootID(); err != nil {
		return err
	}
	c.Made = time.Duration(shim.Boottime())
	Live(dataDir, 0) // Without an agent, nobody else removes the old ones.
	dir := filepath.Join(dataDir, folder)
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return shim.WriteJSON(dir, rand.Text()+".json", c, false)
}

// Live returns the claims that hold, and removes the others. slurmRead is when the agent last began to read Slurm's
// jobs on this node, by the boot clock, or 0.
func Live(dataDir string, slurmRead time.Duration) (live []Claim) {
	dir := filepath.Join(dataDir, folder)
	entries, _ := os.ReadDir(dir) // The first claim makes the folder.
	for _, entry := range entries {
		var c Claim
		if !strings.HasSuffix(entry.Name(), ".json") || shim.ReadJSON(dir, entry.Name(), &c) != nil {
			continue
		}
		if c.holds(slurmRead) {
			live = append(live, c)
		} else {
			_ = os.Remove(filepath.Join(dir, entry.Name())) // The next call tries again.
		}
	}
	return live
}

func (c Claim) holds(slurmRead time.Duration) bool {
	if boot, _ := shim.BootID(); c.Boot != boot || (c.Prolog && c.Made < slurmRead) {
		return false
	}
	return time.Duration(shim.Boottime())-c.Made < c.For || c.Process.Alive()
}

// BeginStart makes AwaitStarts wait until the returned file is closed. The caller reads the claims next, and then starts
// its miner. So the start sees a claim, or the claim's maker sees the miner.
func BeginStart(ctx context.Context, dataDir string) (*os.File, error) {
	return lock(ctx, dataDir, unix.LOCK_SH)
}

// AwaitStarts waits for the starts that may have missed a claim.
func AwaitStarts(ctx context.Context, dataDir string) error {
	f, err := lock(ctx, dataDir, unix.LOCK_EX)
	if err != nil {
		return err
	}
	return f.Close()
}

// lock locks the directory itself, which works on a full disk too.
func lock(ctx context.Context, dir string, how int) (*os.File, error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	// A file system that cannot lock a directory must stop neither side. The agent's next tick then finds the claim.
	for errors.Is(unix.Flock(int(f.Fd()), how|unix.LOCK_NB), unix.EWOULDBLOCK) {
		if !pace.Sleep(ctx, lockPoll) {
			f.Close()
			return nil, ctx.Err()
		}
	}
	return f, nil
}
