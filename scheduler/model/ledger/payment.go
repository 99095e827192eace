package ledger

import "github.com/sluice-project/sluice/workload"

// These are the kinds of payments.
const (
	Credited = "credited" // A pool credited the coins, and pays them out later.
	Paid     = "paid"
	// Sent coins left a wallet whose income is booked. They are no lot, and neither is their
	// arrival in another wallet.
	Sent = "sent"

	// The remaining kinds only move the balance at a pool.
	Other     = "other"     // The pool credited coins that were not mined, such as a referral reward.
	Withdrawn = "withdrawn" // The pool's statement shows that the coins left.
	Charged   = "charged"   // The pool took a fee from the balance.
)

// Payment is an amount of a coin that moved at one time, as reported by a pool or a wallet. It affects no
// decision.
type Payment struct {
	At      workload.Instant  `json:"at"`
	Coin    workload.CoinName `json:"coin"`
	Nano    int64             `json:"nano"` // It is in billionths of a coin.
	Kind    string            `json:"kind"`
	Pool    workload.PoolName `json:"pool,omitempty"`
	Wallet  string            `json:"wallet,omitempty"`
	Entity  string            `json:"entity,omitempty"`
	Worker  string            `json:"worker,omitempty"` // It may also be an account at the pool.
	Tx      string            `json:"tx,omitempty"`
	Address string            `json:"address,omitempty"`
	File    string            `json:"file,omitempty"`
	Fee     int64             `json:"fee,omitempty"` // The pool reports that it kept this. Nano excludes it.
	// Nth distinguishes otherwise identical payments in one file.
	Nth int `json:"nth,omitempty"`
	// Import is the ID of the payment's import. Older releases left it empty.
	Import string `json:"import,omitempty" since:"11"`
	// Same is the books' key of the same payment, if another file described it differently.
	Same string `json:"same,omitempty" since:"11"`
}

// IsReceipt reports whether the payment is a credit or a payout. Only these can be mining income.
func (p Payment) IsReceipt() bool { return p.Kind == Credited || p.Kind == Paid }

// NeedsSettlement reports whether servers before version 12 would refuse or misread the payment.
func (p Payment) NeedsSettlement() bool {
	return p.Kind == Other || p.Kind == Withdrawn || p.Kind == Charged || (p.Kind == Sent && p.Tx == "")
}

// Import is a file of payments that somebody booked or reverted. Times use the real clock.
type Import struct {
	ID    string           `json:"id"`
	Index uint64           `json:"index,omitempty"` // It is the index of its first log entry.
	By    string           `json:"by,omitempty"`
	At    workload.Instant `json:"at,omitempty"`

	Undone   bool             `json:"undone,omitempty"`
	UndoneBy string           `json:"undone_by,omitempty"`
	UndoneAt workload.Instant `json:"undone_at,omitempty"`
	Because  string           `json:"because,omitempty"`
}

// CoinPrice is a feed's price of one coin in an hour.
type CoinPrice struct {
	Micro int64
	Exact string // It is the decimal price, if Micro cannot hold all digits.
	Feed  string
}
