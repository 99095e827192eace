package leader

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// A device's draw is booked as soon as it is known, and reported again only after a change. It is
// estimated if nobody measures it.
func TestDrawsAreBookedAsMeasured(t *testing.T) {
	c := newCluster(t)
	c.do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	c.write(1, policy)
	c.do(state.Command{Node: &state.NodeRegistered{Node: "n1", Site: "north", Boot: "b", Instance: "i",
		Devices: []workload.Device{{ID: "n1/0", UUID: "a", Model: "g1", Driver: "nvml", Health: workload.Healthy}, {ID: "n1/1", UUID: "b", Model: "g1", Driver: "sim", Sim: true, Health: workload.Healthy}}}})
	var draws Draws
	look := func(n int, watts int64) (told int) {
		for range n {
			for _, cmd := range draws.Observe(c.s.View(), noon.Add(time.Minute), func(id workload.DeviceID) (workload.Sample, bool) {
				return workload.Sample{Device: id, Watts: workload.BoardWatts(watts)}, watts >= 0
			}) {
				told += len(cmd.Drew.Devices)
				c.do(cmd)
			}
		}
		return told
	}
	for i, tt := range []struct {
		looks     int
		watts     int64
		told      int
		booked    int64 // at the board
		estimated bool
	}{
		{2, 90, 0, -1, true},
		{1, 90, 1, 90, false},
		{12, 93, 0, 90, false}, // a small error has yet to add up
		{6, 200, 1, 200, false},
		{2, -1, 0, 200, false}, // a moment without a figure
		{1, -1, 1, -1, true},
	} {
		if told := look(tt.looks, tt.watts); told != tt.told {
			t.Errorf("%d: told of %d devices, want %d", i, told, tt.told)
		}
		if now := c.s.Book.Open.Of("n1/0"); now.Estimated != tt.estimated || (tt.booked >= 0 && now.Watts != tt.booked) {
			t.Errorf("%d: %d W, estimated %v", i, now.Watts, now.Estimated)
		}
		if c.s.Book.Open.Of("n1/1").Estimated {
			t.Errorf("%d: what is simulated is estimated", i)
		}
	}
}

func TestWhatAWarmMinerIsBookedWith(t *testing.T) {
	type hashing = state.Hashing
	paid := &hashing{Hashrate: 90}
	dead := workload.Sample{Hashrate: -1, Verdict: workload.VerdictUnknown, Shortfall: workload.Shortfall{Usual: 100, Missing: 100}}
	v := currentView(t)
	for name, c := range map[string]struct {
		booked           *hashing
		unreported, mute bool
		sample           workload.Sample
		times            int
		want             *hashing
	}{
		"a late first rate":       {&hashing{}, true, false, workload.Sample{Hashrate: 90}, 1, paid},
		"no answer after a start": {&hashing{}, true, true, workload.Sample{Hashrate: -1}, maxMissing, &hashing{Lost: true}},
		"no answer at all":        {nil, false, true, workload.Sample{Hashrate: -1}, 1, &hashing{Lost: true}},
		"a dead mining program":   {nil, false, false, dead, 1, &hashing{Lost: true}},
		"one rate after a loss":   {&hashing{Lost: true}, false, false, workload.Sample{Hashrate: 90}, 1, &hashing{Lost: true}},
		"no pool":                 {paid, false, false, workload.Sample{Hashrate: 90, NoPool: true}, 1, &hashing{Hashrate: 90, Unpaid: true}},
		"one gap":                 {paid, false, false, workload.Sample{Hashrate: -1}, 1, paid},
		"one odd draw":            {paid, false, false, workload.Sample{Hashrate: 90, Watts: 9}, 1, paid},
	} {
		u, d := usage{unreported: c.unreported}, &state.Device{Use: workload.Use{Kind: workload.Mining}, Work: state.Work{Hash: 100}, Hashing: c.booked}
		if c.mute {
			d.Defies.Cause = workload.NoAnswer
		}
		for range c.times - 1 {
			u.observe(v, d, c.sample)
		}
		got, changed := u.observe(v, d, c.sample)
		expect.Equal(t, name, got, state.DeviceDrew{Hashing: c.want})
		expect.Equal(t, name+": changed", changed, c.booked == nil || *c.booked != *c.want)
	}
}

func TestARepeatedOrMissingSampleHasNoFigures(t *testing.T) {
	want := workload.UnknownSample("n/0", 0)
	expect.Equal(t, "repeated", freshSample(showing(workload.Sample{Watts: 9, Age: 1}), "n/0"), want)
	expect.Equal(t, "missing", freshSample(func(workload.DeviceID) (workload.Sample, bool) { return workload.Sample{}, false }, "n/0"), want)
}

func TestANewUseBeginsANewMean(t *testing.T) {
	v := miningView(t, 1)
	var draws Draws
	for range firstWindow {
		v.Devices.Ref("n/0").Since++
		expect.Equal(t, "commands", draws.Observe(v, noon.Add(time.Hour), showing(workload.Sample{Watts: 9, Hashrate: -1})), nil)
	}
	draws.Observe(currentView(t), noon, nil)
	expect.Equal(t, "records of deleted devices", len(draws.devices), 0)
}

