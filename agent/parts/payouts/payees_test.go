package payouts

import (
	"crypto/ed25519"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/payout"
)

func TestOnlyAStrangersUserInPlaceIsTheft(t *testing.T) {
	run := reconcile.Run{ID: "r", Mine: &workload.MineOrder{Wallet: "ours"}}
	for _, c := range []struct {
		then   workload.Sample
		strays bool
	}{{workload.Sample{User: "ours.2"}, false}, {workload.Sample{User: "workshop.1", Arrived: 9}, false}, {workload.Sample{User: "ourselves.1"}, true}} {
		p, _, _ := Payee{}.ObserveSample(run, workload.Sample{User: "ours.1"}, "ours.1", 1)
		if _, strays, _ := p.ObserveSample(run, c.then, "ours.1", 2); strays != c.strays {
			t.Errorf("%+v: theft %v", c.then, strays)
		}
	}
}

// A node keeps to the key that it knows, whoever signs plans.
func TestPayeesAreJudgedByTheKeyOfTheNode(t *testing.T) {
	key, public := payoutKey(t)
	next, successor := payoutKey(t)
	thief, foreign := payoutKey(t)
	terms := func(k ed25519.PrivateKey, address string) workload.PayoutTerms {
		return payout.Sign(k, workload.PayoutTerms{Coin: "BTC", Address: address, Endpoints: []string{"p:1"}})
	}
	plan := func(wallet string, p *workload.Payouts) *workload.NodePlan {
		return &workload.NodePlan{Payouts: p, Assignments: []workload.Assignment{{Device: "n1/0", Mine: &workload.MineOrder{Coin: "BTC", Wallet: wallet, Endpoints: []string{"p:1"}, Command: []string{"m", "{wallet.address}"}}}, {Device: "n1/1"}}}
	}
	none := payees{}
	if p, barred := none.validatePlan(plan("any", nil)); p.Key != "" || len(barred) != 0 {
		t.Fatalf("a cluster without a key: %+v %v", p, barred)
	}
	signed := &workload.Payouts{Key: public, Terms: []workload.PayoutTerms{terms(key, "ours")}}
	known, barred := none.validatePlan(plan("ours", signed))
	if known.Key != public || len(barred) != 0 || known.Signed["BTC"] != "ours" {
		t.Fatalf("the first plan with a key: %+v %v", known, barred)
	}
	for name, c := range map[string]struct {
		plan *workload.NodePlan
		want string
	}{
		"another address":      {plan("theirs", signed), "pay BTC to theirs at p:1, which the payout key has not signed; it has signed ours"},
		"no key any more":      {plan("ours", nil), "this node goes by the key " + public},
		"a stranger's key":     {plan("theirs", &workload.Payouts{Key: foreign, Terms: []workload.PayoutTerms{terms(thief, "theirs")}}), "it has signed ours; this node goes by"},
		"with a forged word":   {plan("theirs", &workload.Payouts{Key: foreign, Before: []workload.PayoutKey{{Key: public, Signature: payout.SignSuccessor(thief, foreign).Signature}}, Terms: []workload.PayoutTerms{terms(thief, "theirs")}}), "has not signed"},
		"a key that follows":   {plan("ours", &workload.Payouts{Key: successor, Before: []workload.PayoutKey{payout.SignSuccessor(key, successor)}, Terms: []workload.PayoutTerms{terms(next, "ours")}}), ""},
		"which signs no other": {plan("ours", &workload.Payouts{Key: successor, Before: []workload.PayoutKey{payout.SignSuccessor(key, successor)}, Terms: []workload.PayoutTerms{terms(key, "ours")}}), "has not signed"},
	} {
		p, barred := known.validatePlan(c.plan)
		if why := c.plan.Assignments[0].Barred; why != barred["n1/0"] || !strings.Contains(why, c.want) || (why == "") != (c.want == "") {
			t.Errorf("%s: %q, want %q", name, why, c.want)
		}
		if follows := strings.Contains(name, "which") || strings.Contains(name, "follows"); (p.Key == successor) != follows {
			t.Errorf("%s: the node goes by %s", name, p.Key)
		}
	}
	if _, barred := known.withConfiguredKey(NoPayoutKey).validatePlan(plan("theirs", signed)); len(barred) != 0 {
		t.Errorf("told that nobody signs: %v", barred)
	}
	lost := known.withConfiguredKey(successor) // the old key is lost, and the node was told
	if lost.Key != successor || lost.withConfiguredKey(successor).Key != successor || known.withConfiguredKey("").Key != public {
		t.Errorf("%+v", lost)
	}
	after := lost
	after.Key = foreign
	if after.withConfiguredKey(successor).Key != foreign {
		t.Error("a restart forgets which key followed the one that was given")
	}
}

