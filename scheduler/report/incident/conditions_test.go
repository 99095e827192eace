package incident

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/nextstep"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestEveryConditionHasAKindOfIncident(t *testing.T) {
	for _, rule := range workload.ConditionRules {
		if rule.Code != workload.FaultPartitioned && !slices.Contains(Kinds, Kind(rule.Incident)) {
			t.Errorf("%q: got the kind %q, want one of Kinds", rule.Code, rule.Incident)
		}
	}
}

func raisedCodes(f Facts) (codes []string) {
	for _, c := range Troubles(withSuspects(f))["n1/0"].Conditions {
		if c.Key != "" {
			codes = append(codes, c.Code)
		}
	}
	return codes
}

// The simulator pairs the faults that drivers report. This test adds those that only the leader can see.
func TestWhatHidesAFaultThatTheLeaderFinds(t *testing.T) {
	defies := func(cause workload.DefianceCause) func(*Facts) {
		return func(f *Facts) {
			f.Seen = func(d state.Device) string { return map[workload.DeviceID]string{"n1/0": "still works"}[d.ID] }
			edit(*f, func(d *state.Device) { d.Defies.Cause = cause }, 0)
		}
	}
	changed := func(change func(*state.Device)) func(*Facts) { return func(f *Facts) { edit(*f, change, 0) } }
	outOfService := func(c workload.DeviceCondition) bool { return !c.Health.Usable() }
	oneOf := func(codes ...string) func(workload.DeviceCondition) bool {
		return func(c workload.DeviceCondition) bool { return slices.Contains(codes, c.Code) }
	}
	nothing := oneOf()
	findings := map[string]struct {
		cause           func(*Facts)
		hiddenBy, hides func(workload.DeviceCondition) bool
	}{
		workload.FaultMissing: {changed(func(d *state.Device) { d.Use.Kind = workload.Offline }), nothing,
			func(workload.DeviceCondition) bool { return true }},
		workload.FaultDisobeys:   {defies(workload.SleepRefused), nothing, oneOf("order-failed")},
		workload.FaultDeviates:   {defies(""), oneOf("payout", "contested", "change-undone", "pools-not-set", "order-failed"), nothing},
		workload.FaultOthersWork: {defies(workload.OthersWork), outOfService, nothing},
		workload.FaultStuck: {changed(func(d *state.Device) { d.Use.Kind = workload.Draining }), func(c workload.DeviceCondition) bool {
			return outOfService(c) || oneOf("payout", "asleep", "hot", "fan", "miner-hung", "no-reading")(c)
		}, oneOf("pool-down")}, // A device that does not mine needs no pool.
		workload.FaultUnknownModel: {changed(func(d *state.Device) { d.Reason.Code = workload.CodeNoProfile }), nothing, nothing},
	}
	ofLeader := []string{"", workload.FaultNoAnswer, workload.FaultCrashLoop, workload.FaultLoginRefused, workload.FaultRefusesOrders, workload.FaultForeign}
	for code, finding := range findings {
		for _, rule := range workload.ConditionRules {
			if _, found := findings[rule.Code]; found || slices.Contains(ofLeader, rule.Code) || rule.Incident == "" {
				continue
			}
			f, other := world(t), workload.NewCondition(rule.Code, "")
			f.View.Schema = state.SchemaVersion
			f.Sample = func(state.Device) workload.Sample {
				return workload.Sample{NoPool: rule.Code == workload.FaultPoolDown}
			}
			finding.cause(&f)
			edit(f, func(d *state.Device) { d.AddConditions(other) }, 0)
			raised := raisedCodes(f)
			hidden := finding.hiddenBy(other) || (code == workload.FaultDeviates && rule.Code == workload.FaultPoolDown)
			got := []bool{slices.Contains(raised, code), slices.Contains(raised, rule.Code)}
			expect.Equal(t, "the incidents of "+code+" and "+rule.Code, got, []bool{!hidden, !finding.hides(other)})
		}
	}
}

