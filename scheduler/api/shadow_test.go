package api

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

func shadowText(name, policy string) string {
	return "kind: Shadow\nname: " + name + "\npolicy: |\n  " + strings.ReplaceAll(policy, "\n", "\n  ") + "\n"
}

// shadowed does the leader's duty until the record is up to date, and reads it.
func shadowed(t *testing.T, f *fake, op sluicev1.OperatorServer, days int64) *sluicev1.PolicyComparison {
	t.Helper()
	for news, some := op.(*operator).core.WhatIf.NextShadow(t.Context()); some; news, some = op.(*operator).core.WhatIf.NextShadow(t.Context()) {
		f.must(state.Command{Shadow: &news})
	}
	m, _ := op.ComparePolicies(t.Context(), &sluicev1.ComparePoliciesRequest{Shadow: true, Days: days})
	return m
}

// live lets hours pass, each with its price in the accounts.
func (f *fake) live(hours int) {
	for range hours {
		f.advance(time.Hour - f.now.Sub(0)%time.Hour)
		f.work()
	}
}

func TestAShadowKeepsItsRecordAndChangesNothing(t *testing.T) {
	f, op := hourly(t)
	f.apply(shadowText("noon", noonBan))
	if m := shadowed(t, f, op, 0); m != nil {
		t.Fatalf("before its first hour: %v", m)
	}
	f.live(21) // to Tuesday, 11:00
	wantUSD(t, "the first hour of the ban", shadowed(t, f, op, 0).GetVariants()[1].GetCost(), forgone(0.05))
	if f.View().Devices.At(f.View().DeviceIDs()[0]).Assigned.Kind != "mining" {
		t.Error("the second policy has stopped a device")
	}
	f.live(37)
	m := shadowed(t, f, op, 0)
	if days := m.GetVariants()[1].GetDays(); len(days) != 3 || days[0].GetDate() != "2026-09-21" || !strings.Contains(m.GetNotes()[0], "USD less from 2026-09-21 15:00 to 2026-09-24 00:00") {
		t.Fatalf("%v", m)
	}
	wantUSD(t, "two days", m.GetVariants()[1].GetCost(), 2*noonCost)
	wantUSD(t, "the newest day", shadowed(t, f, op, 1).GetVariants()[1].GetCost(), noonCost)

	f.apply(shadowText("noon", strings.Replace(noonBan, "15:00", "12:00", 1)) + "from: 2026-09-23\n")
	wantUSD(t, "another policy, from yesterday on", shadowed(t, f, op, 0).GetVariants()[1].GetCost(), 2*forgone(0.05)+warmup)
}

// A feed that tells its present value alone leaves its past in the accounts.
func TestAShadowMeetsThePricesThatItsHoursHad(t *testing.T) {
	f, op := hourly(t)
	price := func(feed, value, unit string) {
		f.apply("kind: Feed\nname: " + feed + "\nunit: " + unit + "\nsources: [{value: " + value + "}]\ngate: {jump: 1000%}")
		f.observe()
	}
	price("power", "50", "USD/MWh")
	f.apply(shadowText("noon", noonBan) + "from: 2026-09-22\n")
	f.live(34)
	before := shadowed(t, f, op, 0).GetVariants()[1].GetDays()[0]
	wantUSD(t, "Tuesday", before.GetCost(), 5*forgone(0.05)+warmup)
	for d := range f.View().Policy.OfKind("Coin") {
		price(d.Coin.Hashprice.Feed, "0", f.View().Policy.Feed(d.Coin.Hashprice.Feed).Unit)
	}
	f.live(1)
	wantUSD(t, "Tuesday, after the coins have fallen", shadowed(t, f, op, 0).GetVariants()[1].GetDays()[0].GetCost(), 5*forgone(0.05)+warmup)
}

func TestABadShadowIsRefused(t *testing.T) {
	f, op := hourly(t)
	f.apply(shadowText("noon", noonBan))
	for want, document := range map[string]string{
		"one second policy at most": shadowText("other", noonBan),
		"cannot hold Feed/f":        shadowText("noon", "kind: Feed\nname: f\nunit: USD/MWh\nsources: [{value: 1}]"),
		"Shadow/noon policy:3:1":    shadowText("noon", "kind: Calendar\nname: noon\nforbid: [mine]"),
		"contains no document":      shadowText("noon", "# nothing"),
		"nowhere":                   shadowText("noon", "kind: Site\nname: hall-1\nzone: UTC\npower: {cooling: {pue: 1.0}}\ntariff: nowhere"),
	} {
		if _, err := op.PlanPolicy(as(t, "ann", identity.Admin), &sluicev1.PlanPolicyRequest{Document: document}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
