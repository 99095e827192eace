package e2e

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

var cutLinks = flag.Bool("cuts", false, "have TestCutLinks cut and slow links (as root, with network namespaces)")

// links is a cluster whose links a test cuts, with what was acknowledged to it.
type links struct {
	*cluster
	t     *testing.T
	acked []string
}

// write has some of the servers acknowledge a job.
func (l *links) write(what string, servers []*server) time.Duration {
	l.t.Helper()
	began := time.Now()
	id, err := firstWrite(l.t, servers, what, time.Minute)
	if err != nil {
		l.t.Fatalf("%s: no write within a minute: %v", what, err)
	}
	l.acked = append(l.acked, id)
	return time.Since(began)
}

// powerless waits until a server neither leads nor acknowledges anything.
func (l *links) powerless(s *server, what string) {
	l.t.Helper()
	pollClosely(l.t, time.Minute, what+": "+s.id+" stops leading", func() (bool, string) {
		st, err := l.status(s)
		return err == nil && st.Leader != s.id, fmt.Sprint(st.GetLeader(), err)
	})
	if r, err := s.SubmitJob(brief(l.t, 3*time.Second), &sluicev1.SubmitJobRequest{Document: shortJob, RequestId: what + "-minority"}); err == nil {
		l.t.Errorf("%s: %s acknowledged job %s alone", what, s.id, r.Id)
	}
}

// whole waits until all servers follow one leader. One that ended itself, as on a disk
// that was too busy to write for seconds, is started again, as its service would.
func (l *links) whole(what string) *server {
	l.t.Helper()
	leader := l.leader()
	pollClosely(l.t, time.Minute, what+": the servers are one group again", func() (bool, string) {
		leader = l.leader()
		for _, s := range l.servers {
			select {
			case <-s.done:
				s.start(l.h)
			default:
			}
			if st, err := l.status(s); err != nil || st.Leader != leader.id {
				return false, fmt.Sprintf("%s follows %q, %s leads, %v", s.id, st.GetLeader(), leader.id, err)
			}
		}
		return true, ""
	})
	return leader
}

// Servers, agents, policy store and pool are on hosts of their own, and the links
// between them are cut and slow. A leader without a majority leads nobody.
// A node that hears no server goes on mining, and its training ends by its lease before it is given to another node. It is a campaign and plays nothing
// without -cuts: on a machine with too much to do, leaders that lose one another for
// the load alone start the wait for the lease anew each time.
func TestCutLinks(t *testing.T) {
	t.Parallel()
	if !*cutLinks {
		t.Skip("this campaign needs make faults, or -cuts")
	}
	h := newHome(t)
	h.wire = newWire(t)
	l := &links{cluster: trio(h), t: t}
	const pool = "127.0.0.1:3333" // each node has one: practice never leaves a machine
	for _, node := range []string{"n1", "n2"} {
		h.startOn(node, "pool-"+node, nil, "practice", "pool", "--listen", pool)
	}
	l.policy(pool)
	l.agent("n1", "1xRTX 3080", "1xRTX 3070")
	l.ready("n1", time.Minute)
	job := l.submit(leasedJob)
	l.running(job, time.Minute)
	first := l.work(job)
	var miner work
	poll(t, time.Minute, "the other device mines", func() (bool, string) {
		i := slices.IndexFunc(h.works(), func(w work) bool { return w.job == "" })
		if i >= 0 {
			miner = h.works()[i]
		}
		return i >= 0, fmt.Sprint(h.works())
	})
	l.agent("n2", "1xRTX 3080")
	l.ready("n2", time.Minute)
	w := watch(l.cluster)
	defer w.end(t)

	all := []string{"s1", "s2", "s3"}
	h.wire.part("n1", all...)
	cut := time.Now()
	earliest := h.leaseLeft("n1", first) + grace + margin

	// Both ways: the leader stands alone, though agents and people reach it.
	old := l.leader()
	others, names := l.besides(old)
	h.wire.part(old.id, names...)
	figure(t, "leader cut off -> first acknowledged write: %.0f ms", float64(l.write("cut", others).Milliseconds()))
	l.powerless(old, "cut")
	h.wire.heal(old.id, names...)

	// One way: the leader is heard and hears nobody.
	deaf := l.whole("cut")
	others, names = l.besides(deaf)
	for _, name := range names {
		h.wire.cut(name, deaf.id)
	}
	figure(t, "leader deaf -> first acknowledged write: %.0f ms", float64(l.write("deaf", others).Milliseconds()))
	l.powerless(deaf, "deaf")
	h.wire.heal(deaf.id, names...)
	l.whole("deaf")

	h.wire.slow(75*time.Millisecond, 50*time.Millisecond)
	time.Sleep(time.Second)
	h.wire.slow(0, 0)
	l.whole("slow")
	l.write("slow", l.servers)

	pollClosely(t, time.Minute, "the shim ends the training of the lone node", func() (bool, string) { return !first.lives(), first.String() })
	if !miner.lives() {
		t.Error("the lone node has ceased to mine")
	}
	var last, before *sluicev1.Attempt
	pollClosely(t, 2*time.Minute, "the job runs on the other node", func() (bool, string) {
		j := l.job(job)
		if n := len(j.Attempts); n > 1 {
			last, before = j.Attempts[n-1], j.Attempts[n-2]
		}
		return last != nil && last.Phase == "running" && last.Devices[0] == "n2/0", fmt.Sprint(j.Phase, j.Attempts)
	})
	if again := time.Since(cut); before.Reason.Code == "SILENT" && again < earliest {
		t.Errorf("the job was started anew after %s; the lease is only sure to be over after %s", again, earliest)
	}
	if met := h.wire.heal("n1", all...); met == 0 {
		t.Error("no packet met a cut link")
	}
	l.ready("n1", time.Minute)
	if !miner.lives() {
		t.Error("the miner did not outlive the cut")
	}
	if j := l.job(job); j.Attempts[len(j.Attempts)-1].Number != last.Number {
		t.Errorf("job %s did not go on: %v", job, j.Attempts)
	}
	agree(t, l.cluster)
	for _, s := range l.servers {
		if id, err := l.lacks(s, l.acked); id != "" || err != nil {
			t.Errorf("server %s does not have job %q, which was acknowledged: %v", s.id, id, err)
		}
	}
}
