package state

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// WorkReported is a node's report of what some of its devices did while no leader saw them. It settles
// their gaps that ended by Until. Time that no span covers stays unknown permanently.
type WorkReported struct {
	Node  workload.NodeID  `json:"node"`
	Until workload.Instant `json:"until"`
	// Speed is the speed of the market clock. Leases use the real clock.
	Speed   int64                 `json:"speed"`
	Devices []workload.DeviceWork `json:"devices"`
}

func (c WorkReported) validate() *workload.Error {
	size := len(c.Devices)
	for _, work := range c.Devices {
		size += len(work.Spans)
		for i, span := range work.Spans {
			if span.From >= span.To || (i > 0 && span.From < work.Spans[i-1].To) {
				return workload.Errorf(workload.Invalid, "span %d of device %s is empty or out of order", i+1, work.Device)
			}
		}
	}
	if size > workload.MaxWorkSpans {
		return workload.Errorf(workload.Invalid, "node %s reports %d devices and spans, but the limit per report is %d", c.Node, size, workload.MaxWorkSpans)
	}
	return nil
}

func (s *State) applyWork(c WorkReported) Result {
	if err := c.validate(); err != nil {
		return refuse(err)
	}
	var unseen workload.Window
	unseen.From, unseen.Until = s.Unseen(c.Node)
	billed := s.chargesOf(unseen)
	var entries []ledger.Recovered
	for _, work := range c.Devices {
		d, known := s.Devices.Get(work.Device)
		if !known || d.Node != c.Node {
			continue
		}
		var remaining []Gap
		for _, gap := range d.Gaps {
			if !gap.EndedBy(c.Until) {
				remaining = append(remaining, gap)
				continue
			}
			for _, span := range work.Spans {
				entries = append(entries, s.recoverSpan(d, gap, span, c.Speed)...)
			}
		}
		d.Gaps = remaining
		s.Devices.Put(d.ID, d)
	}
	s.bookLate(entries, true)
	s.restate(unseen, billed, restatement{})
	s.recoverLoads(entries, reported)
	s.recoverTargets(entries, reported)
	return Result{}
}

// These are the signs with which past work enters the load profiles and the targets.
const (
	reported  = 1
	takenBack = -1
)

// recoverSpan books the part of a span that lies in a gap. Work that nobody granted, and a job's
// time after its lease, cost their energy and earn nothing. So does work for somebody else's account.
func (s *State) recoverSpan(d Device, gap Gap, span workload.WorkSpan, speed int64) []ledger.Recovered {
	from, to := max(span.From, gap.From), min(span.To, gap.To)
	book := func(from, to workload.Instant, do ledger.Doing) []ledger.Recovered {
		if gap.Hosting != nil {
			do = gap.Hosting.book(do, span.Hashrate > 0 || do.Hash > 0, gap.Curtailed)
		} else if s.paysOthersAs(&d, span.User) {
			do.Hash = 0
		}
		do.Hash = accepted(do.Hash, gap.Rejected)
		return s.Book.Recover(d.ID, from, to, do)
	}
	if span.Allocated && d.Filled() {
		return book(from, to, s.allocatedActivity(d, gap, span))
	}
	i := slices.IndexFunc(gap.Grants, func(g Grant) bool { return g.Epoch == span.Epoch })
	if i < 0 && span.Hashrate > 0 && s.Rate(s.Policy, &d).Control() == workload.ControlWatch {
		return book(from, to, s.watchedActivity(d, gap, span))
	}
	if i < 0 {
		return book(from, to, s.unpaidActivity(d, gap, span))
	}
	grant := gap.Grants[i]
	if !market.Plausible(span.Hashrate, grant.Work.Hash) {
		span.Hashrate = -1
	}
	paid := s.reportedActivity(d, gap, span, grant)
	if grant.Use.Kind == workload.Mining {
		paid.Coin, paid.Hash = grant.Work.Coin, grant.Work.Hash
		if span.Hashrate >= 0 {
			paid.Hash = market.AfterFees(s.Policy, grant.Work.Pool, grant.Work.Miner, span.Hashrate)
		}
		return book(from, to, paid)
	}
	paid.Rate, paid.Tenant = grant.Work.Rate, grant.Work.Tenant
	paid.Sale = s.jobSale(d.Model, grant.Use.Job, grant.Work)
	lease := workload.MulDiv(grant.Lease.Milliseconds(), max(speed, 1), 1, workload.Down)
	paidUntil := min(to, gap.From+workload.Instant(min(lease, lastInstant)))
	entries := book(from, paidUntil, paid)
	return append(entries, book(max(from, paidUntil), to, s.unpaidActivity(d, gap, span))...)
}

