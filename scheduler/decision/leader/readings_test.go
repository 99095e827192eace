package leader

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const cudaMiner = `---
{kind: Miner, name: rex, algorithms: [kheavyhash], devices: [cuda], args: [mine]}
`

// bench is a log with one real GPU, whose samples the test chooses.
type bench struct {
	*cluster
	now      workload.Instant
	readings Readings
	draws    Draws
	mining   workload.Sample
}

const (
	benchGPU workload.DeviceID = "n2/0"
	megahash                   = 1e9 // Rates count in mH/s.
)

func newBench(t *testing.T, model workload.ModelName) *bench {
	b := &bench{cluster: ready(t, 0), now: noon}
	b.do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	b.write(2, policy+cudaMiner)
	gpu := workload.Device{ID: benchGPU, UUID: "u", Kind: workload.GPU, Model: model, Memory: 24 << 30, Driver: "nvml", Health: workload.Healthy}
	b.commit(state.Command{Node: &state.NodeRegistered{Node: "n2", Site: "north", Boot: "b", Instance: "i", Devices: []workload.Device{gpu}}})
	return b
}

func (b *bench) commit(c state.Command) {
	b.t.Helper()
	c.Version, c.At, c.Wall = state.SchemaVersion, b.now, b.now
	if r := b.s.Apply(b.s.Index+1, c); r.Error != "" {
		b.t.Fatal(r.Error)
	}
}

func (b *bench) gpu() state.Device { return b.s.Devices.At(benchGPU) }

func (b *bench) sample(id workload.DeviceID) (workload.Sample, bool) {
	if b.gpu().Use.Kind == workload.Mining {
		return b.mining, true
	}
	return workload.Sample{Device: id, Watts: 20}, true
}

func (b *bench) run(span time.Duration) {
	for range span / StartsEvery {
		b.now = b.now.Add(StartsEvery)
		b.obey()
		for _, c := range b.draws.ObserveStarts(b.s.View(), b.now, b.sample) {
			b.commit(c)
		}
		if b.now.Sub(noon)%DrawsEvery != 0 {
			continue
		}
		commands := b.readings.Observe(b.s.View(), Now{Real: b.now, Market: b.now, Speed: 1}, b.sample)
		for _, c := range append(commands, b.draws.Observe(b.s.View(), b.now, b.sample)...) {
			b.commit(c)
		}
	}
}

// obey decides after each round of samples, and lets the GPU follow its order.
func (b *bench) obey() {
	if b.now.Sub(noon)%DrawsEvery == StartsEvery {
		round, err := Decide(b.s.View(), nil, Now{Real: b.now, Market: b.now, Speed: 1})
		if err != nil {
			b.t.Fatal(err)
		}
		if plan, changes := round.Plan(); changes {
			b.commit(state.Command{Plan: &plan})
		}
	}
	d := b.gpu()
	if d.Settled() {
		return
	}
	e := state.WorkloadEvent{Seq: b.s.Index, Device: d.ID, Epoch: d.Epoch, Kind: state.EventStopped}
	if d.Assigned.Kind == workload.Mining {
		e.Kind = state.EventStarted
	}
	b.commit(state.Command{Events: &state.WorkloadsReported{Node: d.Node, Events: []state.WorkloadEvent{e}}})
}

func (b *bench) expect(when string, use workload.UseKind, measuring bool) {
	b.t.Helper()
	d := b.gpu()
	if d.Use.Kind != use || (d.Reason.Code == workload.CodeMeasuring) != measuring {
		b.t.Fatalf("%s: got %v for the reason %s, want %v (on trial: %t)", when, d.Use.Kind, d.Reason.Code, use, measuring)
	}
}

func TestAMeasuredLossParksAGPUUntilTheReadingExpires(t *testing.T) {
	b := newBench(t, "g1")
	b.mining = workload.Sample{Hashrate: 200 * megahash, Watts: 400}
	b.run(30 * time.Second)
	b.expect("by the profile", workload.Mining, false)
	b.run(2 * time.Minute)
	b.expect("by the measurement", workload.Parked, false)

	b.now = b.now.Add(modelTTL - 5*time.Minute)
	b.run(time.Minute)
	b.expect("while the reading is fresh", workload.Parked, false)
	b.now = b.now.Add(5 * time.Minute)
	b.run(30 * time.Second)
	b.expect("after it", workload.Mining, false)
}

