package guest

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// lenderOf returns the lender of a node with four GPUs, which finds a loan on its disk.
func lenderOf(t *testing.T, g Guest, found loan) *Lender {
	t.Helper()
	host := Host{
		Dir: t.TempDir(), Boot: "b", Log: slog.New(slog.DiscardHandler), Changed: func() {},
		GPUs: func() int { return 4 }, GPUProcesses: func(context.Context) []int { return nil },
	}
	expect.NoError(t, shim.WriteJSON(host.Dir, loanFile, found, false))
	l, err := NewLender(Config{Kind: workload.GuestSlurm, Guest: g, Stop: "true", Start: "true", Poll: time.Second}, host)
	expect.NoError(t, err)
	return l
}

func TestOnlyAGuestThatHasNotLeftIsFenced(t *testing.T) {
	for name, c := range map[string]struct {
		how    Ending
		guest  fakeGuest
		fenced bool
	}{
		"confirmed":                   {Confirmed, fakeGuest{}, false},
		"overdue":                     {Overdue, fakeGuest{}, true},
		"interrupted, and obeys":      {Interrupted, fakeGuest{node: busyNode(), obeys: true}, false},
		"interrupted, and stays":      {Interrupted, fakeGuest{node: busyNode()}, true},
		"the agent itself uses a GPU": {Confirmed, fakeGuest{pids: []int{os.Getpid()}}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := lenderOf(t, &c.guest, loan{})
			expect.NoError(t, l.Begin(time.Minute))
			expect.Equal(t, name+": a second loan", workload.KindOf(l.Begin(time.Minute)), workload.Unavailable)
			l.End(t.Context(), c.how)
			expect.Equal(t, name+": fenced", l.current().Fenced, c.fenced)
			expect.Equal(t, name+": held", l.Claim(), "")
			expect.Equal(t, name+": the next loan is refused", l.Begin(time.Minute) != nil, c.fenced)
		})
	}
}

func TestAProcessThatOutlivesTheConfirmationIsKilled(t *testing.T) {
	t.Parallel()
	work := exec.CommandContext(t.Context(), "sleep", "60")
	expect.NoError(t, work.Start())
	l := lenderOf(t, &fakeGuest{pids: []int{work.Process.Pid}}, loan{Lent: true})
	l.End(t.Context(), Confirmed)
	expect.Equal(t, "loan", l.current(), loan{Fenced: true, Boot: "b"})
	expect.Equal(t, "the process", fmt.Sprint(work.Wait()), "signal: killed")
}

func TestAnAgentThatStopsLeavesTheLoanToTheNext(t *testing.T) {
	l := lenderOf(t, &fakeGuest{}, loan{Lent: true})
	ctx, stop := context.WithCancel(t.Context())
	stop()
	l.End(ctx, Overdue)
	expect.Equal(t, "loan", l.current(), loan{Lent: true})
	expect.NoError(t, l.Status().Fault)
}

func TestALoanThatCannotBeRecordedDoesNotBegin(t *testing.T) {
	l := lenderOf(t, &fakeGuest{}, loan{})
	l.host.Dir = os.DevNull
	expect.Equal(t, "refused", l.Begin(time.Minute) != nil, true)
	expect.Equal(t, "loan", l.current(), loan{})
}

