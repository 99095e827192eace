package workload

// Payouts are whom miners pay by the word of those who own the wallets, as a node gets it.
// Package workload/payout signs and judges it.
type Payouts struct {
	Key string `json:"key"` // in force: base64 of an Ed25519 public key
	// Before are the keys before it, the newest first, each with its signature over the one
	// that followed: a node that was away goes from the key that it knows to Key.
	Before []PayoutKey   `json:"before,omitempty"`
	Terms  []PayoutTerms `json:"terms,omitempty"`
}

// PayoutKey is a key that has signed its successor.
type PayoutKey struct {
	Key       string `json:"key"`
	Signature string `json:"signature"`
}

// PayoutTerms are what one signature covers: where a coin's money goes, at which pools it is
// earned, and by which miners.
type PayoutTerms struct {
	Coin      CoinName `json:"coin"`
	Address   string   `json:"address"`
	Endpoints []string `json:"endpoints"`        // of all pools that pay to it
	Miners    []string `json:"miners,omitempty"` // see payout.Miner; empty in signatures of older releases
	// Logins bind each endpoint to its password; see payout.Login. They are empty if no pool has one.
	Logins    []string `json:"logins,omitempty"`
	Signature string   `json:"signature,omitempty"`
}
