//go:build linux

package shim

import (
	"bytes"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// requestSave sends the signal that asks the workload to save. Most signals kill a process that has no handler for
// them, and a launcher such as torchrun handles few: its workers would die with it before they have saved.
// So the tree is walked from the top. A process that handles the signal gets it, and is responsible for
// the children that it started in their own groups. If a process does not handle it, its children are
// tried. If none does, a workload that reads its orders has been told there, and any other has nothing to
// save.
func (k *keeper) requestSave(sig unix.Signal) {
	if sig != unix.SIGTERM { // Every launcher handles SIGTERM.
		tree := processes()
		if tree.signalHandlers(k.state.Work.PID, sig) > 0 || k.talk.snapshot() != nil {
			return
		}
	}
	unix.Kill(-k.work, sig)
}

// processStatus holds the fields of /proc/<pid>/status that the shim needs.
type processStatus struct {
	local, parent, group int    // local is the pid in the shim's namespace.
	session              int    // This id is in the shim's namespace too.
	handled              uint64 // This mask holds the signals that it catches, blocks or ignores.
}

// signal forwards a user's signal to the processes that handle it, as requestSave does. If none does or
// can, it signals all of them.
func (k *keeper) signal(sig unix.Signal) (reached int) {
	tree := processes()
	if reached = tree.signalHandlers(k.state.Work.PID, sig); reached > 0 {
		return reached
	}
	return tree.signal(k.state.Work.PID, sig)
}

// signal reaches a process before its children: a script that outlived a child would go on
// with its next line, and could end as a success.
func (f processTree) signal(pid int, sig unix.Signal) (reached int) {
	if p, ok := f[pid]; ok && unix.Kill(p.local, sig) == nil {
		reached++
	}
	for child, c := range f { // among siblings, order does not matter
		if c.parent == pid {
			reached += f.signal(child, sig)
		}
	}
	return reached
}

// descendsFrom reports whether a process is root or one of its descendants.
func (f processTree) descendsFrom(pid, root int) bool {
	for range len(f) {
		if pid == root {
			return true
		}
		p, ok := f[pid]
		if !ok {
			return false
		}
		pid = p.parent
	}
	return false
}

type processTree map[int]processStatus // The key is the host's pid.

func (f processTree) signalHandlers(pid int, sig unix.Signal) (asked int) {
	p, ok := f[pid]
	if !ok {
		return 0
	}
	handles := p.handled>>(sig-1)&1 == 1
	if handles && unix.Kill(p.local, sig) == nil {
		asked++
	}
	for child, c := range f { // each gets it once: order does not matter
		if c.parent == pid && (!handles || c.group == p.group) {
			asked += f.signalHandlers(child, sig)
		}
	}
	return asked
}

// processes reads the process tree of this shim. /proc may be the host's, where other jobs have the same
// local pids, and may reuse namespace numbers that this job had a moment ago.
func processes() processTree {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil
	}
	own := statusOf("self")["NSpid"]
	if len(own) == 0 {
		return nil
	}
	self, _ := strconv.Atoi(string(own[0])) // The kernel writes a valid number.
	depth := len(own) - 1
	all := processTree{}
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		s := statusOf(e.Name())
		if m, ok := parseProcessStatus(s, depth); ok {
			all[pid] = m
		}
	}
	return all.subtree(self)
}

// subtree returns a process and its descendants, by the pids of /proc.
func (f processTree) subtree(root int) processTree {
	kept := processTree{}
	for pid, p := range f { // each by itself: order does not matter
		if f.descendsFrom(pid, root) {
			kept[pid] = p
		}
	}
	return kept
}

// statusOf reads the fields of a status file. A process that has exited has none.
func statusOf(name string) map[string][][]byte {
	text, _ := os.ReadFile("/proc/" + name + "/status")
	fields := map[string][][]byte{}
	for line := range bytes.Lines(text) {
		if key, rest, ok := bytes.Cut(line, []byte(":")); ok {
			fields[string(key)] = bytes.Fields(rest)
		}
	}
	return fields
}

// parseProcessStatus parses a process's status as seen from the pid namespace at the given depth.
func parseProcessStatus(s map[string][][]byte, depth int) (m processStatus, ok bool) {
	number := func(key string, at int) int {
		if at < 0 || at >= len(s[key]) {
			return -1
		}
		n, err := strconv.Atoi(string(s[key][at]))
		if err != nil {
			return -1
		}
		return n
	}
	m = processStatus{local: number("NSpid", depth), parent: number("PPid", 0), group: number("NSpgid", 0), session: number("NSsid", depth)}
	for _, key := range []string{"SigCgt", "SigBlk", "SigIgn"} {
		if len(s[key]) == 1 {
			mask, _ := strconv.ParseUint(string(s[key][0]), 16, 64)
			m.handled |= mask
		}
	}
	return m, m.local > 0 && m.parent >= 0
}
