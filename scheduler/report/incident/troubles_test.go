package incident

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// reports gives n1/0 some conditions.
func reports(f Facts, conditions ...workload.DeviceCondition) {
	f.View.Schema = state.SchemaVersion
	edit(f, func(d *state.Device) { d.AddConditions(conditions...) }, 0)
}

// logged opens an incident in the log.
func logged(f Facts, key string, since workload.Instant) {
	f.View.Incidents = []state.Incident{{Key: key, Since: since}}
}

func sampling(f *Facts, s workload.Sample) {
	f.Sample = func(state.Device) workload.Sample { return s }
}

func keysOf(f Facts) (keys []string) {
	for _, i := range List(withSuspects(f)) {
		keys = append(keys, i.Key)
	}
	return keys
}

// onlyIncident ends the test unless there is exactly one incident.
func onlyIncident(t *testing.T, f Facts) Incident {
	t.Helper()
	found := List(withSuspects(f))
	if len(found) != 1 {
		t.Fatalf("got the incidents %q, want one", keysOf(f))
	}
	return found[0]
}

func troubleOf(f Facts) Trouble { return Troubles(withSuspects(f))["n1/0"] }

func TestATroubleListsEachConditionWithItsIncidentOrItsCause(t *testing.T) {
	f := world(t)
	edit(f, parked, 0)
	low := workload.NewCondition(workload.FaultLow, "half")
	low.Since = now - 5
	reports(f, workload.NewCondition(workload.FaultBoard, "board 2"), low)
	i := onlyIncident(t, f)
	logged(f, i.Key, now-hour)
	board, rate := workload.RuleOf(workload.FaultBoard), workload.RuleOf(workload.FaultLow)
	want := Trouble{Key: i.Key, Severity: "warning", Summary: "a hash board is faulty: board 2", Loss: 500, HasLoss: true, Conditions: []Condition{
		{Code: board.Code, Summary: board.Summary, Text: board.Text + ": board 2", Next: board.Advice, Since: now - hour, Key: i.Key, Severity: "warning",
			Retries: true},
		{Code: rate.Code, Summary: rate.Summary, Text: rate.Text + ": half", Next: rate.Advice, Since: now - 5, Cause: board.Summary},
	}}
	expect.Equal(t, "the trouble", troubleOf(f), want)
}

func TestASummaryHasTheFewestWordsThatTellTheFault(t *testing.T) {
	for _, tc := range []struct {
		condition workload.DeviceCondition
		want      string
		retries   bool
	}{
		{workload.NewCondition(workload.FaultErrors, ""), "reports errors", false},
		{workload.NewCondition(workload.FaultErrors, "chain 1"), "reports errors: chain 1", false},
		{workload.NewCondition(workload.FaultFan, "fan 2 stands"), "fan 2 stands", false},
		{workload.NewCondition(workload.FaultLost, "slot 3"), "failing: slot 3", false},
		{workload.DeviceCondition{Code: workload.FaultLost, Health: workload.InQuarantine}, "fell off the bus, in quarantine", true},
	} {
		f := world(t)
		reports(f, tc.condition)
		got := troubleOf(f)
		expect.Equal(t, "the summary, and whether Sluice retries", []any{got.Summary, got.Conditions[0].Retries}, []any{tc.want, tc.retries})
	}
}

func TestADeviceThatDeviatesIsSummedUpByWhatItIsSeenToDo(t *testing.T) {
	for _, cause := range []workload.DefianceCause{"", workload.SleepRefused, workload.OthersWork} {
		f := world(t)
		f.Seen = func(d state.Device) string { return map[workload.DeviceID]string{"n1/0": "still works"}[d.ID] }
		edit(f, func(d *state.Device) { d.Defies.Cause = cause }, 0)
		expect.Equal(t, string(cause), troubleOf(f).Summary, withDetail("still works", cause.Text()))
	}
}

func TestAnIncidentOfAPoolMinerOrNodeIsAConditionOfItsDevices(t *testing.T) {
	for kind, avoid := range map[Kind]market.Avoid{
		PoolDown:     {Pool: "main", Cause: market.PoolUnreachable},
		MinerMissing: {Miner: "m", Cause: market.MinerMissing},
		CrashLoop:    {Miner: "m", Cause: market.MinerCrashes},
		NotHeard:     {},
	} {
		f := world(t)
		if kind == NotHeard {
			goOffline(f, now)
		} else {
			edit(f, func(d *state.Device) { d.Avoids = []market.Avoid{avoid} }, 0)
		}
		i, got := onlyIncident(t, f), troubleOf(f)
		want := Condition{Code: string(kind), Summary: got.Summary, Text: i.Text, Next: i.Next, Since: i.Since, Key: i.Key, Severity: i.Severity(),
			Retries: kind != NotHeard}
		expect.Equal(t, string(kind), got.Conditions, []Condition{want})
	}
}

func TestADeviceThatTriesItsPoolAgainSaysSo(t *testing.T) {
	f := world(t)
	edit(f, func(d *state.Device) {
		d.Work.Pool = "main"
		d.Avoids = []market.Avoid{{Pool: "main", Cause: market.PoolUnreachable, Detail: "refused", Retry: now}}
	}, 0)
	expect.Equal(t, "the summary", troubleOf(f).Summary, "tries its pool again after an outage")
	expect.Equal(t, "the text", onlyIncident(t, f).Text, "Pool main had failed for n1: refused; 1 device tries it again")
	edit(f, func(d *state.Device) {
		d.Avoids = []market.Avoid{{Pool: "main", Cause: market.PoolUnreachable, Detail: "refused"}}
	}, 1)
	expect.Equal(t, "the advice while another keeps away", onlyIncident(t, f).Next, "check the pool and the network; devices return by themselves")
}