func TestATrialWithoutARateEndsAndIsRepeatedLater(t *testing.T) {
	b := newBench(t, "new model")
	b.mining = workload.Sample{Hashrate: -1, Watts: 300, Accepted: -1}
	b.run(4 * time.Minute)
	b.expect("in the trial", workload.Mining, true)
	b.run(2 * time.Minute)
	b.expect("after five minutes", workload.Parked, false)

	b.mining = workload.Sample{Hashrate: 2000 * megahash, Watts: 300}
	b.now = b.now.Add(failedTTL)
	b.run(30 * time.Second)
	b.expect("in the second trial", workload.Mining, true)
	b.run(2 * time.Minute)
	b.expect("with a result", workload.Mining, false)
}

func TestHashingForAnotherPoolEarnsNothing(t *testing.T) {
	for pool, earns := range map[string]bool{"stratum+tcp://127.0.0.1:3333": true, "stratum+tcp://stranger.example:3333": false} {
		b := newBench(t, "g1")
		b.mining = workload.Sample{Hashrate: 2000 * megahash, Watts: 300, Pool: pool}
		b.run(2 * time.Minute)
		if got := b.s.Book.Open.Of(benchGPU).Hash; (got > 0) != earns {
			t.Errorf("%s: got %d mH/s in the books, want some: %t", pool, got, earns)
		}
	}
}

func TestATrialLeavesOutTheMinersTuning(t *testing.T) {
	b := newBench(t, "new model")
	b.mining = workload.Sample{Hashrate: 1700 * megahash, Watts: 300}
	b.run(40 * time.Second)
	b.mining.Hashrate = 1850 * megahash
	b.run(time.Minute)
	b.expect("after the trial", workload.Mining, false)
	if got, want := b.gpu().Work.Hash, b.mining.Hashrate; got != want {
		t.Errorf("got %d mH/s, want the tuned %d", got, want)
	}
}

func TestASlowStartReplacesTheDefaultWarmup(t *testing.T) {
	b := newBench(t, "new")
	b.mining = workload.Sample{Hashrate: 1500 * megahash, Watts: 200}
	b.run(2 * time.Minute)
	b.mining.Hashrate = 2000 * megahash
	b.run(5 * time.Minute)
	d := b.gpu()
	got := b.s.Rate(b.s.Policy, &d).Warmup(d.Work.Coin, d.Work.Miner)
	if (got - 2*time.Minute).Abs() > DrawsEvery {
		t.Errorf("got a warm-up of %s, want 2 minutes within one sample", got)
	}
}

func TestAMinerWithoutARateIsBookedAfterItsWarmup(t *testing.T) {
	b := newBench(t, "g1")
	b.mining = workload.UnknownSample(benchGPU, 0)
	b.run(20 * time.Second)
	if got := b.s.Book.Open.Of(benchGPU).Hash; got != 0 {
		t.Errorf("during the warm-up: got the rate %d, want 0", got)
	}
	b.run(10 * time.Second)
	b.draws = Draws{} // A new leader knows only the log.
	b.run(2 * time.Minute)
	if got, want := b.s.Book.Open.Of(benchGPU).Hash, b.gpu().Work.Hash; got != want || got == 0 {
		t.Errorf("after the warm-up: got the rate %d, want the plan's %d", got, want)
	}
}

func TestTheDrawRisesWithTheRateAfterALongWarmup(t *testing.T) {
	b := newBench(t, "g1")
	b.mining = workload.Sample{Hashrate: 0, Watts: 100}
	b.run(90 * time.Second)
	b.expect("in the warm-up", workload.Mining, false)

	b.mining = workload.Sample{Hashrate: 2000 * megahash, Watts: 300}
	b.run(DrawsEvery)
	if got := b.gpu().Draw; got != 300 {
		t.Errorf("the booked draw one sample after the warm-up: got %d W, want 300", got)
	}
}
