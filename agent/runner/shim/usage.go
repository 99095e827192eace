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
	Memory   int64 `json:"memory"` // resident now, bytes
	Peak     int64 `json:"peak"`   // the most that a look has found, or that one process had; 0 = not known
}

// meter adds up what a workload uses. Where its cgroup counts, it is asked; else the
// processes are gone through, which misses nothing of their time: what has ended is in
// its parent's figures, or was reaped here.
type meter struct {
	mu     sync.Mutex
	used   Usage
	reaped [2]time.Duration // user and system time of children that the shim has reaped
	next   time.Time        // no process is looked at before
}

// walkShare bounds what going through processes costs: so many times as long as it took
// the next one waits.
const walkShare = 100

// ownTime is this process's processor time. The clock on the wall would count the wait for
// a processor too, and a busy node's figures would stand still for minutes.
func ownTime() time.Duration {
	var ts unix.Timespec
	unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &ts)
	return time.Duration(ts.Nano())
}

// guardMost is more memory than a guard has. Its mark stays with the process when that
// becomes the workload: below it only looks tell what the workload had.
const guardMost = 64 << 20

// reap notes a child that is gone, with all that it had waited for.
func (m *meter) reap(r *unix.Rusage) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.reaped[0] += time.Duration(r.Utime.Nano())
	m.reaped[1] += time.Duration(r.Stime.Nano())
	if most := r.Maxrss << 10; most > guardMost {
		m.used.Peak = max(m.used.Peak, most)
	}
}

// look brings the figures up to date and returns them.
func (m *meter) look(box containment, shim int) Usage {
	m.mu.Lock()
	defer m.mu.Unlock()
	user, system, timed := cgroupTimes(box)
	memory, sized := cgroupMemory(box.memory)
	if now := time.Now(); (!timed || !sized) && !now.Before(m.next) {
		before := ownTime()
		tree := walk(shim)
		if !timed {
			user, system, timed = m.reaped[0]+tree.user, m.reaped[1]+tree.system, true
		}
		if !sized {
			memory, sized = tree.resident, true
		}
		m.next = now.Add(walkShare * (ownTime() - before))
	}
	if timed {
		m.time(user, system)
	}
	if sized {
		m.used.Memory = memory
		m.used.Peak = max(m.used.Peak, memory)
	}
	return m.used
}

// time never runs backwards, though processes end between two readings.
func (m *meter) time(user, system time.Duration) {
	m.used.UserMs = max(m.used.UserMs, user.Milliseconds())
	m.used.SystemMs = max(m.used.SystemMs, system.Milliseconds())
}

// total is what was used in the end, once all is reaped. Who was ended at a limit of
// memory had reached it.
func (m *meter) total(box containment, limit int64) *Usage {
	m.mu.Lock()
	defer m.mu.Unlock()
	if user, system, ok := cgroupTimes(box); ok {
		m.time(user, system)
	}
	m.time(m.reaped[0], m.reaped[1])
	if limit > 0 && box.oomKills() > 0 {
		m.used.Peak = max(m.used.Peak, limit)
	}
	u := m.used
	u.Memory = 0
	return &u
}

// cgroupTimes reads what version 2 counts in every cgroup.
func cgroupTimes(box containment) (user, system time.Duration, ok bool) {
	if box.kind != ContainCgroup2 {
		return 0, 0, false
	}
	f := keyed(filepath.Join(box.dir, "cpu.stat"))
	u, ok := f["user_usec"]
	return time.Duration(u) * time.Microsecond, time.Duration(f["system_usec"]) * time.Microsecond, ok
}

// cgroupMemory is what the processes themselves hold: files that the kernel keeps in
// memory for them would go when others need the room. Pages that processes share count
// once.
func cgroupMemory(dir string) (int64, bool) {
	if dir == "" {
		return 0, false
	}
	f := keyed(filepath.Join(dir, "memory.stat"))
	if anon, ok := f["anon"]; ok { // version 2
		return anon + f["shmem"], true
	}
	rss, ok := f["total_rss"]
	return rss + f["total_shmem"], ok
}

// keyed reads lines of a name and a number.
func keyed(file string) map[string]int64 {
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

// tree is what the live processes below one have used, with those of their children that
// have ended.
type tree struct {
	user, system time.Duration
	resident     int64
}

// tick is the unit of processor time in /proc, whatever the kernel's own is.
const tick = time.Second / 100

func walk(root int) (t tree) {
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
		number := func(field int) int64 { n, _ := strconv.ParseInt(string(f[field-3]), 10, 64); return n } // as proc(5) counts
		t.user += time.Duration(number(14)+number(16)) * tick
		t.system += time.Duration(number(15)+number(17)) * tick
		t.resident += number(24) * int64(os.Getpagesize())
	}
	return t
}
