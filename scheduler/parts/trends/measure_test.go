package trends

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/uptime"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func (f *fleet) edit(id workload.DeviceID, change func(*state.Device)) {
	d := f.state.Devices.At(id)
	change(&d)
	f.state.Devices.Put(id, d)
}

func TestATotalLeavesOutWhatIsUnknownAndSumsOneAlgorithm(t *testing.T) {
	first := valuesOf(&workload.Sample{Hashrate: 1000, Utilisation: workload.One, MilliC: 70_000, Watts: -1})
	second := valuesOf(&workload.Sample{Hashrate: 2000, Utilisation: -1, MilliC: 0, Watts: -1})
	for algorithms, want := range map[[3]string]string{
		{"kawpow", "", "kawpow"}:     "[5 100 70 NaN]",
		{"kawpow", "", "sha256d"}:    "[NaN 100 70 NaN]",
		{"kawpow", "blake", "blake"}: "[NaN 100 70 NaN]",
	} {
		var sum total
		for i, values := range []uptime.Values{first, second, second} {
			sum.add(values, algorithms[i])
		}
		expect.Equal(t, fmt.Sprint("hashrate, load, temperature and draw of ", algorithms), fmt.Sprint(sum.values()), want)
	}
}

func TestAJobIsMeasuredWhileItRunsOnAllItsGPUs(t *testing.T) {
	gang := []workload.DeviceID{"n1/0", "n1/1"}
	for name, c := range map[string]struct {
		phase    workload.AttemptPhase
		training []workload.DeviceID
		want     string
	}{
		"all GPUs":        {workload.Running, gang, "[NaN 15 20 30]"},
		"a part":          {workload.Running, gang[:1], "[0 0 0 0]"},
		"not running yet": {workload.Starting, gang, "[0 0 0 0]"},
	} {
		f := newFleet(t, 1)
		f.state.Jobs.Put(1, state.Job{ID: 1, Attempts: []state.Attempt{{Phase: c.phase, Devices: gang}}})
		for _, id := range c.training {
			f.edit(id, func(d *state.Device) { d.Use = workload.Use{Kind: workload.Training, Job: 1} })
		}
		r := f.start()
		f.run(t, r, sampleEvery)
		expect.Equal(t, name, fmt.Sprintf("%.4g", f.series(t, r, uptime.OfJob(1))[noon].Means), c.want)
	}
}

type guestAsks struct{ leader.ServiceReports }

func (guestAsks) GuestDemand(workload.ServiceSpec) (leader.GuestNeeds, error) {
	return leader.GuestNeeds{GPUs: 12}, nil
}

func TestAServiceHasALoadAndACapacityOnlyWhereTheyAreKnown(t *testing.T) {
	f := newFleet(t, 1)
	f.state.Services = map[workload.ServiceID]state.Service{
		"loan": {Wanted: 2, Spec: workload.ServiceSpec{Lend: &workload.Lend{}, Replicas: workload.Scaling{Each: 8}}},
		"chat": {Wanted: 1},
	}
	r := f.start()
	r.Services = guestAsks{}
	f.run(t, r, sampleEvery)
	for id, want := range map[workload.ServiceID]uptime.Values{
		"loan": {uptime.Load: 12, uptime.Wanted: 2},
		"chat": {uptime.Load: uptime.Unknown, uptime.Capacity: uptime.Unknown, uptime.Wanted: 1},
	} {
		expect.Equal(t, string(id), fmt.Sprint(f.series(t, r, uptime.OfService(id))[noon].Means), fmt.Sprint(want))
	}
}

func TestANodeWithoutSamplesHasNoReading(t *testing.T) {
	f := newFleet(t, 1)
	for _, id := range f.state.DeviceIDs() {
		f.edit(id, func(d *state.Device) { d.Use.Kind = workload.Unknown })
	}
	r := f.start()
	f.run(t, r, sampleEvery)
	expect.Equal(t, "readings", f.series(t, r, uptime.OfNode("n1")), uptime.Series{})
}
