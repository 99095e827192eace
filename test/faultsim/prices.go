package faultsim

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// losePrice has what energy costs unknown for a while, as when its feed fails.
func (w *world) losePrice() {
	w.cover["fault: price lost"]++
	known := w.state.Book.Energy["north"].Now
	w.tellPrice(ledger.Step{Assumed: known.MicroPerKWh})
	w.lasting(time.Second, time.Minute, func() { w.tellPrice(known) })
}

// tellPrice has the log hear of a price, from whoever comes to lead.
func (w *world) tellPrice(s ledger.Step) {
	again := func() { w.after(time.Second, func() { w.tellPrice(s) }) }
	if w.leader == nil {
		again()
		return
	}
	s.At = w.wall()
	w.propose(w.leader, state.Command{Actor: w.leader.id, Quotes: &state.QuotesObserved{Energy: map[workload.SiteName][]ledger.Step{"north": {s}}}}, func(_ state.Result, err error) {
		if err != nil {
			again()
		}
	})
}
