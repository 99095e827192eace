package ledger

import "github.com/sluice-project/sluice/workload"

// These are the kinds of payments.
const (
	Credited = "credited" // A pool credited the coins, and pays them out later.
	Paid     = "paid"
	// Sent coins left a wallet whose income is booked. They are no lot, and neither is their
	// arrival in another wallet.
	Sent = "sent"
)

// Payment is an amount of a coin that arrived at one time, as reported by a pool or a wallet. It is a
// lot in the books, and affects no decision.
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
