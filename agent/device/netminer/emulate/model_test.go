package emulate

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/agent/device/startup"
)

func TestAModelStartsTunesAndPaysItsFee(t *testing.T) {
	m, err := NewModel(parse.Braiins, false)
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	m.Now = func() time.Time { return now }
	m.Rated, m.DevFee = 100_000, 20_000
	m.Startup = startup.Phases{Start: 3 * time.Minute, Tune: time.Minute}
	setPool := func() { m.pools = []control.PoolSetting{{URL: "new"}} }
	for _, step := range []struct {
		name  string
		order func()
		wait  time.Duration
		want  int64
	}{
		{"as found", nil, 0, 100_000},
		{"a new pool", setPool, 179 * time.Second, 0},
		{"tuning", nil, time.Second, 85_000},
		{"steady", nil, time.Minute, 100_000},
		{"the same pool", setPool, 0, 100_000},
		{"asleep", func() { m.asleep = true }, time.Hour, 0},
		{"woken", func() { m.asleep = false }, 179 * time.Second, 0},
		{"steady again", nil, 61 * time.Second, 100_000},
	} {
		if step.order != nil {
			m.order(step.name, step.order)
		}
		shares := m.state().shares
		now = now.Add(step.wait)
		got := m.state()
		if got.ghs != step.want || m.Delivered() != step.want*98/100 {
			t.Errorf("%s: got %d GH/s and %d at the pool, want %d and 2 %% less", step.name, got.ghs, m.Delivered(), step.want)
		}
		if step.want == 0 && got.shares != shares {
			t.Errorf("%s: got %d shares, want still %d", step.name, got.shares, shares)
		}
	}
}