func TestADeadCardKeepsItsLossThroughAnOutage(t *testing.T) {
	f := world(t)
	edit(f, func(d *state.Device) {
		parked(d)
		d.Avoids = []market.Avoid{{Pool: "main", Cause: market.PoolUnreachable, Detail: "refused"}}
	}, 0, 1)
	edit(f, func(d *state.Device) {
		d.AddConditions(workload.DeviceCondition{Code: "xid-79", Health: workload.InQuarantine})
	}, 0)
	found := List(withSuspects(f))
	losses := LossesIn(found)
	at := slices.IndexFunc(found, func(i Incident) bool { return i.Kind == PoolDown })
	expect.Equal(t, "the first incident, its cost and the card's loss", []any{found[0].Key, found[0].Cost, losses["n1/0"]},
		[]any{"quarantined/n1/xid-79", workload.Rate(500), workload.Rate(500)})
	expect.Equal(t, "the outage", found[at].Text, "Pool main cannot be reached from n1: refused; 1 device rests; 1 device has a fault of its own")
}

func TestACoolingCardShowsItsTemperatureAndNeedsNoRepair(t *testing.T) {
	f := world(t)
	f.Sample = func(state.Device) workload.Sample { return workload.Sample{MilliC: 50_000} }
	edit(f, func(d *state.Device) { d.SetCondition(workload.FaultOverheated, "97 °C, its limit is 95 °C") }, 0)
	i := List(withSuspects(f))[0]
	expect.Equal(t, "key, text and headline", []string{i.Key, i.Text, i.Headline()},
		[]string{"quarantined/n1/hot", "It was stopped for heat: 97 °C, its limit is 95 °C; now 50 °C", "n1/0: stopped for heat"})
	for _, step := range QuarantineSteps(f.View.Devices.Ref("n1/0")) {
		if text := step.String() + i.Next; strings.Contains(text, "repair") || !strings.Contains(text, "returns by itself") {
			t.Errorf("got the advice %q, want one that says that it returns by itself", text)
		}
	}
}

func TestAChangeFromOutsideIsHarmlessOnlyOnAWatchedMachine(t *testing.T) {
	watched := func(d *state.Device) { d.Intended = state.IntentWatched }
	steered := func(*state.Device) {}
	pays := func(d *state.Device) {
		d.Payees = &state.Payees{Slots: []state.Payee{{Account: "x", Party: workload.PartyOwner}}}
	}
	type outcome struct {
		kind     Kind
		severity string
		text     string
		action   nextstep.Action
		costs    bool
	}
	const stopped, changed = "It has stopped: why", "Changed from outside: why"
	for name, c := range map[string]struct {
		code   string
		change func(*state.Device)
		want   outcome
	}{
		"asleep":                {workload.FaultAsleep, steered, outcome{Foreign, SeverityWarning, stopped, nextstep.ReleaseDevice, true}},
		"asleep and parked":     {workload.FaultAsleep, parked, outcome{Foreign, SeverityWarning, stopped, nextstep.ReleaseDevice, false}},
		"asleep and watched":    {workload.FaultAsleep, watched, outcome{Foreign, SeverityInfo, stopped, nextstep.ExplainDevice, false}},
		"contested and watched": {workload.FaultContested, watched, outcome{Foreign, SeverityInfo, changed, nextstep.ExplainDevice, false}},
		"contested": {workload.FaultContested, pays,
			outcome{DoesNotObey, SeverityCritical, changed + `; it is set to pay the account "x"`, nextstep.ReleaseDevice, false}},
		"undone": {workload.FaultUndone, pays, outcome{Foreign, SeverityWarning, changed, nextstep.ExplainDevice, false}},
	} {
		f := world(t)
		edit(f, func(d *state.Device) {
			d.SetCondition(c.code, "why")
			c.change(d)
			if c.code == workload.FaultAsleep {
				d.Use = workload.Use{Kind: workload.Parked}
			}
		}, 0)
		var got []outcome
		for _, i := range List(withSuspects(f)) {
			got = append(got, outcome{i.Kind, i.Severity(), i.Text, i.Step.Action, i.Cost > 0})
			expect.Equal(t, name+": the code", i.Code, string(workload.CodeForeign))
			expect.Equal(t, name+": nothing needs doing", strings.HasPrefix(i.Next, "nothing"), c.want.severity == SeverityInfo)
		}
		expect.Equal(t, name, got, []outcome{c.want})
	}
}

