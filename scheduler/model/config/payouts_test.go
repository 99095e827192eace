package config

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload/payout"
)

const paidText = `kind: Coin
name: BTC
algorithm: sha256d
hashprice: {feed: btc}
---
kind: Feed
name: btc
sources: [{value: "0.05"}]
unit: USD/TH/day
---
kind: Pool
name: p
coin: BTC
endpoints: [stratum+tcp://b.example:1, stratum+tcp://a.example:1]
scheme: PPS
wallet: w
---
kind: Wallet
name: w
coin: BTC
address: ours
---
kind: Wallet
name: unpaid
coin: BTC
address: cold
`

// Once a cluster has a payout key, a wallet that is paid has its signature, over the address
// and every pool.
func TestWalletsAreSigned(t *testing.T) {
	parse := func(text string) []Document {
		docs, err := Parse("x.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		return docs
	}
	text, public, err := payout.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	key, err := payout.ReadKey(text)
	if err != nil {
		t.Fatal(err)
	}
	set := NewSet(parse(paidText)...)
	if issues := Validate(set); len(issues) > 0 {
		t.Fatalf("without a key: %v", issues)
	}
	set = set.With(Edit{Put: &parse("kind: Cluster\nname: default\npayout: {key: " + public + "}\n")[0]})
	if issues := Validate(set); len(issues) != 1 || issues[0].Document.Name != "w" || !strings.Contains(issues[0].Text, "is missing") || !set.HasSafeguards() {
		t.Fatalf("unsigned: %v", issues)
	}
	signed := Document{Kind: KindWallet, Name: "w", Wallet: &Wallet{Coin: "BTC", Address: "ours", Signature: payout.Sign(key, set.PayoutTerms("w")).Signature}}
	set = set.With(Edit{Put: &signed})
	if issues := Validate(set); len(issues) > 0 {
		t.Fatalf("signed: %v", issues)
	}
	more := parse("kind: Pool\nname: more\ncoin: BTC\nendpoints: [stratum+tcp://c.example:1]\nscheme: PPS\nwallet: w\n")[0]
	moved := signed
	moved.Wallet = &Wallet{Coin: "BTC", Address: "theirs", Signature: signed.Wallet.Signature}
	for name, d := range map[string]Document{"another pool": more, "another address": moved} {
		if issues := Validate(set.With(Edit{Put: &d})); len(issues) != 1 || issues[0].Path != "signature" || issues[0].Next == "" {
			t.Errorf("%s: %v", name, issues)
		}
	}
	for _, bad := range []string{"payout: {key: x}", "payout: {key: " + public + ", before: [{key: " + public + ", signature: eA==}]}"} {
		if _, err := Parse("x.yaml", []byte("kind: Cluster\nname: default\n"+bad+"\n")); err == nil {
			t.Errorf("%s is accepted", bad)
		}
	}
}
