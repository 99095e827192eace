package workload

// Payouts tell a node whom miners may pay, as signed by the owners of the wallets. Package
// workload/payout signs and validates them.
type Payouts struct {
	Key string `json:"key"` // Key is the Ed25519 public key in force, in base64.
	// Before lists the earlier keys, newest first, each with its signature over its successor. A node that
	// was offline follows them from the key that it knows to Key.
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
	Endpoints []string `json:"endpoints"`        // These are the endpoints of all pools that pay to Address.
	Miners    []string `json:"miners,omitempty"` // See payout.Miner. Signatures of older releases have none.
	// Logins bind each endpoint to its password; see payout.Login. They are empty if no pool has one.
	Logins    []string `json:"logins,omitempty"`
	Signature string   `json:"signature,omitempty"`
}
