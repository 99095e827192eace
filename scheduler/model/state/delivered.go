package state

import (
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// WorkDelivered reports the work that miners delivered to their pools. The state keeps none of it. The
// books use it to explain why a pool paid more or less than expected.
type WorkDelivered struct {
	Miners []MinerWork `json:"miners"`
}

// MinerWork is the work of one device during one use. Hashrates are means in milli-hashes/s, after
// pool and developer fees.
type MinerWork struct {
	Device workload.DeviceID `json:"d"`
	Coin   workload.CoinName `json:"c"`
	Pool   workload.PoolName `json:"p"`
	Millis int64             `json:"ms"`          // It uses the market clock.
	Hash   int64             `json:"h"`           // It is the booked hashrate, before Deducted.
	Real   int64             `json:"r,omitempty"` // It is the miner's own figure, or 0 if unknown.
	// Accepted and Rejected count shares. Stale shares count as rejected.
	Accepted int64 `json:"a,omitempty"`
	Rejected int64 `json:"x,omitempty"`
	// Deducted is the part of Hash that the ledger has left out as rejected.
	Deducted workload.PPM `json:"y,omitempty" since:"17"`
}

// MaxDeliveredRows is the maximum number of miners in one command.
const MaxDeliveredRows = 5000

func (s *State) applyDeliveredWork(c WorkDelivered) Result {
	if len(c.Miners) > MaxDeliveredRows {
		return refuse(workload.Errorf(workload.Invalid, "%d miners exceed the limit of %d per command", len(c.Miners), MaxDeliveredRows))
	}
	for _, m := range c.Miners {
		if m.Device == "" || m.Coin == "" || min(m.Millis, m.Hash) <= 0 || min(m.Real, m.Accepted, m.Rejected) < 0 {
			return refuse(workload.Errorf(workload.Invalid, "invalid miner report %+v", m))
		}
	}
	if s.memo.sheet == nil {
		return Result{}
	}
	// The report arrives soon after the hour that it covers.
	hour := s.At - workload.HourMillis/2
	hour -= hour % workload.HourMillis
	for _, m := range c.Miners {
		d, _ := s.Devices.Get(m.Device)
		h := ledger.DeliveredWork{Day: s.sheetKey(hour, d.Site).Day, Coin: m.Coin, Pool: m.Pool, Worker: strings.ReplaceAll(string(m.Device), "/", "-"),
			Figures: ledger.Figures{Millis: m.Millis, Accepted: m.Accepted, Rejected: m.Rejected, Expected: market.Mined(s.Policy, m.Coin, s.Quotes, ledger.WorkOf(m.Hash, m.Millis))}}
		h.Deducted = h.Expected - accepted(h.Expected, m.Deducted)
		done := h.Expected
		if m.Real > 0 {
			done = market.Mined(s.Policy, m.Coin, s.Quotes, ledger.WorkOf(m.Real, m.Millis))
			h.Slow = h.Expected - done
		}
		if m.Rejected > 0 {
			h.Refused = workload.MulDiv(done, m.Rejected, workload.AddClamped(m.Accepted, m.Rejected), workload.Up)
		}
		s.memo.sheet.Handed = append(s.memo.sheet.Handed, h)
	}
	return Result{}
}
