package payout

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTheKeySignsWhatRuns(t *testing.T) {
	order := workload.MineOrder{Coin: "KAS", Algorithm: "kheavyhash", Wallet: "kaspa:ours", Endpoints: []string{"pool:1"}, Miner: "m", Command: []string{"miner", "--user", "{wallet.address}"}}
	older := workload.PayoutTerms{Coin: order.Coin, Address: order.Wallet, Endpoints: order.Endpoints}
	terms := older
	terms.Miners = []string{Miner(order)}
	if string(signedText(older)) == string(signedText(terms)) {
		t.Fatal("the signature leaves the miners out")
	}
	shell := []string{"sh", "-c", "miner --user kaspa:qqotherother'other'otherother'other'other00; : {wallet.address}"}
	for name, c := range map[string]struct {
		change func(*workload.MineOrder)
		older  bool // A signature without miners refuses it too.
	}{
		"a shell":       {func(o *workload.MineOrder) { o.Command = shell }, true},
		"a wrapper":     {func(o *workload.MineOrder) { o.Command = []string{"/usr/bin/env", "miner", "{wallet.address}"} }, true},
		"python":        {func(o *workload.MineOrder) { o.Command = []string{"python3.11", "-c", "{wallet.address}"} }, true},
		"the algorithm": {func(o *workload.MineOrder) { o.Algorithm = "x;y" }, true},
		"an argument":   {func(o *workload.MineOrder) { o.Command = append(o.Command[:3:3], "--user", "thief") }, false},
		"the digest":    {func(o *workload.MineOrder) { o.SHA256 = strings.Repeat("0", 64) }, false},
		"the fee":       {func(o *workload.MineOrder) { o.DevFee = 1 }, false},
	} {
		changed := order
		c.change(&changed)
		if ValidateOrder([]workload.PayoutTerms{terms}, changed) == "" || (ValidateOrder([]workload.PayoutTerms{older}, changed) != "") != c.older {
			t.Errorf("%s is judged wrongly", name)
		}
	}
	order.Command = shell
	terms.Miners = []string{Miner(order)}
	if why := ValidateOrder([]workload.PayoutTerms{terms}, order); why != "" {
		t.Errorf("a shell that the owners have signed: %s", why)
	}
}

func TestAChildNamesNoOtherAddress(t *testing.T) {
	const ours, theirs = "kaspa:qqoursoursoursoursoursoursours00", "kaspa:qqotherotherotherotherother00"
	ordered := []string{"start.sh", "--user", ours, "--pool", "stratum+tcp://pool.example:1"}
	for line, want := range map[string]string{"miner -u " + ours + ".rig -o pool.example:1": "", "miner --config /etc/miner.json": "", "miner -u=" + theirs: theirs} {
		if got := FindForeignAddress(strings.Fields(line), ordered); got != want {
			t.Errorf("%s: %q", line, got)
		}
	}
}

func TestAShortOrderedWordExcusesNoWalletThatBeginsWithIt(t *testing.T) {
	theirs := "kaspa:" + strings.Repeat("q", minAddressLen)
	expect.Equal(t, "found", FindForeignAddress([]string{"miner", theirs}, []string{"miner", "--coin", "kaspa"}), theirs)
}
