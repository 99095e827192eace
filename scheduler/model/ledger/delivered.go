package ledger

import "github.com/sluice-project/sluice/workload"

// DeliveredWork compares the work that one worker delivered to a pool, in a part of a day, with the booked
// work. Coins are in billionths, after the fees that the policy lists.
type DeliveredWork struct {
	Day    int               `json:"day"` // It is the worker's local date, as yyyymmdd.
	Coin   workload.CoinName `json:"coin"`
	Pool   workload.PoolName `json:"pool"`
	Worker string            `json:"worker,omitempty"` // It is the name at the pool, or empty for all workers.
	// Deducted is the part of Expected that the ledger has left out as rejected. Only the report of one worker has it.
	Deducted int64 `json:"deducted,omitempty"`
	Figures
}

// Figures are the measurements of delivered work.
type Figures struct {
	Millis   int64 `json:"ms"`                // It is the observed time.
	Expected int64 `json:"expected"`          // These coins were booked for that time.
	Slow     int64 `json:"slow,omitempty"`    // Miners fell short by these coins. It is negative for a surplus.
	Refused  int64 `json:"refused,omitempty"` // Rejected and stale shares would have earned these coins.
	Accepted int64 `json:"accepted"`          // Accepted and Rejected count shares.
	Rejected int64 `json:"rejected,omitempty"`
}

// Add adds o to f.
func (f *Figures) Add(o Figures) {
	f.Millis = workload.AddClamped(f.Millis, o.Millis)
	f.Expected = workload.AddClamped(f.Expected, o.Expected)
	f.Slow = workload.AddClamped(f.Slow, o.Slow)
	f.Refused = workload.AddClamped(f.Refused, o.Refused)
	f.Accepted = workload.AddClamped(f.Accepted, o.Accepted)
	f.Rejected = workload.AddClamped(f.Rejected, o.Rejected)
}
