package practice

import (
	"maps"
	"time"

	"github.com/sluice-project/sluice/agent/mining/stratum"
)

// PoolStats are the pool's books since it started.
type PoolStats struct {
	Addr        string                  `json:"addr"`
	Height      uint32                  `json:"height"`
	Jobs        uint64                  `json:"jobs"`
	Blocks      uint64                  `json:"blocks"` // solved here
	Connections int                     `json:"connections"`
	Refused     uint64                  `json:"refused_connections"`
	Accepted    uint64                  `json:"accepted"`
	Rejected    map[stratum.Code]uint64 `json:"rejected"` // by code
	Workers     []WorkerStats           `json:"workers"`
}

// WorkerStats is one worker's account. CreditedHashes is the work its accepted
// shares stand for: the sum of the expected hashes at each share's difficulty.
type WorkerStats struct {
	Name           string                  `json:"name"`
	Since          time.Time               `json:"since"`
	Accepted       uint64                  `json:"accepted"`
	Rejected       map[stratum.Code]uint64 `json:"rejected"`
	CreditedHashes uint64                  `json:"credited_hashes"`
	Difficulty     stratum.Difficulty      `json:"difficulty"`
	Best           stratum.Difficulty      `json:"best_difficulty"`
	LastShare      time.Time               `json:"last_share"`
}

func (w *WorkerStats) clone() WorkerStats {
	c := *w
	c.Rejected = maps.Clone(w.Rejected)
	return c
}

func (s *PoolStats) clone() PoolStats {
	c := *s
	c.Rejected = maps.Clone(s.Rejected)
	return c
}
