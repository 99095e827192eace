package plausible

import (
	"strings"
	"testing"
)

func TestAnAddressIsQuestionedAlthoughItsCoinHasAnAccount(t *testing.T) {
	const (
		form = "{kind: Prices, name: main, source: whattomine, coins: [RVN], accounts: [RVN]}\n---\n" +
			"{kind: Wallet, name: w, coin: RVN, address: '%s'}"
		ravencoin = "RUvFyDuZGMixC3Wav6WbTpssby27B9GrYU"
		ethereum  = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed"
	)
	for _, c := range []struct {
		before, after string
		warns         bool
	}{
		{"ann", ethereum, true},
		{"", ravencoin[:len(ravencoin)-1], true},
		{"", ravencoin, false},
		{"", "ann", false},
		{"", "ann.with.a.long.name@example.org", false},
		{ethereum, ethereum, false},
	} {
		got := strings.Join(CheckChange(parse(t, form, c.before), parse(t, form, c.after)), "\n")
		if strings.Contains(got, "in Wallet/w is no address of RVN") != c.warns {
			t.Errorf("%q after %q: got %q, want a warning: %t", c.after, c.before, got, c.warns)
		}
	}
}
