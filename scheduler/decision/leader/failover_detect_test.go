package leader

import (
	"fmt"
	"maps"
	"slices"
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

func TestARunLastsWhileItsDeviceKeepsItsChoice(t *testing.T) {
	v := miningView(t, 1)
	type times struct{ working, crashing workload.Instant }
	for name, c := range map[string]struct {
		change func(*state.Device)
		age    int64
		want   *times
	}{
		"no change":           {func(*state.Device) {}, 0, &times{1, 1}},
		"an old sample":       {func(*state.Device) {}, 1, &times{0, 1}},
		"a restart":           {func(d *state.Device) { d.Use.Kind = workload.Draining }, 0, &times{0, 1}},
		"another option":      {func(d *state.Device) { d.Assigned.Option = "RVN" }, 0, &times{checkedAt, 0}},
		"another pool":        {func(d *state.Device) { d.Work.Pool = "rvn" }, 0, &times{checkedAt, 0}},
		"another miner":       {func(d *state.Device) { d.Work.Miner = "second" }, 0, &times{checkedAt, 0}},
		"moved by a failure":  {func(d *state.Device) { d.Work.Pool, d.Failed = "rvn", &state.Failure{} }, 0, &times{checkedAt, 1}},
		"parked by a failure": {func(d *state.Device) { d.Assigned.Kind, d.Failed = workload.Parked, &state.Failure{} }, 0, &times{0, 1}},
		"parked":              {park, 0, nil},
		"in foreign use":      {func(d *state.Device) { d.Foreign = "x" }, 0, nil},
	} {
		check := checkOn(v)
		check.runs["n/0"] = &run{option: "KAS", pool: "kas", miner: "rex", working: 1, crashing: 1}
		c.change(check.devices[0])
		check.takeSamples(showing(workload.Sample{Hashrate: 1, Age: c.age}))
		var got *times
		if r := check.runs["n/0"]; r != nil {
			got = &times{r.working, r.crashing}
		}
		expect.Equal(t, name, got, c.want)
	}
}

// crashLoop is a check in which rex has just ended for the third time on the first device.
func crashLoop(v *state.View) *nodeCheck {
	c := checkOn(v)
	c.devices[0].Failures = 3
	c.devices[0].Failed = &state.Failure{
		Quit: workload.Quit{Miner: "rex", Said: "oops"}, Kind: state.EventExited, Code: 2, Pool: "kas", Coin: "KAS", At: checkedAt,
	}
	return c
}

func TestWhenAMinerIsBlamedForItsCrashes(t *testing.T) {
	const crashed = "it ended with exit code 2: oops"
	v, sole := miningView(t, 2, secondMiner), miningView(t, 2)
	steering := miningView(t, 2, secondMiner)
	steering.Policy.Miner("rex").Args = []string{"agent", "steer"}
	works := &run{miner: "rex", working: since(time.Hour)}
	var c *nodeCheck
	var d *state.Device
	for name, test := range map[string]struct {
		change func()
		want   string
	}{
		"a crash loop":              {func() {}, crashed},
		"failed starts":             {func() { d.Failed.Kind, d.Failed.Note = state.EventStartFailed, "busy" }, "it could not be started: busy"},
		"too few crashes":           {func() { d.Failures = 2 }, ""},
		"an old crash":              {func() { d.Failed.At = since(longRun) }, ""},
		"an outlived crash":         {func() { d.Failed.Again = since(shortRun) }, ""},
		"outlived by another miner": {func() { d.Failed.Again, d.Work.Miner = since(shortRun), "second" }, crashed},
		"outlived on another coin":  {func() { d.Failed.Again, d.Work.Coin = since(shortRun), "RVN" }, crashed},
		"the node's fault":          {func() { d.Failed.Cause = workload.CauseNode }, ""},
		"a refusal":                 {func() { d.Failed.Refused = "payout" }, ""},
		"no pool on record":         {func() { d.Failed.Pool = "" }, ""},
		"a deleted coin":            {func() { d.Failed.Coin = "gone" }, ""},
		"an unusable device":        {func() { d.Foreign = "x" }, ""},
		"an avoided pool":           {func() { d.Avoids = []market.Avoid{{Pool: "kas"}} }, ""},
		"a scouted pool":            {func() { d.Avoids = []market.Avoid{{Pool: "kas", Retry: 1}} }, crashed},
		"a pool that just failed":   {func() { c.probes[kasPool] = probe{err: "x", since: checkedAt.Add(blameAfter)} }, ""},
		"a probe that always fails": {func() { c.probes[kasPool] = probe{err: "x", since: 1} }, crashed},
		"an equal device runs it":   {func() { c.runs["n/1"] = works }, ""},
		"another model runs it":     {func() { c.runs["n/1"], c.devices[1].Model = works, "g2" }, crashed},
		"it runs another algorithm": {func() { c.runs["n/1"], c.devices[1].Work.Coin = works, "RVN" }, crashed},
		"another miner works":       {func() { c.runs["n/1"] = &run{miner: "second", working: 1} }, crashed},
		"the only miner":            {func() { c.view = sole }, ""},
		"the only miner on trial":   {func() { c.view, d.Failed.Trial = sole, true }, crashed},
		"it only steers a machine":  {func() { c.view = steering }, ""},
	} {
		c = crashLoop(v)
		d = c.devices[0]
		test.change()
		c.checkMiners()
		_, early := avoidOf(c.devices[0], rexMiner)
		expect.Equal(t, name+": blamed at once", early, false)
		c.now = c.now.Add(blameAfter)
		c.checkMiners()
		a, _ := avoidOf(c.devices[0], rexMiner)
		expect.Equal(t, name, a.Detail, test.want)
		expect.Equal(t, name+": the other device", c.devices[1].Avoids, nil)
	}
}

func TestACrashLoopEndsWithItsFailure(t *testing.T) {
	c := crashLoop(miningView(t, 1))
	c.checkMiners()
	c.devices[0].Failed = nil
	c.checkMiners()
	expect.Equal(t, "crashing since", c.runs["n/0"].crashing, 0)
}

func TestHowLongADeviceMayBeWithoutWork(t *testing.T) {
	v := miningView(t, 1)
	v.Policy.Pool("kas").Endpoints = []string{"a", "b", "c"}
	v.Warmups = market.Warmups{{WarmupKey: market.WarmupKey{Model: "g1", Algorithm: "kheavyhash"}, Duration: 4 * time.Minute}}
	for name, c := range map[string]struct {
		kind workload.DeviceKind
		sim  bool
		run  run
		want time.Duration
	}{
		"a GPU tries each endpoint": {workload.GPU, false, run{pool: "kas", hashed: true}, noWorkAfter + 2*endpointTimeout},
		"so does a practice miner":  {workload.ASIC, true, run{pool: "kas"}, noWorkAfter + 2*endpointTimeout},
		"an ASIC at work":           {workload.ASIC, false, run{hashed: true}, noWorkAfter},
		"an ASIC that boots":        {workload.ASIC, false, run{}, 8 * time.Minute},
		"an ASIC that restarts":     {workload.ASIC, false, run{hashed: true, starting: true}, 8 * time.Minute},
	} {
		check := checkOn(v)
		d := check.devices[0]
		d.Kind, d.Sim = c.kind, c.sim
		expect.Equal(t, name, check.noWorkLimit(d, &c.run), c.want)
	}
}

func TestWhatADeviceSaysOfItsPool(t *testing.T) {
	v, long := miningView(t, 1), since(time.Hour)
	for name, c := range map[string]struct {
		kind    workload.DeviceKind
		reached bool
		run     run
		want    poolEvidence
	}{
		"just lost its pool":     {workload.GPU, false, run{noPool: checkedAt}, poolEvidence{stalled: 1}},
		"just stopped":           {workload.GPU, true, run{noHash: checkedAt, hashed: true}, poolEvidence{stalled: 1}},
		"just stopped, unprobed": {workload.GPU, false, run{noHash: checkedAt, hashed: true}, poolEvidence{}},
		"never hashed":           {workload.GPU, false, run{noHash: long}, poolEvidence{stalled: 1}},
		"an ASIC that boots":     {workload.ASIC, true, run{noHash: long}, poolEvidence{stalled: 1}},
		"the same, unprobed":     {workload.ASIC, false, run{noHash: long}, poolEvidence{}},
		"old shares":             {workload.GPU, true, run{working: long, shared: long}, poolEvidence{stalled: 1, working: 1}},
		"old shares, unprobed":   {workload.GPU, false, run{working: long, shared: long}, poolEvidence{working: 1}},
		"no sample":              {workload.GPU, true, run{shared: long}, poolEvidence{}},
	} {
		check := checkOn(v)
		c.run.pool, c.want.pool, c.want.kinds = "kas", "kas", []workload.DeviceKind{c.kind}
		check.devices[0].Kind, check.runs["n/0"], check.probes[kasPool] = c.kind, &c.run, probe{reached: c.reached}
		expect.Equal(t, name, *check.evidence()[0], c.want)
	}
	check := crashLoop(v)
	check.runs["n/0"] = &run{pool: "kas", working: long}
	expect.Equal(t, "an exit", *check.evidence()[0], poolEvidence{pool: "kas", kinds: []workload.DeviceKind{workload.GPU}, stalled: 1})
	check.devices[0].Failed.Kind, check.devices[0].Avoids = state.EventStartFailed, []market.Avoid{{Pool: "kas"}}
	expect.Equal(t, "a failed start at an avoided pool", check.evidence(), nil)
	check.devices[0].Avoids[0].Retry = 1
	expect.Equal(t, "a scout works", check.evidence()[0].working, 1)
}

func TestAFailedPoolIsAvoidedOnlyByTheDevicesThatWouldUseIt(t *testing.T) {
	c := checkOn(miningView(t, 4))
	c.runs["n/0"], c.runs["n/3"] = &run{pool: "kas", noPool: 1}, &run{pool: "deleted", noPool: 1}
	c.devices[2].Kind = workload.ASIC
	c.checkPools()
	expect.Equal(t, "entries of another GPU", len(c.devices[1].Avoids), 1)
	expect.Equal(t, "entries of an ASIC", len(c.devices[2].Avoids), 0)
}

func TestAMinerThatWaitsForItsRestartBlamesNoPool(t *testing.T) {
	noSample := func(workload.DeviceID) (workload.Sample, bool) { return workload.Sample{}, false }
	for waited, want := range map[time.Duration]int{time.Second: 1, noWorkAfter: 0} {
		c := checkOf(t, run{noPool: since(time.Hour), ran: since(waited)})
		c.devices[0].Assigned.Kind, c.devices[0].Use.Kind = workload.Mining, workload.Draining
		c.takeSamples(noSample)
		expect.Equal(t, fmt.Sprint("starved miners after ", waited), c.evidence()[0].starved, want)
	}
}

func TestAMachineAtOtherPoolsSharesOnlyTheOutageOfALine(t *testing.T) {
	c, _ := staying(t)
	d := c.devices[0]
	d.Avoids = nil
	keepPoolsAt(d, "elsewhere.example:1")
	for outage, want := range map[market.Avoid]bool{
		{Pool: "kas", Cause: market.PoolUnreachable}: true,
		{Pool: "kas", Cause: market.PoolGivesNoWork}: false,
		{Pool: "rvn", Cause: market.PoolUnreachable}: false,
	} {
		expect.Equal(t, fmt.Sprint(outage.Pool, " ", outage.Cause), c.mayShareOutage(d, outage), want)
	}
}

func TestAMachineInOtherHandsSaysNothingOfTheOrderedPool(t *testing.T) {
	c := checkOn(miningView(t, 3))
	keepPoolsAt(c.devices[0], "elsewhere.example:1")
	c.devices[1].SetCondition(workload.FaultContested, "")
	c.takeSamples(showing(workload.Sample{Hashrate: 1}))
	expect.Equal(t, "followed devices", slices.Collect(maps.Keys(c.runs)), []workload.DeviceID{"n/2"})
}

func TestAMinerThatAwaitsItsRestartSoonStopsBlamingItsPool(t *testing.T) {
	for waited, blames := range map[time.Duration]bool{noWorkAfter - time.Millisecond: true, noWorkAfter: false} {
		c := checkOn(miningView(t, 1))
		c.takeSamples(showing(workload.Sample{NoPool: true}))
		c.devices[0].Use = workload.Use{Kind: workload.Draining}
		c.now = c.now.Add(waited)
		c.takeSamples(showing(workload.Sample{}))
		expect.Equal(t, fmt.Sprint("after ", waited), c.runs["n/0"].noPool != 0, blames)
	}
}

func TestOnlyTheDevicesThatWouldChooseAFailingPoolAvoidIt(t *testing.T) {
	const own = `{kind: Pool, name: own, coin: KAS, endpoints: ["stratum+tcp://127.0.0.1:1"], scheme: FPPS, wallet: w-kas, scope: {node: m}}`
	c := checkOn(miningView(t, 2, own))
	c.devices[1].ID = "m/0"
	c.devices[1].Node = "m"
	c.runs["n/0"] = &run{pool: "kas", noPool: since(time.Hour)}
	c.checkPools()
	expect.Equal(t, "avoided pools: a device of the pool, and one with its own", []int{len(c.devices[0].Avoids), len(c.devices[1].Avoids)}, []int{1, 0})
}
