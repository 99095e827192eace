package guest

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// tracedGuest notes the calls that read, open and close its node. The call numbered failsAt fails, counted from 1.
type tracedGuest struct {
	fakeGuest
	calls   []string
	failsAt int
}

func (g *tracedGuest) note(call string) error {
	g.calls = append(g.calls, call)
	if len(g.calls) == g.failsAt {
		return errSilent
	}
	return nil
}

func (g *tracedGuest) Inspect(context.Context) (Node, error) { return g.node, g.note("read") }

func (g *tracedGuest) Open(context.Context) error {
	g.node.Open = true
	return g.note("open")
}

func (g *tracedGuest) Close(context.Context) error {
	g.node.Open, g.node.Outdated = false, false
	return g.note("close")
}

func TestAPollMakesItsCallsUntilOneFails(t *testing.T) {
	for name, c := range map[string]struct {
		found  loan
		node   Node
		barred bool
		calls  string
		takes  time.Duration
	}{
		"opening":               {loan{}, Node{}, false, "read open read", 0},
		"staying open":          {loan{Open: true}, Node{Open: true}, false, "read", 0},
		"closing an empty node": {loan{}, Node{Open: true}, true, "read read close read read", confirmEvery},
		"closing a busy node":   {loan{Occupied: "a"}, busyNode(), true, "read read close read", 0},
		"closed by another":     {loan{Open: true}, Node{}, true, "read read", confirmEvery},
		"an outdated mark":      {loan{}, Node{Outdated: true}, true, "read read close read", 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			calls := strings.Fields(c.calls)
			for failsAt := range len(calls) + 1 {
				g, began := &tracedGuest{fakeGuest: fakeGuest{node: c.node}, failsAt: failsAt}, time.Now()
				l := lenderOf(t, g, c.found)
				l.SetUse(Use{Barred: c.barred})
				l.poll(t.Context(), true)
				expect.Equal(t, name, g.calls, calls[:cmp.Or(failsAt, len(calls))])
				expect.Equal(t, name+": fault", errors.Is(l.Status().Fault, errSilent), failsAt > 0)
				if failsAt == 0 {
					expect.Equal(t, name+": duration", time.Since(began), c.takes)
				}
			}
		})
	}
}

func TestAFailedReadingKeepsTheWorkForAFence(t *testing.T) {
	g := &tracedGuest{fakeGuest: fakeGuest{node: Node{Work: []Work{{ID: "1", Requeue: true}}}}, failsAt: 2}
	l := lenderOf(t, g, loan{Lent: true})
	l.Adopt()
	l.poll(t.Context(), true)
	g.node = Node{}
	l.poll(t.Context(), true)
	expect.Equal(t, "work", l.requeueable(), "1")
}

func TestOnlyANodeThatSluiceStillNeedsIsQuiet(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Lender)
		quiet  bool
	}{
		"planned":           {func(*Lender) {}, true},
		"running":           {func(l *Lender) { l.SetUse(Use{Running: true}) }, true},
		"empty under a cap": {func(l *Lender) { l.SetUse(Use{Barred: true, EvictWithin: time.Minute}) }, true},
		"unused":            {func(l *Lender) { l.SetUse(Use{}) }, false},
		"after a loan":      {func(l *Lender) { l.End(t.Context(), Confirmed) }, false},
		"given back":        {func(l *Lender) { expect.NoError(t, GiveBack(l.host.Dir)) }, false},
	} {
		g := &fakeGuest{}
		l := lenderOf(t, g, loan{})
		l.SetUse(Use{Planned: true})
		l.poll(t.Context(), true)
		c.change(l)
		l.poll(t.Context(), false)
		expect.Equal(t, name, g.looks == 1, c.quiet)
	}
}

func TestLeavingWorkOccupiesAnOpenNode(t *testing.T) {
	expect.Equal(t, "occupant", loan{Open: true}.occupant(Node{Work: []Work{{Name: "a", Leaving: true}}}), "a")
}

func TestWorkIsGivenUpOnlyWhereItCouldHaveStarted(t *testing.T) {
	old := time.Now().Add(-time.Hour)
	last := reading{emptySince: old, passed: map[string]time.Time{"2": old}}
	for name, c := range map[string]struct {
		reading             reading
		gpus, waiting, free int
	}{
		"open and empty": {reading{node: Node{Open: true}}, 1, 0, 4},
		"too large":      {reading{node: Node{Open: true}}, 5, 1, 4},
		"closed":         {reading{}, 1, 1, 4},
		"busy":           {reading{node: busyNode()}, 1, 1, 0},
		"cordoned":       {reading{node: Node{Open: true, Unavailable: "cordoned"}}, 1, 1, 0},
		"unread":         {reading{node: Node{Open: true}, err: errSilent}, 1, 1, 0},
	} {
		r := c.reading
		r.queue = []workload.GuestRequest{{ID: "2", GPUs: c.gpus, Nodes: 1}}
		r.notePassed(last, 4)
		r.noteRefused(last)
		expect.Equal(t, name+": waiting", len(r.queue), c.waiting)
		expect.Equal(t, name+": free", r.free(4), c.free)
	}
}

func TestWhatANodeWithoutAReplicaReports(t *testing.T) {
	type report = workload.GuestReport
	for name, c := range map[string]struct {
		found loan
		node  Node
		want  report
	}{
		"closed":   {},
		"open":     {loan{Open: true}, Node{Open: true}, report{Open: true, Free: 4}},
		"occupied": {loan{Occupied: "a"}, Node{Work: []Work{{ID: "1", GPUs: 3}}}, report{Occupied: true, Running: []string{"1"}, Free: 1}},
		"not back": {loan{Lent: true}, busyNode(), report{}},
	} {
		l := &Lender{host: Host{GPUs: func() int { return 4 }}, loan: c.found, reading: reading{node: c.node}}
		expect.Equal(t, name, l.Status().Report, c.want)
		expect.Equal(t, name+": lendable", l.Status().Lendable, !c.found.Lent)
	}
}

func TestAFailedFenceOutranksASilentGuest(t *testing.T) {
	l := lenderOf(t, &fakeGuest{err: errSilent}, loan{Lent: true, Fenced: true, Boot: "b"})
	l.config.Stop = "false"
	l.poll(t.Context(), true)
	expect.Equal(t, "next step", workload.NextOf(l.Status().Fault), "correct the agent's --guest-stop")
}