func TestAnOpenIncidentOutlastsItsNodesSilence(t *testing.T) {
	f := world(t)
	edit(f, func(d *state.Device) {
		d.SetCondition(workload.FaultBoard, "board 2")
		d.SetCondition(workload.FaultPoolsNotSet, "read-only")
		d.Use = workload.Use{Kind: workload.Unknown}
	}, 0)
	f.View.Incidents = []state.Incident{{Key: "degraded/n1/hash-board", Since: now - hour}}
	found := List(withSuspects(f))
	expect.Equal(t, "incidents", len(found), 1)
	expect.Equal(t, "its key, cost and mark", []any{found[0].Key, found[0].Cost, found[0].Unconfirmed}, []any{"degraded/n1/hash-board", Unpriced, true})
}

func TestACrashingDeviceJoinsTheIncidentOfItsAvoidedMiner(t *testing.T) {
	f := world(t)
	edit(f, func(d *state.Device) {
		d.Failed = &state.Failure{Kind: state.EventExited, At: now, Quit: workload.Quit{Miner: "trex"}}
		d.Failures = 3
		d.Use = workload.Use{Kind: workload.Draining}
	}, 0)
	edit(f, func(d *state.Device) { d.Avoids = []market.Avoid{{Miner: "trex", Cause: market.MinerCrashes}} }, 1)
	found := List(withSuspects(f))
	expect.Equal(t, "incidents, and the devices of the first", []any{len(found), found[0].What}, []any{1, "n1/0-1"})
	expect.Equal(t, "conditions", raisedCodes(f), []string{workload.FaultCrashLoop})
}

func TestAConditionsStageChoosesItsIncidentAndItsStep(t *testing.T) {
	explain, release := nextstep.ExplainDevice.On("n1/0"), nextstep.ReleaseDevice.On("n1/0")
	advice := func(code string) string { return workload.RuleOf(code).Advice }
	for _, tc := range []struct {
		fault  string
		health workload.Health
		want   []any // kind, code, advice and step
	}{
		{workload.FaultLost, workload.OnProbation, []any{Probation, "UNHEALTHY", "nothing: this ends after half an hour of good mining", explain}},
		{workload.FaultLost, workload.InQuarantine, []any{Quarantined, "UNHEALTHY", "repair it, then release it", release}},
		{workload.FaultXid, workload.Failing, []any{Failing, "UNHEALTHY", advice(workload.FaultXid), explain}},
		{workload.FaultFan, workload.Degraded, []any{Failing, "UNHEALTHY", advice(workload.FaultFan), release}},
		{workload.FaultPayout, workload.Degraded, []any{Payout, "PAYOUT", advice(workload.FaultPayout), nextstep.ListChanges.On("")}},
		{workload.FaultFanStopped, workload.Healthy, []any{FanStopped, "FAN_STOPPED", advice(workload.FaultFanStopped), explain}},
	} {
		f := world(t)
		reports(f, workload.DeviceCondition{Code: tc.fault, Health: tc.health})
		i := onlyIncident(t, f)
		expect.Equal(t, tc.fault+", "+string(tc.health), []any{i.Kind, i.Code, i.Next, i.Step}, tc.want)
	}
}

func TestAnOpenIncidentOutlastsItsNodeWithoutACost(t *testing.T) {
	f := world(t)
	reports(f, workload.NewCondition(workload.FaultBoard, ""))
	key := onlyIncident(t, f).Key
	goOffline(f, now)
	expect.Equal(t, "incidents if it was not logged", keysOf(f), []string{"not-heard/n1"})
	logged(f, key, now)
	found := List(withSuspects(f))
	i := found[len(found)-1]
	expect.Equal(t, "the last incident", []any{i.Key, i.Unconfirmed, i.Text, i.Next, i.Cost, i.Shares["n1/0"].Loss}, []any{key, true,
		"It went offline before this had ended: a hash board is faulty", "bring it back, or check the device", Unpriced, workload.Rate(0)})
	expect.Equal(t, "its losses", len(LossesIn([]Incident{i})), 0)
}

func TestEachKindOfQuarantineHasOneStep(t *testing.T) {
	var d state.Device
	d.ID = "n1/0"
	d.AddConditions(workload.NewCondition(workload.FaultErrors, ""))
	expect.Equal(t, "without a quarantine", QuarantineSteps(&d), nil)
	for _, code := range []string{workload.FaultLost, workload.FaultMemory, workload.FaultOverheated} {
		d.AddConditions(workload.DeviceCondition{Code: code, Health: workload.InQuarantine})
	}
	expect.Equal(t, "steps", QuarantineSteps(&d), []nextstep.Step{nextstep.ReleaseDevice.On("n1/0").Saying("repair it, then release it"),
		nextstep.Step{}.Saying("%s", workload.RuleOf(workload.FaultOverheated).Advice)})
}

