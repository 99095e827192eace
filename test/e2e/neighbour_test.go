package e2e

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

var (
	neighbourFor  = flag.Duration("neighbour-for", 0, "how long the greedy tenant of TestGreedyNeighbour goes on; the test then also asserts speed")
	neighbourSeed = flag.Uint64("neighbour-seed", 1, "the seed of its moves")
)

const (
	neighbourMemory = 1 << 20 // KiB
	neighbourPrice  = 2_000_000
)

// neighbourPolicy has two tenants. Red may take every GPU that blue leaves idle. {limits} is filled in.
const neighbourPolicy = `kind: Cluster
name: default
currency: USD
minDwell: 1s
maxGrace: 5s
---
kind: Site
name: hall
zone: UTC
power: {cap: 20kW, halls: [{name: air, cap: 20kW, cooling: {pue: 1.20}}]}
tariff: flat
---
kind: Tariff
name: flat
currency: USD
bands: [{price: 0.020 USD/kWh}]
---
kind: DeviceProfile
model: RTX 3080
training: {speed: 1.0, power: 300W}
idle: 22W
switch: {warmup: 1s}
---
kind: Tenant
name: blue
guarantee: 2 GPU
transferPrice: 2 USD/GPU-h
mounts: [none]
---
kind: Tenant
name: red
transferPrice: 2 USD/GPU-h
mounts: [none]
{limits}`

// The short form has low limits, which it reaches quickly. The long form has the defaults, apart from the two
// whose defaults would take an hour or half of the disk.
const (
	shortLimits = "limits: {waitingJobs: 4000, documents: 2MiB, secrets: 10, services: 5, streams: 8, openCalls: 60, changes: 1000, disk: 16MiB}\n"
	longLimits  = "limits: {changes: 4000, disk: 128MiB}\n"
)

// crashReport finds the cause of a crash, which lies far before the end of a log.
var crashReport = regexp.MustCompile(`(?m)^(fatal error|panic): (.*\n){1,60}`)

// TestGreedyNeighbour gives tenant red every call that it may make and every key of a job, at and beyond each
// limit. Tenant blue submits ordinary jobs beside it, and must lose nothing.
func TestGreedyNeighbour(t *testing.T) {
	long := *neighbourFor > 0
	limits := longLimits
	if !long {
		t.Parallel()
		limits = shortLimits
	}
	h := newHome(t)
	c := lone(h)
	s := c.servers[0]
	capMemory(t, s)
	c.cli().apply(h.write("policy.yaml", strings.ReplaceAll(neighbourPolicy, "{limits}", limits)))
	agent := c.agent("n1", "10xRTX 3080")
	c.ready("n1", time.Minute)
	person := func(name, tenant string) abused {
		token := c.cli().must("", "token", "person", name, "--role", "submitter", "--bind", "--tenant", tenant)
		return abused{GRPC: s.grpc, HTTP: s.http, CA: c.ca(), Token: token}
	}
	blue := newOrdinaryTenant(t, person("bob", "blue"))
	steady := blue.start("steady", "echo steady; exec sleep 3600")
	if t.Failed() {
		return
	}
	red := newGreedyTenant(t, s, person("rita", "red"), steady)

	quietJobs := 1
	if long {
		quietJobs = 20
	}
	quiet := blue.work(func(jobs int) bool { return jobs < quietJobs })
	if long {
		checkTenfoldInput(t, s, red)
	}

	done := make(chan struct{})
	var ordinary sync.WaitGroup
	var beside experience
	ordinary.Go(func() { beside = blue.work(func(int) bool { return !isClosed(done) }) })
	stop := sync.OnceFunc(func() { close(done); ordinary.Wait() })
	defer stop()
	result := red.play()
	stop()
	figure(t, "seed %d: red made %d calls, of which %d were refused", *neighbourSeed, result.All, result.Refused)
	for _, p := range []*process{s.process, agent} {
		if isClosed(p.done) {
			t.Fatalf("%s has ended: %s", p.name, crashReport.FindString(p.log()))
		}
	}
	checkPeak(t, s, "under the campaign")
	blue.checkLosses(steady)
	if long {
		checkSpeed(t, quiet, beside)
	}
	checkNextStart(t, c)
}

// checkSpeed compares what a tenant has met beside a greedy one with a quiet cluster.
func checkSpeed(t *testing.T, quiet, beside experience) {
	t.Helper()
	for _, f := range []struct {
		name          string
		quiet, beside spread
	}{{"start", spreadOf(quiet.starts), spreadOf(beside.starts)}, {"answer", spreadOf(quiet.answers), spreadOf(beside.answers)}} {
		ratio := float64(f.beside.p50) / float64(f.quiet.p50)
		figure(t, "blue's median %s takes %.2f times that of a quiet cluster: %v, against %v", f.name, ratio, f.beside, f.quiet)
		if ratio > abuseFactor {
			t.Errorf("blue's median %s takes %s, want at most %d times %s", f.name, f.beside.p50, abuseFactor, f.quiet.p50)
		}
	}
}

