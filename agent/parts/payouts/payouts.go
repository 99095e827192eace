// Package payouts keeps miners from paying a stranger.
package payouts

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/mining/diversion"
	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner/sockdiag"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
	"github.com/sluice-project/sluice/workload/payout"
)

// Config has the part's settings, as in agent.Config.
type Config struct {
	CheckPayouts time.Duration
	Stored       *Stored
}

// Needs is all that the part asks of the rest of the agent.
type Needs struct {
	Inventory interface{ Report() }
	Miners    interface {
		Stats(workload.DeviceID) (mining.Stats, bool)
	}
	Workers interface {
		Meta(reconcile.RunID) *part.Meta
	}
}

// Guard holds what the checks remember.
type Guard struct {
	*part.Node
	Needs
	config Config

	busy    bool
	at      time.Duration
	watches map[reconcile.RunID]*payoutWatch

	barred map[workload.DeviceID]string // from mining, and why
	payees map[workload.DeviceID]Payee  // of devices that mine by themselves
	strays map[workload.DeviceID]string // the faults of those devices

	resolved map[string]time.Duration // It says when each pool's name was last looked up.
}

// New returns the part without its Needs.
func New(node *part.Node, config Config) *Guard {
	return &Guard{Node: node, config: config, payees: map[workload.DeviceID]Payee{}, strays: map[workload.DeviceID]string{},
		watches: map[reconcile.RunID]*payoutWatch{}, resolved: map[string]time.Duration{}}
}

// Stored is the guard's part of the agent's record.
type Stored struct {
	// Payees is whom miners may pay.
	Payees payees `json:"payees,omitzero"`
	// Suspects are the miners that may have paid a stranger.
	Suspects map[workload.DeviceID]diversion.Suspects `json:"suspects,omitempty"`
	// PoolHosts holds the addresses of pools by name. A miner's connection outlasts a DNS record, and the agent.
	PoolHosts map[string]diversion.Host `json:"pool_hosts,omitempty"`
}

// The payout check compares each running miner with the signed plan. The live command line must be the
// order's, no process at the pool may name another wallet, and the pool must get the miner's shares, less
// the declared fee. The node asks the kernel, so it also sees a script that calls another program.

// cleanChecks is how many checks of a command line end its fault: 10 minutes at the usual pace.
const cleanChecks = 40

// payoutWatch is what the checks remember of one run. Only the one running check uses it.
type payoutWatch struct {
	meter  diversion.Meter
	checks int
	shares diversion.Watch
	warned bool // The log says that the miner's traffic cannot be read.
}

// payoutCheck is one miner to look at, with all that the look needs.
type payoutCheck struct {
	run   reconcile.Run
	argv  []string
	port  int
	watch *payoutWatch
	pool  diversion.Pool

	found   string // what is wrong with a command line, for people
	open    []diversion.Connection
	traffic diversion.Traffic
	unread  error
}

func (g *Guard) watchOf(id reconcile.RunID) *payoutWatch {
	if g.watches[id] == nil {
		g.watches[id] = &payoutWatch{}
	}
	return g.watches[id]
}

// CheckMiners looks at every miner that runs, beside the loop.
func (g *Guard) CheckMiners(ctx context.Context) {
	g.Call(ctx, func() {
		g.UpdateBars()
		g.ResolvePools()
		now := g.Boottime()
		if g.busy || g.at > 0 && now-g.at < g.config.CheckPayouts {
			return
		}
		var checks []*payoutCheck
		for _, id := range g.State().RunIDs() {
			run := g.State().Runs[id]
			dev, ok := g.Devices.Device(run.Devices[0])
			stored := g.Workers.Meta(id) // whose meta is complete once its run is there
			if !ok || run.Mine == nil || run.Phase != reconcile.RunRunning || run.PID <= 0 || stored == nil || stored.Port == 0 {
				continue
			}
			m := *stored
			m.Run = run
			argv, err := m.Command(g.MinerLocals(dev))
			if err != nil {
				continue
			}
			checks = append(checks, &payoutCheck{run: run, argv: argv, port: m.Port, watch: g.watchOf(id), pool: g.knownPool(run.Mine)})
		}
		if len(checks) == 0 {
			return
		}
		g.busy, g.at = true, now
		g.Go(func() {
			established, err := sockdiag.Established(0)
			for _, c := range checks {
				c.unread = err
				c.look(established)
			}
			probeLeftPools(ctx, checks)
			g.Call(ctx, func() { g.payoutsChecked(checks) })
		})
	})
}

func (g *Guard) payoutsChecked(checks []*payoutCheck) {
	g.busy = false
	for _, c := range checks {
		run, ok := g.State().Runs[c.run.ID]
		if !ok || run.PID != c.run.PID || run.Phase != reconcile.RunRunning {
			continue
		}
		if c.unread != nil && !c.watch.warned {
			c.watch.warned = true
			g.Log.Warn("the miner's shares cannot be checked", "run", run.ID, "error", c.unread)
		}
		if c.found != "" {
			g.Accuse(run, diversion.Finding{Text: c.found})
			continue
		}
		if c.watch.checks++; c.watch.checks == cleanChecks {
			g.clearSuspects(run, false)
		}
		g.renewHosts(run.Mine, c.open)
		// A steered machine sends its shares itself; CheckPayees watches it.
		if stats, ok := g.Miners.Stats(run.Devices[0]); ok && !mining.ControlsDevice(*run.Mine) {
			g.checkShares(c, stats)
		}
	}
}

