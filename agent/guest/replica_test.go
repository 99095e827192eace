package guest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

var errSilent = errors.New("silent")

// fakeGuest keeps a node in memory, and notes when its work is evicted.
type fakeGuest struct {
	node      Node
	queue     []workload.GuestRequest
	err       error
	obeys     bool // Work leaves at an urgent eviction.
	reopens   bool
	pids      []int
	began     time.Time
	evictions []string
	looks     int
	recovered []string
}

func (g *fakeGuest) Inspect(context.Context) (Node, error) {
	g.looks++
	return g.node, g.err
}

func (g *fakeGuest) Queue(context.Context, int) ([]workload.GuestRequest, error) {
	return g.queue, g.err
}

func (g *fakeGuest) Processes(context.Context, []int) []int { return g.pids }

func (g *fakeGuest) Open(context.Context) error {
	g.node.Open = g.err == nil
	return g.err
}

func (g *fakeGuest) Close(context.Context) error {
	g.node.Open = g.reopens
	return nil
}

func (g *fakeGuest) Evict(ctx context.Context, _ []Work, urgent bool) error {
	deadline, _ := ctx.Deadline()
	g.evictions = append(g.evictions, fmt.Sprint(time.Since(g.began), " to ", deadline.Sub(g.began)))
	if !urgent {
		return errors.New("a budget forbids it")
	}
	if g.obeys {
		g.node.Work = nil
	}
	return nil
}

func (g *fakeGuest) Recover(_ context.Context, killed []string) error {
	g.recovered = killed
	return nil
}

func busyNode() Node { return Node{Open: true, Work: []Work{{ID: "1", Name: "a", GPUs: 1}}} }

func TestAHandBackTurnsUrgentAndEndsWithinItsGrace(t *testing.T) {
	const waits = "the node is closed, and waits for a; a budget forbids it"
	for name, c := range map[string]struct {
		guest                   fakeGuest
		result, evictions, said string
	}{
		"empty":    {fakeGuest{node: Node{Open: true}}, "<nil> after 250ms", "", "the node is closed and empty"},
		"obedient": {fakeGuest{node: busyNode(), obeys: true}, "<nil> after 3.75s", "0s to 3.05s, 2s to 3.05s, 3.25s to 6.1s", waits + "; the node is closed and empty"},
		"stubborn": {fakeGuest{node: busyNode()}, "a has not left after 6.1s", "0s to 3.05s, 2s to 3.05s, 3.25s to 6.1s, 5.25s to 6.1s", waits},
		"silent":   {fakeGuest{err: errSilent}, "silent after 6.1s", "", "the node cannot be closed: silent"},
		"reopened": {fakeGuest{node: Node{Open: true}, reopens: true}, "somebody has opened the node again after 6.1s", "", "the node cannot be closed: somebody has opened the node again"},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := &c.guest
			g.began = time.Now()
			var said []string
			stopped, stop := context.WithCancel(t.Context())
			stop()
			err := Lend(stopped, g, t.TempDir(), 6100*time.Millisecond, func(text string) { said = append(said, text) })
			expect.Equal(t, name, fmt.Sprint(err, " after ", time.Since(g.began)), c.result)
			expect.Equal(t, name+": evictions", strings.Join(g.evictions, ", "), c.evictions)
			expect.Equal(t, name+": log", strings.Join(said, "; "), c.said)
		})
	}
}

func TestAReplicaOpensTheNodeOnceTheGuestAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, began := &fakeGuest{err: errSilent}, time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var said []string
		expect.NoError(t, Lend(ctx, g, t.TempDir(), time.Minute, func(text string) {
			said = append(said, fmt.Sprint(time.Since(began), " ", text))
			g.err = nil
		}))
		expect.Equal(t, "log", said, []string{"0s the node cannot be opened: silent", "1s the node is open", "1m0.25s the node is closed and empty"})
	})
}

func TestAMessageNamesThreeJobs(t *testing.T) {
	work := []Work{{Name: "a"}, {Name: "b"}, {Name: "c"}, {Name: "d"}}
	expect.Equal(t, "three", names(work[:3]), "a, b, c")
	expect.Equal(t, "four", names(work), "a, b, c, 1 more")
}

func TestAMessageIsRepeatedAfterAMinuteOrManyOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		said := map[string]int{}
		say := withoutRepeats(func(text string) { said[text]++ })
		say("a")
		time.Sleep(repeatAfter)
		say("a")
		for i := range 100 {
			say(fmt.Sprint(i))
		}
		say("a")
		expect.Equal(t, "after a minute", said["a"], 2)
		say("one too many")
		say("a")
		expect.Equal(t, "after many others", said["a"], 3)
	})
}
