package config

import (
	"fmt"
	"testing"
	_ "time/tzdata"

	"github.com/sluice-project/sluice/test/expect"
)

func TestWhichJobsAreTheOwnersOwnWork(t *testing.T) {
	rules := Rules{Set: scheduledPolicy(t, "{kind: Tenant, name: priced, billing: internal, prices: [{gpu: 1 USD/GPU-h}]}"), RunsUnpriced: true}
	for payer, want := range map[Payer]bool{
		{Tenant: "default"}: true, {Tenant: "default", Offer: 1}: false, {Tenant: "other"}: false,
		{Tenant: "other", Runs: true}: true, {Tenant: "priced"}: false,
	} {
		expect.Equal(t, fmt.Sprint(payer), rules.Unpriced(payer), want)
	}
	expect.Equal(t, "in a cluster that requires bids", Rules{Set: rules.Set}.Unpriced(Payer{Tenant: "default"}), false)
}
