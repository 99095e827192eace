//go:build linux

package shim

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Usage is what the processes of a workload have used so far.
type Usage struct {
	UserMs   int64 `json:"user_ms"`
	SystemMs int64 `json:"system_ms"`
	Memory   int64 `json:"memory"` // Memory is the current resident size in bytes.
	Peak     int64 `json:"peak"`   // Peak is the largest sample or single process; 0 means unknown.
}

// meter adds up what a workload uses. It reads the cgroup's counters if there are any, and otherwise walks
// the processes. That misses no CPU time: an exited process counts in its parent's figures, or was reaped
// here.
type meter struct {
	mu     sync.Mutex
	used   Usage
	reaped [2]time.Duration // These are the user and system time of reaped children.
	next   time.Time        // The next walk waits until this time.
}

// walkShare bounds the cost of walking the processes: the next walk waits this many times as long as the
// last one took.
const walkShare = 100

// ownCPUTime returns this process's CPU time. Wall time would include waiting for a processor, and a busy
// node's figures would stand still for minutes.
func ownCPUTime() time.Duration {
	var ts unix.Timespec
	unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &ts)
	return time.Duration(ts.Nano())
}

// maxGuardMemory exceeds the memory of any guard. A guard's peak stays with the process when it becomes the
// workload, so below this size only samples show what the workload used.
const maxGuardMemory = 64 << 20

// reap records the usage of an exited child, including the children that it waited for.
func (m *meter) reap(r *unix.Rusage) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.reaped[0] += time.Duration(r.Utime.Nano())
	m.reaped[1] += time.Duration(r.Stime.Nano())
	if most := r.Maxrss << 10; most > maxGuardMemory {
		m.used.Peak = max(m.used.Peak, most)
	}
}

// sample updates the figures and returns them.
func (m *meter) sample(box containment, shim int) Usage {
	m.mu.Lock()
	defer m.mu.Unlock()
	user, system, timed := cgroupTimes(box)
	memory, sized := cgroupMemory(box.memory)
	if now := time.Now(); (!timed || !sized) && !now.Before(m.next) {
		before := ownCPUTime()
		tree := walk(shim)
		if !timed {
			user, system, timed = m.reaped[0]+tree.user, m.reaped[1]+tree.system, true
		}
		if !sized {
			memory, sized = tree.resident, true
		}
		m.next = now.Add(walkShare * (ownCPUTime() - before))
	}
	if timed {
		m.recordTimes(user, system)
	}
	if sized {
		m.used.Memory = memory
		m.used.Peak = max(m.used.Peak, memory)
	}
	return m.used
}

// recordTimes records CPU times. They never decrease, even if processes exit between two readings.
func (m *meter) recordTimes(user, system time.Duration) {
	m.used.UserMs = max(m.used.UserMs, user.Milliseconds())
	m.used.SystemMs = max(m.used.SystemMs, system.Milliseconds())
}

// total returns the final usage, once all processes are reaped. A workload that was killed at its memory
// limit had reached that limit.
func (m *meter) total(box containment, limit int64) *Usage {
	m.mu.Lock()
	defer m.mu.Unlock()
	if user, system, ok := cgroupTimes(box); ok {
		m.recordTimes(user, system)
	}
	m.recordTimes(m.reaped[0], m.reaped[1])
	if limit > 0 && box.oomKills() > 0 {
		m.used.Peak = max(m.used.Peak, limit)
	}
	u := m.used
	u.Memory = 0
	return &u
}

// cgroupTimes reads the CPU times that every cgroup of version 2 counts.
func cgroupTimes(box containment) (user, system time.Duration, ok bool) {
	if box.kind != ContainCgroup2 {
		return 0, 0, false
	}
	f := readCounters(filepath.Join(box.dir, "cpu.stat"))
	u, ok := f["user_usec"]
	return time.Duration(u) * time.Microsecond, time.Duration(f["system_usec"]) * time.Microsecond, ok
}

// cgroupMemory returns the memory that the processes themselves hold. It leaves out the page cache, which
// the kernel can reclaim. Shared pages count once.
func cgroupMemory(dir string) (int64, bool) {
	if dir == "" {
		return 0, false
	}
	f := readCounters(filepath.Join(dir, "memory.stat"))
	if anon, ok := f["anon"]; ok { // This is a cgroup of version 2.
		return anon + f["shmem"], true
	}
	rss, ok := f["total_rss"]
	return rss + f["total_shmem"], ok
}

// readCounters reads lines of a name and a number.
func readCounters(file string) map[string]int64 {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil
	}
	out := map[string]int64{}
	for line := range strings.Lines(string(data)) {
		if name, value, ok := strings.Cut(strings.TrimSpace(line), " "); ok {
			if n, err := strconv.ParseInt(value, 10, 64); err == nil {
				out[name] = n
			}
		}
	}
	return out
}

// treeUsage is the usage of a process's live descendants, including their exited children.
type treeUsage struct {
	user, system time.Duration
	resident     int64
}

// tick is the unit of processor time in /proc, whatever the kernel's own is.
const tick = time.Second / 100

func walk(root int) (t treeUsage) {
	for _, p := range descendants(root) {
		dir := "/proc/" + strconv.Itoa(p.PID)
		line, err := os.ReadFile(dir + "/stat")
		if err != nil {
			continue
		}
		f := bytes.Fields(line[bytes.LastIndexByte(line, ')')+1:])
		if len(f) < 22 {
			continue
		}
		number := func(field int) int64 { n, _ := strconv.ParseInt(string(f[field-3]), 10, 64); return n } // Fields are numbered as in proc(5).
		t.user += time.Duration(number(14)+number(16)) * tick
		t.system += time.Duration(number(15)+number(17)) * tick
		t.resident += number(24) * int64(os.Getpagesize())
	}
	return t
}
