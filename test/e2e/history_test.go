package e2e

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"google.golang.org/grpc/codes"
	grpcstatus "google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/wait"
)

var faultRounds = flag.Int("rounds", 1, "how many faults TestHistoryKeepsItsPromises brings about")

const heldJob = `kind: Job
name: held
gang: {gpus: 1, models: [RTX 3080]}
run: {command: [sleep, "100000"]}
value: {bid: 0.60 USD/GPU-h}
`

// wrote is an acknowledged write.
type wrote struct {
	job, request string
	index        uint64
	cancelled    uint64 // an entry behind the acknowledged cancellation; 0 = not cancelled
}

// saw is what a server showed: at least all entries up to index.
type saw struct {
	server string
	index  uint64
	phases map[string]string
}

// record is the history of what clients were told.
type record struct {
	c     *cluster
	lives map[string]*atomic.Int64 // of servers: counts their deaths
	pause time.Duration            // of each client between its rounds
	began time.Time
	mu    sync.Mutex
	wrote []wrote
	saw   []saw
	steps []porcupine.Operation // by all clients on one another's jobs
	fault []string
}

// step is what a person does to a job; an empty verb is a look at what a server
// answers with.
type step struct{ verb, job string }

// place is where a job is in the queue, as far as people decide it.
type place struct{ held, cancelled bool }

// conflict is the answer to who acts on a job that has ended.
const conflict = "conflict"

// places is what the answers about each job have to be explained by.
var places = porcupine.Model{
	Init: func() any { return place{} },
	Step: func(state, input, output any) (bool, any) {
		p := state.(place)
		switch input.(step).verb {
		case "cancel":
			return output == "", place{cancelled: true}
		case "hold", "release":
			if p.cancelled {
				return output == conflict, p
			}
			return output == "", place{held: input.(step).verb == "hold"}
		}
		switch output { // a phase
		case "cancelled":
			return p.cancelled, p
		case "held":
			return p.held, p
		case "active": // it may be held for the time after
			return !p.cancelled, p
		}
		return p == place{}, p
	},
}

// steer has a person hold, release or cancel a job that somebody may act on at the
// same time, and notes when and what the answer was.
func (r *record) steer(client, n int, rng *rand.Rand, job string) {
	s := step{[]string{"hold", "release", "hold", "release", "cancel"}[rng.IntN(5)], job}
	request := fmt.Sprintf("client-%d-%d-step", client, n)
	op := porcupine.Operation{ClientId: client, Input: s, Call: int64(time.Since(r.began)), Output: ""}
	var j *sluicev1.Job
	_, applied := r.any(rng, func(ctx context.Context, to *server) (err error) {
		switch s.verb {
		case "hold":
			j, err = to.HoldJob(ctx, &sluicev1.HoldJobRequest{Id: job, RequestId: request})
		case "release":
			j, err = to.ReleaseJob(ctx, &sluicev1.ReleaseJobRequest{Id: job, RequestId: request})
		default:
			j, err = to.CancelJob(ctx, &sluicev1.CancelJobRequest{Id: job, RequestId: request})
		}
		switch grpcstatus.Code(err) {
		case codes.Aborted, codes.FailedPrecondition:
			op.Output, err = conflict, nil
		case codes.NotFound:
			r.wrong("server %s does not know job %s, which was acknowledged: %v", to.id, job, err)
		}
		return err
	})
	op.Return = int64(time.Since(r.began))
	r.mu.Lock()
	defer r.mu.Unlock()
	r.steps = append(r.steps, op)
	if j != nil && applied { // the answer shows the job at some moment of the call
		op.Input, op.Output = step{job: job}, j.Phase
		r.steps = append(r.steps, op)
	}
}

func (r *record) wrong(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.fault = append(r.fault, fmt.Sprintf(format, args...))
}

