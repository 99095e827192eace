package e2e

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

var (
	jobEnds     = flag.Int("ends", 9, "seeded ends of jobs of TestEndsOfJobs")
	endsFirst   = flag.Int("ends-first", 0, "the round of seeds to begin with")
	endsFor     = flag.Duration("ends-for", time.Hour, "begin no round after so long")
	endsAtOnce  = flag.Int("ends-clusters", 1, "clusters that they happen in, side by side")
	endsOfModel = []string{"RTX 3080", "RTX 3070", "V100"} // of each model one job at a time
)

// ways are those in which a job ends. All lanes lose their node at once.
var ways = []string{"cancel", "crash", "limit", "preemption"}

const nodeLost = "lost node"

// How long a step waits for the others once a task has ended: as -W says, or, where it
// asks them to end, as long as they may take to save.
const (
	stepWait = time.Second
	killWait = 30 * time.Second
)

// endEnter begins everything that runs in a lane. What starts looks whether anything of
// another start still lives, and then holds a file for as long as it or a process that
// it has started does: the kernel lets go with the last of them.
const endEnter = `me=$SLUICE_JOB.$SLUICE_ATTEMPT
for f in "$LANE"/held.*; do
  case $f in "$LANE/held.$me."*|*'*') continue;; esac
  flock -sn "$f" true || echo "$me starts while ${f##*/} is held" >> "$LANE/broken"
done
exec 9>> "$LANE/held.$me.${SLURM_PROCID:-$RANK}"; flock 9
`

// endRank is a rank of the job that ends: it writes, waits, is told to end and saves, or
// ends by itself. It notes how many of its lines have surely been written.
const endRank = endEnter + `[ "$SLUICE_ATTEMPT" = 1 ] || exit 0
r=$SLURM_PROCID n=0
tell() { sed -n "$((n+1)),$((n+$1))s/^/$r: /p;$((n+$1))q" "$LANE/../lines" && n=$((n+$1)) && echo $n > "$LANE/wrote.$r"; }
leave() { tell $SAVED; sleep $SAVING; tell 1; exit 0; }
trap leave TERM
[ "$DEAF" = $r ] && trap '' TERM
[ "$STRAY" = $r ] && { setsid sleep 1000 & }
tell $BURST
: > "$LANE/up.$r"
if [ "$DIES" = $r ]; then
  until [ -e "$LANE/up.$((1-r))" ]; do sleep 0.05; done
  sleep $AFTER; tell $SAVED; eval "$DYING"
fi
while :; do sleep 1000 9>&- & wait $!; done
`

// lane is one line of jobs and what they leave.
type lane struct {
	c      *cluster
	t      *testing.T
	dir    string
	model  string
	way    string
	gone   [2]time.Time // when the last process of a rank was no more
	watch  sync.WaitGroup
	job    string
	next   string // what comes after it
	script string
	wait   time.Duration // of its step
	env    map[string]string
}

// A job is over when its processes are, and not before: what comes after it starts
// then, all that it wrote is in its log, and a rank that is gone takes its gang along.
// All of that is judged by what the processes themselves leave.
func TestEndsOfJobs(t *testing.T) {
	t.Parallel()
	e := &ends{counts: map[string]int{}}
	began := time.Now()
	t.Run("clusters", func(t *testing.T) {
		for k := range *endsAtOnce {
			t.Run(strconv.Itoa(k), func(t *testing.T) {
				t.Parallel()
				e.play(t, k)
			})
		}
	})
	n := 0
	for _, count := range e.counts {
		n += count
	}
	figure(t, "%d ends of jobs in %.0f s at a load of %s: %v", n, time.Since(began).Seconds(), load(), e.counts)
	figure(t, "a rank gone -> the last of its gang gone, where a step waits %s or asks them to end: %v", stepWait, spreadOf(e.spans))
}

// ends counts what has been tried.
type ends struct {
	mu     sync.Mutex
	counts map[string]int
	spans  []time.Duration
}

