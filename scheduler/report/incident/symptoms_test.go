package incident

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func hotSample(d state.Device) workload.Sample {
	return workload.Sample{Symptoms: d.Symptoms, MilliC: 91_600, Accepted: 180, Rejected: 20, Vitals: &workload.Vitals{FanPercent: 100, MemoryMilliC: 104_000},
		HeatLimits: workload.HeatLimits{Core: 90_000, Memory: 95_000, Stop: 95_000}}
}

func TestEachSymptomIsAnIncidentWithItsFigures(t *testing.T) {
	const core = "91 °C (limit 90 °C, stops at 95 °C)"
	for symptom, want := range map[workload.Symptoms][]string{
		workload.SymptomHotCore:    {"hot/n1", "It is hot: " + core + ", fan 100 %", "hot: 91 °C", "temperature"},
		workload.SymptomFanStopped: {"fan-stopped/n1", "A fan has stopped: " + core + ", fan 100 %", "fan stopped", "fan"},
		workload.SymptomHotMemory: {"hot/n1", "Its memory is hot: " + core + ", memory 104 °C (limit 95 °C), fan 100 %",
			"memory hot: 104 °C", "memory-temperature"},
		workload.SymptomRejectedShares: {"rejected-shares/n1", "The pool rejects more than 5 % of its shares: 20 of 200 since its miner started",
			"rejected shares", "shares"},
	} {
		f := world(t)
		f.Sample = hotSample
		edit(f, func(d *state.Device) { d.Symptoms = symptom }, 2)
		f = withSuspects(f)
		found, d := List(f), f.View.Devices.Ref("n1/2")
		if len(found) != 1 {
			t.Fatalf("got %+v, want the incident %s", found, want[0])
		}
		got := []string{found[0].Key, found[0].Text, Troubles(f)[d.ID].Summary, strings.Join(OutOfRange(d, hotSample(*d), "", ""), " ")}
		expect.Equal(t, "key, text, summary and figures", got, want)
	}
}

func TestRejectedSharesGetTheirOwnAdvice(t *testing.T) {
	for _, code := range []string{workload.FaultRejected, workload.FaultStale} {
		f := world(t)
		edit(f, func(d *state.Device) { d.Health, d.Code = workload.Degraded, code }, 0)
		expect.Equal(t, "the next step for "+code, List(withSuspects(f))[0].Next, workload.RuleOf(workload.FaultSomeRejects).Advice)
	}
}

func TestASymptomThatHasGoneReadsSo(t *testing.T) {
	cool := func(state.Device) workload.Sample {
		return workload.Sample{MilliC: 60_000, Vitals: &workload.Vitals{FanPercent: 55}, HeatLimits: workload.HeatLimits{Core: 90_000}}
	}
	for symptom, want := range map[workload.Symptoms]string{
		workload.SymptomHotCore:    "It was hot, and is below its limit again: 60 °C (limit 90 °C), fan 55 %",
		workload.SymptomFanStopped: "A fan had stopped, and turns again: 60 °C (limit 90 °C), fan 55 %",
	} {
		f := world(t)
		f.Sample = cool
		edit(f, func(d *state.Device) { d.Symptoms = symptom }, 2)
		d := f.View.Devices.Ref("n1/2")
		expect.Equal(t, "new incidents", List(withSuspects(f)), nil)
		f.View.Incidents = []state.Incident{{Key: "fan-stopped/n1"}, {Key: "hot/n1"}}
		expect.Equal(t, "the text", List(withSuspects(f))[0].Text, want)
		expect.Equal(t, "figures out of range", OutOfRange(d, cool(*d), "", ""), nil)
	}
}

func TestHeatDoesNotEndWhenItsNodeGoesOffline(t *testing.T) {
	for logged, want := range map[string]string{"hot/n1": "not-heard/n1 hot/n1", "other": "not-heard/n1"} {
		f := world(t)
		node := f.View.Nodes.At("n1")
		node.Silent = true
		f.View.Nodes.Put("n1", node)
		edit(f, func(d *state.Device) {
			d.Symptoms, d.Use = workload.SymptomHotCore, workload.Use{Kind: workload.Unknown}
		}, 0)
		f.View.Incidents = []state.Incident{{Key: logged}}
		f = withSuspects(f)
		var keys []string
		for _, i := range List(f) {
			keys = append(keys, i.Key)
		}
		expect.Equal(t, "incidents", strings.Join(keys, " "), want)
		expect.Equal(t, "the device's trouble", Troubles(f)["n1/0"].Summary, "offline")
	}
}

func TestHeatBesideAFault(t *testing.T) {
	for name, c := range map[string]struct {
		health workload.Health
		code   string
		logged bool
		want   string
	}{
		"another fault":                    {workload.Degraded, workload.FaultLow, false, "hot/n1 degraded/n1/miner-low"},
		"throttled from the start":         {workload.Degraded, workload.FaultThermal, false, "degraded/n1/" + workload.FaultThermal},
		"stopped after it was reported":    {workload.InQuarantine, workload.FaultHot, true, "hot/n1 quarantined/n1/hot"},
		"hot again during its probation":   {workload.OnProbation, workload.FaultHot, false, "hot/n1 probation/n1/hot"},
		"a new leader has no sample of it": {workload.Healthy, "", true, "hot/n1"},
	} {
		f := world(t)
		edit(f, func(d *state.Device) { d.Symptoms, d.Health, d.Code = workload.SymptomHotCore, c.health, c.code }, 0)
		if c.logged {
			f.View.Incidents = []state.Incident{{Key: "hot/n1"}}
		}
		var keys []string
		for _, i := range List(withSuspects(f)) {
			keys = append(keys, i.Key)
		}
		expect.Equal(t, name, strings.Join(keys, " "), c.want)
	}
}

