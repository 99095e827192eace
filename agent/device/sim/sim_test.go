package sim

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/devicetest"
	"github.com/sluice-project/sluice/agent/device/startup"
	"github.com/sluice-project/sluice/workload"
)

func fleet(now func() time.Time) *Driver {
	return New(Config{Name: "n1", Now: now, Models: []Model{
		{Name: "RTX 3080", Kind: workload.GPU, Memory: 10 << 30, Idle: 22, Count: 2},
		{Name: "S19", Kind: workload.ASIC, Idle: 40, Count: 1}}})
}

func TestConformance(t *testing.T) {
	devicetest.Exercise(t, func(*testing.T) device.Driver { return fleet(nil) })
}

func TestFiguresFollowTheUse(t *testing.T) {
	at := time.Unix(1_800_000_000, 0)
	d := fleet(func() time.Time { return at })
	sample := func() workload.Sample {
		s, err := d.Sample(t.Context(), "sim-n1-000")
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	idle := sample()
	if idle.Watts < 21 || idle.Watts > 22 || idle.Hashrate != 0 || !idle.Sim {
		t.Errorf("idle %+v", idle)
	}
	d.SetUse("sim-n1-000", device.Activity{Use: workload.Mining, Hashrate: 46_400_000_000, Watts: 279})
	busy := sample()
	if busy.Watts < 277 || busy.Watts > 279 || busy.Hashrate < 46_100_000_000 || busy.Hashrate > 46_400_000_000 || busy.MilliC <= idle.MilliC {
		t.Errorf("mining %+v", busy)
	}
	if busy.Accepted != -1 || busy.ProcessHashrate != -1 {
		t.Error("a model claims work of a real process")
	}
	if again := sample(); again != busy {
		t.Error("the same second gives another figure")
	}
	if _, err := d.SetPowerCap(t.Context(), "sim-n1-000", 200); err != nil {
		t.Fatal(err)
	}
	if s := sample(); s.Watts > 200 || s.Hashrate >= busy.Hashrate {
		t.Errorf("capped %+v", s)
	}
}

func TestWeakDeviceMinesLessAtFullDraw(t *testing.T) {
	d := New(Config{Name: "a1", Models: []Model{{Name: "S21", Kind: workload.ASIC, Count: 1, Weak: &Weakness{Pace: 750_000, Since: 5, Note: "weak"}}}})
	found, err := d.Discover(t.Context())
	if err != nil || found[0].Health != workload.Degraded {
		t.Fatalf("got %+v and %v, want a degraded device", found, err)
	}
	d.SetUse(found[0].UUID, device.Activity{Use: workload.Mining, Hashrate: 4000, Watts: 3500})
	s, err := d.Sample(t.Context(), found[0].UUID)
	want := workload.Shortfall{Usual: 4000, Missing: 1000, Since: 5}
	if err != nil || s.Shortfall != want || s.Hashrate > 3000 || s.Watts < 3480 {
		t.Errorf("got %+v and %v, want at most 3000 at the full draw, and %+v", s, err, want)
	}
}

func TestEachMinerStartsAndTunes(t *testing.T) {
	at := time.Unix(1_800_000_000, 0)
	d := New(Config{Name: "n1", Now: func() time.Time { return at }, Models: []Model{{Count: 1}}, Startup: startup.Phases{Start: 20 * time.Second, Tune: 40 * time.Second}})
	for range 2 {
		d.SetUse("sim-n1-000", device.Activity{Use: workload.Mining, Hashrate: 100})
		for i, want := range []int64{0, 85, 85, 100} {
			if got, err := d.Sample(t.Context(), "sim-n1-000"); err != nil || got.Hashrate != want {
				t.Errorf("after %d s: got %d and %v, want %d", 20*i, got.Hashrate, err, want)
			}
			at = at.Add(20 * time.Second)
		}
		d.SetUse("sim-n1-000", device.Activity{Use: workload.Parked})
	}
}
