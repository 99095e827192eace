package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// unequalCards has four GPUs whose model pays on average. Only the first two earn their power.
func unequalCards(t *testing.T) *world {
	w := newWorld(t, realMiners)
	w.drop(config.KindPool, "kas")
	w.realNode("n", "g9", "", 4)
	w.run()
	w.measure("n/0", 40e9, 330)
	for slot, watts := range []int64{150, 220, 450, 500} {
		reading := w.s.Readings["g9"][0]
		reading.Watts = workload.BoardWatts(watts)
		own := state.ReadingList{Device: workload.NewDeviceID("n", slot), Readings: market.Readings{reading}}
		w.do(state.Command{Readings: &state.ReadingsChanged{Lists: []state.ReadingList{own}}})
	}
	w.run()
	w.pass(time.Hour) // No dwell hides a wrong answer.
	w.run()
	return w
}

func TestEachCardMinesOrRestsByItsOwnFigures(t *testing.T) {
	w := unequalCards(t)
	for slot, want := range []workload.UseKind{workload.Mining, workload.Mining, workload.Parked, workload.Parked} {
		if got := w.s.Devices.At(workload.NewDeviceID("n", slot)).Assigned.Kind; got != want {
			t.Errorf("card %d: got %v, want %v", slot, got, want)
		}
	}
	w.settled()
}

func TestAGangSpansUnequalCards(t *testing.T) {
	w := unequalCards(t)
	w.submit("low", 4, "0.5")
	w.run()
	w.wantUses(map[string]int{"job 1": 4})
	w.settled()
	w.submit("high", 4, "5")
	w.run()
	w.wantUses(map[string]int{"job 2": 4})
}

func TestAGangMovesNoCardThatItDoesNotTake(t *testing.T) {
	for bid, want := range map[string]workload.Phase{"1": workload.Active, "0.001": workload.Queued} {
		w := unequalCards(t)
		w.realNode("other", "g9", "", 2)
		w.run()
		job := w.submit("j", 2, bid)
		for range 3 {
			if plan := w.run(); len(plan.Moves) > 0 {
				t.Errorf("a bid of %s: got the moves %+v, want none", bid, plan.Moves)
			}
		}
		if got := w.s.Jobs.At(job); got.Phase != want || (want == workload.Queued && got.Reason.Code != workload.CodePrice) {
			t.Errorf("a bid of %s: got %v for %s, want %v, and PRICE as the reason of a wait", bid, got.Phase, got.Reason.Code, want)
		}
	}
}

func TestQuotesAndReservationsSpanUnequalCards(t *testing.T) {
	w := unequalCards(t)
	v := w.s.View()
	round, _ := Compose(v, v.Policy, w.at, w.at).Decide(nil, decide.Budget{})
	spec := w.s.Jobs.At(w.submit("j", 4, "0.001")).Spec
	spec.Limits.Time = time.Hour
	if got, err := round.PlaceJob(v, spec, w.at, w.at); err != nil || got.Devices != 4 {
		t.Errorf("a quote: got %+v and %v, want 4 GPUs", got, err)
	}
	spec.NotBefore, spec.Reserve = w.at.Add(time.Hour), true
	if got, err := PlaceReservation(v, spec, w.at, w.at); err != nil || len(got.Reserved) != 4 {
		t.Errorf("a reservation: got %+v and %v, want 4 GPUs", got, err)
	}
}

func TestAWaitingGangChangesNoCardsUse(t *testing.T) {
	w := unequalCards(t)
	w.submit("firm", 1, "1", protectedFor(time.Hour))
	w.run()
	w.submit("waits", 4, "1")
	w.settled()
}

// The model's figures outbid the gang, and the two weak cards' own do not.
func TestAGangThatOutbidsOnlyItsOwnCardsKeepsThem(t *testing.T) {
	w := unequalCards(t)
	id := w.submit("thin", 2, "0.0218")
	for range 4 {
		w.run()
		w.pass(11 * time.Minute)
	}
	w.wantPhase(workload.Active, id)
	expect.Equal(t, "attempts", len(w.s.Jobs.At(id).Attempts), 1)
}

// The job takes the two cards that rest. By their model's figures, they would earn more by mining.
func TestAJobOnPoorCardsDoesNotStopForTheirModelsFigures(t *testing.T) {
	w := unequalCards(t)
	id := w.submit("j", 2, "0.025", savesOften)
	for range 8 {
		w.run()
		w.pass(20 * time.Minute)
	}
	w.wantPhase(workload.Active, id)
	if got := w.causes(id); len(got) > 0 {
		t.Errorf("got the stops %v, want none", got)
	}
}

func TestAJobOnPoorCardsStopsWhenTheirOwnFiguresOutbidIt(t *testing.T) {
	w := unequalCards(t)
	id := w.submit("j", 2, "0.025", savesOften)
	w.run()
	w.pass(time.Hour)
	for _, slot := range []int{2, 3} {
		own := state.ReadingList{Device: workload.NewDeviceID("n", slot), Readings: w.s.Devices.At("n/0").Readings}
		w.do(state.Command{Readings: &state.ReadingsChanged{Lists: []state.ReadingList{own}}})
	}
	w.run()
	expect.Equal(t, "stops", w.causes(id), []state.StopCause{state.StopPrice})
}

func TestOnlyAMarginalJobsCardsCountByTheirOwnFigures(t *testing.T) {
	for bid, classes := range map[string]int{"0.025": 4, "1": 3} {
		w := unequalCards(t)
		w.submit("j", 2, bid, savesOften)
		w.run()
		w.pass(20 * time.Minute)
		round, _ := w.composed().Decide(nil, decide.Budget{})
		expect.Equal(t, "classes at a bid of "+bid, len(round.Board.inventory.classes), classes)
	}
}
