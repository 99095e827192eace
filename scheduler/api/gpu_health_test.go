package api

import (
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/api/metrics"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// describe changes a device as its node would.
func (f *fake) describe(id workload.DeviceID, change func(*workload.Device)) {
	d := f.View().Devices.At(id).Device
	change(&d)
	f.must(state.Command{Devices: &state.DevicesChanged{Node: id.Node(), Devices: []workload.Device{d}}})
}

func hotCard(milliC, limitW int64) workload.Sample {
	return workload.Sample{At: workload.InstantOf(time.Now()), MilliC: milliC, Hashrate: 612e9, Symptoms: workload.SymptomHotCore,
		HeatLimits: workload.HeatLimits{Core: 90_000, Stop: 95_000}, Vitals: &workload.Vitals{FanPercent: 100, LimitMW: limitW * 1000}}
}

func TestAHotCardIsOutOfRangeAtOnceAndInTroubleOnceThatLasts(t *testing.T) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	f.samples["n01/0"] = hotCard(92_000, 320)
	g := explainGPU(t, op, "n01/0").GetGpu()
	expect.Equal(t, "at once", []any{g.OutOfRange, g.Trouble, g.HotFromMilliC, g.PowerLimitW, g.Pool},
		[]any{[]string{"temperature"}, "", int64(90_000), int64(320), "a.example:3333"})
	f.describe("n01/0", func(d *workload.Device) { d.Symptoms = workload.SymptomHotCore })
	f.samples["n01/1"] = workload.Sample{At: workload.InstantOf(time.Now()), Endpoint: "b.example:1", FanRPM: 4800}
	g = explainGPU(t, op, "n01/0").GetGpu()
	expect.Equal(t, "later", []string{g.Trouble, g.Incident, g.Severity}, []string{"hot: 92 °C", "hot/n01", "warning"})
	g = explainGPU(t, op, "n01/1").GetGpu()
	expect.Equal(t, "its neighbour", []any{g.Trouble, g.Pool, g.Cooling.GetFanRpm(), g.Cooling.GetFanPercent()},
		[]any{"", "b.example:1", int64(4800), int64(-1)})
}

// mishaps are what may happen to a device of the working fleet.
var mishaps = []func(*rapid.T, *fake, workload.DeviceID){
	func(t *rapid.T, f *fake, id workload.DeviceID) {
		symptoms := workload.Symptoms(rapid.IntRange(0, int(workload.KnownSymptoms)).Draw(t, "symptoms"))
		f.describe(id, func(d *workload.Device) { d.Symptoms = symptoms })
	},
	func(t *rapid.T, f *fake, id workload.DeviceID) {
		healths := []workload.Health{workload.Degraded, workload.Failing, workload.InQuarantine, workload.OnProbation}
		codes := []string{"", "xid-79", "payout", workload.FaultHot, workload.FaultThermal, workload.FaultLow, workload.FaultFan,
			workload.FaultRejected, workload.FaultPoolDown, workload.FaultDriver, workload.FaultAsleep}
		health, code := rapid.SampledFrom(healths).Draw(t, "health"), rapid.SampledFrom(codes).Draw(t, "code")
		f.describe(id, func(d *workload.Device) { d.Health, d.Code = health, code })
	},
	func(t *rapid.T, f *fake, id workload.DeviceID) {
		cause := rapid.SampledFrom([]workload.DefianceCause{workload.NoAnswer, workload.ReadOnly, workload.OthersWork}).Draw(t, "cause")
		f.describe(id, func(d *workload.Device) { d.Defies.Cause = cause })
	},
	func(t *rapid.T, f *fake, id workload.DeviceID) {
		s := hotCard(92_000, 300)
		s.Verdict = rapid.SampledFrom([]workload.Verdict{workload.VerdictDelivers, workload.VerdictLow, workload.VerdictNoPool}).Draw(t, "verdict")
		f.samples[id] = s
	},
	func(_ *rapid.T, f *fake, id workload.DeviceID) {
		f.describe(id, func(d *workload.Device) { d.Foreign = "python3 (41)" })
	},
	func(t *rapid.T, f *fake, id workload.DeviceID) {
		for range rapid.IntRange(1, 2).Draw(t, "crashes") {
			f.crash(id, 2, workload.Quit{Miner: "practice", Said: "unknown flag", Wait: 2000, Ran: 1000})
		}
	},
	func(_ *rapid.T, f *fake, id workload.DeviceID) {
		f.must(state.Command{Silent: &state.NodesSilent{Nodes: []workload.NodeID{id.Node()}}})
	},
	func(_ *rapid.T, f *fake, _ workload.DeviceID) { f.advance(5 * time.Minute) },
}