func TestAPollClosesABarredNode(t *testing.T) {
	fenced := loan{Fenced: true, Boot: "b"}
	stuck := loan{Lent: true, Fenced: true, Boot: "b"}
	leaving := Node{Work: []Work{{Name: "a", Leaving: true}}}
	for name, c := range map[string]struct {
		before    loan
		node      Node
		command   string // It stops and starts the daemon.
		want      loan
		evictions int
	}{
		"open":                             {loan{}, Node{Open: true}, "true", loan{}, 0},
		"work without a loan stays":        {loan{}, busyNode(), "true", loan{Occupied: "a"}, 0},
		"that work is leaving":             {loan{Occupied: "a"}, leaving, "true", loan{Occupied: "a"}, 0},
		"that work has left":               {loan{Occupied: "a"}, Node{}, "true", loan{}, 0},
		"the record of killed work":        {loan{}, leaving, "true", loan{}, 0},
		"fenced and empty":                 {fenced, Node{}, "true", loan{Recovers: true}, 0},
		"fenced with work":                 {fenced, busyNode(), "true", fenced, 1},
		"the daemon does not start":        {fenced, Node{}, "false", fenced, 0},
		"the fence works at last":          {stuck, Node{}, "true", loan{Recovers: true}, 0},
		"the fence fails":                  {stuck, busyNode(), "false", stuck, 1},
		"the fence fails on an empty node": {stuck, Node{}, "false", stuck, 0},
	} {
		g := &fakeGuest{node: c.node}
		l := lenderOf(t, g, c.before)
		l.config.Stop, l.config.Start = c.command, c.command
		l.SetUse(Use{Barred: true})
		l.poll(t.Context(), false)
		expect.Equal(t, name, l.current(), c.want)
		expect.Equal(t, name+": open", g.node.Open, false)
		expect.Equal(t, name+": evictions", len(g.evictions), c.evictions)
		expect.Equal(t, name+": lendable", l.Status().Lendable, !c.want.Fenced)
	}
}

func TestANodeIsClosedOnlyWhileSluiceNeedsIt(t *testing.T) {
	open, closedBusy := Node{Open: true}, Node{Work: busyNode().Work}
	for name, c := range map[string]struct {
		found  loan
		node   Node
		use    Use
		open   bool
		holder string
	}{
		"resting":                   {loan{}, Node{}, Use{}, true, "slurm (the node has yet to be closed)"},
		"about to mine":             {loan{Open: true}, open, Use{Planned: true}, false, ""},
		"busy before Sluice came":   {loan{Open: true}, busyNode(), Use{Planned: true}, true, "slurm (a)"},
		"busy, and closed earlier":  {loan{Occupied: "a"}, closedBusy, Use{}, true, "slurm (a)"},
		"work beside a miner":       {loan{}, closedBusy, Use{Running: true, Planned: true}, false, "slurm (a)"},
		"busy under a cap":          {loan{Open: true}, busyNode(), Use{Barred: true}, false, "slurm (a)"},
		"closed, under an old plan": {loan{}, Node{}, Use{Undecided: true}, false, ""},
		"open, under an old plan":   {loan{Open: true}, open, Use{Undecided: true}, true, "slurm (the node has yet to be closed)"},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := &fakeGuest{node: c.node}
			l := lenderOf(t, g, c.found)
			l.SetUse(c.use)
			l.poll(t.Context(), true)
			expect.Equal(t, name+": open", g.node.Open, c.open)
			expect.Equal(t, name+": holder", l.Claim(), c.holder)
			expect.Equal(t, name+": evictions", len(g.evictions), 0)
		})
	}
}

func TestANodeStaysClosedBetweenTwoUses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &fakeGuest{}
		l := lenderOf(t, g, loan{})
		openAfter := func(d time.Duration) bool {
			time.Sleep(d)
			l.poll(t.Context(), true)
			return g.node.Open
		}
		expect.Equal(t, "holder", l.Claim(), "")
		expect.Equal(t, "open after the claim", openAfter(time.Hour), false)
		l.SetUse(Use{Running: true, Planned: true})
		l.SetUse(Use{})
		expect.Equal(t, "open just after the end", openAfter(reopenAfter-time.Second), false)
		expect.Equal(t, "open later", openAfter(time.Second), true)
	})
}

func TestACapEvictsWorkWithoutALoan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &fakeGuest{node: busyNode(), obeys: true}
		l := lenderOf(t, g, loan{Open: true, Occupied: "a"})
		l.SetUse(Use{Barred: true, EvictWithin: time.Minute})
		l.poll(t.Context(), true)
		expect.Equal(t, "node", g.node, Node{})
		expect.Equal(t, "loan", l.current(), loan{Grace: time.Minute})
	})
}

