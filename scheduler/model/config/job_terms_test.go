package config

import (
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/sluice-project/sluice/test/expect"
)

func TestATenantsDefaultTimeIsItsMaximumUnlessItHasOne(t *testing.T) {
	for limits, want := range map[string][2]time.Duration{
		"maxTime: 2h":                  {2 * time.Hour, 2 * time.Hour},
		"maxTime: 2h, defaultTime: 1h": {time.Hour, 2 * time.Hour},
	} {
		terms := Rules{Set: scheduledPolicy(t, "{kind: Tenant, name: a, limits: {userGPUs: 3 GPU, "+limits+"}}")}.TermsOf("a")
		expect.Equal(t, limits, [2]time.Duration{terms.DefaultTime, terms.MaxTime}, want)
		expect.Equal(t, "the GPUs of a user", terms.UserGPUs, 3)
	}
	for limits, want := range map[string]string{"defaultTime: 2h": "", "defaultTime: 2h, maxTime: 2h": "", "defaultTime: 3h, maxTime: 2h": "is longer than"} {
		wantFault(t, "{kind: Tenant, name: a, limits: {"+limits+"}}", want)
	}
}

func TestATenantWeighsOneUnlessItHasAFairShare(t *testing.T) {
	set := scheduledPolicy(t, "{kind: Tenant, name: a, fairShare: 3}", "{kind: Tenant, name: b}")
	expect.Equal(t, "weights", []int64{set.FairShareOf("a"), set.FairShareOf("b"), set.FairShareOf("unknown")}, []int64{3, 1, 1})
}
