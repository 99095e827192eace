package replay

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

// crowdedHall has 48 GPUs that share a cap with 16 ASICs. Its queue grows for a whole day, so each idle minute of a GPU
// is lost pay.
func crowdedHall(t *testing.T, seed uint64) Scene {
	s := hall(t, "g1", 1, "{kind: Site, name: north, zone: UTC, tariff: flat, power: {cap: 50kW, cooling: {pue: 1}}}")
	var nodes []state.NodeRegistered
	for n := range 8 {
		node := state.NodeRegistered{Node: workload.NodeID(fmt.Sprint("n", n)), Site: "north"}
		for slot := range 8 {
			d := workload.Device{ID: workload.NewDeviceID(node.Node, slot), Kind: workload.GPU, Model: "g1", Sim: true, Health: workload.Healthy}
			if n >= 6 {
				d.Kind, d.Model = workload.ASIC, "a1"
			}
			node.Devices = append(node.Devices, d)
		}
		nodes = append(nodes, node)
	}
	var err error
	if s.Start, err = Fleet(nodes, begin); err != nil {
		t.Fatal(err)
	}
	random := rand.New(rand.NewPCG(seed, 0))
	for at := begin; at < s.Until; at += workload.Instant(1000 * random.IntN(500)) {
		s.Jobs = append(s.Jobs, job(at, 1, time.Duration(3600+random.IntN(6*3600))*time.Second, 2_000_000))
	}
	s.Step = time.Second
	return s
}

func TestBatchesKeepTheNetAndTheWaits(t *testing.T) {
	testenv.LongOnly(t, "replays crowded halls twice")
	for seed := range uint64(3) {
		s := crowdedHall(t, seed)
		exact := played(t, s, Sluice)
		s.BatchSpan = BatchSpanFor(s.Jobs)
		got := played(t, s, Sluice)
		percent := func(got, want int64) float64 { return 100 * math.Abs(float64(got)/float64(want)-1) }
		net, wait := percent(int64(got.Net()), int64(exact.Net())), percent(got.Waits.Mean, exact.Waits.Mean)
		t.Logf("seed %d: the net differs by %.3f %%, the mean wait by %.1f %%", seed, net, wait)
		if net == 0 || net > 0.2 || wait > 10 {
			t.Errorf("seed %d: got a net off by %.3f %% and a wait by %.1f %%, want above 0 up to 0.2 %%, and 10 %%", seed, net, wait)
		}
	}
}

func TestABatchEndsJobsAtTheirMeanByGPUs(t *testing.T) {
	s := hall(t, "g1", 1)
	s.Step, s.BatchSpan, s.Traced = time.Second, 20*time.Minute, true
	s.Jobs = []Job{job(begin, 3, 64*time.Minute, 2_000_000), job(begin, 1, 80*time.Minute, 2_000_000), job(begin, 1, 90*time.Minute, 2_000_000)}
	runs := played(t, s, Sluice).Trace.Jobs
	for id, want := range map[workload.JobID]time.Duration{1: 68 * time.Minute, 2: 68 * time.Minute, 3: 90 * time.Minute} {
		expect.Equal(t, fmt.Sprint("the end of job ", id), runs[id][len(runs[id])-1].Until.Sub(begin), want)
	}
}

func TestABatchDelaysNoJobPastItsLastChance(t *testing.T) {
	s := hall(t, "g1", 1)
	s.Step, s.BatchSpan = time.Second, 20*time.Minute
	urgent := job(begin.Add(time.Minute), 1, time.Hour, 2_000_000)
	urgent.Spec.Limits.Time, urgent.Spec.Value.Deadline = time.Hour, begin.Add(62*time.Minute)
	s.Jobs = []Job{urgent, job(begin.Add(19*time.Minute), 1, time.Hour, 2_000_000)}
	expect.Equal(t, "missed deadlines", played(t, s, Sluice).Broken.Deadlines, 0)
}
