package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWithholdingKeepsTheJobsThatWereWithheldBefore(t *testing.T) {
	capped, outbid := workload.Why(workload.CodeCap), workload.Why(workload.CodePrice)
	first := terms{}.withholding(map[workload.JobID]workload.Reason{1: capped})
	both := first.withholding(map[workload.JobID]workload.Reason{2: outbid})
	expect.Equal(t, "withheld at first", first.withheld, map[workload.JobID]bool{1: true})
	expect.Equal(t, "withheld", both.withheld, map[workload.JobID]bool{1: true, 2: true})
	w := worldOfG1(t, 2)
	w.submit("a", 1, "1")
	w.submit("b", 1, "1")
	expect.Equal(t, "reasons", w.composedOn(both).offering.waits, map[workload.JobID]workload.Reason{1: capped, 2: outbid})
}

func TestABoardListsJobsInOrderOfID(t *testing.T) {
	w := worldOfG1(t, 24)
	all := []workload.JobID{w.submit("outbid", 1, "0.001")}
	for range 12 {
		all = append(all, w.submit("runs", 1, "2"))
	}
	w.run()
	var reserved, loans, gotLoans []workload.JobID
	for range 10 {
		reserved = append(reserved, w.mustReserve(1, time.Hour, time.Hour))
		loans = append(loans, w.submit("loan", 1, "1", lendsTo(workload.GuestSlurm)))
	}
	b := w.composed()
	for _, j := range b.loans {
		gotLoans = append(gotLoans, j.ID)
	}
	expect.Equal(t, "active", b.active, all[1:])
	expect.Equal(t, "offered", b.offering.jobs, all)
	expect.Equal(t, "reserved", b.reserved, reserved)
	expect.Equal(t, "loans", gotLoans, loans)
	expect.Equal(t, "top bid", b.queue.topBid, 2_000_000)
	w.pass(2 * time.Hour)
	expect.Equal(t, "reserved after the windows", w.composed().reserved, nil)
}
