package agent

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestADeclaredFeeIsNoTheft(t *testing.T) {
	t.Parallel()
	s := newScripted(t)
	listen := func() string {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		return l.Addr().String()
	}
	pool, developer := listen(), listen()
	miner := func(slot int, dir, dials string) workload.Assignment {
		say(t, dir, wellAnswer)
		if err := os.WriteFile(filepath.Join(dir, "dial"), []byte(dials), 0o644); err != nil {
			t.Fatal(err)
		}
		a := s.order(slot, dir, "scripted", pool)
		a.Mine.DevFee = 10_000
		return a
	}
	dir := t.TempDir()
	honest := miner(0, dir, pool+" "+developer)
	s.l.send(private, nil, honest)
	until(t, "the honest miner runs", func() bool { return len(startsOf(dir)) > 0 })

	// The thief starts later, so the honest miner has passed as many checks when the thief is stopped.
	s.l.send(private, nil, honest, miner(1, t.TempDir(), developer))
	if got := s.l.await("stopped", "n1/1", 5).Note; !strings.Contains(got, developer) {
		t.Errorf("the thief: got the note %q, want %s in it", got, developer)
	}
	if report, stopped := s.l.told("stopped", "n1/0", 5); stopped {
		t.Errorf("the honest miner: got %+v, want no stop", report)
	}
}
