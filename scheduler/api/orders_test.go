package api

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
	"github.com/sluice-project/sluice/workload"
)

const parkAll = "kind: Override\nname: call\nuse: park\nreason: the grid calls\n"

// Without the policy store a person's order is in force at once, and is taken back
// as quickly. Other documents, and whoever may not, get nowhere.
func TestOrdersNeedNoStore(t *testing.T) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	f.source.down = true
	apply := func(role identity.Role, req *sluicev1.ApplyPolicyRequest) (*sluicev1.ApplyPolicyResponse, error) {
		return op.ApplyPolicy(as(t, "ann", role), req)
	}
	m, err := apply(identity.Operator, &sluicev1.ApplyPolicyRequest{Document: parkAll, CheckIndex: 101, Comment: "call 4711"})
	if err != nil || m.Revision <= 101 || len(m.Notes) != 0 || m.Changes[0].What != "added" {
		t.Fatalf("%v, %v", m, err)
	}
	if o, waits := f.View().Order("call"); !waits || o.Actor != "ann" || o.Comment != "call 4711" {
		t.Errorf("the log has %+v", o)
	}
	f.work()
	for _, d := range f.View().Devices.All() {
		if d.Use.Kind != workload.Parked {
			t.Errorf("%s is %s", d.ID, d.Use)
		}
	}
	if p, err := op.ListPolicies(t.Context(), &sluicev1.ListPoliciesRequest{Kind: "Override"}); err != nil || len(p.Policies) != 1 || p.Revision != m.Revision {
		t.Errorf("policy get: %v, %v", p, err)
	}
	if s, err := op.GetStatus(t.Context(), &sluicev1.GetStatusRequest{}); err != nil || s.ConfigRevision != m.Revision {
		t.Errorf("status: revision %d, %v", s.GetConfigRevision(), err)
	}
	if p, err := op.GetPower(t.Context(), &sluicev1.GetPowerRequest{}); err != nil || len(p.Orders) != 1 || p.Orders[0].Actor != "ann" || p.Orders[0].SetMs == 0 {
		t.Errorf("power: %v, %v", p.GetOrders(), err)
	}

	for name, c := range map[string]struct {
		role identity.Role
		req  *sluicev1.ApplyPolicyRequest
		kind workload.Kind
	}{
		"another kind":                   {identity.Operator, &sluicev1.ApplyPolicyRequest{Document: target("5%")}, workload.Unavailable},
		"one among others":               {identity.Operator, &sluicev1.ApplyPolicyRequest{Document: target("5%") + "---\n" + parkAll}, workload.Unavailable},
		"an order since":                 {identity.Operator, &sluicev1.ApplyPolicyRequest{Document: parkAll, CheckIndex: 101}, workload.Conflict},
		"an order since, for a document": {identity.Operator, &sluicev1.ApplyPolicyRequest{Document: target("5%"), CheckIndex: 101}, workload.Conflict},
		"no right to":                    {identity.Finance, &sluicev1.ApplyPolicyRequest{Document: parkAll}, workload.Denied},
		"no such site":                   {identity.Operator, &sluicev1.ApplyPolicyRequest{Document: parkAll + "scope: {site: none}\n"}, workload.Invalid},
	} {
		if _, err := apply(c.role, c.req); kindOf(err) != c.kind {
			t.Errorf("%s: %v", name, err)
		}
	}

	if _, err := apply(identity.Operator, &sluicev1.ApplyPolicyRequest{Delete: []string{"Override/call"}, CheckIndex: m.Revision}); err != nil {
		t.Fatal(err)
	}
	f.advance(15 * time.Minute)
	f.work()
	for _, d := range f.View().Devices.All() {
		if d.Use.Kind != workload.Mining {
			t.Errorf("after it was taken back %s is %s", d.ID, d.Use)
		}
	}
}

// While an older server may be in the cluster, orders go through the store.
func TestOrdersOfAnOlderClusterAreStored(t *testing.T) {
	f, op := working(t)
	m, err := op.ApplyPolicy(as(t, "ann", identity.Operator), &sluicev1.ApplyPolicyRequest{Document: parkAll})
	if err != nil || m.Revision != 102 || len(f.View().Orders) != 0 || f.source.set.Len() != 15 {
		t.Errorf("%v, %v, %d orders", m, err, len(f.View().Orders))
	}
}

// At version 10 the log takes no order from the store: a folder's Override that an order would
// hide is ordered anew.
func TestAFolderOutranksAnOrderBeforeTheRaise(t *testing.T) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.Version10}})
	for _, req := range []*sluicev1.ApplyPolicyRequest{{Document: parkAll}, {Delete: []string{"Override/call"}}, {Document: target("5%") + "---\n" + parkAll}} {
		m, err := op.ApplyPolicy(as(t, "ann", identity.Operator), req)
		if _, there := f.View().Policy.Get(config.Key{Kind: config.KindOverride, Name: "call"}); err != nil || there != (req.Document != "") || m.Revision != f.View().Edition().Number() {
			t.Fatalf("%v: %v, %v; in force: %t", req, m, err, there)
		}
	}
}

// What is stored is not applied where another word on the same document is in force.
func TestStoredUnderAnotherWordIsNotApplied(t *testing.T) {
	f, op := working(t)
	f.source.frozen = true
	other, err := config.Parse("x", []byte("kind: Tenant\nname: research\nborrow: 4 GPU\n"))
	if err != nil {
		t.Fatal(err)
	}
	f.must(state.Command{Policy: &state.PolicyChanged{Revision: 500, Documents: f.View().Policy.With(config.Edit{Put: &other[0]})}})
	ctx, cancel := context.WithTimeout(as(t, "ann", identity.Operator), change.DeadlineMargin+50*time.Millisecond)
	defer cancel()
	_, err = op.ApplyPolicy(ctx, &sluicev1.ApplyPolicyRequest{Document: "kind: Tenant\nname: research\nborrow: 6 GPU\n"})
	if !workload.IsKept(wire.FromStatus(err)) || !strings.Contains(err.Error(), "another word on Tenant/research is") || !strings.Contains(nextOf(err), "sluice policy get") {
		t.Errorf("%v, next %q", err, nextOf(err))
	}
}