// play has one cluster play its part of the rounds.
func (e *ends) play(t *testing.T, part int) {
	h := newHome(t)
	c := lone(h)
	policy, devices := slurmPolicy, []string(nil)
	for _, model := range endsOfModel {
		devices = append(devices, "1x"+model)
		if !strings.Contains(policy, "model: "+model+"\n") {
			policy += "---\nkind: DeviceProfile\nmodel: " + model + "\ntraining: {speed: 1.0, power: 300W}\nidle: 30W\nswitch: {warmup: 1s}\n"
		}
	}
	c.cli().apply(h.write("policy.yaml", policy))
	agents := map[string]*process{}
	for _, n := range []string{"n1", "n2"} {
		agents[n] = c.agent(n, devices...)
	}
	for n := range agents {
		c.ready(n, time.Minute)
	}
	var lines strings.Builder
	for i := range 400_000 {
		fmt.Fprintf(&lines, "%d of what it has to say\n", i+1)
	}
	h.write("ends/lines", lines.String())
	began := time.Now()
	for round := *endsFirst + part; (round-*endsFirst)*len(endsOfModel) < *jobEnds && !t.Failed() && time.Since(began) < *endsFor; round += *endsAtOnce {
		rng := rand.New(rand.NewPCG(uint64(round), 14))
		lose, lost := round%5 == 1, []string{"n1", "n2"}[rng.IntN(2)]
		var all []*lane
		for i, model := range endsOfModel {
			l := &lane{c: c, t: t, model: model, dir: h.path("ends", fmt.Sprintf("%d-%d", round, i)), way: ways[(round*len(endsOfModel)+i)%len(ways)]}
			if lose {
				l.way = nodeLost
			}
			l.draw(rng)
			all = append(all, l)
		}
		var up, done sync.WaitGroup
		fallen := make(chan struct{})
		for _, l := range all {
			up.Add(1)
			done.Go(func() { l.play(up.Done, fallen) })
		}
		up.Wait()
		if lose && !t.Failed() {
			h.fell(lost)
			agents[lost] = h.start("agent-"+lost, nil, c.agentArgs(lost, devices...)...)
		}
		close(fallen)
		done.Wait()
		for _, l := range all {
			spans := l.judge(lost)
			e.mu.Lock()
			e.counts[l.way]++
			e.spans = append(e.spans, spans...)
			e.mu.Unlock()
			if !t.Failed() {
				os.RemoveAll(l.dir) // a thousand of them would fill a disk
			}
		}
	}
}

func load() string {
	text, _ := os.ReadFile("/proc/loadavg")
	one, _, _ := strings.Cut(string(text), " ")
	return one
}

// fell ends all that a node runs at once, as the loss of its power does.
func (h *home) fell(node string) {
	ofNode := func(p alive) bool {
		env, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", p.pid))
		return strings.Contains("\x00"+string(env), "\x00SLUICE_NODE="+node+"\x00") || slices.ContainsFunc(p.args, func(a string) bool { return strings.HasPrefix(a+"/", h.path(node)+"/") })
	}
	for quiet := 0; quiet < 3; quiet++ {
		for _, p := range h.left() {
			if ofNode(p) {
				syscall.Kill(p.pid, syscall.SIGKILL)
				quiet = 0
			}
		}
	}
}

// draw chooses what the job does until its end.
func (l *lane) draw(rng *rand.Rand) {
	seconds := func(ms int) string { return fmt.Sprintf("%.3f", float64(rng.IntN(ms))/1000) }
	l.env = map[string]string{"LANE": l.dir, "BURST": strconv.Itoa(1 + rng.IntN(2000)), "SAVED": strconv.Itoa(1 + rng.IntN(2000)), "SAVING": seconds(500), "AFTER": seconds(300), "DIES": "-", "DEAF": "-", "STRAY": "-"}
	if rng.IntN(10) == 0 {
		l.env["SAVED"] = "150000" // some megabytes, at the last moment
	}
	options := "-K1"
	l.wait = killWait
	switch {
	case l.way == "crash":
		l.env["DIES"], l.env["DYING"] = strconv.Itoa(rng.IntN(2)), []string{"exit 3", "kill -9 $$"}[rng.IntN(2)]
		if rng.IntN(2) == 0 {
			options = fmt.Sprintf("-K0 -W%.0f", stepWait.Seconds())
			l.wait = stepWait
			l.env["DEAF"] = strconv.Itoa(rng.IntN(3))
		}
	case l.way != nodeLost:
		l.env["DEAF"], l.env["STRAY"] = strconv.Itoa(rng.IntN(6)), strconv.Itoa(rng.IntN(4))
	}
	l.script = "#!/bin/sh\nexec srun -l " + options + " bash \"$LANE/rank.sh\"\n"
}

// play runs the job to its end and what comes after it.
func (l *lane) play(up func(), fallen <-chan struct{}) {
	isUp := sync.OnceFunc(up)
	defer isUp()
	for name, text := range map[string]string{"rank.sh": endRank, "next.sh": endEnter} {
		l.c.h.write(filepath.Join("ends", filepath.Base(l.dir), name), text)
	}
	limits := "{attempts: 1}"
	if l.way == "limit" {
		limits = "{attempts: 1, time: 2s}"
	}
	env := ""
	for _, name := range slices.Sorted(func(yield func(string) bool) {
		for name := range l.env {
			if !yield(name) {
				return
			}
		}
	}) {
		env += fmt.Sprintf("%s: %q, ", name, l.env[name])
	}
	l.job = l.submit("first", fmt.Sprintf("command: [sluice, slurm, batch], script: %q, env: {%s SLUICE_BATCH_OUTPUT: %q}", l.script, env, l.dir+"/out.%r"), "0.50", limits, "")
	for rank := range l.gone {
		l.watch.Go(func() { l.gone[rank] = l.last(rank) })
	}
	if l.way != "limit" {
		poll(l.t, time.Minute, "both ranks are up", func() (bool, string) {
			time.Sleep(50 * time.Millisecond)
			marks, _ := filepath.Glob(l.dir + "/up.*")
			return len(marks) == 2, l.state()
		})
	}
	isUp()
	bid, after := "0.50", fmt.Sprintf("after: [{job: %q, on: end}]\n", l.job)
	if l.way == "preemption" {
		bid, after = "5.00", ""
	}
	l.next = l.submit("next", fmt.Sprintf("command: [bash, %q], env: {LANE: %q}", l.dir+"/next.sh", l.dir), bid, "{attempts: 3}", after)
	if l.way == "cancel" {
		if _, err := l.c.servers[0].CancelJob(brief(l.t, time.Minute), &sluicev1.CancelJobRequest{Id: l.job, RequestId: "cancel-" + l.job}); err != nil {
			l.t.Error(err)
		}
	}
	<-fallen
	for _, id := range []string{l.next, l.job} {
		poll(l.t, time.Minute, "job "+id+" is over", func() (bool, string) {
			time.Sleep(200 * time.Millisecond) // the machine is for the jobs
			j := l.c.job(id)
			return slices.Contains([]string{"succeeded", "failed", "cancelled"}, j.Phase), fmt.Sprint(l.way, j.Phase, j.Reason, j.Attempts, l.state())
		})
	}
	l.c.h.write(filepath.Join("ends", filepath.Base(l.dir), "over"), "")
	l.watch.Wait()
}