func TestAnOutageExplainsOnlyAConditionOfItsOwnTime(t *testing.T) {
	const (
		failed    = now - hour
		detection = warmUp
	)
	unreachable := market.Avoid{Pool: "main", Cause: market.PoolUnreachable, At: failed}
	noWork := market.Avoid{Pool: "main", Cause: market.PoolGivesNoWork, At: failed}
	recovered := market.Avoid{Pool: "main", Cause: market.PoolUnreachable, At: failed, Phase: market.Recovered}
	for name, tc := range map[string]struct {
		avoid  market.Avoid
		pool   workload.PoolName
		code   string
		since  workload.Instant
		opened workload.Instant
		want   bool
	}{
		"as old as the outage":           {unreachable, "main", workload.FaultHung, failed, 0, true},
		"older":                          {unreachable, "main", workload.FaultHung, failed - 1, 0, false},
		"as old as its incident":         {unreachable, "main", workload.FaultHung, failed - hour, failed - hour, true},
		"before a pool was blamed":       {noWork, "main", workload.FaultHung, failed - detection, 0, true},
		"long before that":               {noWork, "main", workload.FaultHung, failed - detection - 1, 0, false},
		"late, at the same pool":         {unreachable, "main", workload.FaultHung, now, 0, true},
		"just after it left the pool":    {unreachable, "spare", workload.FaultHung, failed + detection, 0, true},
		"at its next pool":               {unreachable, "spare", workload.FaultHung, failed + detection + 1, 0, false},
		"a recovered pool that it left":  {recovered, "spare", workload.FaultHung, failed, 0, false},
		"a recovered pool that it has":   {recovered, "main", workload.FaultHung, failed, 0, true},
		"undated, at the same pool":      {unreachable, "main", workload.FaultHung, 0, 0, true},
		"an undated stop elsewhere":      {unreachable, "spare", workload.FaultHung, 0, 0, false},
		"undated rejects elsewhere":      {unreachable, "spare", workload.FaultRejected, 0, 0, true},
		"a fault that no pool can cause": {unreachable, "main", workload.FaultBoard, failed, 0, false},
		"an avoided miner":               {market.Avoid{Miner: "m", At: failed}, "main", workload.FaultHung, failed, 0, false},
	} {
		f := world(t)
		if tc.opened != 0 {
			logged(f, "pool-down/main", tc.opened)
		}
		edit(f, func(d *state.Device) { d.Work.Pool = tc.pool }, 0)
		c := workload.NewCondition(tc.code, "")
		c.Since = tc.since
		expect.Equal(t, name, newList(f).outageExplains(f.View.Devices.Ref("n1/0"), tc.avoid, c), tc.want)
	}
}

func TestAStalledMachineRaisesItsPoolOnlyIfTheLeaderWillNot(t *testing.T) {
	for name, tc := range map[string]struct {
		verdict workload.Verdict
		lasted  workload.Instant
		want    int
	}{
		"it delivers":        {"", hour, 0},
		"within its start":   {workload.VerdictNothing, warmUp - 1, 0},
		"beyond that period": {workload.VerdictNothing, warmUp, 1},
	} {
		f := world(t)
		sampling(&f, workload.Sample{Verdict: tc.verdict})
		reports(f, workload.DeviceCondition{Code: workload.FaultPoolDown, Health: workload.Degraded, Since: now - tc.lasted})
		expect.Equal(t, name+": incidents", len(keysOf(f)), tc.want)
	}
}

func TestABlankMachineNeedsItsAdoptionAndNoPool(t *testing.T) {
	f := withAccounts(t, 0, workload.PartyOwner)
	sampling(&f, workload.Sample{})
	edit(f, func(d *state.Device) {
		d.Slots = workload.BlankSlots
		d.Payees = &state.Payees{Protected: true, Wanted: true, Anonymous: true}
	}, 0)
	reports(f, workload.NewCondition(workload.FaultPoolDown, ""))
	f.Sample = func(d state.Device) workload.Sample { return workload.Sample{NoPool: d.ID == "n1/0"} }
	expect.Equal(t, "incidents", keysOf(f), []string{"unknown-account/n1/unlisted"})
}
