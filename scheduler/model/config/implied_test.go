package config

import (
	"encoding/json"
	"slices"
	"testing"
)

func parsedSet(t *testing.T, text string) *Set {
	t.Helper()
	docs, err := Parse("prices.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return NewSet(docs...)
}

const twoCoins = "kind: Prices\nname: p\nsource: whattomine\ncoins: [BTC, RVN]\n"

func TestPricesImplyCoinsAndFeeds(t *testing.T) {
	set := parsedSet(t, twoCoins+"---\nkind: Wallet\nname: w\ncoin: RVN\naddress: RUvFyDuZGMixC3Wav6WbTpssby27B9GrYU\n")
	if issues := Validate(set); len(issues) > 0 {
		t.Errorf("got issues %v, want none", issues)
	}
	if c := set.Coin("RVN"); c == nil || c.Algorithm != "kawpow" || set.Feed(c.Reward.Feed) == nil {
		t.Errorf("got RVN %+v, want kawpow with a feed of its reward", c)
	}
	_, stored := set.Get(Key{KindCoin, "RVN"})
	if all := slices.Collect(set.All()); stored || len(all) != 2 || set.Len() != 2 {
		t.Errorf("got %d written documents (RVN among them: %t), want the two of the file", len(all), stored)
	}

	own := Document{Kind: KindCoin, Name: "RVN", Coin: &Coin{Algorithm: "own"}}
	replaced := set.With(Edit{Put: &own})
	if got := replaced.Coin("RVN").Algorithm; got != "own" {
		t.Errorf("with a written Coin: got algorithm %q, want own", got)
	}
	if got := replaced.Replacing(set.docs[0]); !slices.Equal(got, []Key{own.Key()}) {
		t.Errorf("got %v in the place of implied documents, want Coin/RVN", got)
	}
	unrelated := Document{Kind: KindFeed, Name: "rvn-hashprice", Feed: &Feed{Unit: "USD/MH/day"}}
	if got := set.With(Edit{Put: &unrelated}).Coin("RVN").Hashprice; got != nil {
		t.Errorf("RVN goes by %v, want the figures of its source", got)
	}
	if back := replaced.With(Edit{Delete: &Key{KindCoin, "RVN"}}); !back.Equal(set) {
		t.Errorf("without the written Coin: got %+v, want the implied one", back.Coin("RVN"))
	}
	if gone := set.With(Edit{Delete: &Key{KindPrices, "p"}}); gone.Coin("RVN") != nil || gone.Feed("rvn-price") != nil {
		t.Error("the implied documents outlive their Prices")
	}
}

// The log holds what the proposing server implied, so another table of coins replays it alike.
func TestImpliedDocumentsTravelInTheLog(t *testing.T) {
	set := parsedSet(t, twoCoins)
	set.Coin("RVN").Algorithm = "of-another-release"
	data, err := json.Marshal(set)
	if err != nil {
		t.Fatal(err)
	}
	read := new(Set)
	if err := json.Unmarshal(data, read); err != nil {
		t.Fatal(err)
	}
	ordered := read.With(Edit{Put: &Document{Kind: KindOverride, Name: "o", Override: &Override{Freeze: true}}}).Without(KindOverride)
	if !ordered.Equal(set) {
		t.Errorf("got RVN %+v, want %+v", ordered.Coin("RVN"), set.Coin("RVN"))
	}
}

func TestPricesSayWhatIsMissing(t *testing.T) {
	const head = "kind: Prices\nname: p\n"
	const wallet = "---\nkind: Wallet\nname: w\ncoin: BTC\naddress: my-account\n"
	for _, c := range []struct{ name, policy, want string }{
		{"an unknown coin", head + "source: whattomine\ncoins: [BTC, XNA]", "Prices/p coins[1]"},
		{"an unknown coin with details", head + "source: whattomine\ncoins: [XNA]\ndetails: [{coin: XNA, algorithm: kawpow}]", ""},
		{"a price alone", head + "source: coingecko\ncoins: [BTC]", "Prices/p coins[0]"},
		{"a price with mempool's blocks", head + "source: coingecko\ncoins: [BTC]\n---\nkind: Prices\nname: q\nsource: mempool\ncoins: [BTC]", ""},
		{"not Bitcoin", head + "source: mempool\ncoins: [RVN]", "Prices/p coins[0]"},
		{"work for NiceHash elsewhere", head + "source: whattomine\ncoins: [NH-KAWPOW]", "Prices/p coins[0]"},
		{"euros without a rate", twoCoins + "---\nkind: Cluster\nname: default\ncurrency: EUR", "Prices/p source"},
		{"a written Feed of another kind", twoCoins + "---\nkind: Feed\nname: rvn-reward\nsources: [{value: 1}]", "Prices/p coins[1]"},
		{"a wrong address", twoCoins + wallet, "Wallet/w address"},
		{"an account name", twoCoins + "accounts: [BTC]\n" + wallet, ""},
		{"another measure of difficulty", head + "source: whattomine\ncoins: [ETC]\n---\nkind: Coin\nname: ETC\nalgorithm: etchash\n" +
			"price: {feed: etc-price}\ndifficulty: {feed: etc-difficulty}\nreward: {feed: etc-reward}", "Coin/ETC difficulty.feed"},
	} {
		got := ""
		issues := Validate(parsedSet(t, c.policy))
		if len(issues) > 0 {
			got = issues[0].Document.String() + " " + issues[0].Path
		}
		if got != c.want {
			t.Errorf("%s: got %v, want an issue at %q", c.name, issues, c.want)
		}
	}
}