func TestALoanThatCannotStartEvictsNothing(t *testing.T) {
	g := &fakeGuest{node: busyNode()}
	l := lenderOf(t, g, loan{Open: true, Occupied: "a"})
	expect.NoError(t, l.Begin(time.Minute))
	l.Abandon()
	l.poll(t.Context(), true)
	expect.Equal(t, "evictions", len(g.evictions), 0)
	expect.Equal(t, "loan", l.current(), loan{Grace: time.Minute, Open: true, Occupied: "a"})
}

func TestAGivenBackNodeOpensWhateverSluiceWants(t *testing.T) {
	for _, found := range []loan{{}, {Lent: true}, {Lent: true, Fenced: true, Boot: "b"}} {
		g := &fakeGuest{node: Node{Work: busyNode().Work}}
		l := lenderOf(t, g, found)
		l.SetUse(Use{Planned: true, Barred: true})
		expect.NoError(t, GiveBack(l.host.Dir))
		l.poll(t.Context(), false)
		_, has, err := HasNode(t.Context(), g, l.host.Dir)
		expect.NoError(t, err)
		expect.Equal(t, fmt.Sprint(found, ": the guest has the node"), has, true)
		expect.Equal(t, "evictions", len(g.evictions), 0)
		expect.Equal(t, "holder", l.Claim(), "slurm (the node is given back)")
		expect.NoError(t, UndoGiveBack(l.host.Dir))
		l.poll(t.Context(), false)
		expect.Equal(t, "holder after the undo", l.Claim(), "slurm (a)")
	}
}

func TestWorkThatAnEmptyNodeDoesNotStartStopsAskingForIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &fakeGuest{node: Node{Open: true}, queue: []workload.GuestRequest{{ID: "one", GPUs: 1, Nodes: 1}, {ID: "wide", GPUs: 1, Nodes: 2}}}
		l := lenderOf(t, g, loan{Lent: true})
		l.Adopt()
		waitingAfter := func(d time.Duration) []workload.GuestRequest {
			time.Sleep(d)
			l.poll(t.Context(), true)
			return l.Status().Report.Waiting
		}
		waitingAfter(0)
		expect.Equal(t, "after a minute", waitingAfter(refusedAfter), g.queue)
		expect.Equal(t, "later", waitingAfter(time.Second), g.queue[1:])
		g.node.Open = false
		expect.Equal(t, "on the closed node", waitingAfter(time.Second), g.queue[1:])
		expect.Equal(t, "at the next try", waitingAfter(refusedFor), g.queue)
	})
}

func TestTheGuestLearnsWhatAFenceHasKilled(t *testing.T) {
	g := &fakeGuest{node: Node{Open: true, Work: []Work{{ID: "1", Requeue: true}, {ID: "2"}}}}
	l := lenderOf(t, g, loan{Lent: true})
	l.Adopt()
	l.poll(t.Context(), true)
	l.End(t.Context(), Overdue)
	g.node = Node{Work: []Work{{ID: "1", Leaving: true}}}
	l.poll(t.Context(), true)
	l.poll(t.Context(), true)
	expect.Equal(t, "killed while it still ends", len(g.recovered), 0)
	g.node = Node{}
	l.poll(t.Context(), true)
	expect.Equal(t, "killed", g.recovered, []string{"1"})
}

func TestWorkStartedAtTheMeanOfItsGPUs(t *testing.T) {
	node := Node{Work: []Work{{GPUs: 3, Started: time.Unix(100, 0)}, {GPUs: 1, Started: time.Unix(500, 0)}, {GPUs: 1}, {Leaving: true, Started: time.Unix(1, 0)}}}
	expect.Equal(t, "started", node.started(), 200_000)
}

