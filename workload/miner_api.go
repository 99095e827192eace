package workload

// MinerAPI says how a miner is asked what it does, and where in its answer the
// figures are: data of the catalogue, so that a new miner needs no code.
// Package workload/mining describes the expressions.
type MinerAPI struct {
	// Kind is a known answer ("xmrig"); it stands for what is left empty here.
	Kind      string `json:"kind,omitempty"`
	Transport string `json:"transport,omitempty"` // http (default) or tcp
	Path      string `json:"path,omitempty"`      // of the URL
	Send      string `json:"send,omitempty"`      // the line sent over tcp
	Format    string `json:"format,omitempty"`    // json (default) or pairs
	Hashrate  string `json:"hashrate,omitempty"`
	Accepted  string `json:"accepted,omitempty"`
	Rejected  string `json:"rejected,omitempty"`
	Stale     string `json:"stale,omitempty"`
	Work      string `json:"work,omitempty"` // what the accepted shares stand for
	Power     string `json:"power,omitempty"`
	Uptime    string `json:"uptime,omitempty"`
	Pool      string `json:"pool,omitempty"` // seconds since it has a pool; 0 = it has none
	// Difficulty is the work of one share now. It serves a miner that does not report Work.
	Difficulty string `json:"difficulty,omitempty"`
}
