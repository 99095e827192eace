package leader

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Handed makes of samples what the books shall know of the work that miners hand in to
// their pools: hour by hour, and in large fleets more seldom, so that it stays a small part
// of the log. The zero value has looked at nothing yet.
type Handed struct {
	seen map[workload.DeviceID]handing
	over []state.MinerHanded // of what devices no longer do
	told workload.Instant
}

// handing adds up looks at one device while it does one thing.
type handing struct {
	since              workload.Instant
	miner              string
	at                 workload.Instant // of the last look
	accepted, rejected int64            // as the miner counted then
	row                state.MinerHanded
	real               int64 // the mean of what it computed, without fees
	measured           int64 // the time that real is of, in ms
}

// handedRows is how many devices are told of in an hour at most.
const handedRows = 10_000

// Look takes the newest samples and returns what is news to the log.
func (h *Handed) Look(v *state.View, now workload.Instant, sample func(workload.DeviceID) (workload.Sample, bool)) []state.Command {
	if h.seen == nil {
		h.seen = map[workload.DeviceID]handing{}
	}
	for _, id := range v.DeviceIDs() {
		d := v.Devices.At(id)
		if d.Sim || !d.Settled() || d.Use.Kind != workload.Mining {
			continue
		}
		hash, _ := v.Rate(v.Policy, &d).Hash()
		s, known := sample(id)
		if !known || s.Accepted < 0 || hash <= 0 {
			continue
		}
		old, was := h.seen[id]
		if !was || old.since != d.Since || old.row.Hash != hash || old.at > now {
			h.end(v.Policy, old)
			option, _ := v.Rate(v.Policy, &d).Option()
			old = handing{since: d.Since, miner: option.Miner, at: now, accepted: s.Accepted, rejected: max(s.Rejected, 0), row: state.MinerHanded{Device: id, Coin: d.Work.Coin, Pool: option.Pool, Hash: hash}}
		}
		old.look(now, s)
		h.seen[id] = old
	}
	for id, old := range h.seen { // each alone, and they are sorted before they are told
		if old.at != now {
			h.end(v.Policy, old)
			delete(h.seen, id)
		}
	}
	return h.tell(v, now)
}

// look adds the time since the last one. A miner that counts less than it did has begun anew.
func (h *handing) look(now workload.Instant, s workload.Sample) {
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

// end keeps what a device did until it is told.
func (h *Handed) end(policy *config.Set, old handing) {
	row := old.row
	if row.Millis <= 0 {
		return
	}
	if old.measured*2 >= row.Millis {
		row.Real = market.AfterFees(policy, row.Pool, old.miner, old.real)
	}
	h.over = append(h.over, row)
}

func (h *Handed) tell(v *state.View, now workload.Instant) []state.Command {
	every := workload.Instant(workload.HourMillis * int64(1+len(h.seen)/handedRows))
	if h.told == 0 || h.told > now {
		h.told = now
	}
	if now/every == h.told/every {
		return nil
	}
	h.told = now
	for id, old := range h.seen { // each alone, and they are sorted below
		h.end(v.Policy, old)
		old.row.Millis, old.row.Accepted, old.row.Rejected, old.real, old.measured = 0, 0, 0, 0, 0
		h.seen[id] = old
	}
	slices.SortStableFunc(h.over, func(a, b state.MinerHanded) int {
		return cmp.Or(cmp.Compare(a.Device.Node(), b.Device.Node()), cmp.Compare(a.Device.Slot(), b.Device.Slot()))
	})
	var out []state.Command
	for some := range slices.Chunk(h.over, state.MostHanded) {
		out = append(out, state.Command{Actor: "scheduler", Handed: &state.MinersHanded{Miners: some}})
	}
	h.over = nil
	return out
}
