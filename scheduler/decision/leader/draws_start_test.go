package leader

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhatAWarmingMinerIsBookedWith(t *testing.T) {
	v, u := currentView(t), &usage{}
	d := &state.Device{Work: state.Work{Hash: 100}, Use: workload.Use{Kind: workload.Mining}, Assigned: workload.Use{Kind: workload.Mining}}
	for i, c := range []struct {
		at      workload.Instant
		sample  workload.Sample
		want    state.Hashing
		changed bool
	}{
		{1000, workload.Sample{Hashrate: 100}, state.Hashing{}, true}, // This rate may be the last miner's.
		{6000, workload.Sample{Hashrate: 50}, state.Hashing{Hashrate: 50}, true},
		{7000, workload.Sample{Hashrate: -1}, state.Hashing{Hashrate: 50}, false},
		{8000, workload.Sample{Hashrate: 1e9}, state.Hashing{Hashrate: 50}, false},
		{8500, workload.Sample{Hashrate: -1, Verdict: workload.VerdictUnknown}, state.Hashing{Lost: true}, true},
		{9000, workload.Sample{Hashrate: 50, NoPool: true}, state.Hashing{Hashrate: 50, Unpaid: true}, true},
		{9500, workload.Sample{Hashrate: 50, Pool: "other.example:1"}, state.Hashing{Hashrate: 50, Unpaid: true}, false},
	} {
		c.sample.Watts, c.sample.NodeWatts = 200, 30
		got, changed := u.observeStart(v, d, c.at, c.sample)
		expect.Equal(t, fmt.Sprint("sample ", i), got, state.DeviceDrew{Watts: 200, NodeWatts: 30, Hashing: &c.want})
		expect.Equal(t, fmt.Sprint("sample ", i, " changes"), changed, c.changed)
		d.Draw, d.NodeWatts, d.Hashing = got.Watts, got.NodeWatts, got.Hashing
	}
	silent := workload.Sample{Hashrate: -1}
	expect.Equal(t, "one gap", u.hashing(v, d, silent), d.Hashing)
	u.hashing(v, d, silent)
	expect.Equal(t, "three gaps", u.hashing(v, d, silent), &state.Hashing{Lost: true})
	d.Hashing = nil
	expect.Equal(t, "a miner that never reports", u.hashing(v, d, silent), nil)
	d.Work.Hash = 0
	expect.Equal(t, "a trial's first rate", u.hashing(v, d, workload.Sample{Hashrate: 7}), &state.Hashing{Hashrate: 7})
}

func TestWhichSamplesMakeAReading(t *testing.T) {
	idle, mines := &watch{subjects: []subject{{}}}, &watch{subjects: []subject{{setting: market.Setting{Algorithm: "a"}}}, expected: 100}
	gpu, asic := workload.Device{Kind: workload.GPU}, workload.Device{Kind: workload.ASIC}
	for name, c := range map[string]struct {
		watch  *watch
		device workload.Device
		sample workload.Sample
		want   bool
	}{
		"an idle GPU":      {idle, gpu, workload.Sample{Watts: 20, Hashrate: -1}, true},
		"a busy GPU":       {idle, gpu, workload.Sample{Watts: 20, Utilisation: workload.One}, false},
		"a divided GPU":    {idle, gpu, workload.Sample{Watts: 20, Utilisation: -1}, false},
		"a stranger's GPU": {idle, workload.Device{Foreign: "x"}, workload.Sample{Watts: 20}, false},
		"no draw":          {idle, gpu, workload.Sample{}, false},
		"a sleeping ASIC":  {idle, asic, workload.Sample{Watts: 20, Utilisation: -1}, true},
		"a miner":          {mines, gpu, workload.Sample{Hashrate: 90}, true},
		"no rate":          {mines, gpu, workload.Sample{}, false},
		"no pool":          {mines, gpu, workload.Sample{Hashrate: 90, NoPool: true}, false},
		"an absurd rate":   {mines, gpu, workload.Sample{Hashrate: 1e9}, false},
	} {
		_, got := c.watch.figures(&state.Device{Device: c.device}, c.sample)
		expect.Equal(t, name, got, c.want)
	}
}

func TestAReadingExpiresUnlessASampleConfirmsIt(t *testing.T) {
	for kind, ttl := range map[workload.DeviceKind]time.Duration{workload.ASIC: asicTTL, workload.GPU: modelTTL} {
		v, device := currentView(t), owner{device: "n/0"}
		v.Policy = config.NewSet(config.Document{Kind: config.KindDeviceProfile, Name: "m", DeviceProfile: &config.DeviceProfile{}})
		v.Devices.Put("n/0", state.Device{Device: workload.Device{ID: "n/0", Kind: kind, Model: "m"}, Readings: market.Readings{{Hashrate: 1}}})
		const confirmed = workload.Instant(1000)
		r := Readings{series: map[subject]*series{{owner: device}: {confirmed: confirmed}}}
		r.roster.Devices = []*state.Device{v.Devices.Ref("n/0")}
		for late := range 2 {
			lists := readingLists{view: v, changed: map[owner]market.Readings{}}
			r.expire(lists, confirmed.Add(ttl)+workload.Instant(late))
			expect.Equal(t, string(kind)+": expired", len(lists.changed), late)
		}
	}
}

