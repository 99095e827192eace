package market

import (
	"cmp"
	"hash/fnv"
	"reflect"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// Pools says which pools a device mines for, beyond those of the whole fleet. Devices with equal
// Pools are alike to the decision. The zero value uses the fleet's pools alone.
type Pools struct {
	names string // names lists pools with a scope or a share, at most one per coin, separated by spaces.
	// owned says that a tenant owns the device, which must not mine another coin for anybody else.
	owned bool
	// hosted marks a customer's machine. It lacks its model's tuning, so it must not share cached options with the host's.
	hosted bool
	// badPools and badMiners list what fails on the device, one a line. A tab and an algorithm
	// may follow a miner.
	badPools, badMiners string
}

func scoped(p *config.Pool) bool { return p.Scope != nil || p.Share > 0 }

// PoolsOf finds the pools of a device. Its seat holds the hall and rack of its node where it has
// none of its own. The next pool takes the place of an avoided one.
// A machine with an owner gets no pool but that customer's.
func PoolsOf(set *config.Set, owner workload.TenantName, d workload.Device, site workload.SiteName, seat workload.Seat, avoids ...Avoid) Pools {
	pools := poolsWithout(avoids)
	pools.hosted = owner != ""
	type named struct {
		*config.Pool
		name string
	}
	var list []named
	for doc := range set.OfKind(config.KindPool) {
		p := doc.Pool
		if p == nil || !scoped(p) {
			continue
		}
		if s := p.Scope; s != nil {
			if owner == "" && s.Tenant != "" && set.Tenant(s.Tenant).Owns(site, d.ID.Node(), seat) {
				owner = s.Tenant
			}
			if s.Tenant != "" && s.Tenant != owner {
				continue
			}
			if !s.Includes(config.Scope{Site: site, Hall: seat.Hall, Rack: seat.Rack, Node: d.ID.Node(), Device: d.ID, Model: d.Model}) {
				continue
			}
		}
		list = append(list, named{p, doc.Name})
	}
	pools.owned = owner != ""
	if len(list) == 0 {
		return pools
	}
	slices.SortFunc(list, func(a, b named) int {
		return cmp.Or(narrowness(b.Scope)-narrowness(a.Scope), cmp.Compare(min(b.Share, 1), min(a.Share, 1)), a.Compare(b.Pool), cmp.Compare(a.name, b.name))
	})
	var names []string
	served, shared := map[workload.CoinName]bool{}, map[workload.CoinName]workload.PPM{}
	for _, p := range list {
		if served[p.Coin] || (owner != "" && (p.Scope == nil || p.Scope.Tenant != owner)) {
			continue
		}
		from := shared[p.Coin]
		shared[p.Coin] += p.Share
		drawn := p.Share == 0 || (from <= shareOffset(d.ID) && shareOffset(d.ID) < shared[p.Coin])
		if drawn && !pools.avoids(p.name) {
			names, served[p.Coin] = append(names, p.name), true
		}
	}
	pools.names = strings.Join(names, " ")
	return pools
}

// Only leaves a device one pool, or none for "". It is for a machine whose pools Sluice may not change.
func (p Pools) Only(pool workload.PoolName) Pools {
	return Pools{names: string(pool), owned: true, hosted: p.hosted, badMiners: p.badMiners}
}

// narrowness orders scopes: a tenant, then a device, a node, a rack, a hall, a site, a model.
func narrowness(s *config.Scope) (rank int) {
	if s == nil {
		return 0
	}
	for _, named := range []bool{s.Tenant != "", s.Device != "", s.Node != "", s.Rack != "", s.Hall != "", s.Site != "", s.Model != ""} {
		rank *= 2
		if named {
			rank++
		}
	}
	return rank
}

// shareOffset returns a device's fixed position between 0 and 100 %. Steps of the golden ratio spread any run of
// slots evenly, so a tenth of thirty machines is two to four, and never none by chance.
func shareOffset(id workload.DeviceID) workload.PPM {
	const golden = 618_034
	h := fnv.New32a()
	h.Write([]byte(id.Node()))
	return workload.PPM((int64(h.Sum32()) + int64(id.Slot())*golden) % int64(workload.One))
}

// poolFor picks a coin's pool: the device's own, else the fleet's first by priority, fee and
// name. The next one replaces a pool that is avoided, and a last resort follows all others.
func (p Pools) poolFor(set *config.Set, coin workload.CoinName) (best workload.PoolName, fee workload.PPM, found bool) {
	for name := range strings.FieldsSeq(p.names) {
		if pool := set.Pool(workload.PoolName(name)); pool != nil && pool.Coin == coin {
			return workload.PoolName(name), pool.Fee, true
		}
	}
	if p.owned {
		return "", 0, false
	}
	avoidsSome := p.avoidsCoin(set, coin)
	if !avoidsSome && set.LastResortMayLead() {
		return firstPool(set, coin, func(config.Document) bool { return true })
	}
	// A ban on pools lets a solo coin go on, so its second choice must be solo too.
	soloOnly := avoidsSome && bansPools(set) && Solo(set, coin)
	usable := func(d config.Document) bool {
		return !p.avoids(d.Name) && (!soloOnly || d.Pool.Scheme == config.SchemeSOLO)
	}
	best, fee, found = firstPool(set, coin, func(d config.Document) bool { return usable(d) && !d.Pool.LastResort })
	if found {
		return best, fee, true
	}
	return firstPool(set, coin, usable)
}

// avoidsCoin reports whether some pool of a coin fails on the device.
func (p Pools) avoidsCoin(set *config.Set, coin workload.CoinName) bool {
	for name := range strings.FieldsSeq(p.badPools) {
		if pool := set.Pool(workload.PoolName(name)); pool != nil && pool.Coin == coin {
			return true
		}
	}
	return false
}

// firstPool picks among the fleet's pools for a coin that pass a test.
func firstPool(set *config.Set, coin workload.CoinName, passes func(config.Document) bool) (best workload.PoolName, fee workload.PPM, found bool) {
	for d := range set.OfKind(config.KindPool) {
		if d.Pool != nil && d.Pool.Coin == coin && !scoped(d.Pool) && passes(d) && (!found || d.Pool.Compare(set.Pool(best)) < 0) {
			best, fee, found = workload.PoolName(d.Name), d.Pool.Fee, true
		}
	}
	return best, fee, found
}

// RankedPools lists the pools with the coin and scope of p, in the order in which devices try them. Pools with a share
// work side by side, and have no rank.
func RankedPools(set *config.Set, p *config.Pool) (ranked []config.Document) {
	for d := range set.OfKind(config.KindPool) {
		if d.Pool.Coin == p.Coin && d.Pool.Share == 0 && reflect.DeepEqual(d.Pool.Scope, p.Scope) {
			ranked = append(ranked, d)
		}
	}
	slices.SortStableFunc(ranked, func(a, b config.Document) int { return a.Pool.Compare(b.Pool) })
	var early, late []config.Document
	for i, d := range ranked {
		leads := i == 0 && set.LastResortMayLead()
		if d.Pool.LastResort && !scoped(d.Pool) && !leads {
			late = append(late, d)
		} else {
			early = append(early, d)
		}
	}
	return append(early, late...)
}
