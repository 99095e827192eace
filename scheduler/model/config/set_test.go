package config

import (
	"slices"
	"testing"
	_ "time/tzdata"

	"github.com/sluice-project/sluice/test/expect"
)

func TestWhatAPolicyContains(t *testing.T) {
	const pool = `{kind: Pool, name: p, coin: BTC, endpoints: ["stratum+tcp://p.example:1"], wallet: w, scheme: `
	const target = "{kind: Target, name: t, use: mining, measure: power, min: 5%"
	const freeze = "{kind: Override, name: o, reason: r, freeze: true"
	isFrozen := func(s *Set) bool {
		_, frozen := s.ClusterFreeze(instantOf(t, "2030-01-01T00:00:00Z"))
		return frozen
	}
	for _, tc := range []struct {
		has     func(*Set) bool
		yes, no []string
	}{
		{(*Set).NamesNewPayoutScheme, []string{pool + "PPS+}", pool + "PROP}"}, []string{pool + "FPPS}"}},
		{(*Set).ListsMACs, []string{`{kind: Tenant, name: a, machines: [{macs: ["02:00:00:00:00:01"]}]}`},
			[]string{"{kind: Tenant, name: a, machines: [{node: n}]}"}},
		{(*Set).HasContracts, []string{steppedTenant, "{kind: Tenant, name: a, machines: [{node: n}]}"}, []string{"{kind: Tenant, name: a}"}},
		{(*Set).HasPeriodTarget, []string{target + ", per: month}",
			target + ", schedule: [{from: 2030-04-01, use: mining, measure: power, min: 5%, per: month}]}"},
			[]string{steppedTarget}},
		{isFrozen, []string{freeze + "}"},
			[]string{freeze + ", scope: {site: texas}}", freeze + ", until: 2029-01-01T00:00:00Z}", "{kind: Override, name: o, reason: r, use: park}"}},
	} {
		for _, document := range slices.Concat(tc.yes, tc.no) {
			expect.Equal(t, document, tc.has(scheduledPolicy(t, document)), slices.Contains(tc.yes, document))
		}
	}
}
