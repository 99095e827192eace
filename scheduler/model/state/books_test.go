package state

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

// The sheets add up to the ledger exactly, line by line, whatever happens to devices, jobs and prices.
func TestSheetsAddUpToTheAccounts(t *testing.T) {
	reached := map[string]int{}
	property := func(t *rapid.T) {
		m := &machine{s: New(), t: t, seq: map[workload.NodeID]uint64{}, at: epochOfTests, reached: reached,
			epochs: map[workload.DeviceID]workload.Epoch{}, phases: map[workload.JobID]workload.Phase{}}
		m.s.KeepSheet()
		index, all := uint64(0), &ledger.Sheet{}
		apply := func(c Command) {
			index++
			m.log = append(m.log, c)
			m.s.Apply(index, c)
			if more := m.s.TakeSheet(); more != nil {
				all.Join(more)
			}
		}
		for _, c := range []Command{{Raise: &SchemaRaised{To: SchemaVersion}}, {Policy: &PolicyChanged{Revision: 1, Documents: policy()}}, {Node: registration("n1", 3)}, {Node: registration("n2", 2)}} {
			c.At, c.Wall = m.at, m.at
			apply(c)
		}
		for range rapid.SampledFrom([]int{10, 100, 200}).Draw(t, "steps") {
			apply(m.command())
		}
		got := linesOf(all)
		for _, h := range m.s.Book.Hours {
			for _, l := range h.Lines {
				k := l
				k.Millis, k.Booked = 0, ledger.Booked{}
				sum := got[hourLine{h.At, k}]
				sum.Unpriced, l.Unpriced = 0, 0 // may be overstated where both prices were missing
				sum.UnpricedWork, l.UnpricedWork = ledger.Work{}, ledger.Work{}
				if sum.Millis != l.Millis || sum.Booked != l.Booked {
					t.Fatalf("hour %d: the sheets hold %+v, the accounts %+v", h.At, sum, l)
				}
				delete(got, hourLine{h.At, k})
				reached["lines"]++
			}
		}
		for k, sum := range got {
			sum.UnpricedWork = ledger.Work{}
			if sum.Booked != (ledger.Booked{}) || sum.Millis != 0 {
				t.Fatalf("the sheets hold %+v of %+v, the accounts nothing", sum, k)
			}
		}
		if n := len(all.Corrections); n > 0 {
			reached["corrections"] += n
		}
	}
	for round := range rounds(10) { // few draws meet a correction
		rapid.Check(t, anew(round, property))
		if reached["lines"] > 0 && reached["corrections"] > 0 {
			return
		}
	}
	t.Errorf("this proves nothing: %v", reached)
}

type hourLine struct {
	hour workload.Instant
	ledger.Line
}

// linesOf groups a sheet's rows and corrections into the ledger's lines.
func linesOf(s *ledger.Sheet) map[hourLine]ledger.Sum {
	out := map[hourLine]ledger.Sum{}
	add := func(k hourLine, more ledger.Sum) {
		sum := out[k]
		sum.Add(more)
		out[k] = sum
	}
	for k, sum := range s.Rows {
		more := *sum
		more.Lost, more.LostMoney = 0, 0
		add(hourLine{k.Hour, ledger.Line{Site: k.Site, Use: k.Use, Coin: k.Coin, Tenant: k.Tenant, Sim: k.Sim}}, more)
	}
	for _, c := range s.Corrections {
		l := c.Was
		l.Millis, l.Booked = 0, ledger.Booked{}
		add(hourLine{c.Hour, l}, ledger.Sum{Booked: c.Got})
	}
	return out
}
