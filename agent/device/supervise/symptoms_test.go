package supervise

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func (n *node) lasting() workload.Symptoms { return n.Describe(n.devices[0]).Symptoms }

// changes plays a span, and counts how often the lasting symptoms change.
func (n *node) changes(span time.Duration, faults ...fault) (count int) {
	for range span / tick {
		before := n.lasting()
		if n.step(faults...); n.lasting() != before {
			count++
		}
	}
	return count
}

func cooling(fanPercent, memoryCelsius int64) fault {
	return func(in *Input) {
		in.Sample.Vitals = &workload.Vitals{FanPercent: fanPercent, MemoryMilliC: memoryCelsius * 1000}
	}
}

func TestWhichFiguresBecomeASymptomAfterAMinute(t *testing.T) {
	const core, memory, fan = workload.SymptomHotCore, workload.SymptomHotMemory, workload.SymptomFanStopped
	inJob := func() *node { n := gpu(); n.order.Mine = nil; return n }
	withLimit := func(milliC int64) *node { n := gpu(); n.rules.HotGPU = milliC; return n }
	hadFan := func() *node { return gpu().play(time.Minute, cooling(45, 0)) }
	oneFanStopped := func(in *Input) { in.Sample.FanStopped = true }
	for name, c := range map[string]struct {
		node   *node
		faults []fault
		want   workload.Symptoms
	}{
		"a warm card":                       {gpu(), []fault{celsius(89), cooling(100, 94)}, 0},
		"a hot card":                        {gpu(), []fault{celsius(90), cooling(100, 0)}, core},
		"a hot card in a job":               {inJob(), []fault{celsius(92)}, core},
		"hot memory":                        {gpu(), []fault{celsius(65), cooling(70, 104)}, memory},
		"a card that is never stopped":      {withLimit(-1), []fault{celsius(99)}, core},
		"a card with a higher limit":        {withLimit(105_000), []fault{celsius(94), cooling(70, 104)}, 0},
		"a warm ASIC":                       {asic(), []fault{celsius(99)}, 0},
		"a hot ASIC":                        {asic(), []fault{celsius(101)}, core},
		"an ASIC that hashes without a fan": {asic(), []fault{oneFanStopped}, fan},
		"a fan that stops under load":       {hadFan(), []fault{celsius(62), cooling(0, 0)}, fan},
		"a fan that never turned":           {gpu(), []fault{celsius(82), cooling(0, 0)}, fan},
		"one of a card's fans":              {gpu(), []fault{celsius(62), cooling(70, 0), oneFanStopped}, fan},
		"an idle card's fan":                {hadFan(), []fault{celsius(62), cooling(0, 0), idle}, 0},
		"a fan that rests under light load": {hadFan(), []fault{celsius(52), cooling(0, 0)}, 0},
		"a water-cooled card":               {gpu(), []fault{celsius(68), cooling(0, 0)}, 0},
		"a passive card":                    {gpu(), []fault{celsius(85), cooling(-1, 0)}, 0},
	} {
		n := c.node.play(5 * time.Minute)
		n.play(55*time.Second, c.faults...)
		expect.Equal(t, name+": in the sample, and lasting", []workload.Symptoms{n.sample.Symptoms, n.lasting()}, []workload.Symptoms{c.want, 0})
		expect.Equal(t, name+": after a minute", n.play(tick, c.faults...).lasting(), c.want)
		expect.Equal(t, name+": after the repair", n.play(65*time.Second, cooling(45, 0)).lasting(), 0)
	}
}

func TestACardsFanIsRememberedUntilARelease(t *testing.T) {
	n := gpu().play(time.Minute, cooling(45, 0))
	n.Supervisor = New(Rules{}, &n.memory)
	expect.Equal(t, "after the agent's restart", n.play(5*time.Minute, celsius(68), cooling(0, 0)).lasting(), workload.SymptomFanStopped)
	n.order.Released = 1
	expect.Equal(t, "with a water block, after a release", n.play(5*time.Minute, celsius(68), cooling(0, 0)).lasting(), 0)
}

func TestHeatNeitherFlapsNorFollowsASpike(t *testing.T) {
	n := gpu().play(time.Minute)
	every := func(period, hotFor time.Duration, hot, otherwise int64) fault {
		return func(in *Input) {
			if in.Sample.MilliC = otherwise * 1000; n.now%period < hotFor {
				in.Sample.MilliC = hot * 1000
			}
		}
	}
	expect.Equal(t, "changes with spikes of 30 s", n.changes(time.Hour, every(2*time.Minute, 30*time.Second, 94, 88)), 0)
	expect.Equal(t, "changes around the limit", n.changes(time.Hour, every(20*time.Second, 10*time.Second, 91, 89)), 1)
	expect.Equal(t, "changes just below the limit", n.changes(time.Hour, celsius(88)), 0)
	expect.Equal(t, "changes with pauses of 40 s", n.changes(time.Hour, every(2*time.Minute, 80*time.Second, 92, 70)), 0)
	expect.Equal(t, "3 °C below the limit", n.play(65*time.Second, celsius(87)).lasting(), 0)
}

