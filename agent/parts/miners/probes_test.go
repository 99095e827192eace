package miners

import (
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

func TestProbesFindPoolsAndPrograms(t *testing.T) {
	t.Parallel()
	listen := func() (net.Listener, string) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		return l, "stratum+tcp://" + l.Addr().String()
	}
	_, alive := listen()
	gone, dead := listen()
	gone.Close()
	dir := t.TempDir()
	for name, mode := range map[string]os.FileMode{"miner": 0o755, "text": 0o644} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, mode); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		probe workload.Probe
		fails bool
	}{
		{workload.Probe{Pool: "p", Endpoints: []string{dead, alive}}, false},
		{workload.Probe{Pool: "p", Endpoints: []string{dead}}, true},
		{workload.Probe{Miner: "m", Program: "sluice"}, false},
		{workload.Probe{Miner: "m", Program: "sh"}, false},
		{workload.Probe{Miner: "m", Program: filepath.Join(dir, "miner")}, false},
		{workload.Probe{Miner: "m", Program: filepath.Join(dir, "text")}, true},
		{workload.Probe{Miner: "m", Program: "no-such-miner"}, true},
	} {
		if got, _ := runProbe(t.Context(), c.probe); (got.Error != "") != c.fails {
			t.Errorf("%+v: got the error %q, want one: %t", c.probe, got.Error, c.fails)
		}
	}
}

func TestAPoolThatAcceptsSharesIsProbedOnce(t *testing.T) {
	plan := &workload.NodePlan{Assignments: []workload.Assignment{{Device: "n/0", Mine: &workload.MineOrder{Pool: "p", Endpoints: []string{"pool:1"}}}}}
	var p prober
	now := time.Hour
	probesInAMinute := func(sample func() workload.Sample) (n int) {
		for range 30 {
			now += 2 * time.Second
			for _, target := range p.due(plan, []workload.Sample{sample()}, now) {
				target.running, target.result = false, &workload.ProbeResult{Pool: "p"}
				n++
			}
		}
		return n
	}
	if got := probesInAMinute(func() workload.Sample { return workload.Sample{Device: "n/0", Hashrate: 1, Accepted: int64(now)} }); got != 1 {
		t.Errorf("with shares: got %d probes, want 1", got)
	}
	if got := probesInAMinute(func() workload.Sample { return workload.Sample{Device: "n/0", NoPool: true} }); got != 6 {
		t.Errorf("without a pool: got %d probes, want 6", got)
	}
}