func TestRejectedSharesEarnNothing(t *testing.T) {
	for detail, want := range map[string]bool{rejectsEveryShare: true, "the machines have left it": false} {
		d := &state.Device{Work: state.Work{Pool: "kas"}, Avoids: []market.Avoid{{Pool: "kas", Detail: detail}}}
		expect.Equal(t, detail, new(usage).hashingFor(currentView(t), d, workload.Sample{}, 90).Unpaid, want)
	}
}

func TestTheDrawOfAMinerWithoutWorkIsBookedAtOnce(t *testing.T) {
	v, u := miningView(t, 1), usage{}
	d := v.Devices.Ref("n/0")
	d.Draw, d.Hashing = 3000, &state.Hashing{Hashrate: 100}
	for _, c := range []struct {
		name         string
		sample, want int64
	}{{"the pool dies", 80, 80}, {"noise", 86, 80}, {"a new start", 1500, 1500}} {
		got, _ := u.observe(v, d, workload.Sample{Watts: workload.BoardWatts(c.sample)})
		expect.Equal(t, c.name, got.Watts, workload.BoardWatts(c.want))
		d.Draw, d.Hashing = got.Watts, got.Hashing
	}
}

// The miner has started while no leader listened, so nothing is booked for it yet.
func TestTheFirstDrawOfAMinerWithoutWorkIsBookedAtOnce(t *testing.T) {
	v, u := miningView(t, 1), usage{}
	got, _ := u.observe(v, v.Devices.Ref("n/0"), workload.Sample{Watts: 126, NoPool: true})
	expect.Equal(t, "the draw", got.Watts, 126)
}

func TestAMinerThatNamesNoPoolStaysWithItsStandInUntilItRestarts(t *testing.T) {
	v, u := miningView(t, 1), usage{}
	d := v.Devices.Ref("n/0")
	d.Hashing = &state.Hashing{Hashrate: 100, Spare: "former"}
	got, _ := u.observe(v, d, workload.Sample{Hashrate: 100})
	expect.Equal(t, "the credited pool", got.Hashing.Spare, "former")
	got, _ = u.observe(v, d, workload.Sample{Hashrate: 100, Endpoint: "127.0.0.1:3333"})
	expect.Equal(t, "once its node names the order's pool", got.Hashing.Spare, "")
}

func TestANewLeaderCorrectsAnOutdatedRateAtOnce(t *testing.T) {
	v := currentView(t)
	d := &state.Device{Use: workload.Use{Kind: workload.Mining}, Work: state.Work{Hash: 100}, Hashing: &state.Hashing{Hashrate: 86}}
	for name, c := range map[string]struct {
		rates []int64
		want  int64
	}{
		"the tuning has ended": {[]int64{100}, 100},
		"noise":                {[]int64{90}, 86},
		"a later odd sample":   {[]int64{86, 100}, 86},
	} {
		var u usage
		var got *state.Hashing
		for _, rate := range c.rates {
			got = u.hashing(v, d, workload.Sample{Hashrate: rate})
		}
		expect.Equal(t, name, got.Hashrate, c.want)
	}
}

func TestAMachineThatRefusesTheLoginIsMeasuredBetweenItsTries(t *testing.T) {
	for waited, want := range map[time.Duration]*state.Hashing{settleTime - time.Millisecond: nil, settleTime: {Hashrate: 90}} {
		v := miningView(t, 1)
		d := v.Devices.Ref("n/0")
		d.Use = workload.Use{Kind: workload.Draining}
		d.Failed = &state.Failure{Quit: workload.Quit{Refused: workload.LoginRefused}}
		var draws Draws
		var got *state.Hashing
		for range 3 {
			for _, c := range draws.Observe(v, noon.Add(waited), showing(workload.Sample{Hashrate: 90, Watts: 200})) {
				got = c.Drew.Devices[0].Hashing
			}
		}
		expect.Equal(t, fmt.Sprint("after ", waited), got, want)
	}
}

func TestAMinerThatNamesNoPoolWorksWhereItsNodeHasSentIt(t *testing.T) {
	v := miningView(t, 1, `{kind: Pool, name: backup, coin: KAS, endpoints: ["stratum+tcp://backup.example:1"], scheme: FPPS, wallet: w-kas}`)
	var u usage
	got := u.hashingFor(v, v.Devices.Ref("n/0"), workload.Sample{Endpoint: "backup.example:1"}, 1)
	expect.Equal(t, "the credited pool", got.Spare, "backup")
}

func TestWorkIsCreditedToTheSpareThatASampleNamesOrElseToTheLastOne(t *testing.T) {
	v := miningView(t, 1, `{kind: Pool, name: backup, coin: KAS, endpoints: ["stratum+tcp://backup.example:1"], scheme: FPPS, wallet: w-kas, fee: 9%}`)
	d := v.Devices.Ref("n/0")
	var u usage
	var got []workload.PoolName
	for _, address := range []string{"backup.example:1", "", "127.0.0.1:3333"} {
		d.Hashing = new(u.hashingFor(v, d, workload.Sample{Pool: address}, 1))
		got = append(got, d.Hashing.Spare)
	}
	expect.Equal(t, "at the spare, without an address, and at its own pool", got, []workload.PoolName{"backup", "backup", ""})
}