// any calls servers in turn from a drawn one until one acknowledges. That server may not have applied the command:
// after half of the call's time, a follower that has lost its leader answers without it (part.AwaitCommitted).
func (r *record) any(rng *rand.Rand, f func(context.Context, *server) error) (s *server, applied bool) {
	const timeout = time.Second
	for n := rng.IntN(3); ; n++ {
		s = r.c.servers[n%3]
		began := time.Now()
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		err := f(ctx, s)
		cancel()
		if err == nil {
			return s, time.Since(began) < timeout/2
		}
		if grpcstatus.Code(err) == codes.InvalidArgument { // it stays so
			r.wrong("server %s: %v", s.id, err)
			return s, false
		}
		time.Sleep(5 * time.Millisecond)
	}
}

// client writes and reads until it is told to stop.
func (r *record) client(name int, stop <-chan struct{}) {
	rng := rand.New(rand.NewPCG(uint64(name), 1))
	for n := 0; ; n++ {
		select {
		case <-stop:
			return
		case <-time.After(r.pause):
		}
		w := wrote{request: fmt.Sprintf("client-%d-%d", name, n)}
		var resp *sluicev1.SubmitJobResponse
		submit := func(ctx context.Context, s *server) (err error) {
			resp, err = s.SubmitJob(ctx, &sluicev1.SubmitJobRequest{Document: heldJob, RequestId: w.request})
			return err
		}
		r.any(rng, submit)
		if resp == nil {
			return
		}
		w.job, w.index = resp.Id, resp.LogIndex
		if n%4 == 0 { // the same again is the same job, whoever is asked
			if r.any(rng, submit); resp.Id != w.job {
				r.wrong("request %s was given jobs %s and %s", w.request, w.job, resp.Id)
			}
		}
		if n%3 == 0 {
			op := porcupine.Operation{ClientId: name, Input: step{"cancel", w.job}, Call: int64(time.Since(r.began)), Output: ""}
			s, applied := r.any(rng, func(ctx context.Context, s *server) error {
				_, err := s.CancelJob(ctx, &sluicev1.CancelJobRequest{Id: w.job, RequestId: w.request + "-cancel"})
				return err
			})
			op.Return = int64(time.Since(r.began))
			r.mu.Lock()
			r.steps = append(r.steps, op)
			r.mu.Unlock()
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			if st, err := s.GetStatus(ctx, &sluicev1.GetStatusRequest{}); err == nil && applied {
				w.cancelled = st.LogIndex
			}
			cancel()
		}
		r.mu.Lock()
		r.wrote = append(r.wrote, w)
		shared := r.wrote[len(r.wrote)-1-rng.IntN(min(6, len(r.wrote)))] // of the newest
		r.mu.Unlock()
		r.steer(name, n, rng, shared.job)
		r.read(r.c.servers[rng.IntN(3)])
	}
}

// read notes what one life of a server shows, and that it never goes back.
func (r *record) read(s *server) {
	life := r.lives[s.id].Load()
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	before, err := s.GetStatus(ctx, &sluicev1.GetStatusRequest{})
	if err != nil {
		return
	}
	list, err := s.ListJobs(ctx, &sluicev1.ListJobsRequest{All: true})
	if err != nil {
		return
	}
	after, err := s.GetStatus(ctx, &sluicev1.GetStatusRequest{})
	if err != nil || r.lives[s.id].Load() != life {
		return
	}
	if after.LogIndex < before.LogIndex {
		r.wrong("server %s went back from entry %d to %d", s.id, before.LogIndex, after.LogIndex)
	}
	v := saw{s.id, before.LogIndex, map[string]string{}}
	for _, j := range list.Jobs {
		v.phases[j.Id] = j.Phase
	}
	r.mu.Lock()
	r.saw = append(r.saw, v)
	r.mu.Unlock()
}

