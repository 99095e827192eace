package agent

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/parts/telemetry"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

func TestNodeReportsItsOwnDraw(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	c := config(t.TempDir(), l.address)
	var broken atomic.Bool
	c.NodePower = telemetry.NodePower{Stated: workload.NodeDraw{Idle: 400, Busy: 1000}, Every: 20 * time.Millisecond, Meter: func(context.Context) (int64, error) {
		if broken.Load() {
			return 0, errors.New("no answer")
		}
		return 4*22 + 800, nil
	}}
	run(t, c)
	await := func(what string, holds func() bool) {
		t.Helper()
		wait.Until(t, what, func() bool {
			l.mu.Lock()
			defer l.mu.Unlock()
			return holds()
		})
	}
	fails := func() bool {
		return slices.ContainsFunc(l.drivers, func(s *pb.DriverStatus) bool { return s.Driver == telemetry.NodeMeterDriver })
	}
	await("a GPU bears a quarter of the stated draw", func() bool {
		share := l.devices["n1/3"].GetNodeDraw()
		return share.GetIdleWatts() == 100 && share.GetBusyWatts() == 250
	})
	await("a GPU bears a quarter of the meter's reading less the GPUs", func() bool {
		watts := l.samples["n1/3"].GetNodeWatts()
		return watts >= 195 && watts <= 205 // Simulated GPUs ripple.
	})
	broken.Store(true)
	await("the meter's fault is reported", fails)
	broken.Store(false)
	await("the fault has ended", func() bool { return !fails() })
}
