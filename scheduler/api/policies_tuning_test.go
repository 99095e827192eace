package api

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestPlanAndApplyNameTheOwnersOfTunedMachines(t *testing.T) {
	const document = `{kind: Tenant, name: acme, machines: [{node: n01}], prices: [{energy: 0.07 USD/kWh}]}
---
{kind: Wallet, name: acme, coin: KAS, address: acme}
---
{kind: Pool, name: acme, coin: KAS, endpoints: ["stratum+tcp://127.0.0.1:3333"], scheme: FPPS, wallet: acme, scope: {tenant: acme}}
---
{kind: DeviceProfile, model: RTX 3080, idle: 20W, modes: [{algorithm: kheavyhash, hashrate: 1GH/s, power: 200W, powerCap: 210W}]}`
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	ctx := as(t, "ann", identity.Admin)
	plan, err := op.PlanPolicy(ctx, &sluicev1.PlanPolicyRequest{Document: document})
	expect.NoError(t, err)
	applied, err := op.ApplyPolicy(ctx, &sluicev1.ApplyPolicyRequest{Document: document})
	expect.NoError(t, err)
	namesOwner := func(note string) bool {
		return strings.Contains(note, "powerCap 210W") && strings.Contains(note, "of acme")
	}
	for call, notes := range map[string][]string{"plan": plan.Notes, "apply": applied.Notes} {
		if !slices.ContainsFunc(notes, namesOwner) {
			t.Errorf("%s: got the notes %q, want one with the power limit and acme", call, notes)
		}
	}
}
