package market

import (
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// PoolOf is the pool that devices with these pools mine a coin for.
func PoolOf(set *config.Set, pools Pools, coin workload.CoinName) (workload.PoolName, bool) {
	name, _, ok := pools.poolFor(set, coin)
	return name, ok
}

// Solo reports whether a coin is mined solo, which requires that every pool of it that a device may use is a solo
// pool. The expected income equals that of a pool, but months may bring nothing.
func Solo(set *config.Set, coin workload.CoinName) bool {
	name, _, some := Pools{}.poolFor(set, coin)
	if some && set.Pool(name).Scheme != config.SchemeSOLO {
		return false
	}
	for d := range set.OfKind(config.KindPool) {
		if d.Pool != nil && d.Pool.Coin == coin && scoped(d.Pool) {
			some = true
			if d.Pool.Scheme != config.SchemeSOLO {
				return false
			}
		}
	}
	return some
}

// bansPools reports whether some calendar forbids pools, at whatever time and place.
func bansPools(set *config.Set) bool {
	for d := range set.OfKind(config.KindCalendar) {
		if d.Calendar != nil && d.Calendar.Forbidding(config.ActivityPool) {
			return true
		}
	}
	return false
}
