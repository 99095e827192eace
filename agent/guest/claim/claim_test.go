package claim

import (
	"context"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/test/expect"
)

func TestHowLongAClaimHolds(t *testing.T) {
	self, err := shim.Self()
	expect.NoError(t, err)
	for name, c := range map[string]struct {
		claim Claim
		want  [2]int // These are the claims before and after Slurm is read.
	}{
		"in its time":    {Claim{For: time.Hour}, [2]int{1, 1}},
		"after it":       {Claim{}, [2]int{}},
		"with a process": {Claim{Process: self}, [2]int{1, 1}},
		"a reused pid":   {Claim{Process: shim.Process{PID: self.PID}}, [2]int{}},
		"of a Prolog":    {Claim{For: time.Hour, Prolog: true}, [2]int{1, 0}},
	} {
		dir := t.TempDir()
		expect.NoError(t, Add(dir, c.claim))
		expect.Equal(t, name, [2]int{len(Live(dir, 0)), len(Live(dir, time.Duration(shim.Boottime()+1)))}, c.want)
	}
	expect.Equal(t, "after a reboot", Claim{Process: self, Boot: "other"}.holds(0), false)
}

func TestAClaimWaitsForAStart(t *testing.T) {
	dir := t.TempDir()
	start, err := BeginStart(t.Context(), dir)
	expect.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	expect.Equal(t, "during the start", AwaitStarts(ctx, dir), context.Canceled)
	start.Close()
	expect.NoError(t, AwaitStarts(ctx, dir))
}