// A server cannot go back to a signature from before the key has signed the miners.
func TestAnOlderSignatureEndsWithTheFirstOverMiners(t *testing.T) {
	key, public := payoutKey(t)
	order := workload.MineOrder{Miner: "m", Coin: "BTC", Wallet: "ours", Endpoints: []string{"p:1"}, Command: []string{"m", "{wallet.address}"}}
	plan := func(miners ...string) *workload.NodePlan {
		terms := payout.Sign(key, workload.PayoutTerms{Coin: "BTC", Address: "ours", Endpoints: order.Endpoints, Miners: miners})
		return &workload.NodePlan{Payouts: &workload.Payouts{Key: public, Terms: []workload.PayoutTerms{terms}}, Assignments: []workload.Assignment{{Device: "n1/0", Mine: &order}}}
	}
	var known payees
	for i, step := range []struct {
		plan   *workload.NodePlan
		barred int
	}{{plan(), 0}, {plan(payout.Miner(order)), 0}, {plan(), 1}} {
		var barred map[workload.DeviceID]string
		if known, barred = known.validatePlan(step.plan); len(barred) != step.barred {
			t.Errorf("plan %d: %v", i+1, barred)
		}
	}
}

// A device on the network that is set to another user is told of once, and well again after
// ten minutes; what it still does of before its order is nobody's theft.
func TestAStrangersUserIsSeen(t *testing.T) {
	const ours, theirs = "bc1ours.n1-0", "bc1theirs.x"
	p, at := Payee{}, time.Duration(0)
	for i, c := range []struct {
		run             reconcile.RunID
		user            string
		after           time.Duration
		strays, healthy bool
	}{
		{"m1", theirs, 0, false, false}, {"m1", ours, time.Minute, false, false}, {"m1", theirs, time.Minute, true, false}, {"m1", theirs, time.Second, false, false},
		{"m1", strings.ToUpper(ours), time.Second, false, false}, {"m1", ours, strayFor, false, true}, {"m1", ours, strayFor, false, false},
		{"m2", theirs, time.Second, false, false}, {"m2", ours, time.Second, false, false}, {"m2", theirs, time.Second, true, false},
	} {
		at += c.after
		next, strays, healed := p.observeUser(c.run, c.user, ours, at)
		p = next
		if strays != c.strays || healed != c.healthy {
			t.Errorf("look %d, %s works for %s: strays %v, healed %v", i, c.run, c.user, strays, healed)
		}
	}
}

func payoutKey(t *testing.T) (ed25519.PrivateKey, string) {
	t.Helper()
	text, public, err := payout.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	key, err := payout.ReadKey(text)
	if err != nil {
		t.Fatal(err)
	}
	return key, public
}

func TestNoPlanLowersTheControlOfANodeWithAKey(t *testing.T) {
	_, public := payoutKey(t)
	for key, lowered := range map[string]bool{public: false, NoPayoutKey: true} {
		order := &workload.MineOrder{Restraint: workload.Restraint{KeepsPools: true, Yields: true}}
		plan := &workload.NodePlan{Assignments: []workload.Assignment{{Mine: order}, {Control: workload.ControlWatch}}}
		payees{}.withConfiguredKey(key).validatePlan(plan)
		order = plan.Assignments[0].Mine
		got := [3]bool{order.KeepsPools, order.Yields, plan.Assignments[1].Control != ""}
		if want := [3]bool{lowered, lowered, lowered}; got != want {
			t.Errorf("key %s: got %v, want %v", key, got, want)
		}
	}
}
