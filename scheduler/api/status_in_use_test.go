package api

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestFeaturesComeIntoUse(t *testing.T) {
	// The set-up of a rig writes the default tenant.
	const rig = "{kind: Site, name: main, zone: UTC, power: {cap: 5kW}}\n---\n{kind: Tenant, name: default, billing: internal}"
	type got struct{ small, tenants, statements, targets bool }
	for more, want := range map[string]got{
		"":                                  {small: true},
		"\n---\n{kind: Tenant, name: acme}": {tenants: true, statements: true},
		"\n---\n{kind: Site, name: shed, zone: UTC, power: {cap: 5kW}}":                         {},
		"\n---\n{kind: Target, name: ai, measure: devices, of: owned, use: training, min: 20%}": {small: true, targets: true},
	} {
		docs, err := config.Parse("policy.yaml", []byte(rig+more))
		expect.NoError(t, err)
		s := state.New()
		for i := range docs {
			s.Policy = s.Policy.With(config.Edit{Put: &docs[i]})
		}
		used := featuresInUse(s.View(), nil)
		expect.Equal(t, "a rig with"+more, got{s.Small(), used.GetTenants(), used.GetStatements(), used.GetTargets()}, want)
	}
}