func TestASymptomOutlastsTheAgentButNotARelease(t *testing.T) {
	n := gpu().play(2*time.Minute, celsius(91))
	n.Supervisor = New(Rules{}, &n.memory)
	expect.Equal(t, "before the first sample", n.lasting(), workload.SymptomHotCore)
	expect.Equal(t, "changes after the restart", n.changes(10*time.Minute, celsius(89)), 0)
	n.order.Released = 1
	expect.Equal(t, "after a release", n.play(tick, celsius(89)).lasting(), 0)
}

func TestRejectedSharesCountOnlyBeyondChance(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var rejected int64
	rejects := func(percent int) fault {
		return func(in *Input) {
			if random.IntN(100) < percent {
				in.Stats.Accepted--
				rejected++
			}
			in.Stats.Rejected = rejected
		}
	}
	n := gpu().play(time.Minute)
	expect.Equal(t, "changes in a day at 2 %", n.changes(24*time.Hour, rejects(2)), 0)
	expect.Equal(t, "changes around 15 rejects in a row", n.changes(15*tick, rejects(100))+n.changes(time.Hour, rejects(0)), 0)
	expect.Equal(t, "changes in the first hour at 10 %", n.changes(time.Hour, rejects(10)), 1)
	expect.Equal(t, "changes in the next day", n.changes(24*time.Hour, rejects(10)), 0)
	expect.Equal(t, "symptom", n.lasting(), workload.SymptomRejectedShares)
	expect.Equal(t, "after 240 good shares", n.play(20*time.Minute, rejects(0)).lasting(), 0)

	reports := func(rate workload.PPM) fault { return func(in *Input) { in.Sample.RejectRate = rate } }
	expect.Equal(t, "a machine that reports 4 %", asic().play(time.Hour, reports(40_000)).lasting(), 0)
	expect.Equal(t, "one that reports 8 %", asic().play(time.Hour, reports(80_000)).lasting(), workload.SymptomRejectedShares)
}

func TestASampleNamesTheEndpointOfAMiningProgram(t *testing.T) {
	n := newNode(workload.GPU, 1, "stratum+tcp://a:1", "stratum+tcp://b:2")
	n.pool = 1
	expect.Equal(t, "a GPU's", n.play(time.Minute).sample.Endpoint, "b:2")
	expect.Equal(t, "an ASIC's", asic().play(time.Minute).sample.Endpoint, "")
}

func TestWhenAGPUsFanCountsAsStopped(t *testing.T) {
	type verdict struct{ stopped, mayBeStopped bool }
	for name, c := range map[string]struct {
		percent          int64
		load             workload.PPM
		milliC           int64
		hasFan, oneStops bool
		want             verdict
	}{
		"it turns":                   {40, workingLoad, fanNeededAbove, true, false, verdict{}},
		"its speed is unknown":       {-1, workingLoad, fanNeededAbove, true, false, verdict{false, true}},
		"one of several stands":      {40, workingLoad, fanDueAbove, false, true, verdict{true, true}},
		"it is due":                  {0, workingLoad, fanDueAbove, true, false, verdict{true, true}},
		"it is not due yet":          {0, workingLoad, fanDueAbove - 1, true, false, verdict{false, true}},
		"the card is idle":           {0, workingLoad - 1, fanDueAbove, true, false, verdict{false, true}},
		"it has never turned":        {0, workingLoad, fanNeededAbove - 1, false, false, verdict{false, true}},
		"any card needs one":         {0, 0, fanNeededAbove, false, false, verdict{true, true}},
		"work leaves the card cool":  {0, workingLoad, fanRestsBelow - 1, true, false, verdict{}},
		"work leaves the card warm":  {0, workingLoad, fanRestsBelow, true, false, verdict{false, true}},
		"a cool card without a load": {0, 0, fanRestsBelow - 1, true, false, verdict{false, true}},
	} {
		stopped, may := readFan(&workload.Sample{Vitals: &workload.Vitals{FanPercent: c.percent}, Utilisation: c.load, FanStopped: c.oneStops}, c.milliC,
			c.hasFan)
		expect.Equal(t, name, verdict{stopped, may}, c.want)
	}
}