func TestAReadingFromBeforeTheLoanClosesNothing(t *testing.T) {
	g := &fakeGuest{node: busyNode()}
	l := lenderOf(t, g, loan{})
	expect.NoError(t, l.Begin(time.Minute))
	_, err := l.settle(t.Context(), reading{node: g.node})
	expect.NoError(t, err)
	expect.Equal(t, "open", g.node.Open, true)
}

func TestAQuietNodeIsInspectedAtEveryFifthPoll(t *testing.T) {
	for name, c := range map[string]struct {
		guest fakeGuest
		looks int
	}{
		"quiet":    {fakeGuest{}, 2},
		"wanted":   {fakeGuest{queue: []workload.GuestRequest{{ID: "2"}}}, 10},
		"occupied": {fakeGuest{node: Node{Work: busyNode().Work}}, 10},
		"silent":   {fakeGuest{err: errSilent}, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			l, changes := lenderOf(t, &c.guest, loan{}), 0
			l.use.Barred = true
			l.host.Changed = func() { changes++ }
			ctx, cancel := context.WithTimeout(t.Context(), 9500*time.Millisecond)
			defer cancel()
			l.Run(ctx)
			expect.Equal(t, name+": looks and polls", [2]int{c.guest.looks, changes}, [2]int{c.looks, 10})
		})
	}
}

func TestTheStatusOfANodeThatIsNotLent(t *testing.T) {
	fits := []workload.GuestRequest{{ID: "2", GPUs: 1}}
	for name, c := range map[string]struct {
		guest    fakeGuest
		found    loan
		lendable bool
		waiting  int
		why      string
	}{
		"wanted":   {guest: fakeGuest{queue: fits}, lendable: true, waiting: 1},
		"cordoned": {guest: fakeGuest{node: Node{Unavailable: "cordoned"}, queue: fits}, why: "cordoned"},
		"occupied": {guest: fakeGuest{node: busyNode()}, lendable: true, why: "slurm (a)"},
		"fenced":   {guest: fakeGuest{node: busyNode()}, found: loan{Fenced: true, Boot: "b"}, why: "the guest is fenced"},
		"silent":   {guest: fakeGuest{err: errSilent}, why: "silent"},
	} {
		l := lenderOf(t, &c.guest, c.found)
		l.poll(t.Context(), true)
		s := l.Status()
		expect.Equal(t, name+": lendable", s.Lendable, c.lendable)
		expect.Equal(t, name+": waiting", len(s.Report.Waiting), c.waiting)
		expect.Equal(t, name+": why", s.Unavailable+s.Foreign+s.Report.Error, c.why)
		expect.Equal(t, name+": fault", s.Fault != nil, c.guest.err != nil)
		expect.Equal(t, name+": load", s.Replica.Load, -1)
	}
}

func TestFreeGPUsStopCountingBesideWorkThatDoesNotTakeThem(t *testing.T) {
	for asked, freeLater := range map[int]int{3: 0, 4: 3} {
		synctest.Test(t, func(t *testing.T) {
			g := &fakeGuest{node: busyNode(), queue: []workload.GuestRequest{{ID: "2", GPUs: asked}}}
			l := lenderOf(t, g, loan{Lent: true})
			l.Adopt()
			after := func(d time.Duration) Status {
				time.Sleep(d)
				l.poll(t.Context(), false)
				return l.Status()
			}
			expect.Equal(t, "status", after(0), Status{
				Lendable: true, Replica: workload.ReplicaStatus{Ready: true, Load: 1},
				Report: workload.GuestReport{Guest: workload.GuestSlurm, Waiting: g.queue, Running: []string{"1"}, Free: 3},
			})
			expect.Equal(t, "free after 20 s", after(stuckAfter).Report.Free, 3)
			expect.Equal(t, "free after 21 s", after(time.Second).Report.Free, freeLater)
			g.node.Unavailable = "cordoned"
			expect.Equal(t, "ready when cordoned", after(0).Replica.Ready, false)
			g.node = Node{}
			expect.Equal(t, "ready when closed", after(0).Replica.Ready, false)
			l.End(t.Context(), Confirmed)
			expect.Equal(t, "load after the end", after(0).Replica.Load, -1)
		})
	}
}

