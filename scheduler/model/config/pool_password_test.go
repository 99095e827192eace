package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/payout"
)

func poolWith(password string) string {
	text := "kind: Wallet\nname: w\ncoin: BTC\naddress: practice\n---\n{kind: Pool, name: p, coin: BTC, endpoints: [\"stratum+tcp://pool.example:1\"], scheme: PPS, wallet: w"
	if password != "" {
		text += fmt.Sprintf(", password: %q", password)
	}
	return text + "}\n"
}

func setWithPassword(t *testing.T, password string) *Set {
	t.Helper()
	docs, err := Parse("p.yaml", []byte(poolWith(password)))
	if err != nil {
		t.Fatal(err)
	}
	return NewSet(docs...)
}

func TestPasswordsAreMasked(t *testing.T) {
	changes := fmt.Sprint(Diff(setWithPassword(t, "secret-1"), setWithPassword(t, "secret-2")))
	for _, got := range []string{WithoutPasswords(poolWith("secret-1")), changes} {
		if strings.Contains(got, "secret") || !strings.Contains(got, workload.Masked) {
			t.Errorf("got %q, want the password masked", got)
		}
	}
	if got := WithoutPasswords(poolWith("")); got != poolWith("") {
		t.Errorf("got %q, want the text unchanged", got)
	}
}

func TestTheSignatureCoversThePassword(t *testing.T) {
	private, public, err := payout.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	key, err := payout.ReadKey(private)
	if err != nil {
		t.Fatal(err)
	}
	passwords := []string{"", "c=BTC", "c=DOGE"}
	for _, signed := range passwords {
		terms := payout.Sign(key, setWithPassword(t, signed).PayoutTerms("w"))
		for _, used := range passwords {
			edited := setWithPassword(t, used).PayoutTerms("w")
			edited.Signature = terms.Signature
			order := workload.MineOrder{Coin: "BTC", Algorithm: "sha256d", Pool: "p", Endpoints: terms.Endpoints, Wallet: "practice", Password: used, Command: []string{"miner", "{wallet.address}"}}
			valid, runs := payout.Signed(public, edited), payout.ValidateOrder([]workload.PayoutTerms{terms}, order) == ""
			if want := signed == used; valid != want || runs != want {
				t.Errorf("signed %q, used %q: got valid %t and runs %t, want %t", signed, used, valid, runs, want)
			}
		}
	}
}

func TestAMinerWithoutThePasswordIsNoted(t *testing.T) {
	for args, want := range map[string]int{"-p, x": 1, `-p, "{pool.password}"`: 0, "agent, steer": 0} {
		text := poolWith("c=BTC") + "---\n{kind: Coin, name: BTC, algorithm: sha256d, hashprice: {feed: f}}\n---\n" +
			"{kind: Miner, name: m, algorithms: [sha256d], devices: [sim], args: [" + args + "]}\n"
		docs, err := Parse("p.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if got := Unmatched(NewSet(docs...), []Edit{{Put: &docs[1]}, {Put: &docs[3]}}); len(got) != want {
			t.Errorf("args [%s]: got the notes %q, want %d", args, got, want)
		}
	}
}
