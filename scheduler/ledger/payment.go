package ledger

import "github.com/sluice-project/sluice/workload"

// Kinds of payments.
const (
	Credited = "credited" // by a pool, which pays it out later
	Paid     = "paid"
	// Sent coins left a wallet whose income is booked. They are no lot, and neither is their
	// arrival in another wallet.
	Sent = "sent"
)

// Payment is so many units of a coin that came in at one time, as a pool or a wallet
// tells. It is a lot of the books, and decides nothing.
type Payment struct {
	At      workload.Instant  `json:"at"`
	Coin    workload.CoinName `json:"coin"`
	Nano    int64             `json:"nano"` // billionths of a coin
	Kind    string            `json:"kind"`
	Pool    workload.PoolName `json:"pool,omitempty"`
	Wallet  string            `json:"wallet,omitempty"`
	Entity  string            `json:"entity,omitempty"`
	Worker  string            `json:"worker,omitempty"` // or account at the pool
	Tx      string            `json:"tx,omitempty"`
	Address string            `json:"address,omitempty"`
	File    string            `json:"file,omitempty"`
	Fee     int64             `json:"fee,omitempty"` // what the pool kept of it, as it tells; Nano is without
	// Nth tells apart payments of one file that are alike in all else.
	Nth int `json:"nth,omitempty"`
	// Import is the ID of the import that told of it; older releases told of none.
	Import string `json:"import,omitempty" since:"11"`
	// Same is the books' key of a payment that another file told of in other words.
	Same string `json:"same,omitempty" since:"11"`
}

// Import is a file of payments that somebody booked, or took back. Times are of the real clock.
type Import struct {
	ID    string           `json:"id"`
	Index uint64           `json:"index,omitempty"` // of its first entry in the log
	By    string           `json:"by,omitempty"`
	At    workload.Instant `json:"at,omitempty"`

	Undone   bool             `json:"undone,omitempty"`
	UndoneBy string           `json:"undone_by,omitempty"`
	UndoneAt workload.Instant `json:"undone_at,omitempty"`
	Because  string           `json:"because,omitempty"`
}

// CoinPrice is what one coin was worth in an hour, by a feed.
type CoinPrice struct {
	Micro int64
	Exact string // The price as a decimal, where Micro cannot hold all its digits.
	Feed  string
}