func TestAnAgentWithoutAGuestForgetsOnlyAFinishedLoan(t *testing.T) {
	for _, open := range []loan{{Lent: true}, {Fenced: true}} {
		expect.Equal(t, fmt.Sprint(open), workload.KindOf(CheckReturned(lenderOf(t, nil, open).host.Dir)), workload.Conflict)
	}
	l := lenderOf(t, nil, loan{})
	expect.NoError(t, CheckReturned(l.host.Dir))
	expect.NoError(t, CheckReturned(l.host.Dir))
	l, err := NewLender(l.config, l.host)
	expect.NoError(t, err)
	expect.Equal(t, "the next lender", l.Claim(), "slurm (the node has yet to be closed)")
}

func TestANewLoanAdoptsWhatMayRunAlready(t *testing.T) {
	for name, c := range map[string]struct {
		lender       *Lender
		held, adopts bool
	}{
		"closed":   {&Lender{}, false, false},
		"lent":     {&Lender{loan: loan{Lent: true}}, true, false},
		"open":     {&Lender{loan: loan{Open: true}}, false, true},
		"opening":  {&Lender{opening: true}, false, true},
		"occupied": {&Lender{loan: loan{Occupied: "a"}}, false, true},
	} {
		holder, adopts := c.lender.MayLend()
		expect.Equal(t, name+": held", holder != "", c.held)
		expect.Equal(t, name+": adopts", adopts, c.adopts)
		expect.Equal(t, name+": a miner is refused", c.lender.Claim() != "", c.held || c.adopts)
	}
}

func TestOnlyAChangeOfUseCausesAnEarlyPoll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, polls := lenderOf(t, &fakeGuest{}, loan{}), new(atomic.Int64)
		l.use.Barred = true
		l.host.Changed = func() { polls.Add(1) }
		go l.Run(t.Context())
		synctest.Wait()
		for range 2 {
			l.SetUse(Use{Planned: true})
			synctest.Wait()
			expect.Equal(t, "polls", polls.Load(), 2)
		}
	})
}

func TestARecentUseKeepsANodeClosedButClosesNone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, use := range []Use{{Planned: true}, {Running: true}} {
			var l Lender
			l.SetUse(use)
			l.SetUse(Use{})
			expect.Equal(t, "a closed node opens", l.mayOpen(Node{}), false)
			expect.Equal(t, "an open one stays open", l.mayOpen(Node{Open: true}), true)
		}
	})
}

func TestAClaimedOrLentNodeDoesNotOpenForTheGuestsWork(t *testing.T) {
	var l Lender
	l.Claim()
	l.SetUse(Use{Planned: true})
	expect.Equal(t, "claimed", l.mayOpen(busyNode()), false)
	expect.Equal(t, "lent", (&Lender{loan: loan{Lent: true}}).mayOpen(busyNode()), false)
}

func TestAFailedDiskStopsOnlyChangesOfTheLoan(t *testing.T) {
	for name, c := range map[string]struct {
		found loan
		use   Use
		fault bool
	}{
		"no change":  {loan{}, Use{Barred: true}, false},
		"an opening": {loan{}, Use{}, true},
		"a recovery": {loan{Recovers: true}, Use{Barred: true}, true},
	} {
		g := &fakeGuest{}
		l := lenderOf(t, g, c.found)
		l.host.Dir = filepath.Join(l.host.Dir, loanFile) // It is no directory.
		l.SetUse(c.use)
		l.poll(t.Context(), true)
		expect.Equal(t, name+": fault", l.Status().Fault != nil, c.fault)
		expect.Equal(t, name+": open", g.node.Open, false)
		expect.Equal(t, name+": holder", l.Claim(), "")
	}
}
