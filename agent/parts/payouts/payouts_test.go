package payouts

import (
	"os"
	"syscall"
	"testing"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner/sockdiag"
)

func TestSameCommand(t *testing.T) {
	ordered := []string{"/opt/m", "-u", "ours"}
	for _, c := range []struct {
		live []string
		want bool
	}{{[]string{"/opt/m", "-u", "ours"}, true}, {[]string{"/bin/sh", "/dev/fd/3", "-u", "ours"}, true}, {[]string{"/usr/bin/env", "python3", "/opt/m", "-u", "ours"}, true},
		{[]string{"/opt/m", "-u", "thief"}, false}, {[]string{"/opt/m", "-u", "ours", "-u", "thief"}, false}, {[]string{"/opt/m"}, false}, {nil, false}} {
		if got := sameCommand(c.live, ordered); got != c.want {
			t.Errorf("%q: %v", c.live, got)
		}
	}
}

// What one round of looks at whom eight miners pay costs, in processor time.
func BenchmarkPayoutRound(b *testing.B) {
	c := payoutCheck{run: reconcile.Run{PID: int64(os.Getpid())}, argv: os.Args, watch: &payoutWatch{}}
	used := func() int64 {
		var u syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
			b.Fatal(err)
		}
		return u.Utime.Nano() + u.Stime.Nano()
	}
	began := used()
	for b.Loop() {
		established, err := sockdiag.Established(0)
		if err != nil {
			b.Fatal(err)
		}
		for range 8 {
			if c.look(established); c.found != "" {
				b.Fatal(c.found)
			}
		}
	}
	b.ReportMetric(float64(used()-began)/float64(b.N), "cpu-ns/op")
}