func (l *lane) state() string { return fmt.Sprint(l.env, files(l.t, l.dir)) }

func (l *lane) submit(name, run, bid, limits, more string) string {
	doc := fmt.Sprintf("kind: Job\nname: %s-%s\ngang: {gpus: 2, perNode: 1, models: [%s]}\nrun: {workdir: %q, %s}\nvalue: {bid: %s USD/GPU-h}\ncheckpoint: {grace: 6s}\nlimits: %s\n%s",
		name, filepath.Base(l.dir), l.model, l.dir, run, bid, limits, more)
	r, err := l.c.servers[0].SubmitJob(brief(l.t, time.Minute), &sluicev1.SubmitJobRequest{Document: doc, RequestId: name + l.dir})
	if err != nil {
		l.t.Errorf("%v\n%s", err, doc)
	}
	return r.GetId()
}

// last waits for the end of all that a rank has started, and of itself. The zero time
// stands for a rank that never was.
func (l *lane) last(rank int) time.Time {
	var held *os.File
	for held == nil {
		if _, err := os.Stat(fmt.Sprint(l.dir, "/up.", rank)); err == nil {
			if held, err = os.Open(fmt.Sprintf("%s/held.%s.1.%d", l.dir, l.job, rank)); err != nil {
				l.t.Error(err)
				return time.Time{}
			}
		} else if l.t.Failed() || slices.Contains(files(l.t, l.dir), "over") {
			return time.Time{}
		}
		time.Sleep(10 * time.Millisecond)
	}
	defer held.Close()
	for errors.Is(syscall.Flock(int(held.Fd()), syscall.LOCK_SH), syscall.EINTR) {
	}
	return time.Now()
}

// judge compares what the processes have left with what was promised.
func (l *lane) judge(lost string) (spans []time.Duration) {
	bad := func(format string, args ...any) {
		l.t.Errorf("%s, %s %v: %s", filepath.Base(l.dir), l.way, l.env, fmt.Sprintf(format, args...))
	}
	if broken, err := os.ReadFile(l.dir + "/broken"); err == nil {
		bad("%s", broken)
	}
	if after, _ := filepath.Glob(l.dir + "/held." + l.next + ".*"); len(after) != 2 {
		bad("what comes next has not run: %v", files(l.t, l.dir))
	}
	if l.way == "crash" || l.way == nodeLost {
		first, last := l.gone[0], l.gone[1]
		if first.After(last) {
			first, last = last, first
		}
		spans = append(spans, last.Sub(first))
		if over := last.Sub(first); over > l.wait+patience*5*time.Second {
			bad("the gang has outlived its rank by %s", over)
		}
	}
	if l.way == nodeLost && lost == "n1" {
		return spans // what the script had written lay there
	}
	stream, err := l.c.servers[0].JobLogs(brief(l.t, time.Minute), &sluicev1.JobLogsRequest{Id: l.job, Attempt: 1})
	var log strings.Builder
	for err == nil {
		var part *sluicev1.JobLogsResponse
		if part, err = stream.Recv(); err == nil {
			log.Write(part.Data)
		}
	}
	if err != io.EOF {
		bad("its log: %v", err)
	}
	file, _ := os.ReadFile(l.dir + "/out.0") // a job that is preempted begins another
	for name, text := range map[string]string{"log": log.String(), "file": string(file)} {
		for rank := range l.gone {
			if l.way == nodeLost && rank == 1 {
				continue
			}
			wrote, _ := os.ReadFile(fmt.Sprint(l.dir, "/wrote.", rank))
			n, _ := strconv.Atoi(strings.TrimSpace(string(wrote)))
			if have := told(text, rank); have < n {
				bad("rank %d has written %d lines, its %s has %d", rank, n, name, have)
			}
		}
	}
	return spans
}

// told counts the lines of a rank, which have to come one by one from the first.
func told(text string, rank int) (n int) {
	for line := range strings.Lines(text) {
		if line == fmt.Sprintf("%d: %[1]d: %d of what it has to say\n", rank, n+1) {
			n++
		}
	}
	return n
}