// checkNextStart kills the server, which then reads all that red has written into the log.
func checkNextStart(t *testing.T, c *cluster) {
	t.Helper()
	s := c.servers[0]
	last, err := c.status(s)
	if err != nil {
		t.Fatal(err)
	}
	s.kill(t)
	s.start(c.h)
	capMemory(t, s)
	poll(t, 2*time.Minute, "the server has read its log again", func() (bool, string) {
		if isClosed(s.done) {
			t.Fatal("the server has ended at its next start")
		}
		now, err := c.status(s)
		return err == nil && now.LogIndex > last.LogIndex, fmt.Sprint(err)
	})
	checkPeak(t, s, "at its next start")
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// capMemory makes the server end if it takes more than neighbourMemory.
func capMemory(t *testing.T, s *server) {
	t.Helper()
	if testenv.Race() { // The race detector takes several times the program's memory.
		return
	}
	if err := unix.Prlimit(s.pid, unix.RLIMIT_DATA, &unix.Rlimit{Cur: neighbourMemory << 10, Max: neighbourMemory << 10}, nil); err != nil {
		t.Fatal(err)
	}
}

func checkPeak(t *testing.T, s *server, when string) {
	t.Helper()
	peak := s.memory(t, "VmHWM")
	figure(t, "the server's memory %s: at most %d MiB", when, peak>>10)
	if peak > neighbourMemory && !testenv.Race() {
		t.Errorf("the server had %d MiB %s, want at most %d", peak>>10, when, neighbourMemory>>10)
	}
}

// checkTenfoldInput submits, lists and cancels an array of the usual size, then one with ten times the tasks,
// and one with ten times the variables. It takes the server's processor time, which other programs hardly change.
func checkTenfoldInput(t *testing.T, s *server, g *greedyTenant) {
	t.Helper()
	const tasks, variables, repeats = 500, 80, 5
	measure := func(tasks, variables int) time.Duration {
		defer g.cancelAll()
		before := processorTime(t, s.pid)
		id, err := g.submit(arrayJob(tasks, variables, 60, farFuture))
		if err != nil {
			t.Fatal(err)
		}
		if listed := g.list(&sluicev1.ListJobsRequest{Ids: []string{id}}); len(listed) != tasks {
			t.Fatalf("the pages have %d jobs, want %d", len(listed), tasks)
		}
		return processorTime(t, s.pid) - before
	}
	measure(tasks, variables)
	usualPeak := s.memory(t, "VmHWM")
	for _, input := range []struct {
		name             string
		tasks, variables int
	}{{"tasks", 10 * tasks, variables}, {"variables", tasks, 10 * variables}} {
		// The two sizes alternate, so that both meet the same kept jobs and the same machine.
		var usualTime, took time.Duration
		for range repeats {
			usualTime += measure(tasks, variables) / repeats
			took += measure(input.tasks, input.variables) / repeats
		}
		peak := s.memory(t, "VmHWM")
		timeRatio, memoryRatio := float64(took)/float64(usualTime), float64(peak)/float64(usualPeak)
		figure(t, "ten times the %s take %.1f times the time (%s) and %.1f times the memory (%d MiB)", input.name, timeRatio, took.Round(time.Millisecond), memoryRatio, peak>>10)
		if max(timeRatio, memoryRatio) > 10 {
			t.Errorf("ten times the %s take %.1f times the time and %.1f times the memory, want at most 10", input.name, timeRatio, memoryRatio)
		}
	}
}

// processorTime returns how long all threads of a process have computed.
func processorTime(t *testing.T, pid int) time.Duration {
	t.Helper()
	const schedulerClock = 2 // Linux derives a process's clock from its id and this kind, as clock_getcpuclockid does.
	var used unix.Timespec
	if err := unix.ClockGettime(int32(^pid<<3|schedulerClock), &used); err != nil {
		t.Fatal(err)
	}
	return time.Duration(used.Nano())
}

// ordinaryTenant submits one short job after another, within its guarantee.
type ordinaryTenant struct {
	sluicev1.OperatorClient
	t      *testing.T
	logs   map[string]string // It holds what each job has printed, by id.
	failed bool              // A job was refused or lost, so further ones would say nothing new.
	experience
}

// experience holds how long a tenant's jobs took to start, and its calls to be answered.
type experience struct{ starts, answers []time.Duration }

func newOrdinaryTenant(t *testing.T, at abused) *ordinaryTenant {
	conn := at.dial(at.Token)
	t.Cleanup(func() { conn.Close() })
	return &ordinaryTenant{OperatorClient: sluicev1.NewOperatorClient(conn), t: t, logs: map[string]string{}}
}

// work runs jobs for as long as more says, and at least one.
func (o *ordinaryTenant) work(more func(jobs int) bool) experience {
	o.experience = experience{}
	for jobs := 0; jobs == 0 || (more(jobs) && !o.failed); jobs++ {
		name := fmt.Sprint("result-", len(o.logs))
		id := o.start(name, "echo "+name+"; sleep 0.3")
		o.await(id, "ends", func(j *sluicev1.Job) bool { return workload.Phase(j.Phase).Final() })
	}
	return o.experience
}

// start submits a job that prints its name, and waits until it runs.
func (o *ordinaryTenant) start(name, script string) (id string) {
	began := time.Now()
	document := fmt.Sprintf("kind: Job\nname: %s\ntenant: blue\ngang: {gpus: 1}\nrun: {command: [sh, -c, %q]}\n", name, script)
	m, err := o.SubmitJob(brief(o.t, patience*time.Minute), &sluicev1.SubmitJobRequest{Document: document})
	if err != nil {
		o.t.Errorf("blue's job is refused: %v", err)
		o.failed = true
		return ""
	}
	o.logs[m.Id] = name + "\n"
	o.await(m.Id, "starts", func(j *sluicev1.Job) bool { return j.StartedMs != 0 || workload.Phase(j.Phase).Final() })
	o.starts = append(o.starts, time.Since(began))
	return m.Id
}

// await polls a job, and times each answer.
func (o *ordinaryTenant) await(id, what string, reached func(*sluicev1.Job) bool) {
	pause := 5 * time.Millisecond
	if *neighbourFor == 0 { // The short form saves processor time, and asserts no speed.
		pause = 50 * time.Millisecond
	}
	ctx := brief(o.t, patience*time.Minute)
	for id != "" {
		began := time.Now()
		j, err := o.GetJob(ctx, &sluicev1.GetJobRequest{Id: id})
		if err != nil {
			o.t.Errorf("blue waits until job %s %s: %v", id, what, err)
			o.failed = true
			return
		}
		o.answers = append(o.answers, time.Since(began))
		if reached(j) {
			return
		}
		time.Sleep(pause)
	}
}

// checkLosses checks that the tenant has all its jobs and no others, that none was disturbed, and that each has
// its log and costs the agreed price.
func (o *ordinaryTenant) checkLosses(steady string) {
	t := o.t
	t.Helper()
	list, err := o.ListJobs(brief(t, patience*time.Minute), &sluicev1.ListJobsRequest{All: true, Rows: true, Spent: true})
	if err != nil || len(list.GetJobs()) != len(o.logs) {
		t.Fatalf("blue has %d jobs (%v), want the %d that it submitted", len(list.GetJobs()), err, len(o.logs))
	}
	var lostLogs, disturbed int
	var overpaid int64
	for _, j := range list.Jobs {
		want := workload.Succeeded
		if j.Id == steady {
			want = workload.Active
		}
		if j.Phase != string(want) || len(j.Attempts) != 1 || j.GetLost().GetDeviceMs() != 0 || j.Held {
			disturbed++
			t.Errorf("job %s is %s with the attempts %v, want it %s with one", j.Id, j.Phase, j.Attempts, want)
		}
		if got, err := o.log(j.Id); err != nil || got != o.logs[j.Id] {
			lostLogs++
			t.Errorf("job %s has the log %q (%v), want %q", j.Id, got, err, o.logs[j.Id])
		}
		const rounding = 10
		due := workload.Rate(neighbourPrice).Over(j.GetSpent().GetDeviceMs(), workload.Up)
		if over := j.GetSpent().GetBidMicro() - int64(due); over > rounding || j.BidMicroPerHour != neighbourPrice {
			overpaid += over
			t.Errorf("job %s costs %v at a bid of %d, want %d millionths", j.Id, j.GetSpent(), j.BidMicroPerHour, due)
		}
	}
	figure(t, "of blue's %d jobs, %d lost their log and %d lost guaranteed GPU time; blue overpaid %d millionths", len(list.Jobs), lostLogs, disturbed, overpaid)
}

func (o *ordinaryTenant) log(id string) (text string, err error) {
	stream, err := o.JobLogs(brief(o.t, patience*time.Minute), &sluicev1.JobLogsRequest{Id: id})
	for err == nil {
		var m *sluicev1.JobLogsResponse
		m, err = stream.Recv()
		text += string(m.GetData())
	}
	if errors.Is(err, io.EOF) {
		return text, nil
	}
	return text, err
}
