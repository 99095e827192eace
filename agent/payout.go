package agent

import (
	"bufio"
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/stratum"
	"github.com/sluice-project/sluice/agent/watchdog"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/payout"
)

// The check that what runs pays whom the signed plan says: the live command line
// is the order's, word by word, the connections of the miner's processes lead to the order's
// pools, and no connected process names another address. It is made on the node itself from /proc, so that a
// replaced program, a script that calls another one, and a pool that redirects
// are all seen.

const (
	// strangerLooks is how many looks apart a connection to no pool of the order
	// may be seen: 15 s. A miner with a declared fee may keep such connections beside
	// its pool's, and may leave its pool for feeLooks, 2 minutes. XMRig's fee takes one.
	strangerLooks = 1
	feeLooks      = 8
	// payoutWait is before when a miner that paid a stranger does not start again.
	payoutWait = time.Hour
)

// payouts is what the checks remember.
type payouts struct {
	busy bool
	at   time.Duration
	seen map[reconcile.RunID]map[netip.AddrPort]time.Duration // strangers, since when

	barred map[workload.DeviceID]string // from mining, and why
	payees map[workload.DeviceID]payee  // of devices that mine by themselves
}

// payoutCheck is one miner to look at, with all that the look needs.
type payoutCheck struct {
	run       reconcile.Run
	argv      []string
	port      int
	found     string // what is wrong, for people
	strangers []netip.AddrPort
	atPool    bool // The miner is connected to an endpoint of its pool.
	unread    error
}

// checkPayouts looks at every miner that runs, beside the loop.
func (a *Agent) checkPayouts(ctx context.Context) {
	a.call(ctx, func() {
		now := a.config.Boottime()
		if a.payouts.busy || a.payouts.at > 0 && now-a.payouts.at < a.config.CheckPayouts {
			return
		}
		var checks []*payoutCheck
		for _, id := range a.controller.State.RunIDs() {
			run, dev, ok := a.miner(id, a.controller.State.Runs[id].Devices[0])
			w := a.workers[id] // whose meta is complete once its run is there
			if !ok || run.Phase != reconcile.RunRunning || run.PID <= 0 || w == nil || w.meta.Port == 0 {
				continue
			}
			m := w.meta
			m.Run = run
			argv, err := m.command(a.config.minerLocals(dev))
			if err != nil {
				continue
			}
			checks = append(checks, &payoutCheck{run: run, argv: argv, port: m.Port})
		}
		if len(checks) == 0 {
			return
		}
		a.payouts.busy, a.payouts.at = true, now
		a.wg.Go(func() {
			pools := resolvePools(ctx, checks)
			tables := map[string][]socket{}
			for _, c := range checks {
				c.look(pools[c.run.ID], tables)
			}
			a.call(ctx, func() { a.payoutsChecked(checks) })
		})
	})
}

func (a *Agent) payoutsChecked(checks []*payoutCheck) {
	a.payouts.busy = false
	if a.payouts.seen == nil {
		a.payouts.seen = map[reconcile.RunID]map[netip.AddrPort]time.Duration{}
	}
	now := a.config.Boottime()
	for _, c := range checks {
		run, dev, ok := a.miner(c.run.ID, c.run.Devices[0])
		if !ok || run.PID != c.run.PID || run.Phase != reconcile.RunRunning {
			continue
		}
		limit := strangerLooks * a.config.CheckPayouts
		if run.Mine.DevFee > 0 {
			limit = feeLooks * a.config.CheckPayouts
			if c.atPool {
				c.strangers = nil
			}
		}
		before, after := a.payouts.seen[run.ID], map[netip.AddrPort]time.Duration{}
		for _, to := range c.strangers {
			since, was := before[to]
			if !was {
				since = now
			}
			if after[to] = since; now-since >= limit && c.found == "" {
				c.found = fmt.Sprintf("it has been connected for %s to %s, which is no endpoint of pool %s", workload.FormatSpan(now-since), to, run.Mine.Pool)
			}
		}
		a.payouts.seen[run.ID] = after
		if c.unread != nil {
			a.config.Log.Debug("payout not checked", "run", run.ID, "error", c.unread)
		}
		if c.found != "" {
			a.config.Log.Error("miner does not keep to the payout policy", "run", run.ID, "device", dev.ID, "text", c.found)
			a.tellAil(dev, watchdog.Fault(codePayout), c.found)
			a.apply(reconcile.Ailing{Run: run.ID, Note: c.found, Wait: payoutWait})
		}
	}
}

