package e2e

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

var crashes = flag.Int("crashes", 0, "at how many of their writes TestCrashPoints kills a server and an agent (with strace)")

// touches are the calls by which a server and an agent change files.
var touches = [2][]string{
	{"pwrite64", "write", "fsync,fdatasync", "rename,renameat,renameat2", "unlink,unlinkat", "ftruncate,fallocate"},
	{"write", "fsync,fdatasync", "rename,renameat,renameat2"},
}

// crasher starts programs that die at one of their calls.
type crasher struct {
	*cluster
	t     *testing.T
	acked []string
	met   map[string]int // what was being done to which file
}

// frail starts a program that the kernel kills as one of its threads is about to make
// the n-th call of a kind. What it has started itself is not traced.
func (c *crasher) frail(host, name, calls string, n int, args []string) *process {
	c.t.Helper()
	command := []string{"-f", "-b", "execve", "-y", "-qq", "-o", c.h.path("crash"), "-e", "trace=" + calls, "-e", fmt.Sprintf("inject=%s:signal=SIGKILL:when=%d", calls, n), c.h.exe}
	return c.h.launch(host, name, exec.Command("strace", append(command, args...)...), nil)
}

var (
	called = regexp.MustCompile(`^\d+ +(\w+)\((?:\d+|AT_FDCWD)?(?:<([^>]*)>)?(?:, )?(?:"([^"]*)")?`)
	digits = regexp.MustCompile(`[0-9a-f-]*\d[0-9a-f-]*`)
)

// note reads which call was the last.
func (c *crasher) note() {
	trace, err := os.ReadFile(c.h.path("crash"))
	if err != nil {
		c.t.Fatal(err)
	}
	last := ""
	for line := range strings.Lines(string(trace)) {
		if m := called.FindStringSubmatch(line); m != nil {
			file := m[2]
			if file == "" || strings.HasPrefix(m[1], "rename") || strings.HasPrefix(m[1], "unlink") {
				file = m[3]
			}
			if rest, ours := strings.CutPrefix(file, c.h.dir+"/"); ours {
				last = m[1] + " " + digits.ReplaceAllString(rest, "N")
			} else {
				last = m[1] + " elsewhere"
			}
		}
	}
	c.met[last]++
}

// use has the cluster work until a process has died, and reports whether it did.
func (c *crasher) use(victim *process, point int) bool {
	s := c.servers[0]
	for n, end := 0, time.Now().Add(20*time.Second); ; n++ {
		select {
		case <-victim.done:
			return true
		case <-time.After(40 * time.Millisecond):
		}
		if time.Now().After(end) {
			return false
		}
		job := heldJob
		if n%8 == 0 {
			job = shortJob
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		if r, err := s.SubmitJob(ctx, &sluicev1.SubmitJobRequest{Document: job, RequestId: fmt.Sprintf("crash-%d-%d", point, n)}); err == nil {
			c.acked = append(c.acked, r.Id)
			if job == heldJob {
				s.CancelJob(ctx, &sluicev1.CancelJobRequest{Id: r.Id})
			}
		}
		cancel()
	}
}

// TestCrashPoints is a campaign: a server and an agent are killed at the first,
// second, third, ... call of each kind that changes a file, and must then start, have
// all that was acknowledged, and leave a running job alone. It plays nothing without
// -crashes.
func TestCrashPoints(t *testing.T) {
	if *crashes == 0 {
		t.Skip("this campaign needs make faults, or -crashes N")
	}
	if _, err := exec.LookPath("strace"); err != nil {
		t.Skip("strace is not installed")
	}
	h := newHome(t)
	c := &crasher{cluster: lone(h), t: t, met: map[string]int{}}
	c.policy("127.0.0.1:1")
	agent := c.agent("n1", "2xRTX 3080")
	c.ready("n1", time.Minute)
	keeper := c.submit(fmt.Sprintf(longJob, 1, 1))
	c.running(keeper, time.Minute)
	before := c.work(keeper)
	s, missed := c.servers[0], 0
	for point := range *crashes {
		kinds := touches[point%2]
		calls, n := kinds[point/2%len(kinds)], 1+point/2/len(kinds)
		var victim *process
		if point%2 == 0 {
			s.kill(t)
			victim = c.frail(s.id, s.id, calls, n, s.args)
		} else {
			agent.kill(t)
			victim = c.frail("n1", agent.name, calls, n, agent.cmd.Args[1:])
		}
		if c.use(victim, point) {
			c.note()
		} else {
			missed++
			for _, p := range h.left() {
				if strings.HasSuffix(p.args[0], "/sluice") && len(p.args) > 1 && p.args[1] == []string{"server", "agent"}[point%2] {
					syscall.Kill(p.pid, syscall.SIGKILL)
				}
			}
			victim.exit(t, time.Minute)
		}
		if point%2 == 0 {
			s.start(h)
		} else {
			agent = h.startOn("n1", agent.name, nil, agent.cmd.Args[1:]...)
		}
		poll(t, time.Minute, fmt.Sprintf("after %s %d all that was acknowledged is there", calls, n), func() (bool, string) {
			if id, err := c.lacks(s, c.acked); id != "" || err != nil {
				return false, fmt.Sprintf("job %q is missing, %v\n%s", id, err, tail(s.log(), 500))
			}
			return c.nodeState("n1") == "ready", "n1 is " + c.nodeState("n1")
		})
		if now, ok := h.workOf(keeper); !ok || !sameWork([]work{now}, []work{before}) {
			t.Fatalf("after %s %d the running job is %v; it was %v", calls, n, now, before)
		}
	}
	agree(t, c.cluster)
	t.Logf("campaign kills %d", *crashes-missed)
	figure(t, "%d acknowledged jobs; %d of %d processes died at a call:", len(c.acked), *crashes-missed, *crashes)
	for _, what := range slices.Sorted(maps.Keys(c.met)) {
		figure(t, "%4d %s", c.met[what], what)
	}
	if missed > *crashes/2 {
		t.Errorf("only %d of %d processes died at a call", *crashes-missed, *crashes)
	}
}
