package practice

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/sluice-project/sluice/agent/mining/stratum"
	"github.com/sluice-project/sluice/workload"
)

// DefaultFeeCycle is XMRig's: at a fee of 1 % it mines 99 minutes for its user, and then one for its developer.
const DefaultFeeCycle = 100 * time.Minute

// Fee is a developer fee. The miner keeps the connection to the developer's pool open. Its API
// includes the fee in the hashrate, but not in the shares.
type Fee struct {
	Share workload.PPM  // Share is the end of each cycle that goes to the developer.
	Cycle time.Duration // Cycle defaults to DefaultFeeCycle.
	Pool  string        // Pool is the developer's endpoint.
}

// newClient returns a client of the developer's pool, or nil if there is no fee.
func (f Fee) newClient(conf stratum.Config) (_ *stratum.Client, err error) {
	switch {
	case f.Share == 0:
		return nil, nil
	case f.Share < 0 || f.Share > workload.One:
		return nil, fmt.Errorf("fee of %d ppm is not in 0..1000000", int64(f.Share))
	case f.Cycle < 0:
		return nil, fmt.Errorf("fee cycle of %s is negative", f.Cycle)
	case f.Pool == "":
		return nil, errors.New("a fee needs the developer's pool")
	}
	conf.User, conf.Password = "developer", ""
	if conf.Endpoints, err = stratum.ParseEndpoints([]string{f.Pool}); err != nil {
		return nil, err
	}
	return stratum.NewClient(conf)
}

// due reports whether the developer has the turn at some time after the miner's start.
func (f Fee) due(age time.Duration) bool {
	cycle := cmp.Or(f.Cycle, DefaultFeeCycle)
	slice := time.Duration(f.Share.Of(int64(cycle), workload.Down))
	return age%cycle >= cycle-slice
}

// payee returns the client that gets the work now. Like XMRig, the miner switches only to a pool that has work.
func (m *Miner) payee() *stratum.Client {
	if m.developer != nil && m.cfg.Fee.due(time.Since(m.began)) {
		if _, ok := m.developer.Assignment(); ok {
			return m.developer
		}
	}
	return m.client
}
