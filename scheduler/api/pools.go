package api

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sluice-project/sluice/agent/mining/stratum"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/connect/feed"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
	"github.com/sluice-project/sluice/workload"
)

func addPoolUse(v *state.View, policies []*sluicev1.Policy) {
	devices := map[workload.PoolName]int64{}
	for id := range v.Devices.All() {
		if d := v.AsSeen(v.Devices.Ref(id)); d.Use.Kind == workload.Mining && minesFor(v, d, d.PayingPool()) {
			devices[d.PayingPool()]++
		}
	}
	for _, p := range policies {
		if p.Kind != string(config.KindPool) {
			continue
		}
		name := workload.PoolName(p.Name)
		pool := v.Policy.Pool(name)
		rank := 1 + slices.IndexFunc(market.RankedPools(v.Policy, pool), func(d config.Document) bool { return d.Name == p.Name })
		p.PoolUse = &sluicev1.PoolUse{Coin: string(pool.Coin), Rank: int64(rank), Devices: devices[name]}
		login, proof := v.ProofOf(name)
		p.PoolUse.Account, p.PoolUse.Trial, p.PoolUse.Canary = login.Wallet, string(proof.Trial.Phase), string(proof.Trial.Canary)
	}
}

// minesFor reports whether a mining device has a pool's address and account. A pool may also just price the work of a
// machine that keeps its own pools.
func minesFor(v *state.View, d *state.Device, name workload.PoolName) bool {
	if d.Payees == nil || d.Slots == workload.BlankSlots || !d.KeepsPools(v.Policy) {
		return true
	}
	login, _ := state.LoginOf(v.Policy, name)
	return slices.ContainsFunc(d.Slots.List(), func(slot workload.PoolSlot) bool {
		isSlots := func(endpoint string) bool { return workload.HostPort(endpoint) == slot.Pool }
		return workload.HasAccount(slot.User, login.Wallet) && slices.ContainsFunc(login.Endpoints, isSlots)
	})
}

const (
	poolCheckTimeout    = 8 * time.Second
	maxCheckedEndpoints = 16
)

func (o *operator) CheckPool(ctx context.Context, req *sluicev1.CheckPoolRequest) (*sluicev1.CheckPoolResponse, error) {
	if err := identity.MayApply(identity.CallerFrom(ctx), []string{string(config.KindPool)}); err != nil {
		return nil, err
	}
	v := o.core.View()
	policy := v.Policy
	if req.GetDocument() != "" {
		c, err := change.Parse(v, "", req.GetDocument(), nil)
		if err != nil {
			return nil, err
		}
		policy = c.After
	}
	pool := policy.Pool(workload.PoolName(req.GetName()))
	if pool == nil || policy.Wallet(pool.Wallet) == nil {
		return nil, workload.Errorf(workload.NotFound, "there is no Pool %.80q with a Wallet", req.GetName()).Hint("sluice pool list")
	}
	if len(pool.Endpoints) > maxCheckedEndpoints {
		return nil, workload.Errorf(workload.Invalid, "a server tests at most %d addresses", maxCheckedEndpoints).Hint("use sluice pool check")
	}
	m := &sluicev1.CheckPoolResponse{}
	var wg sync.WaitGroup
	for _, endpoint := range pool.Endpoints {
		login := &sluicev1.PoolLogin{Endpoint: endpoint}
		m.Logins = append(m.Logins, login)
		wg.Go(func() {
			if err := logInAtPool(ctx, endpoint, policy.Wallet(pool.Wallet).Address, pool.Password); err != nil {
				login.Error = strings.ToValidUTF8(err.Error(), "?")
			}
		})
	}
	wg.Wait()
	return m, nil
}

// logInAtPool tests a login as a node does, but keeps away from the addresses that a server must not call.
func logInAtPool(ctx context.Context, address, wallet, password string) error {
	endpoint, err := stratum.ParseEndpoint(address)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, poolCheckTimeout)
	defer cancel()
	config := stratum.CheckConfig{Endpoint: endpoint, User: wallet, Password: password, Limit: poolCheckTimeout / 2, Refuses: feed.Forbidden}
	return stratum.CheckLogin(ctx, config, "sluice")
}