// watchedActivity returns the activity of a span in which a watched machine hashed.
func (s *State) watchedActivity(d Device, gap Gap, span workload.WorkSpan) ledger.Doing {
	use, work := s.ownWork(&d, Hashing{Hashrate: span.Hashrate})
	do := s.reportedActivity(d, gap, span, Grant{Use: use, Work: work, Reason: workload.Why(workload.CodeWatched)})
	do.Coin, do.Hash = work.Coin, work.Hash
	return do
}

// unpaidActivity returns the activity of a span of rest, or of work that no grant covers.
func (s *State) unpaidActivity(d Device, gap Gap, span workload.WorkSpan) ledger.Doing {
	span.Hashrate = -1
	do := s.reportedActivity(d, gap, span, Grant{Use: workload.Use{Kind: workload.Parked}, Reason: workload.Why(workload.CodeSilent)})
	if span.Epoch != 0 {
		do.Use.Kind = workload.Draining
	}
	return do
}

// reportedActivity returns a span's activity without its income. It rates the device as under the grant.
func (s *State) reportedActivity(d Device, gap Gap, span workload.WorkSpan, grant Grant) ledger.Doing {
	d.Site, d.Use, d.Assigned, d.Work, d.Defies = gap.Site, grant.Use, grant.Use, grant.Work, workload.Defiance{}
	do := ledger.Doing{Site: gap.Site, Use: grant.Use, Reason: grant.Reason, Plan: grant.Plan, Sim: d.Sim}
	rating := s.Rate(s.Policy, &d)
	do.Watts, do.Estimated = rating.Observed(min(span.Watts, maxReportedWatts), span.Hashrate)
	addNodeDraw(&do, rating, 0)
	return do
}

// maxReportedWatts keeps a false report from overflowing the books.
const maxReportedWatts = 1_000_000

// bookLate passes changes of earlier hours on to the books. With corrects set, those of an hour that is over
// count as corrections. A closed month passes all of them on to the present hour.
func (s *State) bookLate(entries []ledger.Recovered, corrects bool) {
	var moved []Moved
	movedAt := map[Moved]int{}
	for _, e := range entries {
		k := s.correctionKey(e.Hour, e.Doing.Site)
		if corrects && e.Hour+workload.HourMillis <= s.At {
			s.markLateChange()
			if k.Fix == 0 {
				k.Fix = ledger.InMonth
			}
		}
		do, d := e.Doing, s.Devices.At(e.Device)
		if k.Fix > ledger.InMonth {
			key := Moved{Hour: e.Hour, Into: k.Hour, Site: do.Site, Use: do.Use.Kind, Coin: do.Coin, Tenant: do.Tenant, Sim: do.Sim}
			if _, seen := movedAt[key]; !seen {
				movedAt[key] = len(moved)
				moved = append(moved, key)
			}
			moved[movedAt[key]].add(e.Millis, e.Booked)
		}
		if s.memo.sheet == nil {
			continue
		}
		k.Use, k.Coin, k.Tenant, k.Sim, k.Hall, k.Model = do.Use.Kind, do.Coin, do.Tenant, do.Sim, cmp.Or(d.Hall, e.Hall), cmp.Or(d.Model, e.Model)
		k.Job, k.Sale = do.Use.Job, do.Sale.OrZero()
		s.bookMachine(e.Hour, e.Device, &do, e.Millis, e.Booked)
		s.nameOwners(&k)
		sum := ledger.Sum{Millis: e.Millis, Booked: e.Booked}
		if do.Hash > 0 {
			sum.Coins = market.Mined(s.Policy, do.Coin, s.Quotes, ledger.WorkOf(do.Hash, e.Millis))
			sum.UnpricedCoins = workload.MulDiv(sum.Coins, e.Booked.UnpricedMining, e.Millis, workload.Down)
		}
		s.memo.sheet.Add(k, sum)
	}
	if moved != nil {
		s.Pricing.Moved = slices.Concat(s.Pricing.Moved, moved)
	}
}
