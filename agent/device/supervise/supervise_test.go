package supervise

import (
	"cmp"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

func TestAStallGetsItsVerdictIn45Seconds(t *testing.T) {
	for name, c := range map[string]struct {
		node    func() *node
		faults  []fault
		verdict workload.Verdict
	}{
		"a hung card repeats its rate": {gpu, []fault{idle}, workload.VerdictNothing},
		"a hung kernel keeps its load": {gpu, []fault{func(in *Input) { in.Sample.Watts = 60 }}, workload.VerdictNothing},
		"a null rate at rest":          {gpu, []fault{idle, nullRate}, workload.VerdictNothing},
		"a null rate under load":       {gpu, []fault{nullRate}, workload.VerdictUnknown},
		"a rate of 0":                  {gpu, []fault{zeroRate}, workload.VerdictNothing},
		"a dead mining program":        {asic, []fault{nullRate, noWatts}, workload.VerdictUnknown},
		"a hung ASIC repeats its rate": {asic, []fault{idle}, workload.VerdictNothing},
		"a silent ASIC":                {asic, []fault{silent}, workload.VerdictUnknown},
	} {
		for _, worked := range []time.Duration{0, time.Hour} {
			n, name := c.node(), fmt.Sprint(name, " after ", worked)
			faults := append(c.faults, n.noShares)
			n.play(n.startTime + worked).step(faults...)
			expect.Equal(t, name+": a rate leaves the node", max(n.sample.Hashrate, n.sample.ProcessHashrate) > 0, false)
			expect.Equal(t, name+": time", tick+n.until(func() bool { return n.fault() != "" }, faults...), 45*time.Second)
			expect.Equal(t, name, n.sample.Verdict, c.verdict)
			expect.Equal(t, name+": fault after its recovery", n.play(2*time.Minute).fault(), "")
		}
	}
}

func TestSharesOutweighMissingOrWrongFigures(t *testing.T) {
	for name, f := range map[string]fault{"no rate": nullRate, "sensors that never show load": idle} {
		n := gpu().play(time.Hour, f)
		expect.Equal(t, name, n.sample.Verdict, workload.VerdictDelivers)
		expect.Equal(t, name+": restarts", len(n.actions), 0)
		expect.Equal(t, name+": its rate counts", n.sample.Hashrate > 0, name != "no rate")
	}
}

func TestAMachineWithoutSharesEarnsNothing(t *testing.T) {
	n := asic().play(time.Hour)
	n.play(5*time.Minute, n.noShares)
	expect.Equal(t, "rate and loss", []int64{n.sample.Hashrate, n.sample.Shortfall.Missing}, []int64{0, fullRate})
}

func TestRejectedSharesCountAsALoss(t *testing.T) {
	n := gpu().play(time.Hour, func(in *Input) { in.Stats.Rejected = in.Stats.Accepted })
	got := []any{n.fault(), n.sample.Shortfall.Usual, n.sample.Shortfall.Missing}
	expect.Equal(t, "fault, usual and missing rate", got, []any{workload.FaultRejected, int64(fullRate), int64(fullRate / 2)})
}

func TestAPoolMayRaiseItsDifficulty(t *testing.T) {
	countsWork := func(in *Input) { in.Baseline, in.Stats.Work = fullRate, in.Stats.Accepted }
	difficulty := func(work int64) fault { return func(in *Input) { in.Stats.Difficulty = work } }
	for name, counters := range map[string]fault{"by pace": func(*Input) {}, "by work": countsWork} {
		n := gpu().play(3*time.Minute, counters)
		n.play(time.Hour, n.noShares, counters) // That is three times the mean wait at 256 times the difficulty.
		expect.Equal(t, name+": restarts", len(n.actions), 0)
		n.until(func() bool { return n.fault() != "" }, n.noShares, counters)
		expect.Equal(t, name+": the fault once no difficulty explains the wait", n.fault(), workload.FaultHung)

		n = gpu().play(3*time.Minute, counters)
		n.play(5*time.Minute, n.noShares, counters, func(in *Input) { in.Sample.Watts = fullWatts / 2 })
		expect.Equal(t, name+": the fault at half the draw", n.fault(), workload.FaultHung)

		n = gpu().play(3*time.Minute, counters, difficulty(1))
		n.play(20*time.Minute, n.noShares, counters, difficulty(256)).play(time.Minute, n.noShares, counters, difficulty(1))
		expect.Equal(t, name+": the fault after a reported difficulty has risen and fallen", n.fault(), "")
		n.play(time.Minute, counters, difficulty(1))
		waited := n.until(func() bool { return n.fault() != "" }, n.noShares, counters, difficulty(1))
		expect.Equal(t, name+": a fault within half an hour at a reported difficulty", waited < 30*time.Minute, true)
	}
}

func TestSharesThatStopSoonAfterAStartAreAFault(t *testing.T) {
	countsWork := func(in *Input) { in.Stats.Work = in.Stats.Accepted } // A share is due every 8 s.
	n := asic().play(200*time.Second, countsWork)
	n.play(6*time.Minute, n.noShares, countsWork)
	expect.Equal(t, "fault", n.fault(), workload.FaultHung)
}

// The seeds are fixed, as some runs of bad luck cannot be told from a fault.
func TestHealthyMinersAreLeftAlone(t *testing.T) {
	for seed := range uint64(12) {
		n, random := gpu(), seed
		n.play(7*time.Hour, func(in *Input) {
			random = random*6364136223846793005 + 1442695040888963407
			if random>>33%(seed+1) != 0 {
				n.noShares(in)
			}
			in.Stats.Stale = n.accepted / 50
			percent(90 + int64(random>>40%21))(in)
			if random>>45%40 == 0 {
				nullRate(in)
			}
			if n.sample.Verdict.Faulty() {
				t.Fatalf("seed %d after %s: got %s, want no fault", seed, n.now, n.sample.Verdict)
			}
		})
	}
}

func TestASlowStarterIsReportedAndHashes(t *testing.T) {
	for minutes, restarts := range map[time.Duration]int{11: 0, 20: 0, 30: 1, 60: 2} {
		n := asic()
		n.startTime, n.order.Warmup, n.order.MayReboot = minutes*time.Minute, 3*time.Minute, true
		expect.Equal(t, "after 5 minutes", n.play(5*time.Minute).sample.Verdict, workload.VerdictStarting)
		expect.Equal(t, "after 7 minutes", n.play(2*time.Minute).fault(), workload.FaultHung)
		expect.Equal(t, "in the end", n.play(3*time.Hour).fault(), "")
		expect.Equal(t, fmt.Sprint("restarts for a start of ", n.startTime), len(n.actions), restarts)
		n.started = n.now // It restarts by itself.
		expect.Equal(t, "restarts after its own", len(n.play(2*time.Hour).actions), restarts)
	}
}

func TestTheOrdersWarmupCounts(t *testing.T) {
	n := gpu()
	n.startTime, n.order.Warmup = 20*time.Minute, 30*time.Minute
	expect.Equal(t, "verdict", n.play(29*time.Minute, percent(50)).sample.Verdict, workload.VerdictStarting)
	expect.Equal(t, "restarts", len(n.actions), 0)
}

func TestAMachinesOwnRestartIsNoMeasurement(t *testing.T) {
	n := asic().play(time.Hour).play(10*time.Second, zeroRate).play(150*time.Second, deadBoard)
	expect.Equal(t, "verdict while its boards start one by one", n.sample.Verdict, workload.VerdictStarting)
}

func TestTheLadderRebootsOnlyIfAllowed(t *testing.T) {
	for allowed, want := range map[bool][]string{false: {"restart", "restart", "restart"}, true: {"restart", "reboot", "restart"}} {
		n := asic()
		n.order.MayReboot = allowed
		n.play(time.Hour).until(func() bool { return len(n.actions) == 3 }, zeroRate, idle, n.noShares)
		expect.Equal(t, "steps", n.actions, want)
		expect.Equal(t, fmt.Sprint("the waits grow in ", n.times), n.times[2]-n.times[1] > n.times[1]-n.times[0], true)
	}
}

func TestARateThatFlapsBetweenZeroAndNullGetsItsRestart(t *testing.T) {
	n := gpu().play(time.Hour)
	n.play(3*time.Minute, n.noShares, func(in *Input) { in.Sample.Hashrate = -int64(n.now / tick % 2) })
	expect.Equal(t, "steps", n.actions, []string{"restart"})
}

func TestAPoolsOutageRestartsNothing(t *testing.T) {
	selfFailover := newNode(workload.GPU, 1, "a:1", "b:1")
	selfFailover.order.Mine.Command = []string{"{pool.endpoints}"}
	for name, c := range map[string]struct {
		n      *node
		lasts  time.Duration
		probed bool
		faults []fault
	}{
		"an ASIC says so":      {asic(), 3 * time.Hour, false, []fault{zeroRate, noPool}},
		"only probes show it":  {asic(), 3 * time.Hour, true, []fault{zeroRate}},
		"an ASIC hashes on":    {asic(), 3 * time.Hour, true, nil},
		"all ASICs stop":       {newNode(workload.ASIC, 2, "a:1"), 3 * time.Hour, false, []fault{zeroRate}},
		"the network is down":  {asic(), 3 * time.Hour, false, []fault{silent}},
		"a miner says so":      {gpu(), 90 * time.Second, false, []fault{zeroRate, noPool}},
		"a miner says nothing": {gpu(), 90 * time.Second, false, []fault{nullRate, idle}},
		"a miner fails over":   {selfFailover, 90 * time.Second, false, []fault{zeroRate, noPool}},
		"no spare answers":     {newNode(workload.GPU, 1, "a:1", "b:1"), time.Hour, true, []fault{zeroRate}},
	} {
		n := c.n.play(time.Hour)
		n.order.MayReboot = true
		n.Probed("a:1", !c.probed)
		n.Probed("b:1", !c.probed)
		n.play(c.lasts, append(c.faults, n.noShares)...)
		n.Probed("a:1", true)
		n.started = n.now
		expect.Equal(t, name+": fault afterwards", n.play(time.Hour).fault(), "")
		expect.Equal(t, name, n.actions, nil)
	}
}

func TestMachinesBlameTheirPoolOnlyIfNoneWorksForIt(t *testing.T) {
	brokenFan := func(in *Input) { in.Sample.FanFault = "fan 2 has stopped" }
	for name, c := range map[string]struct {
		first, second []fault // The third machine always stalls.
		want          string
	}{
		"all stall":                   {[]fault{zeroRate}, []fault{zeroRate}, workload.FaultPoolDown},
		"one works":                   {nil, []fault{zeroRate}, workload.FaultHung},
		"one hashes without the pool": {[]fault{noPool}, []fault{zeroRate}, workload.FaultPoolDown},
		"the others have broken fans": {[]fault{zeroRate, brokenFan}, []fault{zeroRate, brokenFan}, workload.FaultHung},
	} {
		faults := map[workload.DeviceID][]fault{"n/0": c.first, "n/1": c.second, "n/2": {zeroRate}}
		each := func(in *Input) {
			for _, f := range faults[in.Device.ID] {
				f(in)
			}
		}
		n := newNode(workload.ASIC, 3, "a:1").play(time.Hour).play(2*time.Minute, each)
		expect.Equal(t, name+": fault", n.Describe(n.devices[2]).Code, c.want)
		expect.Equal(t, name+": restarted", len(n.play(10*time.Minute, each).actions) > 0, c.want == workload.FaultHung)
	}
}

func TestProbesThatNeverSucceededBlameNoPool(t *testing.T) {
	for _, n := range []*node{asic(), gpu(), newNode(workload.GPU, 1, "a:1", "b:1")} {
		n.Supervisor = New(Rules{}, &n.memory)
		n.Probed("a:1", false)
		n.Probed("b:1", false)
		n.play(time.Hour).play(time.Minute, zeroRate, n.noShares)
		expect.Equal(t, fmt.Sprint(n.devices[0].Kind, " with ", n.order.Mine.Endpoints), n.fault(), workload.FaultHung)
	}
}

func TestTheRemedyThatIsDueFirstGoesFirst(t *testing.T) {
	var rejected int64
	rejectsHalf := func(in *Input) {
		rejected++
		in.Stats.Rejected = rejected
	}
	for name, c := range map[string]struct {
		n    *node
		weak fault
		want string
	}{
		"a machine tries its backup pool long before a reboot": {asic(), deadBoard, "next"},
		"a weak card without a backup pool is restarted soon":  {gpu(), percent(50), "restart"},
	} {
		n := c.n
		n.order.MayReboot = true
		took := n.play(time.Hour).until(func() bool { return len(n.actions) > 0 }, c.weak, rejectsHalf)
		expect.Equal(t, fmt.Sprint(name, ", after ", took), n.actions, []string{c.want})
	}
}

func TestAFaultSaysWhatHasNotHelpedAndKeepsItsStart(t *testing.T) {
	n := asic()
	n.order.MayReboot = true
	hangs := []fault{zeroRate, idle, n.noShares}
	hung := func() workload.DeviceCondition {
		c, _ := n.Describe(n.devices[0]).Conditions.Find(workload.FaultHung)
		return c
	}
	n.play(time.Hour).play(time.Minute, hangs...)
	first := hung()
	expect.Equal(t, "the first message", first.Message, "its hashrate has fallen to 0")
	for _, tried := range []string{"1 restart", "1 restart and 1 reboot", "2 restarts and 1 reboot"} {
		before := hung().Message
		n.until(func() bool { return hung().Message != before }, hangs...)
		expect.Equal(t, "the message", hung().Message, "it has not begun to hash, long after its warm-up; "+tried+" did not help")
		expect.Equal(t, "the start after "+tried, hung().Since, first.Since)
	}
	n.play(time.Hour).play(time.Minute, hangs...)
	expect.Equal(t, "the message after a good hour", hung().Message, first.Message)
}

func TestTheEndOfOneFaultLeavesTheOthers(t *testing.T) {
	n := asic().play(time.Hour, deadBoard)
	conditions := func() workload.Conditions { return n.Describe(n.devices[0]).Conditions }
	board := conditions()
	n.play(5*time.Minute, silent, n.noShares)
	expect.Equal(t, "conditions while it does not answer", len(conditions()), 2)
	n.Dirty = false
	n.play(tick, deadBoard)
	expect.Equal(t, "conditions once it answers", conditions(), board)
	expect.Equal(t, "the end is to be saved", n.Dirty, true)
	n.play(time.Hour)
	expect.Equal(t, "devices in the record after the repair", len(n.memory.Faults), 0)
}

func TestAMachineThatAnswersAgainLosesItsFault(t *testing.T) {
	n := asic().play(time.Hour)
	expect.Equal(t, "unplugged", n.play(10*time.Minute, silent, n.noShares).fault(), workload.FaultNoReading)
	n.Supervisor = New(Rules{}, &n.memory)
	expect.Equal(t, "back under a new agent", n.play(2*tick).fault(), "")
}

func TestAMachineThatComesBackWithoutPoolsIsNotRestarted(t *testing.T) {
	n := asic().play(time.Hour)
	n.order.Control = workload.ControlPower
	n.play(10*time.Minute, silent, n.noShares)
	blank := func(in *Input) {
		in.Device.Slots = workload.BlankSlots
		in.Sample.Pool = ""
	}
	n.play(2*time.Hour, blank, nullRate, n.noShares)
	expect.Equal(t, "its fault, and the steps", []any{n.fault(), n.actions}, []any{workload.FaultPoolDown, []string(nil)})
}

func TestAMinerTakesItsSpareAndReturns(t *testing.T) {
	n := newNode(workload.GPU, 1, "a:1", "b:1").play(time.Minute)
	n.Probed("a:1", false)
	expect.Equal(t, "leaves after", n.until(func() bool { return n.pool == 1 }, nullRate, idle, n.noShares), 45*time.Second)
	n.play(time.Hour).Probed("a:1", true)
	expect.Equal(t, "returns after", n.until(func() bool { return n.pool == 0 }), 10*time.Minute+tick)
}

func TestADeadBoardShowsUntilItIsRepaired(t *testing.T) {
	n := asic()
	expect.Equal(t, "found after", n.until(func() bool { return n.fault() == workload.FaultBoard }, deadBoard), n.startTime+40*time.Second)
	expect.Equal(t, "steps without the policy", n.play(24*time.Hour, deadBoard).actions, nil)
	n.order.MayReboot = true
	expect.Equal(t, "steps in a day", n.play(24*time.Hour, deadBoard).actions, []string{"reboot", "reboot"})
	n.parked, n.Supervisor = true, New(Rules{}, &n.memory)
	expect.Equal(t, "asleep under a new agent", n.play(25*time.Hour).fault(), workload.FaultBoard)
	n.parked = false
	expect.Equal(t, "while it starts", n.play(3*time.Minute).fault(), workload.FaultBoard)
	expect.Equal(t, "repaired", n.play(2*time.Minute).fault(), "")
}

func TestAMachineIsFoundWithADeadBoard(t *testing.T) {
	n := asic()
	n.parked, n.startTime = true, 0
	expect.Equal(t, "fault", n.play(tick, deadBoard).fault(), workload.FaultBoard)
	n.parked, n.startTime = false, 170*time.Second
	expect.Equal(t, "verdict after its next start", n.play(3*time.Minute+tick, deadBoard).sample.Verdict, workload.VerdictLow)
}

func TestAReleasedAgentsRecordBecomesConditions(t *testing.T) {
	const record = `{"ladder": {"n/0": {"warning": "miner-hung"}}, "faults": {"n/0": {"code": "miner-low", "text": "slow", "at": 5}}, "symptoms": {"n/0": 5}}`
	var memory Memory
	expect.NoError(t, json.Unmarshal([]byte(record), &memory))
	n := gpu()
	n.Supervisor = New(Rules{}, &memory)
	expect.Equal(t, "conditions, without the warning that nothing would clear", n.Describe(n.devices[0]).Conditions, workload.Conditions{
		{Code: workload.FaultLow, Message: "slow", Health: workload.Degraded, Since: 5},
		{Code: workload.FaultHotCore, Health: workload.Healthy},
		{Code: workload.FaultFanStopped, Health: workload.Healthy},
	})
}

func TestWhoIsLow(t *testing.T) {
	lowPower := func(in *Input) { in.Sample.Setting, in.Sample.Rated = "low", -1 }
	for name, c := range map[string]struct {
		healthy, minutes time.Duration
		faults           []fault
		missing          int64
		code             string
	}{
		"95 %":                    {20, 30, []fault{percent(95)}, 0, ""},
		"80 % for nine minutes":   {20, 9, []fault{percent(80)}, 0, ""},
		"80 % for eleven minutes": {20, 11, []fault{percent(80)}, 24_000, workload.FaultLow},
		"60 % for three minutes":  {20, 3, []fault{percent(60)}, 48_000, workload.FaultLow},
		"it never becomes usual":  {20, 600, []fault{percent(60)}, 48_000, workload.FaultLow},
		"80 % of a typed rate":    {0, 30, []fault{percent(80)}, 24_000, ""},
		"set to low power":        {20, 30, []fault{percent(60), lowPower}, 0, ""},
		"a slower variant":        {0, 30, []fault{percent(80), func(in *Input) { in.Sample.Rated = 96_000 }}, 0, ""},
		"a rate beyond its draw":  {0, 30, []fault{func(in *Input) { in.Sample.Watts = 100 }}, 80_000, workload.FaultLow},
	} {
		n := asic().play(c.healthy*time.Minute).play(c.minutes*time.Minute, c.faults...)
		expect.Equal(t, name, n.sample.Shortfall.Missing, c.missing)
		expect.Equal(t, name+": low", n.sample.Verdict == workload.VerdictLow, c.missing > 0)
		expect.Equal(t, name+": fault", n.fault(), c.code)
	}
}

func TestAWeakCardIsRestartedRarelyAndAReleaseAcceptsItsRate(t *testing.T) {
	n := gpu()
	n.order.Trial = true // The order's rate is a guess.
	expect.Equal(t, "restarts", len(n.play(time.Hour).play(4*time.Hour, percent(50)).actions), 2)
	n.order.Released = 1
	expect.Equal(t, "fault", n.play(tick, percent(50)).fault(), "")
	expect.Equal(t, "verdict", n.play(time.Hour, percent(50)).sample.Verdict, workload.VerdictDelivers)
}

func TestAHotMachineIsTriedAgainWithoutAReading(t *testing.T) {
	for hottest, heat := range map[int64]fault{0: celsius(105), 80_000: celsius(80)} {
		n := asic()
		n.order.Hottest = hottest
		for _, minutes := range []time.Duration{5, 10, 15, 20} {
			n.until(func() bool { return n.cut }, heat)
			expect.Equal(t, "cause in sleep", n.play(4*time.Minute).fault(), workload.FaultHot)
			expect.Equal(t, "rest", 4*time.Minute+n.until(func() bool { return !n.cut }), minutes*time.Minute)
		}
		n.until(func() bool { return n.cut }, heat)
		n.order.Released = 1
		expect.Equal(t, "cut off after a release", n.play(tick).cut, false)
	}
}

func TestAReadingKeepsADeviceStoppedUnlessItIsFrozen(t *testing.T) {
	n := gpu().play(time.Minute, celsius(91))
	expect.Equal(t, "marked and cut off at 91 °C", []bool{n.sample.Hot, n.cut}, []bool{true, false})
	expect.Equal(t, "after one hot sample", n.play(tick, celsius(95)).cut, false)
	n.play(tick, celsius(95)).play(time.Hour, func(in *Input) { in.Sample.MilliC = 81_000 + int64(n.now/tick%2) })
	expect.Equal(t, "warm for an hour", n.cut, true)
	expect.Equal(t, "frozen", n.play(35*time.Minute, func(in *Input) { in.Sample.MilliC = 90_000 }).cut, false)
}

func TestThePolicysLimitEndsTenDegreesLower(t *testing.T) {
	var h heat
	var got []bool
	for _, h.milliC = range []int64{89_999, 90_000, 80_001, 80_000} {
		h.applyPolicy(90_000, true, 0)
		got = append(got, h.paused)
	}
	expect.Equal(t, "paused", got, []bool{false, true, true, false})
}

func TestSteeringGivesUpOnlyInATugOfWar(t *testing.T) {
	for yields, want := range map[bool][]Steer{
		false: {SetAgain, SetAgain, SetAgain, SetAgain, GiveUp, SetAgain},
		true:  {SetAgain, SetAgain, Leave, Leave, Leave, Leave},
	} {
		var s Steering
		var got []Steer
		for _, minute := range []workload.Instant{1, 70, 71, 72, 73, 200} {
			got = append(got, s.Strayed(minute*60_000, workload.PoolSlot{User: "stranger"}, yields))
		}
		expect.Equal(t, "steps", got, want)
	}
}

func BenchmarkAThousandMachines(b *testing.B) {
	n := newNode(workload.ASIC, 1000, "a:1").play(4 * time.Minute)
	inputs := n.inputs()
	for b.Loop() {
		n.Observe(reconcile.Now{Boot: n.now}, &n.state, inputs)
	}
}

func TestWhatTheCountersOfSharesShow(t *testing.T) {
	const fast = 1_000_000 // One unit of work is due each second.
	type sample struct{ second, accepted, rejected, stale, work int64 }
	for name, c := range map[string]struct {
		baseline int64
		samples  []sample
		want     string
	}{
		"59 s without a share":    {fast, []sample{{}, {200, 1, 0, 0, 1}, {259, 1, 0, 0, 1}}, ""},
		"a minute without one":    {fast, []sample{{}, {200, 1, 0, 0, 1}, {260, 1, 0, 0, 1}}, workload.FaultHung},
		"11 refused meanwhile":    {fast, []sample{{}, {1, 1, 0, 0, 1}, {200, 1, 11, 0, 1}}, workload.FaultHung},
		"12 refused meanwhile":    {fast, []sample{{}, {1, 1, 0, 0, 1}, {200, 1, 12, 5, 1}}, workload.FaultRejected},
		"half of those late":      {fast, []sample{{}, {1, 1, 0, 0, 1}, {200, 1, 12, 6, 1}}, workload.FaultStale},
		"12 refused earlier":      {fast, []sample{{}, {1, 1, 12, 0, 1}, {200, 1, 12, 0, 1}}, workload.FaultHung},
		"shares of no known size": {fast, []sample{{}, {1, 1, 0, 0, 0}, {200, 1, 0, 0, 0}}, ""},
		"work without a share":    {fast, []sample{{}, {200, 0, 0, 0, 1}}, ""},
		"23 shares set no pace":   {0, []sample{{}, {10, 23, 0, 0, 23}, {200, 23, 0, 0, 23}}, ""},
		"24 shares do":            {0, []sample{{}, {10, 24, 0, 0, 24}, {200, 24, 0, 0, 24}}, workload.FaultHung},
		"but not in one instant":  {0, []sample{{}, {0, 24, 0, 0, 24}, {200, 24, 0, 0, 24}}, ""},
		"100 shares end a window": {0, []sample{{}, {1, 100, 0, 0, 0}, {2, 135, 15, 0, 0}}, workload.FaultRejected},
		"refusals count anew":     {0, []sample{{0, 0, 90, 0, 0}, {1, 0, 0, 0, 0}, {2, 0, 50, 0, 0}}, workload.FaultRejected},
		"late shares count anew":  {0, []sample{{0, 0, 0, 90, 0}, {1, 0, 0, 0, 0}, {2, 0, 0, 50, 0}}, workload.FaultStale},
	} {
		var counters shares
		var got string
		for _, s := range c.samples {
			stats := mining.Stats{Hashrate: fast, Accepted: s.accepted, Rejected: s.rejected, Stale: s.stale, Work: s.work}
			now := time.Duration(s.second) * time.Second
			counters.add(stats, now)
			got = cmp.Or(counters.overdue(now, c.baseline, time.Minute, 0, false), counters.refusal).code
		}
		expect.Equal(t, name, got, c.want)
	}
}

func TestAPersonsRebootIsAStart(t *testing.T) {
	n := asic().play(time.Hour)
	n.Rebooted(n.devices[0].ID, n.now)
	n.play(3*time.Minute, zeroRate)
	expect.Equal(t, "verdict", n.sample.Verdict, workload.VerdictStarting)
	expect.Equal(t, "fault", n.fault(), "")
}

func TestHeatLimitsFollowTheMake(t *testing.T) {
	for name, c := range map[string]struct {
		model         workload.ModelName
		flag, celsius int64
		cut           bool
	}{
		"a warm Whatsminer":    {"Whatsminer M30S", 0, 106, false},
		"a hot Whatsminer":     {"Whatsminer M30S", 0, 115, true},
		"the operator's limit": {"Whatsminer M30S", 105_000, 106, true},
		"no limit":             {"Whatsminer M30S", -1, 120, false},
		"an S9":                {"Antminer S9i", 0, 106, false},
		"an S19":               {"Antminer S19", 0, 106, true},
	} {
		n := asic()
		n.rules.HotASIC, n.devices[0].Model = c.flag, c.model
		expect.Equal(t, name+" is cut off", n.play(4*time.Minute, celsius(c.celsius)).cut, c.cut)
	}
}

func TestAStopKeepsItsOwnTimeThroughRestarts(t *testing.T) {
	n := asic().play(20*time.Minute).play(20*time.Minute, deadBoard)
	for range 2 {
		stopped, starts := workload.Instant((n.now + tick).Milliseconds()), n.starts
		n.until(func() bool { return n.starts > starts }, zeroRate)
		n.step(zeroRate)
		n.until(func() bool { return n.sample.Verdict.Faulty() }, zeroRate)
		expect.Equal(t, "since", n.sample.Shortfall.Since, stopped)
		n.play(time.Hour)
	}
}

func TestADeadBoardHasItsLossWithoutAnEarlierRate(t *testing.T) {
	n := asic()
	asOrdered := func(in *Input) { in.Sample.BoardFault, in.Sample.Boards = "1 of 4 boards missing", workload.One*3/4 }
	sample := n.play(10*time.Minute, asOrdered).sample
	expect.Equal(t, "fault and missing hashrate", []any{n.fault(), sample.Shortfall.Missing}, []any{workload.FaultBoard, sample.Hashrate / 3})
}

func TestANewControlBoardInheritsTheOrderButNoObservation(t *testing.T) {
	s := New(Rules{}, new(Memory))
	kept := watch{uuid: "asic-1", order: workload.Assignment{Device: "n/0"}, run: reconcile.Run{ID: "miner"}}
	observed := kept
	observed.level.best = 100
	s.watches["n/0"] = &observed
	s.Forget("n/0")
	s.Forget("n/1")
	expect.Equal(t, "the watches", s.watches, map[workload.DeviceID]*watch{"n/0": &kept})
}

func TestAReleasedAgentsRecordIsReadOnlyOnce(t *testing.T) {
	memory := Memory{ReleasedFaults: map[string]Fault{"a": {Code: workload.FaultHung}}, ReleasedSymptoms: map[string]workload.Symptoms{"b": 0}}
	New(Rules{}, &memory)
	expect.Equal(t, "the record", memory, Memory{Faults: map[string][]Fault{"a": {{Code: workload.FaultHung}}}})
}
