package plausible

import (
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

// shortestAddress is the length from which a Wallet's text counts as an address, and no longer as an account's name.
const shortestAddress = 25

// walletDoubt returns a warning for an address that is not its coin's, or "". The policy checks no address of a coin
// that has an account at some pool. This only warns, because some pools take a Bitcoin address as the account.
func walletDoubt(before, after *config.Set, d config.Document) string {
	w := d.Wallet
	if w == nil || len(w.Address) < shortestAddress || strings.Contains(w.Address, "@") {
		return ""
	}
	if old, _ := before.Get(d.Key()); old.Wallet != nil && old.Wallet.Coin == w.Coin && old.Wallet.Address == w.Address {
		return ""
	}
	_, written := after.Get(config.Key{Kind: config.KindCoin, Name: string(w.Coin)})
	known, _ := config.FindCoin(w.Coin)
	if written || known.Address == "" { // A written Coin states its own formats.
		return ""
	}
	if format := (config.Address{Formats: []config.AddressFormat{known.Address}}); format.Check(w.Address) == nil {
		return ""
	}
	return fmt.Sprintf("%.100s in %s is no address of %s; unless the pool takes it as your account, the coins are lost", w.Address, d.Key(), w.Coin)
}