// look compares one miner's processes with its order. A process that has gone
// meanwhile says nothing.
func (c *payoutCheck) look(pools []netip.AddrPort, tables map[string][]socket) {
	root := int(c.run.PID)
	live := commandLine(root)
	if live == nil {
		return
	}
	if !sameCommand(live, c.argv) {
		c.found = "its command line differs from the order: " + withoutPassword(firstDifference(live, c.argv), c.run.Mine)
		return
	}
	holders := map[string]int{} // of sockets, by inode
	for _, pid := range family(root) {
		if err := sockets(pid, holders); err != nil && c.unread == nil {
			c.unread = err
		}
	}
	for _, s := range connections(root, tables) {
		// Who asks it what it does has its own port for the near end. A machine that it steers
		// may take a minute to answer.
		pid, its := holders[s.inode]
		if !its || int(s.local.Port()) == c.port || s.remote.Addr().String() == c.run.Address {
			continue
		}
		if !slices.Contains(pools, s.remote) && !slices.Contains(pools, netip.AddrPortFrom(netip.Addr{}, s.remote.Port())) {
			c.strangers = append(c.strangers, s.remote)
		} else if word := payout.FindForeignAddress(commandLine(pid), c.argv); word != "" {
			c.found = fmt.Sprintf("its process %d is connected to the pool and names %.120q, which was not ordered", pid, word)
		} else {
			c.atPool = true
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

// connections are those that are established in the network namespace of a
// process. The kernel walks all of its sockets for such a list, so that each
// namespace is read once a round.
func connections(pid int, tables map[string][]socket) []socket {
	space, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/net", pid))
	if list, known := tables[space]; known && err == nil {
		return list
	}
	list := []socket{}
	for _, table := range []string{"tcp", "tcp6"} {
		file, err := os.Open(fmt.Sprintf("/proc/%d/net/%s", pid, table))
		if err != nil {
			continue
		}
		for lines := bufio.NewScanner(file); lines.Scan(); { // a busy node has thousands
			if !bytes.Contains(lines.Bytes(), established) {
				continue
			}
			if s, ok := parseSocket(lines.Text()); ok && s.state == tcpEstablished {
				list = append(list, s)
			}
		}
		file.Close()
	}
	tables[space] = list
	return list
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

const tcpEstablished = 1

// established is that state as a line has it.
var established = []byte(" 01 ")

type socket struct {
	local, remote netip.AddrPort
	state         uint64
	inode         string
}

// parseSocket reads a line of /proc/net/tcp or tcp6: addresses are hexadecimal
// words in the machine's own order of bytes.
func parseSocket(line string) (socket, bool) {
	f := strings.Fields(line)
	if len(f) < 10 {
		return socket{}, false
	}
	local, ok1 := parseAddress(f[1])
	remote, ok2 := parseAddress(f[2])
	state, err := strconv.ParseUint(f[3], 16, 8)
	return socket{local, remote, state, f[9]}, ok1 && ok2 && err == nil
}

func parseAddress(s string) (netip.AddrPort, bool) {
	host, port, ok := strings.Cut(s, ":")
	n, err := strconv.ParseUint(port, 16, 16)
	raw, errHex := hex.DecodeString(host)
	if !ok || err != nil || errHex != nil || len(raw) != 4 && len(raw) != 16 {
		return netip.AddrPort{}, false
	}
	for i := 0; i < len(raw); i += 4 { // both machines we build for are little-endian
		slices.Reverse(raw[i : i+4])
	}
	addr, _ := netip.AddrFromSlice(raw)
	return netip.AddrPortFrom(addr.Unmap(), uint16(n)), true
}

// resolvePools finds the addresses of each order's pools. One whose name does
// not resolve now stands for any address with its port.
func resolvePools(ctx context.Context, checks []*payoutCheck) map[reconcile.RunID][]netip.AddrPort {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	known := map[string][]netip.AddrPort{}
	out := map[reconcile.RunID][]netip.AddrPort{}
	for _, c := range checks {
		for _, text := range c.run.Mine.Endpoints {
			list, ok := known[text]
			if e, err := stratum.ParseEndpoint(text); !ok && err == nil {
				addrs, err := net.DefaultResolver.LookupNetIP(ctx, "ip", e.Host)
				for _, ip := range addrs {
					list = append(list, netip.AddrPortFrom(ip.Unmap(), uint16(e.Port)))
				}
				if err != nil {
					list = append(list, netip.AddrPortFrom(netip.Addr{}, uint16(e.Port)))
				}
				known[text] = list
			}
			out[c.run.ID] = append(out[c.run.ID], list...)
		}
	}
	return out
}
