package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// dearAfternoon costs 0.08 USD/kWh for three more hours, and 0.02 from then on.
const dearAfternoon = "\nkind: Tariff\nname: flat\ncurrency: USD\nbands: [{price: 0.08 USD/kWh, hours: \"12:00-16:00\"}, {price: 0.02 USD/kWh}]\n"

func TestAQuotaNamesItsPrice(t *testing.T) {
	w := newWorld(t, dearAfternoon, quotaSite("10kWh", "day"))
	w.node("n1", "north", "g1", 8)
	w.run()
	w.wantReason("parked", workload.CodeEnergyQuota)
	w.settled()
}

func TestAnUpgradedClusterStartsAJobWithSlackAtOnce(t *testing.T) {
	w := newWorld(t, dearAfternoon)
	w.s.Upgrade.From = state.Version10
	w.node("n1", "north", "g1", 8)
	w.run()
	job := w.submit("patient", 1, "0.5", func(s *workload.Spec) { s.Limits.Time, s.Value.Deadline = 2*time.Hour, start.Add(12*time.Hour) })
	w.run()
	w.wantJob(job, workload.Active, workload.CodeJob)
}

func TestAJobWithSlackWaitsForCheapHours(t *testing.T) {
	due := func(in time.Duration, priority workload.Priority) func(*workload.Spec) {
		return func(s *workload.Spec) {
			s.Limits.Time, s.Value.Deadline, s.Value.Priority = 2*time.Hour, start.Add(in), priority
		}
	}
	w := newWorld(t, dearAfternoon)
	w.node("n1", "north", "g1", 8)
	w.run()
	left, _ := w.round.Openings(w.s.View())
	patient, tight, urgent := w.submit("patient", 1, "0.5", due(12*time.Hour, "")), w.submit("tight", 1, "0.5", due(4*time.Hour, "")), w.submit("urgent", 1, "0.5", due(12*time.Hour, workload.High))
	if p, some := left.Insert(w.s.View(), []workload.JobID{patient}, w.at); some {
		t.Errorf("it is inserted between rounds: %+v", p.Starts)
	}
	w.run()
	w.wantJob(patient, workload.Queued, workload.CodeLater)
	w.wantJob(tight, workload.Active, workload.CodeJob)
	w.wantJob(urgent, workload.Active, workload.CodeJob)
	// 100 W beyond mining, for two hours, at 0.06 less.
	if f := w.s.Jobs.At(patient).Reason.Figures; f[0].Value != int64(start.Add(3*time.Hour)) || f[1].Value != 12_000 {
		t.Errorf("%+v", f)
	}
	w.settled()
	w.pass(3 * time.Hour)
	w.run()
	w.wantJob(patient, workload.Active, workload.CodeJob)
}

func TestNoJobWaitsWhereDevicesAreScarce(t *testing.T) {
	w := newWorld(t, dearAfternoon)
	w.node("n1", "north", "g1", 4)
	w.submit("other", 2, "0.5")
	job := w.submit("patient", 1, "0.5", func(s *workload.Spec) { s.Limits.Time, s.Value.Deadline = 2*time.Hour, start.Add(12*time.Hour) })
	w.run()
	w.wantJob(job, workload.Active, workload.CodeJob)
}

// An ASIC gains 0.051 USD/h, and its warm-up costs 0.033: an hour pays that back, half an hour does not.
func TestNoStartShortlyBeforeABan(t *testing.T) {
	const slow = "\nkind: DeviceProfile\nmodel: a1\nmodes: [{algorithm: sha256d, hashrate: 100TH/s, power: 3kW}]\nidle: 20W\nswitch: {warmup: 10m}\n"
	for hours, want := range map[string]string{"13:30-15:00": "parked", "14:00-15:00": "BTC"} {
		w := newWorld(t, slow, "\nkind: Calendar\nname: ban\nforbids: [mine]\nwindow: {hours: \""+hours+"\"}\n")
		w.node("n1", "north", "a1", 1)
		w.run()
		w.wantUses(map[string]int{want: 1})
	}
}

// A kW earns 0.089 an hour, too little for 5 USD in the 33 hours that count. At other hours it is free.
func TestAPeakCountsOnlyInItsHours(t *testing.T) {
	for hours, mine := range map[string]int{"12:00-14:00": 0, "16:00-21:00": 2} {
		w := newBilledWorld(t, "\nkind: Tariff\nname: flat\ncurrency: USD\nbands: [{price: 0.05 USD/kWh}]\ndemandCharge: {price: 5 USD/kW, per: month, hours: \""+hours+"\"}\n")
		w.node("n1", "north", "g1", 2)
		w.run()
		if got := w.uses()["KAS"]; got != mine {
			t.Errorf("%s: %d mine, want %d", hours, got, mine)
		}
	}
}

// Where nothing is known ahead, the question is that of a rule that does not look.
func TestWithoutAFutureThePlanIsTodays(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 4)
	w.submit("job", 1, "0.5", func(s *workload.Spec) { s.Limits.Time, s.Value.Deadline = time.Hour, start.Add(20*time.Hour) })
	w.decide()
	blind, _ := Rule{Myopic: true}.Compose(nil, w.s.View(), w.at, w.at).Decide(nil, decide.Budget{})
	if got, want := w.round.Result.ObjectiveMicroPerHour, blind.Result.ObjectiveMicroPerHour; got != want || len(w.round.Jobs[0]) != 1 {
		t.Errorf("the objective is %d, and %d without looking", got, want)
	}
}