func TestWhoseDrawIsBookedSampleBySample(t *testing.T) {
	var v *state.View
	var d *state.Device
	var draws *Draws
	for name, c := range map[string]struct {
		change func()
		after  time.Duration
		want   int
	}{
		"a new miner":               {func() { d.Hashing = &state.Hashing{} }, 0, 1},
		"older servers":             {func() { v.Schema = state.Version11 }, 0, 0},
		"a slow switch":             {func() { d.Use.Kind = workload.Draining }, time.Hour, 1},
		"a simulated one":           {func() { d.Use.Kind, d.Sim = workload.Draining, true }, 0, 0},
		"a switch to a job":         {func() { d.Use.Kind, d.Assigned.Kind = workload.Draining, workload.Training }, 0, 0},
		"an earlier leader's start": {func() { d.Hashing = &state.Hashing{} }, 2 * DrawsEvery, 1},
		"one that has its rate":     {func() { d.Hashing = &state.Hashing{Hashrate: 1} }, 2 * DrawsEvery, 0},
		"one whose warm-up is over": {func() { d.Hashing = &state.Hashing{} }, maxWarmup, 1},
		"one that began long ago":   {func() { d.Hashing = &state.Hashing{} }, 2 * maxWarmup, 0},
		"a known miner that stopped": {func() {
			draws.usageOf(d)
			d.Hashing = &state.Hashing{}
		}, 2 * DrawsEvery, 0},
	} {
		v, draws = miningView(t, 1), &Draws{}
		d = v.Devices.Ref("n/0")
		c.change()
		expect.Equal(t, name, len(draws.ObserveStarts(v, noon.Add(c.after), showing(workload.Sample{Watts: 90}))), c.want)
	}
}

func TestThePlansRateReturnsAfterAWarmupWithoutRates(t *testing.T) {
	v, silent := miningView(t, 1), showing(workload.Sample{Hashrate: -1})
	var draws Draws
	v.Devices.Ref("n/0").Hashing = draws.ObserveStarts(v, noon, silent)[0].Drew.Devices[0].Hashing
	expect.Equal(t, "booked", draws.Observe(v, noon.Add(maxWarmup), silent)[0].Drew.Devices, []state.DeviceDrew{{Device: "n/0", Since: noon}})
}

func TestWorkThatOutlastsItsOrderIsMeasured(t *testing.T) {
	for old, want := range map[workload.UseKind]*state.Hashing{workload.Mining: {Hashrate: 90}, workload.Training: nil} {
		v := miningView(t, 1)
		d := v.Devices.Ref("n/0")
		d.Busy, d.Superseded = true, &state.Grant{Use: workload.Use{Kind: old}, Work: d.Work}
		d.Use, d.Assigned = workload.Use{Kind: workload.Draining}, workload.Use{Kind: workload.Training, Job: 1}
		var draws Draws
		sample := showing(workload.Sample{Watts: 200, Hashrate: 90})
		expect.Equal(t, "followed at once", draws.ObserveStarts(v, noon.Add(time.Second), sample) != nil, old == workload.Mining)
		expect.Equal(t, string(old), draws.ObserveStarts(v, noon.Add(settleTime), sample),
			drewCommands([]state.DeviceDrew{{Device: "n/0", Since: noon, Watts: 200, Hashing: want}}))
	}
}

func TestOnlyAJobsLowFirstSampleIsBookedAtOnce(t *testing.T) {
	training := workload.Use{Kind: workload.Training}
	d := &state.Device{Work: state.Work{Watts: 450}, Use: training, Assigned: training}
	for _, c := range []struct {
		at           workload.Instant
		sample, want workload.BoardWatts
	}{{1000, 200, 0}, {6000, 200, 200}, {6000, 400, 0}, {6000, 900, 0}, {6000, -1, 0}} {
		got, booked := new(usage).observeJobStart(currentView(t), d, c.at, workload.Sample{Watts: c.sample})
		expect.Equal(t, fmt.Sprint(c), []any{got.Watts, booked}, []any{c.want, c.want > 0})
	}
}

func TestANewLeaderKeepsAStartsDrawUntilItHearsTheNode(t *testing.T) {
	v := miningView(t, 1)
	d := v.Devices.Ref("n/0")
	d.Draw, d.Hashing = 1600, &state.Hashing{}
	unheard := func(workload.DeviceID) (workload.Sample, bool) { return workload.Sample{}, false }
	var draws Draws
	for i := range 2 * maxMissing {
		expect.Equal(t, fmt.Sprint("look ", i), draws.ObserveStarts(v, noon.Add(time.Duration(i)*StartsEvery), unheard), nil)
	}
	expect.Equal(t, "the first sample", draws.ObserveStarts(v, noon.Add(2*DrawsEvery), showing(workload.Sample{Watts: 3000})),
		drewCommands([]state.DeviceDrew{{Device: "n/0", Since: noon, Watts: 3000, Hashing: d.Hashing}}))
}