// check compares what was read with what had been acknowledged.
func (r *record) check(t *testing.T) {
	jobs := map[string]string{}
	for _, w := range r.wrote {
		if was, ok := jobs[w.job]; ok {
			t.Errorf("job %s was acknowledged to %s and %s", w.job, was, w.request)
		}
		jobs[w.job] = w.request
	}
	for _, v := range r.saw {
		for _, w := range r.wrote {
			phase, ok := v.phases[w.job]
			if w.index <= v.index && !ok {
				t.Errorf("server %s at entry %d does not show job %s of entry %d", v.server, v.index, w.job, w.index)
			}
			if w.cancelled > 0 && w.cancelled <= v.index && ok && phase != "cancelled" {
				t.Errorf("server %s at entry %d shows job %s as %s; its cancellation was acknowledged by entry %d", v.server, v.index, w.job, phase, w.cancelled)
			}
		}
	}
	for _, f := range r.fault {
		t.Error(f)
	}
}

// judge compares all that clients were told: with what had been acknowledged, with
// one order of what was done to each job, and with what every server has at the end.
func (r *record) judge(t *testing.T) {
	r.check(t)
	jobs := map[string][]porcupine.Operation{}
	for _, op := range r.steps {
		jobs[op.Input.(step).job] = append(jobs[op.Input.(step).job], op)
	}
	for job, steps := range jobs {
		if !porcupine.CheckOperations(places, steps) {
			t.Errorf("no order explains the answers about job %s:", job)
			for _, op := range steps {
				t.Errorf("  %10.6f to %10.6f s: client %d, %s: %q", time.Duration(op.Call).Seconds(), time.Duration(op.Return).Seconds(), op.ClientId, op.Input.(step).verb, op.Output)
			}
		}
	}
	figure(t, "%d acknowledged writes, %d reads, %d steps judged", len(r.wrote), len(r.saw), len(r.steps))
	if len(r.wrote) < 10 || len(r.saw) < 10 {
		t.Errorf("only %d writes and %d reads: the faults met nobody", len(r.wrote), len(r.saw))
	}
	var acked []string
	for _, w := range r.wrote {
		acked = append(acked, w.job)
	}
	for _, s := range r.c.servers { // all of it, on every server
		poll(t, time.Minute, s.id+" has every job", func() (bool, string) {
			if id, err := r.c.lacks(s, acked); id != "" || err != nil {
				return false, fmt.Sprintf("job %q is missing: %v", id, err)
			}
			return true, ""
		})
	}
	agree(t, r.c)
}

// Clients write and read through all servers while servers, the agent and the
// policy store are killed and stopped and, as root, their links cut and slow.
// An acknowledged write is never lost, a request is taken once, what a server
// shows at an entry has all acknowledged up to it, and for what is done to each job
// there is an order that explains all answers. It plays nothing without -rounds.
func TestHistoryKeepsItsPromises(t *testing.T) {
	if *faultRounds == 0 {
		t.Skip("this campaign needs make faults, or -rounds N")
	}
	if *faultRounds == 1 { // A longer campaign reports times, so it runs alone.
		t.Parallel()
	}
	h := newHome(t)
	if os.Getuid() == 0 {
		h.wire = newWire(t)
	}
	c := trio(h)
	c.policy("127.0.0.1:1")
	agent := c.agent("n1", "2xRTX 3080")
	c.ready("n1", time.Minute)
	tr := newTrouble(t, c, agent, 0)
	tr.r.awaitTraffic(t)
	for range *faultRounds {
		tr.fault()
	}
	tr.r.awaitTraffic(t)
	tr.end()
}

// awaitTraffic waits for ten more writes and reads, so that even a single fault has a history around it.
func (r *record) awaitTraffic(t *testing.T) {
	t.Helper()
	count := func() int {
		r.mu.Lock()
		defer r.mu.Unlock()
		return min(len(r.wrote), len(r.saw))
	}
	before := count()
	wait.Until(t, "the clients write and read", func() bool { return count() >= before+10 })
}

// histogram counts durations by quarters of a second.
func histogram(d []time.Duration) string {
	counts := map[time.Duration]int{}
	var last time.Duration
	for _, v := range d {
		b := v / (250 * time.Millisecond)
		counts[b]++
		last = max(last, b)
	}
	var out []string
	for b := range last + 1 {
		out = append(out, fmt.Sprintf("<%d ms: %d", (b+1)*250, counts[b]))
	}
	return strings.Join(out, ", ")
}
