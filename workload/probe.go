package workload

import "strings"

// Probe asks a node whether a pool can be reached, or whether a miner is installed. It names
// either a pool with its endpoints or a miner with its program.
type Probe struct {
	Pool      PoolName `json:"pool,omitempty"`
	Endpoints []string `json:"endpoints,omitempty"`
	Miner     string   `json:"miner,omitempty"`
	Program   string   `json:"program,omitempty"`
}

// ProbeResult is what a node found at its latest probe of a pool or a miner.
type ProbeResult struct {
	Pool  PoolName
	Miner string
	// Error is empty if an endpoint took the connection, or if the program is there.
	Error string
	// Login is the digest of one of NodePlan.Logins. Such a result names neither pool nor miner.
	Login  string
	Answer LoginAnswer
	Shares ShareStage
}

// CauseMissing is the cause of a start that failed because the program of a miner or job cannot run.
const CauseMissing = "missing"

// HostPort returns a pool's address in lower case, without scheme and path.
func HostPort(endpoint string) string {
	if _, rest, ok := strings.Cut(endpoint, "://"); ok {
		endpoint = rest
	}
	address, _, _ := strings.Cut(endpoint, "/")
	return strings.ToLower(address)
}
