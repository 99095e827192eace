package guest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// startWork starts a process that lives until reap, which says how it has ended.
func startWork(t *testing.T) (pid int, reap func() error) {
	work := exec.Command("cat")
	input, err := work.StdinPipe()
	expect.NoError(t, err)
	expect.NoError(t, work.Start())
	reap = sync.OnceValue(func() error { return errors.Join(input.Close(), work.Wait()) })
	t.Cleanup(func() { _ = reap() }) // It may have been killed.
	return work.Process.Pid, reap
}

// watchDaemon returns whether the lender has stopped the guest's daemon.
func watchDaemon(l *Lender) (stopped func() bool) {
	mark := filepath.Join(l.host.Dir, "stopped")
	l.config.Stop = fmt.Sprintf(": > %q", mark)
	return func() bool {
		_, err := os.Stat(mark)
		return err == nil
	}
}

func TestAFenceKillsBeforeItStopsTheDaemon(t *testing.T) {
	pid, reap := startWork(t)
	synctest.Test(t, func(t *testing.T) {
		l := lenderOf(t, &fakeGuest{}, loan{Lent: true})
		stopped := watchDaemon(l)
		l.host.GPUProcesses = func(context.Context) []int {
			if stopped() {
				return nil
			}
			return []int{pid}
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2*exitTimeout)
		defer cancel()
		l.End(ctx, Confirmed)
		expect.Equal(t, "loan", l.current(), loan{Fenced: true, Boot: "b"})
	})
	expect.Equal(t, "the process", fmt.Sprint(reap()), "signal: killed")
}

func TestAFenceFailsUnlessItSeesTheLastProcessGone(t *testing.T) {
	pid, _ := startWork(t)
	l := lenderOf(t, &fakeGuest{}, loan{Lent: true})
	stopped := watchDaemon(l)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	l.host.GPUProcesses = func(context.Context) []int {
		if !stopped() {
			return nil
		}
		cancel()
		return []int{pid}
	}
	expect.Equal(t, "kind", workload.KindOf(l.fence(ctx)), workload.Unavailable)
}

func TestAGuestRecoversOnceAfterItsFence(t *testing.T) {
	node := Node{Work: []Work{{ID: "1"}, {ID: "2", Leaving: true}}}
	for found, recovers := range map[loan]bool{
		{Killed: "1", Recovers: true}: true,
		{Killed: "1"}:                 false,
		{Killed: "1", Recovers: true, Fenced: true, Boot: "b"}: false,
	} {
		g := &fakeGuest{}
		l := lenderOf(t, g, found)
		expect.NoError(t, l.recoverGuest(t.Context(), node))
		expect.Equal(t, fmt.Sprintf("%+v", found), g.recovered != nil, recovers)
		expect.Equal(t, "the fence is forgotten", l.current() == loan{}, recovers)
	}
}
