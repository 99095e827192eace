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

const checkedAt = workload.Instant(100 * workload.HourMillis)

func since(d time.Duration) workload.Instant { return checkedAt.Add(-d) }

// checkOf is a node whose GPUs mine at pool p, one for each run.
func checkOf(t *testing.T, runs ...run) *nodeCheck {
	c := &nodeCheck{now: checkedAt, view: currentView(t,
		`{kind: Pool, name: p, coin: KAS, endpoints: ["stratum+tcp://127.0.0.1:1"], scheme: FPPS, wallet: w}`,
		`{kind: Wallet, name: w, coin: KAS, address: practice}`,
		`{kind: Miner, name: m, program: prog, algorithms: [kheavyhash], devices: [sim], args: [a]}`)}
	c.nodeHistory = &nodeHistory{runs: map[workload.DeviceID]*run{}, probes: map[market.Choice]probe{}, relapses: map[market.Choice]relapse{}}
	for i, r := range runs {
		id := workload.NewDeviceID("n", i)
		r.pool = "p"
		c.runs[id] = &r
		c.devices = append(c.devices, &state.Device{Device: workload.Device{ID: id, Kind: workload.GPU, Health: workload.Healthy, Sim: true}, Work: state.Work{Pool: "p", Coin: "KAS"}, Use: workload.Use{Kind: workload.Mining}})
	}
	return c
}

func TestWhatSamplesSayOfARun(t *testing.T) {
	for name, c := range map[string]struct {
		samples []workload.Sample // at the instants 1, 2, ...
		want    run
	}{
		"old shares prove nothing":   {[]workload.Sample{{Hashrate: 1, Accepted: 9, Rejected: 99}}, run{hashed: true, working: 1}},
		"a new share without a rate": {[]workload.Sample{{Hashrate: -1}, {Hashrate: -1, Accepted: 1}}, run{hashed: true, working: 2, shared: 2}},
		"twenty rejected":            {[]workload.Sample{{Hashrate: 1}, {Hashrate: 1, Rejected: 20}}, run{hashed: true, noPool: 2, rejects: 20}},
		"then one accepted":          {[]workload.Sample{{}, {Rejected: 20}, {Hashrate: 1, Accepted: 1}}, run{hashed: true, working: 3, shared: 3}},
		"a modelled rate":            {[]workload.Sample{{Sim: true, Hashrate: 1}}, run{noHash: 1}},
		"a restart":                  {[]workload.Sample{{Accepted: 5}, {}, {}}, run{noHash: 1, starting: true}},
		"its end":                    {[]workload.Sample{{Accepted: 5}, {}, {Hashrate: 1}}, run{hashed: true, working: 3}},
	} {
		r := run{accepted: -1, rejected: -1}
		for i, s := range c.samples {
			r.take(s, workload.Instant(i+1))
		}
		r.accepted, r.rejected = 0, 0
		expect.Equal(t, name, r, c.want)
	}
}

func TestWhenAPoolIsBlamed(t *testing.T) {
	long := since(time.Hour)
	down := probe{err: "refused", since: long, reached: true}
	starved, stopped, works := run{noPool: long}, run{noHash: long, hashed: true}, run{working: long}
	for name, c := range map[string]struct {
		probe probe
		runs  []run
		want  string
	}{
		"no pool":                   {probe{}, []run{starved}, "miners report that they have no pool"},
		"rejects":                   {probe{}, []run{{noPool: long, rejects: rejectedInARow}}, "it rejects every share"},
		"another device works":      {probe{}, []run{starved, works}, ""},
		"one device stopped":        {probe{}, []run{stopped}, ""},
		"two stopped":               {probe{}, []run{stopped, stopped}, "all its devices have stopped hashing"},
		"half stalled":              {down, []run{stopped, works}, "refused"},
		"a third stalled":           {down, []run{stopped, works, works}, ""},
		"a fresh share":             {down, []run{stopped, {working: long, shared: checkedAt}}, ""},
		"old work":                  {down, []run{{working: long, shared: long}}, "refused"},
		"a young start":             {down, []run{{noHash: checkedAt}}, ""},
		"a start that never hashes": {down, []run{{noHash: long}}, "refused"},
		"a brief outage":            {probe{err: "refused", since: checkedAt}, []run{stopped}, ""},
	} {
		check := checkOf(t, c.runs...)
		check.probes[market.Choice{Pool: "p"}] = c.probe
		check.checkPools()
		a, avoided := avoidOf(check.devices[0], market.Choice{Pool: "p"})
		expect.Equal(t, name, a.Detail, c.want)
		expect.Equal(t, name+": names the coin", a.Coin == "KAS", avoided)
	}
}

