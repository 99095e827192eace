package leader

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// DeliveredWork adds up, from samples, the work that miners deliver to their pools. It reports to the books
// hourly, and less often in large fleets, so that it stays a small part of the log. The zero value is
// ready.
type DeliveredWork struct {
	roster     state.Roster
	seen       map[workload.DeviceID]workTally
	finished   []state.MinerWork // These finished rows wait for the next report.
	reportedAt workload.Instant
}

// workTally accumulates the samples of one device during one use.
type workTally struct {
	since              workload.Instant
	miner              string
	paying             workload.PoolName
	at                 workload.Instant // It is the time of the last sample.
	accepted, rejected int64            // They are the miner's counters at that sample.
	row                state.MinerWork
	real               int64 // It is the mean reported hashrate, before fees.
	measured           int64 // It is the milliseconds that the mean covers.
}

// maxRowsPerHour is the number of devices per hour up to which reports are hourly.
const maxRowsPerHour = 10_000

// Observe takes the newest samples, and returns the commands that are due.
func (h *DeliveredWork) Observe(v *state.View, now workload.Instant, sample func(workload.DeviceID) (workload.Sample, bool)) []state.Command {
	if h.seen == nil {
		h.seen = map[workload.DeviceID]workTally{}
	}
	h.roster.Update(v)
	for _, d := range h.roster.Devices {
		id := d.ID
		if d.Sim || d.Hosting != nil || !d.Settled() || d.Use.Kind != workload.Mining {
			continue
		}
		hash, _ := v.Rate(v.Policy, d).SubmittedHash()
		s, known := sample(id)
		if !known || s.Accepted < 0 || hash <= 0 {
			continue
		}
		old, was := h.seen[id]
		if !was || old.since != d.Since || old.row.Hash != hash || old.row.Deducted != d.RejectRate() || old.paying != d.PayingPool() || old.at > now {
			h.finishRow(v.Policy, old)
			option, _ := v.Rate(v.Policy, d).Option()
			old = workTally{since: d.Since, miner: option.Miner, at: now, accepted: s.Accepted, rejected: max(s.Rejected, 0), row: state.MinerWork{Device: id, Coin: d.Work.Coin, Pool: option.Pool, Hash: hash}}
			old.row.Deducted = d.RejectRate()
			old.paying = d.PayingPool()
			if old.paying != d.Work.Pool {
				old.row.Pool = old.paying
			}
		}
		old.addSample(now, s)
		h.seen[id] = old
	}
	for id, old := range h.seen { // The rows are sorted before they are reported.
		if old.at != now {
			h.finishRow(v.Policy, old)
			delete(h.seen, id)
		}
	}
	return h.report(v, now)
}

// addSample adds the time and shares since the last sample. A lower counter means that the miner restarted.
func (h *workTally) addSample(now workload.Instant, s workload.Sample) {
	span := int64(now - h.at)
	h.row.Millis += span
	for _, c := range []struct {
		now         int64
		before, sum *int64
	}{{s.Accepted, &h.accepted, &h.row.Accepted}, {max(s.Rejected, 0), &h.rejected, &h.row.Rejected}} {
		if c.now < *c.before {
			*c.before = 0
		}
		*c.sum += c.now - *c.before
		*c.before = c.now
	}
	if s.ProcessHashrate > 0 && span > 0 {
		h.measured += span
		if s.ProcessHashrate >= h.real {
			h.real += workload.MulDiv(s.ProcessHashrate-h.real, span, h.measured, workload.Down)
		} else {
			h.real -= workload.MulDiv(h.real-s.ProcessHashrate, span, h.measured, workload.Down)
		}
	}
	h.at = now
}

// finishRow keeps a device's finished row for the next report.
func (h *DeliveredWork) finishRow(policy *config.Set, old workTally) {
	row := old.row
	if row.Millis <= 0 {
		return
	}
	if old.measured*2 >= row.Millis {
		row.Real = market.AfterFees(policy, row.Pool, old.miner, old.real)
	}
	h.finished = append(h.finished, row)
}

func (h *DeliveredWork) report(v *state.View, now workload.Instant) []state.Command {
	every := workload.Instant(workload.HourMillis * int64(1+len(h.seen)/maxRowsPerHour))
	if h.reportedAt == 0 || h.reportedAt > now {
		h.reportedAt = now
	}
	if now/every == h.reportedAt/every {
		return nil
	}
	h.reportedAt = now
	for id, old := range h.seen { // The rows are sorted below.
		h.finishRow(v.Policy, old)
		old.row.Millis, old.row.Accepted, old.row.Rejected, old.real, old.measured = 0, 0, 0, 0, 0
		h.seen[id] = old
	}
	slices.SortStableFunc(h.finished, func(a, b state.MinerWork) int {
		return cmp.Or(cmp.Compare(a.Device.Node(), b.Device.Node()), cmp.Compare(a.Device.Slot(), b.Device.Slot()))
	})
	var out []state.Command
	for some := range slices.Chunk(h.finished, state.MaxDeliveredRows) {
		out = append(out, state.Command{Actor: "scheduler", Handed: &state.WorkDelivered{Miners: some}})
	}
	h.finished = nil
	return out
}
