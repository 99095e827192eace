package guest

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTheLastAgentsGuestIsKnownUntilAnAgentNamesNone(t *testing.T) {
	dir := lenderOf(t, nil, loan{}).host.Dir
	got, path, err := LastConfig(dir)
	expect.NoError(t, err)
	expect.Equal(t, "config", got, Config{Kind: workload.GuestSlurm, Stop: "true", Start: "true", Poll: time.Second})
	expect.Equal(t, "PATH", path, os.Getenv("PATH"))
	expect.NoError(t, CheckReturned(dir))
	_, _, err = LastConfig(dir)
	expect.Equal(t, "afterwards", workload.KindOf(err), workload.NotFound)
}

func TestANodeIsGivenBackWithoutAnAgent(t *testing.T) {
	g := &fakeGuest{}
	l := lenderOf(t, g, loan{Lent: true, Fenced: true})
	expect.NoError(t, OpenGivenBack(t.Context(), l.config, l.host.Dir))
	_, has, err := HasNode(t.Context(), g, l.host.Dir)
	expect.NoError(t, err)
	expect.Equal(t, "the guest has the node", has, true)
}

func TestTheGuestHasOnlyAnOpenNodeWithoutALoan(t *testing.T) {
	for name, c := range map[string]struct {
		guest fakeGuest
		found loan
	}{
		"closed": {},
		"silent": {fakeGuest{node: busyNode(), err: errSilent}, loan{}},
		"lent":   {fakeGuest{node: busyNode()}, loan{Lent: true}},
		"fenced": {fakeGuest{node: busyNode()}, loan{Fenced: true}},
	} {
		_, has, err := HasNode(t.Context(), &c.guest, lenderOf(t, nil, c.found).host.Dir)
		expect.Equal(t, name, has, false)
		expect.Equal(t, name+": error", err, c.guest.err)
	}
}

func TestMissingRecordsAreNoFaultButUnreachableOnesAre(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	expect.NoError(t, os.WriteFile(file, nil, 0o600))
	for dir, fails := range map[string]bool{t.TempDir(): false, file: true} {
		_, _, err := HasNode(t.Context(), &fakeGuest{}, dir)
		expect.Equal(t, "HasNode fails", err != nil, fails)
		expect.Equal(t, "UndoGiveBack fails", UndoGiveBack(dir) != nil, fails)
	}
}

func TestTheEndOfALoanLeavesAGivenBackNodeToItsGuest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &fakeGuest{node: busyNode()}
		l := lenderOf(t, g, loan{Lent: true})
		expect.NoError(t, GiveBack(l.host.Dir))
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		var said string
		expect.NoError(t, Lend(ctx, g, l.host.Dir, time.Second, func(text string) { said = text }))
		expect.Equal(t, "the last message", said, "the node is given back, so the guest's work goes on")
		l.End(t.Context(), Overdue)
		expect.Equal(t, "loan", l.current(), loan{Open: true})
		l.poll(t.Context(), true)
		expect.Equal(t, "node", g.node, busyNode())
		expect.Equal(t, "unavailable", l.Status().Unavailable, givenBackText)
		holder, _ := l.MayLend()
		expect.Equal(t, "holder", holder, "slurm (the node is given back)")
	})
}