func TestWhichFiguresAreOutOfRangeAtOnce(t *testing.T) {
	mines, rests := workload.Use{Kind: workload.Mining}, workload.Use{Kind: workload.Parked}
	gpu := func(use workload.Use, health workload.Health, code string) state.Device {
		return state.Device{Use: use, Device: workload.Device{Kind: workload.GPU, Health: health, Code: code}}
	}
	asic := func(use workload.Use) state.Device {
		return state.Device{Use: use, Device: workload.Device{Kind: workload.ASIC}}
	}
	for name, c := range map[string]struct {
		device     state.Device
		sample     workload.Sample
		seen, want string
	}{
		"a start":             {gpu(mines, "", ""), workload.Sample{Verdict: workload.VerdictStarting}, "", ""},
		"a spike":             {gpu(mines, "", ""), workload.Sample{Symptoms: workload.SymptomsOfHeat}, "", "temperature memory-temperature"},
		"an older agent":      {gpu(mines, "", ""), workload.Sample{Hot: true}, "", "temperature"},
		"cool on probation":   {gpu(mines, workload.OnProbation, workload.FaultHot), workload.Sample{}, "", ""},
		"a low rate":          {gpu(mines, "", ""), workload.Sample{Verdict: workload.VerdictLow}, "", "hashrate"},
		"low for its rejects": {gpu(mines, workload.Degraded, workload.FaultRejected), workload.Sample{Verdict: workload.VerdictLow}, "", "shares"},
		"no pool":             {gpu(mines, "", ""), workload.Sample{Verdict: workload.VerdictNoPool}, "", "pool"},
		"a refused cap":       {gpu(mines, workload.Degraded, workload.FaultPowerNotSet), workload.Sample{}, "", "power"},
		"others' work":        {gpu(rests, "", ""), workload.Sample{}, "is used by others", ""},
		"another pool":        {asic(mines), workload.Sample{Hashrate: 1}, "hashes for another pool", "pool"},
		"hashes while parked": {asic(rests), workload.Sample{Hashrate: 1}, "still hashes", "hashrate power"},
		"offline":             {asic(workload.Use{Kind: workload.Unknown}), workload.Sample{Verdict: workload.VerdictUnknown}, "", ""},
	} {
		expect.Equal(t, name, strings.Join(OutOfRange(&c.device, c.sample, c.sample.Verdict, c.seen), " "), c.want)
	}
}

func TestAHotCardIsAdvisedALimitThatItTakes(t *testing.T) {
	const fans = "check its fans, its filters and its airflow"
	settable := workload.PowerRange{Min: 150, Max: 450}
	for _, c := range []struct {
		limits        workload.PowerRange
		draw          workload.BoardWatts
		next, command string
	}{
		{settable, 330, "lower its power limit, or " + fans, "sluice device limit n1/2 260W"},
		{settable, 160, "lower its power limit, or " + fans, "sluice device limit n1/2 150W"},
		{settable, 150, fans, "sluice explain device n1/2"},
		{workload.PowerRange{Fixed: true}, 330, fans, "sluice explain device n1/2"},
	} {
		f := world(t)
		f.Sample = hotSample
		edit(f, func(d *state.Device) {
			d.Symptoms = workload.SymptomHotCore
			d.PowerRange = c.limits
			d.Draw = c.draw
		}, 2)
		found := List(withSuspects(f))[0]
		expect.Equal(t, "the advice and its command", []string{found.Next, found.Step.Command}, []string{c.next, c.command})
	}
}

func TestOnlyHeatFansAndRejectsAreSymptoms(t *testing.T) {
	got := slices.DeleteFunc(slices.Clone(Kinds), func(k Kind) bool { return !k.OfSymptom() })
	expect.Equal(t, "kinds", slices.Sorted(slices.Values(got)), []Kind{FanStopped, Hot, RejectedShares})
}

func TestAnOpenSymptomThatHasGoneNeedsNoAction(t *testing.T) {
	for _, code := range []string{workload.FaultHotCore, workload.FaultFanStopped} {
		f := world(t)
		reports(f, workload.NewCondition(code, ""))
		logged(f, onlyIncident(t, f).Key, now)
		sampling(&f, workload.Sample{MilliC: 60_000, Hashrate: 1, FanRPM: 3000, HeatLimits: workload.HeatLimits{Core: 90_000}})
		i := onlyIncident(t, f)
		expect.Equal(t, code+": advice and loss", []any{i.Next, i.Shares["n1/0"].Loss}, []any{endsSoon, workload.Rate(0)})
		expect.Equal(t, code+": it shows the speed of a fan", strings.Contains(i.Text, "3000 rpm"), code != workload.FaultFanStopped)
	}
}

func TestRejectsAreCountedEvenIfNoShareWasAccepted(t *testing.T) {
	for shares, want := range map[[2]int64]string{{0, 3}: "3 of 3 since its miner started", {-1, 3}: "", {3, 0}: ""} {
		expect.Equal(t, fmt.Sprint(shares), rejectsText(workload.Sample{Accepted: shares[0], Rejected: shares[1]}), want)
	}
}
