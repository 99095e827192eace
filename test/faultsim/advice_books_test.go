package faultsim

import (
	"fmt"
	"math"
	"regexp"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/whatif"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

const guest = "kind: Tenant\nname: guest\n"

// busyHall has twelve GPUs. Job 1 has four of them for good, and pays 2 USD/GPU-h. The others have
// been mining for 20 minutes.
func busyHall(t *testing.T) hall {
	w := newHall(t, guest)
	for range 3 {
		w.addGPUs(g1)
	}
	w.settle()
	w.submit(state.JobSubmitted{Spec: job(4, 2_000_000, 0)})
	w.live(w.wall().Add(20 * time.Minute))
	return w
}

// periods are the lengths for which answers are compared with the books.
func periods() []time.Duration {
	all := []time.Duration{15 * time.Minute, 100 * time.Minute, 8 * time.Hour, 3 * 24 * time.Hour, 30 * 24 * time.Hour}
	if *adviceCount < fullCampaign {
		return all[:testenv.Size(1, 3)]
	}
	return all
}

// wantBooks compares an answer with the difference between the books of two halls, of which one gets
// the change.
func wantBooks(t *testing.T, said workload.Money, until workload.Instant, change func(hall)) {
	t.Helper()
	without, with := busyHall(t), busyHall(t)
	change(with)
	without.live(until)
	with.live(until)
	booked := without.net("guest") - with.net("guest")
	off := float64(said-booked) / float64(booked)
	t.Logf("said %d, booked %d: %+.3f %%", said, booked, 100*off)
	if booked == 0 || math.Abs(off) > 0.02 {
		t.Errorf("the answer is %d, want %d as in the books, within 2 %%", said, booked)
	}
}

func TestTheTotalOfAnOrderIsThatOfTheBooks(t *testing.T) {
	for _, length := range periods() {
		for name, watts := range map[string]int{"miners rest": 1500, "the job stops": 700} {
			t.Run(fmt.Sprint(length, " ", name), func(t *testing.T) {
				w := busyHall(t)
				until := w.wall().Add(length)
				order := fmt.Sprintf("kind: Override\nname: call\nscope: {site: north}\npower: {to: %dW}\nuntil: %s\nreason: a call\n", watts, instantText(until))
				total := orFatal(w.leader.whatIf.PriceChange(t.Context(), w.view(), w.change(order)))(t).Total
				if total == nil || total.From != w.wall() || total.Until != until {
					t.Fatalf("the total is %+v, want one from %d to %d", total, w.wall(), until)
				}
				if stops := watts < 1200; (len(total.Displaced) == 1) != stops {
					t.Errorf("the order displaces %+v, want job 1: %t", total.Displaced, stops)
				}
				wantBooks(t, total.Amount, until, func(w hall) {
					w.apply(order)
					w.settle()
				})
			})
		}
	}
}

func TestAQuoteIsThatOfTheBooks(t *testing.T) {
	for _, length := range periods() {
		for name, gpus := range map[string]int{"job": 3, "reservation beside job 1": 5, "reservation instead of job 1": 12} {
			t.Run(fmt.Sprint(length, " ", name), func(t *testing.T) {
				w := busyHall(t)
				c := state.JobSubmitted{Spec: job(gpus, 3_000_000, length)}
				c.Spec.Tenant = "guest"
				if name != "job" {
					c.Spec.Reserve, c.Spec.NotBefore = true, w.wall().Add(2*time.Hour)
					c.Reserved = orFatal(w.leader.whatIf.Reserve(t.Context(), w.view(), c.Spec))(t)
				}
				offer := orFatal(w.leader.whatIf.QuoteJob(t.Context(), w.view(), c.Spec))(t).Offers[0]
				if stops := gpus == 12; (len(offer.Displaced) == 1) != stops {
					t.Errorf("the job displaces %+v, want job 1: %t", offer.Displaced, stops)
				}
				wantBooks(t, offer.Amount, max(c.Spec.NotBefore, w.wall()).Add(length), func(w hall) { w.submit(c) })
			})
		}
	}
}

func TestAReservationPaysForTheJobThatItStops(t *testing.T) {
	w := busyHall(t)
	spec := job(12, 60_000, 8*time.Hour)
	spec.Reserve, spec.NotBefore = true, w.wall().Add(2*time.Hour)
	lost := orFatal(w.leader.whatIf.QuoteJob(t.Context(), w.view(), spec))(t).Offers[0].Displaced
	if len(lost) != 1 || lost[0].Job != 1 || lost[0].Millis != 32*workload.HourMillis || workload.Decimal(int64(lost[0].Pay), 2) != "64.00" {
		t.Errorf("the window displaces %+v, want 32 GPU-hours and 64 USD of job 1", lost)
	}
	_, err := w.leader.whatIf.Reserve(t.Context(), w.view(), spec)
	if workload.KindOf(err) != workload.Conflict {
		t.Fatalf("a bid of 0.06 gets %v, want a conflict", err)
	}
	// The test reads the next step as a person would, and follows it.
	named := regexp.MustCompile(`\d+\.\d+`).FindString(workload.NextOf(err))
	spec.Value.Bid = workload.Rate(orFatal(workload.ParseMicro(named))(t))
	if _, err := w.leader.whatIf.Reserve(t.Context(), w.view(), spec); err != nil {
		t.Errorf("the bid of %s gets %v, want the reservation", named, err)
	}
}

func TestARentCountsTheWholeJobThatItStops(t *testing.T) {
	w := newHall(t)
	w.addGPUs(g1)
	w.settle()
	w.submit(state.JobSubmitted{Spec: job(4, 2_000_000, 0)})
	rents := orFatal(w.leader.whatIf.Rents(t.Context(), w.view(), 3))(t)
	if len(rents) != 1 || rents[0].Instead != "job" || rents[0].Price < 7_800_000 || rents[0].Price > 8_100_000 {
		t.Errorf("the rents are %+v, want about 8 USD/h instead of the job", rents)
	}
}

func TestHarderTermsAvoidTheDearHours(t *testing.T) {
	w := busyHall(t)
	spec := job(2, 3_000_000, 8*time.Hour)
	spec.Value.Priority, spec.Value.Deadline = workload.High, w.wall().Add(11*time.Hour)
	offers := orFatal(w.leader.whatIf.QuoteJob(t.Context(), w.view(), spec))(t).Offers
	// A GPU-hour costs 0.025 USD of mining and 100 W at 0.03 USD/kWh. In the evening it costs 280 W at 0.30.
	const cheap, dear = 28_000, 84_000
	want := map[whatif.Terms]float64{whatif.First: 2 * (6*cheap + 2*dear), whatif.Pausing: 2 * 8 * cheap}
	for _, o := range offers {
		if math.Abs(float64(o.Amount)/want[o.Terms]-1) > 0.02 {
			t.Errorf("%s costs %d, want %.0f", o.Terms, o.Amount, want[o.Terms])
		}
	}
	if len(offers) != len(want) {
		t.Errorf("the offers are %+v, want %v", offers, want)
	}
}
