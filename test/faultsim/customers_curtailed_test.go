package faultsim

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

// These scenarios check in which order hosted machines and the host's own return from a curtailment.

// sharedHall has one node, whose last machines are a customer's.
func sharedHall(t *testing.T, ownCount, hostedCount int, ramp string) (h miningHall, own, hosted []*machine) {
	h = newMiningHall(t, 1, hallSpec{asics: stockASIC.times(ownCount + hostedCount), power: 0.04})
	own, hosted = h.asics.machines[:ownCount], h.asics.machines[ownCount:]
	macs := ""
	for i, m := range hosted {
		m.device.Seat.MAC = fmt.Sprintf("02:00:00:00:00:%02x", i+1)
		macs += fmt.Sprintf("%q, ", m.device.Seat.MAC)
	}
	h.write("{kind: Site, name: north, zone: UTC, tariff: flat, adopt: all, power: {cooling: {pue: 1}, ramp: " + ramp + "}}")
	h.write("{kind: Tenant, name: acme, machines: [{macs: [" + macs + "]}], prices: [{energy: 0.07 USD/kWh}]}")
	return h, own, hosted
}

func TestCustomersMachinesReturnFirstAndWaitAsCurtailed(t *testing.T) {
	h, own, hosted := sharedHall(t, 3, 3, "4kW/min")
	books := openBooks(t)
	h.state.KeepSheet()
	h.onCommand = func(state.Command) { books.Applied(h.state.Index, h.state.TakeSheet()) }
	h.start()
	h.playFor(30 * time.Minute)
	h.orderCap("call", 1000)
	var slept time.Duration
	h.every(time.Second, func() bool {
		slept += time.Duration(len(hosted)-countAwake(hosted)) * time.Second
		return true
	})
	h.playFor(2 * time.Minute)
	h.order("call", nil)
	h.await("a machine of the host wakes", 20*time.Minute, func() bool { return countAwake(own) > 0 })
	expect.Equal(t, "the customer's machines that woke before it", countAwake(hosted), len(hosted))

	h.playUntil(61 * time.Minute)
	h.do(state.Command{Noted: &state.DeedNoted{}})
	var curtailed time.Duration
	for _, m := range orFatal(books.Machines(t.Context(), "acme", 202601))(t) {
		curtailed += time.Duration(m.Millis[ledger.StatusCurtailed]) * time.Millisecond
	}
	if math.Abs((curtailed - slept).Seconds()) > 10 {
		t.Errorf("got %s curtailed on the statement, want the %s that the machines slept", curtailed, slept)
	}
}

// A deep cut stops a spare machine, which rests until the stops have settled. The host's machines are past their dwell by then.
func TestNoMachineOfTheHostTakesTheRoomOfACustomersSpare(t *testing.T) {
	h, own, hosted := sharedHall(t, 2, 14, "10MW/min")
	h.start()
	h.playFor(15 * time.Minute)
	h.orderCap("call", 44_000)
	h.playFor(15 * time.Minute)
	expect.Equal(t, "the host's and the customer's machines", []int{countAwake(own), countAwake(hosted)}, []int{0, 14})
	h.orderCap("call", 10_500)
	h.every(time.Second, func() bool {
		if countAwake(own) > 0 {
			t.Errorf("got %d of the host's machines awake beside %d of the customer's, want none", countAwake(own), countAwake(hosted))
		}
		return !t.Failed()
	})
	h.playFor(15 * time.Minute)
	expect.Equal(t, "the customer's machines afterwards", countAwake(hosted), 3)
}

// crowdedHall has 45 machines of 3 kW at work. The 21 of the customer fit under crowdedCap, and no further one does.
func crowdedHall(t *testing.T) (h miningHall, own, hosted []*machine) {
	h, own, hosted = sharedHall(t, 24, 21, "10MW/min")
	h.start()
	h.playFor(15 * time.Minute)
	return h, own, hosted
}

const crowdedCap = 65_000

// wantCapKept fails if the hall draws more than a cap at any time from now on.
func (h miningHall) wantCapKept(watts float64) {
	h.every(time.Second, func() bool {
		var drawn float64
		for _, m := range h.machines() {
			drawn += 1000 * m.hourly().kWh
		}
		if drawn > watts {
			h.t.Errorf("at %s: got %.0f W, want at most %.0f", h.now, drawn, watts)
		}
		return !h.t.Failed()
	})
}

// The margin stops two of the customer's machines. Four late machines of the host stop two more.
func TestTheMarginOfACurtailmentGoesBackToCustomers(t *testing.T) {
	for _, c := range []struct {
		stopTime               time.Duration
		wantFirst, wantSettled int
	}{
		{stopTime: 0, wantFirst: 19, wantSettled: 21},
		{stopTime: 15 * time.Second, wantFirst: 17, wantSettled: 21},
		{stopTime: 90 * time.Second, wantFirst: 17, wantSettled: 21},
		{stopTime: 24 * time.Hour, wantFirst: 17, wantSettled: 17},
	} {
		t.Run(c.stopTime.String(), func(t *testing.T) {
			h, own, hosted := crowdedHall(t)
			for _, m := range own[:4] {
				m.firmware.stopTime = c.stopTime
			}
			before := h.starts()
			h.orderCap("call", crowdedCap)
			h.playFor(15 * time.Second)
			h.wantCapKept(crowdedCap)
			h.playFor(40 * time.Second)
			expect.Equal(t, "the customer's machines while refusals may show", countAwake(hosted), c.wantFirst)
			h.playFor(time.Minute)
			expect.Equal(t, "the customer's machines after two minutes", countAwake(hosted), c.wantSettled)
			h.playFor(25 * time.Minute)
			expect.Equal(t, "starts", h.starts()-before, c.wantSettled-c.wantFirst)
			expect.Equal(t, "the host's obedient machines", countAwake(own[4:]), 0)
		})
	}
}

func TestAResumedMachineOfTheHostLeavesTheMarginToCustomers(t *testing.T) {
	h, own, hosted := crowdedHall(t)
	h.order("repair", &config.Override{Reason: "a fan", Scope: &config.Scope{Device: own[0].device.ID}, Use: config.OverridePark})
	h.playFor(time.Minute)
	before := own[0].starts
	h.orderCap("call", crowdedCap)
	h.playFor(20 * time.Second)
	h.order("repair", nil)
	h.playFor(2 * time.Minute)
	expect.Equal(t, "the starts of the host's machine", own[0].starts-before, 0)
	expect.Equal(t, "the customer's machines", countAwake(hosted), len(hosted))
}