func (g *Guard) checkShares(c *payoutCheck, stats mining.Stats) {
	sample := diversion.Sample{At: g.Boottime(), Stats: stats, Traffic: c.traffic}
	sample.Incomplete = sample.Incomplete || c.unread != nil
	order := c.run.Mine
	switch loss, verdict := c.watch.shares.Observe(sample, order.DevFee); verdict {
	case diversion.Clean:
		g.clearSuspects(c.run, true)
	case diversion.Doubtful, diversion.Diverts:
		text := fmt.Sprintf("%s sent about %d of %d shares to %s", order.Miner, loss.Diverted, loss.Found, c.watch.meter.Busiest.Remote)
		if verdict == diversion.Doubtful {
			text += fmt.Sprintf(", which is no known address of pool %s; check the worker at the pool", order.Pool)
		} else {
			text += fmt.Sprintf(" instead of pool %s, which is more than its devFee allows", order.Pool)
		}
		g.Accuse(c.run, diversion.Finding{Text: text, Traffic: verdict})
	}
}

// look compares one miner's processes with its order. A process that has gone
// meanwhile says nothing.
func (c *payoutCheck) look(established []sockdiag.Socket) {
	root := int(c.run.PID)
	live := commandLine(root)
	if live == nil {
		return
	}
	if !sameCommand(live, c.argv) {
		c.found = "its command line differs from the order: " + part.WithoutPassword(firstDifference(live, c.argv), c.run.Mine)
		return
	}
	holders := map[string]int{} // of sockets, by inode
	for _, pid := range family(root) {
		if err := sockets(pid, holders); err != nil && !os.IsNotExist(err) {
			c.unread = err
		}
	}
	c.open = nil
	for _, s := range established {
		// Connections to the miner's own API carry no shares.
		if _, its := holders[s.Inode]; its && s.LocalPort != c.port {
			c.open = append(c.open, diversion.Connection{ID: s.Inode, Remote: s.Remote, Sent: s.Sent, Stalled: s.Stalled})
		}
	}
	c.traffic = c.watch.meter.Measure(c.open, c.pool)
	for _, s := range c.open {
		if !c.pool.UsesPort(s.Remote.Port()) || (c.traffic.Connected && !c.pool.Owns(s.Remote)) {
			continue
		}
		pid := holders[s.ID]
		if word := payout.FindForeignAddress(commandLine(pid), c.argv); word != "" {
			c.found = fmt.Sprintf("its process %d is connected to the pool and names %.120q, which was not ordered", pid, word)
		}
	}
}

// commandLine is nil for a process that has gone.
func commandLine(pid int) []string {
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	if err != nil || len(line) == 0 {
		return nil
	}
	return strings.Split(strings.TrimSuffix(string(line), "\x00"), "\x00")
}

// sameCommand compares what runs with what was ordered. A script shows its
// interpreter first.
func sameCommand(live, ordered []string) bool {
	if len(live) < len(ordered) || len(live) > len(ordered)+2 {
		return false
	}
	return slices.Equal(live[len(live)-len(ordered)+1:], ordered[1:])
}

func firstDifference(live, ordered []string) string {
	live = live[max(len(live)-len(ordered), 0):]
	for i := 1; i < len(ordered); i++ {
		if i >= len(live) {
			break
		}
		if live[i] != ordered[i] {
			return fmt.Sprintf("%.120q instead of %.120q", live[i], ordered[i])
		}
	}
	return fmt.Sprintf("%d words instead of %d", len(live), len(ordered))
}

// family is a process and all that descends from it.
func family(root int) []int {
	list := []int{root}
	for i := 0; i < len(list) && len(list) < 1024; i++ {
		tasks, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", list[i]))
		for _, t := range tasks {
			data, _ := os.ReadFile(t)
			for f := range strings.FieldsSeq(string(data)) {
				if pid, err := strconv.Atoi(f); err == nil {
					list = append(list, pid)
				}
			}
		}
	}
	return list
}

// sockets notes a process as the holder of its sockets.
func sockets(pid int, holders map[string]int) error {
	dir := fmt.Sprintf("/proc/%d/fd", pid)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		to, err := os.Readlink(filepath.Join(dir, e.Name()))
		if inode, ok := strings.CutPrefix(to, "socket:["); err == nil && ok {
			holders[strings.TrimSuffix(inode, "]")] = pid
		}
	}
	return nil
}

// Forget drops what the checks remember of an ended run.
func (g *Guard) Forget(e *part.End) { delete(g.watches, e.Run.ID) }
