package planner

import (
	"testing"
	"time"
)

// bitcoinCash is a second coin for ASICs. BTC pays 0.048 USD/TH/day.
func bitcoinCash(hashprice string) string {
	return `{kind: Feed, name: bch, sources: [{value: ` + hashprice + `}], currency: USD, unit: USD/TH/day, gate: {stale: 48h}}
---
{kind: Coin, name: BCH, algorithm: sha256d, hashprice: {feed: bch}}
---
{kind: Wallet, name: w-bch, coin: BCH, address: practice}
---
{kind: Pool, name: bch, coin: BCH, endpoints: ["stratum+tcp://127.0.0.1:3334"], scheme: FPPS, wallet: w-bch}
`
}

// Three minutes are 5 % of the hour in which a change must pay.
func TestAnASICChangesCoinOnlyIfThatRepaysItsStart(t *testing.T) {
	const instant = "{kind: DeviceProfile, model: a1, modes: [{algorithm: sha256d, hashrate: 100TH/s, power: 3kW}], idle: 20W, switch: {warmup: 0s}}"
	for _, c := range []struct {
		name, hashprice, want string
		profile               []string
	}{
		{"1 % more", "0.0485", "BTC", nil},
		{"4 % more", "0.05", "BTC", nil},
		{"8 % more", "0.052", "BCH", nil},
		{"1 % more without a warm-up", "0.0485", "BCH", []string{instant}},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t, append(c.profile, realMiners)...)
			w.realNode("n", "a1", "sha256d", 1)
			w.run()
			w.wantUses(map[string]int{"BTC": 1})
			w.pass(time.Hour)
			w.set(bitcoinCash(c.hashprice))
			w.run()
			w.wantUses(map[string]int{c.want: 1})
		})
	}
}