func TestWhatCountsAsACrashLoop(t *testing.T) {
	for _, c := range []struct {
		kind     state.EventKind
		ran      time.Duration
		failures int
		want     bool
	}{
		{state.EventExited, 0, 2, false}, {state.EventExited, 0, 3, true}, {state.EventStartFailed, 0, 2, true},
		{state.EventExited, shortRun, 1, false}, {state.EventExited, shortRun, 2, true}, {state.EventExited, longRun, 9, false},
	} {
		f := &state.Failure{Kind: c.kind, Pool: "p"}
		f.Ran = workload.Instant(0).Add(c.ran)
		expect.Equal(t, fmt.Sprint(c), checkOf(t).inCrashLoop(&state.Device{Failures: c.failures}, f), c.want)
	}
}

func TestAChangedWalletOrMinerIsANewChoice(t *testing.T) {
	policy := checkOf(t).view.Policy
	pool, miner := market.Choice{Pool: "p"}, market.Choice{Miner: "m"}
	oldPool, oldMiner := digest(policy, pool), digest(policy, miner)
	policy.Wallet("w").Address, policy.Miner("m").Program = "other", "other"
	expect.Equal(t, "the same pool", digest(policy, pool) == oldPool, false)
	expect.Equal(t, "the same miner", digest(policy, miner) == oldMiner, false)
}

func TestWhenDevicesReturnToAPool(t *testing.T) {
	for name, c := range map[string]struct {
		scouted, working workload.Instant
		avoids           [2]int // of the scout and of a resting device
	}{
		"the scout has just begun":    {checkedAt, checkedAt, [2]int{1, 1}},
		"a short proof":               {checkedAt, since(restingPoolProof), [2]int{1, 0}},
		"a full proof":                {checkedAt, since(poolProof), [2]int{0, 0}},
		"the scout never came to try": {since(scoutTimeout), 0, [2]int{0, 0}},
	} {
		check := checkOf(t, run{working: c.working}, run{})
		check.devices[1].Assigned.Kind = workload.Parked
		check.avoid(market.Avoid{Pool: "p", Cause: market.PoolGivesNoWork}, func(*state.Device) bool { return true })
		check.devices[0].Avoids[0].Retry = c.scouted
		check.checkReturns()
		expect.Equal(t, name, [2]int{len(check.devices[0].Avoids), len(check.devices[1].Avoids)}, c.avoids)
	}
}

func TestAProbeRemembersThatItOnceReachedItsPool(t *testing.T) {
	c, pool := checkOf(t), market.Choice{Pool: "p"}
	c.takeProbes([]workload.ProbeResult{{Pool: "p"}})
	c.takeProbes([]workload.ProbeResult{{Pool: "p", Error: "refused"}})
	expect.Equal(t, "down", c.probes[pool], probe{err: "refused", since: checkedAt, reached: true})
	c.takeProbes([]workload.ProbeResult{{Pool: "q"}})
	expect.Equal(t, "no longer probed", c.probes[pool], probe{reached: true})
	expect.Equal(t, "up or down", c.probes[pool].up() || c.probes[pool].down(), false)
}