// Overview and `sluice status` read ListIncidents, and notifications read Incidents.
func TestDevicesIncidentsAndMetricsAgreeOnWhatIsInTrouble(t *testing.T) {
	admin := as(t, "ann", identity.Admin)
	rapid.Check(t, func(r *rapid.T) {
		f := newFake(t)
		f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
		f.work()
		op := NewOperator(f.core(), quiet())
		for range rapid.IntRange(0, 8).Draw(r, "mishaps") {
			mishap := mishaps[rapid.IntRange(0, len(mishaps)-1).Draw(r, "mishap")]
			mishap(r, f, rapid.SampledFrom(f.View().DeviceIDs()).Draw(r, "device"))
		}
		open := op.Incidents(admin)
		listed, err := op.ListIncidents(admin, &sluicev1.ListIncidentsRequest{})
		expect.NoError(t, err)
		if len(listed.Incidents) != len(open) {
			r.Fatalf("got %d incidents from the API, want the %d that notify", len(listed.Incidents), len(open))
		}
		worst, series := map[workload.DeviceID]string{}, map[string]int{}
		for n, i := range slices.Backward(open) {
			m := listed.Incidents[n]
			series[fmt.Sprintf("sluice_incidents{kind=%q,severity=%q}", m.Kind, m.Severity)]++
			for _, id := range slices.Concat(i.Devices, i.Scattered) {
				if m.Severity != incident.SeverityInfo {
					worst[id] = m.Key + m.Severity
				}
			}
		}
		devices, err := op.ListGpus(admin, &sluicev1.ListGpusRequest{})
		expect.NoError(t, err)
		for _, g := range devices.Gpus {
			want := worst[workload.DeviceID(g.Id)]
			if g.Incident+g.Severity != want || (g.Trouble == "") != (want == "") || strings.HasPrefix(g.Trouble, "healthy") {
				r.Fatalf("%s: got the trouble %q of %q, want that of %q", g.Id, g.Trouble, g.Incident+g.Severity, want)
			}
		}
		scrape := httptest.NewRecorder()
		newMetrics(f.core(), metrics.Config{}).Handler().ServeHTTP(scrape, httptest.NewRequest("GET", "/metrics", nil))
		for name, count := range series {
			if line := fmt.Sprintf("%s %d\n", name, count); !strings.Contains(scrape.Body.String(), line) {
				r.Fatalf("got %s\nwant the line %s", scrape.Body, line)
			}
		}
	})
}

func TestADeviceShowsItsFaultItsLossAndItsRangeOfPowerLimits(t *testing.T) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	f.describe("n01/0", func(d *workload.Device) {
		d.PowerRange = workload.PowerRange{Fixed: true, Min: 100, Max: 320}
		d.SetCondition(workload.FaultOverheated, "")
	})
	f.work()
	g, neighbour := explainGPU(t, op, "n01/0").GetGpu(), explainGPU(t, op, "n01/1").GetGpu()
	expect.Equal(t, "power limits", []any{g.MinPowerLimitW, g.MaxPowerLimitW, g.PowerLimitFixed}, []any{int64(100), int64(320), true})
	expect.Equal(t, "the fault", []any{g.HealthCode, g.Hot, g.LossPerHour > 0}, []any{workload.FaultHot, true, true})
	expect.Equal(t, "its neighbour's", []any{neighbour.HealthCode, neighbour.Hot, neighbour.LossPerHour > 0}, []any{"", false, false})
	f.samples["n01/1"] = workload.Sample{At: part.Wall(), Hot: true}
	expect.Equal(t, "hot by a sample", explainGPU(t, op, "n01/1").GetGpu().GetHot(), true)
}
