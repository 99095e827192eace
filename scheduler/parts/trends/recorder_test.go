package trends

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/scheduler/report/uptime"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnIncidentLiesWhereItsDevicesStand(t *testing.T) {
	v := state.New()
	v.Devices.Put("n1/0", state.Device{Site: "a", Hall: "h", Rack: "r1"})
	v.Devices.Put("n1/1", state.Device{Site: "a", Hall: "h", Rack: "r2"})
	for want, devices := range map[uptime.Path][]workload.DeviceID{"a/-/-": nil, "a/h/r2": {"n1/1"}, "a/h": {"n1/0", "n1/1"}} {
		silent := incident.Incident{Place: incident.Place{Site: "a"}, Node: "n1", Devices: devices}
		expect.Equal(t, "place", pathOf(v, silent), want)
	}
}

func TestOnlyTheFirstOfARunOfFailuresIsLoggedAndNoStop(t *testing.T) {
	var log strings.Builder
	r := &Recorder{Logger: slog.New(slog.NewTextHandler(&log, nil))}
	stopped, stop := context.WithCancel(t.Context())
	stop()
	r.report(t.Context(), nil)
	r.report(stopped, context.Canceled)
	r.report(t.Context(), errors.New("first"))
	r.report(t.Context(), errors.New("second"))
	expect.Equal(t, "the logged errors", regexp.MustCompile(`err=.*`).FindAllString(log.String(), -1), []string{"err=first"})
}

func TestAFlushLeavesTheStepThatHasJustBegun(t *testing.T) {
	f := newFleet(t, 1)
	r := f.start()
	r.unwritten = uptime.Batch{noon.Add(-uptime.Step): {}, noon: {}}
	expect.NoError(t, r.flush(t.Context(), f.store(t), noon))
	expect.Equal(t, "the unwritten steps", slices.Collect(maps.Keys(r.unwritten)), []workload.Instant{noon})
}

func TestOnlyADeviceAtItsLimitHasAPeakAndKeepsItWhileItIsHot(t *testing.T) {
	r := &Recorder{peaks: map[workload.DeviceID]int64{}}
	d := new(state.Device)
	d.ID = "n1/0"
	peakAfter := func(milliC, limit int64) int64 {
		sample := workload.Sample{MilliC: milliC}
		sample.HeatLimits.Core = limit
		r.notePeak(d, &sample)
		return r.peaks[d.ID]
	}
	expect.Equal(t, "without a limit", peakAfter(95_000, 0), 0)
	expect.Equal(t, "at the limit", peakAfter(90_000, 90_000), 90_000)
	expect.Equal(t, "after a spike", peakAfter(80_000, 90_000), 0)
}
