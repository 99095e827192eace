package api

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/metadata"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func target(floor string) string {
	return "kind: Target\nname: ai-share\nmeasure: devices\nof: owned\nuse: training\nmin: " + floor + "\n"
}

func TestListPolicies(t *testing.T) {
	f, op := working(t)
	f.invalid = []config.Issue{{Document: config.Key{Kind: config.KindCoin, Name: "X"}, Text: "is broken"}}
	m, err := op.ListPolicies(t.Context(), &sluicev1.ListPoliciesRequest{})
	if err != nil || len(m.Policies) != 14 || m.Revision != 101 || m.Invalid[0] != "Coin/X: is broken" {
		t.Fatalf("%d documents, %v, %v", len(m.GetPolicies()), m, err)
	}
	for _, p := range m.Policies { // what is listed can be applied again
		docs, err := config.Parse("again", []byte(p.Yaml))
		if err != nil || docs[0].Key().String() != p.Kind+"/"+p.Name {
			t.Errorf("%s/%s: %v", p.Kind, p.Name, err)
		}
	}
	if m, err = op.ListPolicies(t.Context(), &sluicev1.ListPoliciesRequest{Kind: "feed", Name: "kas"}); err != nil || len(m.Policies) != 1 {
		t.Errorf("%v, %v", m, err)
	}
	if _, err = op.ListPolicies(t.Context(), &sluicev1.ListPoliciesRequest{Kind: "Feed", Name: "none"}); kindOf(err) != workload.NotFound {
		t.Errorf("unknown name: %v", err)
	}
	if _, err = op.ListPolicies(t.Context(), &sluicev1.ListPoliciesRequest{Kind: "Fed"}); kindOf(err) != workload.Invalid {
		t.Errorf("unknown kind: %v", err)
	}
}

// TestPreviewIsWhatApplyDoes previews changes of several kinds, applies them,
// lets prices and the decision follow, and compares.
func TestPreviewIsWhatApplyDoes(t *testing.T) {
	for _, c := range []struct {
		name, document string
		remove         []string
		moves          bool
	}{
		{name: "target", document: target("50%"), moves: true},
		{name: "tariff", document: "kind: Tariff\nname: flat\ncurrency: USD\nbands: [{price: 0.9 USD/kWh}]", moves: true},
		{name: "cheaper tariff", document: "kind: Tariff\nname: flat\ncurrency: USD\nbands: [{price: 0.05 USD/kWh}]"},
		{name: "hashprice", document: "kind: Feed\nname: rvn\nsources: [{value: \"0.2\"}]\nunit: USD/MH/day", moves: true},
		{name: "cap", document: "kind: Site\nname: hall-1\nzone: UTC\npower: {cap: 1kW, cooling: {pue: 1.04}}\ntariff: flat", moves: true},
		{name: "override", document: `{kind: Override, name: stop, use: park, reason: test}`, moves: true},
		{name: "removal", remove: []string{"Pool/kas-pool"}, moves: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			f, op := working(t)
			f.must2(op.SubmitJob(as(t, "sue", identity.Submitter), &sluicev1.SubmitJobRequest{Document: jobText("cheap", 4, "0.05")}))
			f.work()
			f.advance(15 * time.Minute)
			f.observe()
			before := f.bytes()
			p, err := op.PlanPolicy(t.Context(), &sluicev1.PlanPolicyRequest{Document: c.document, Delete: c.remove})
			if err != nil {
				t.Fatal(err)
			}
			if !bytes.Equal(before, f.bytes()) {
				t.Error("a preview changed the state")
			}
			if p.CheckIndex != 101 || len(p.Changes) != 1 || (p.MovedDevices > 0) != c.moves || p.Currency != "USD" {
				t.Errorf("preview %v", p)
			}
			was := f.View()
			if _, err := op.ApplyPolicy(as(t, "ann", identity.Admin), &sluicev1.ApplyPolicyRequest{Document: c.document, Delete: c.remove, CheckIndex: p.CheckIndex}); err != nil {
				t.Fatal(err)
			}
			f.observe()
			f.decide()
			if got := perHour(f.Round().Round.Money()); got.String() != p.After.String() {
				t.Errorf("preview says %v after, the decision %v", p.After, got)
			}
			f.settle()
			s, err := op.GetStatus(t.Context(), &sluicev1.GetStatusRequest{})
			expect.NoError(t, err)
			s.MoneyPerHour.RevenueByKind = nil // A preview has only the totals.
			if s.MoneyPerHour.String() != p.After.String() {
				t.Errorf("preview says %v after, the accounts %v", p.After, s.GetMoneyPerHour())
			}
			v, moved := f.View(), int64(0)
			for id, d := range v.Devices.All() {
				if a, b := was.Devices.At(id).Assigned, d.Assigned; a.Kind != b.Kind || a.Option != b.Option || a.Job != b.Job {
					moved++
				}
			}
			if moved != p.MovedDevices+p.AnywayDevices {
				t.Errorf("preview moves %d devices (%v), the plan %d", p.MovedDevices, p.Moves, moved)
			}
			var sum int64
			for _, m := range p.Moves {
				sum += m.Devices
			}
			if sum != p.MovedDevices {
				t.Errorf("the moves add up to %d of %d", sum, p.MovedDevices)
			}
		})
	}
}

func (f *fake) must2(_ *sluicev1.SubmitJobResponse, err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func TestPlanPolicyWords(t *testing.T) {
	f, op := working(t)
	f.must2(op.SubmitJob(as(t, "sue", identity.Submitter), &sluicev1.SubmitJobRequest{Document: jobText("cheap", 4, "0.05")}))
	f.apply(target("10%"))
	f.advance(15 * time.Minute)
	p, err := op.PlanPolicy(t.Context(), &sluicev1.PlanPolicyRequest{Document: target("50%"), File: "t.yaml"})
	if err != nil {
		t.Fatal(err)
	}
	if ch := p.Changes[0]; ch.Kind != "Target" || ch.Name != "ai-share" || ch.What != "changed" || len(ch.Fields) != 1 || ch.Fields[0] != "min 10% -> 50%" {
		t.Errorf("changes %v", p.Changes)
	}
	if tg := p.Targets[0]; tg.Name != "ai-share" || tg.MinPpm != 500_000 || tg.MaxPpm != -1 || tg.ActualPpm != 500_000 || !strings.HasPrefix(tg.Code, "TARGET_MET") {
		t.Errorf("targets %v", p.Targets)
	}
}

func TestRefusedPolicyChangesNothing(t *testing.T) {
	f, op := working(t)
	before := f.bytes()
	for _, c := range []struct {
		name, document string
		remove         []string
		roles          []identity.Role
		check          int64
		kind           workload.Kind
		want           string
	}{
		{name: "place", document: "kind: Target\nname: x\nmin: 20", kind: workload.Invalid, want: "p.yaml:3:6"},
		{name: "reference", document: "kind: Pool\nname: p\ncoin: KAZ\nendpoints: [stratum+tcp://a.example:1]\nscheme: PPS\nwallet: kas", kind: workload.Invalid, want: `no Coin named "KAZ"`},
		{name: "unsupported", document: target("5%") + "scope: {tenant: default}\n", kind: workload.Invalid, want: "not decided by this version"},
		{name: "dangling", remove: []string{"Feed/kas"}, kind: workload.Invalid, want: `Coin/KAS: hashprice.feed: there is no Feed named "kas"`},
		{name: "unknown removal", remove: []string{"Feed/none"}, kind: workload.NotFound, want: "Feed/none"},
		{name: "bad key", remove: []string{"kas"}, kind: workload.Invalid, want: "Kind/name"},
		{name: "nothing", kind: workload.Invalid, want: "no document"},
		{name: "role", document: "kind: Tenant\nname: x", roles: []identity.Role{identity.Finance}, kind: workload.Denied, want: "may not change a Tenant"},
		{name: "removal by role", remove: []string{"Tenant/research"}, roles: []identity.Role{identity.Finance}, kind: workload.Denied, want: "Tenant"},
		{name: "index", document: target("5%"), check: 7, kind: workload.Conflict, want: "changed after revision 7"},
		{name: "negative index", document: target("5%"), check: -1, kind: workload.Invalid, want: "check_index"},
	} {
		if c.roles == nil {
			c.roles = []identity.Role{identity.Operator}
		}
		_, err := op.ApplyPolicy(as(t, "fin", c.roles...), &sluicev1.ApplyPolicyRequest{Document: c.document, File: "p.yaml", Delete: c.remove, CheckIndex: c.check})
		if kindOf(err) != c.kind || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %v with %q", c.name, err, c.kind, c.want)
		}
		if c.check != 0 || c.kind == workload.Denied {
			continue
		}
		_, err = op.PlanPolicy(t.Context(), &sluicev1.PlanPolicyRequest{Document: c.document, File: "p.yaml", Delete: c.remove})
		if kindOf(err) != c.kind || !strings.Contains(err.Error(), c.want) {
			t.Errorf("preview of %s: %v, want %v with %q", c.name, err, c.kind, c.want)
		}
	}
	if !bytes.Equal(before, f.bytes()) {
		t.Error("a refused policy changed the state")
	}
}

func TestApplyPolicy(t *testing.T) {
	f, op := working(t)
	ctx := as(t, "fin", identity.Finance)
	m, err := op.ApplyPolicy(ctx, &sluicev1.ApplyPolicyRequest{Document: target("5%"), CheckIndex: 101, Comment: "board"})
	if err != nil || m.Revision != 102 || m.Changes[0].What != "added" || f.source.comment != "fin: board" || f.View().Revision != 102 {
		t.Fatalf("%v, %v, %q", m, err, f.source.comment)
	}
	if m, err = op.ApplyPolicy(ctx, &sluicev1.ApplyPolicyRequest{Delete: []string{"target/ai-share"}}); err != nil || m.Changes[0].What != "removed" {
		t.Errorf("%v, %v", m, err)
	}
	f.source.down = true
	_, err = op.ApplyPolicy(ctx, &sluicev1.ApplyPolicyRequest{Document: target("5%")})
	if kindOf(err) != workload.Unavailable || nextOf(err) == "" {
		t.Errorf("store down: %v, next %q", err, nextOf(err))
	}
	f.source.down, f.source.frozen = false, true // stored, but the leader does not see it
	ctx, cancel := context.WithTimeout(ctx, change.DeadlineMargin+50*time.Millisecond)
	defer cancel()
	_, err = op.ApplyPolicy(ctx, &sluicev1.ApplyPolicyRequest{Document: target("5%")})
	if kindOf(err) != workload.Unavailable || !workload.IsKept(wire.FromStatus(err)) || !strings.Contains(err.Error(), "stored in etcd as revision 104, but not in force yet: server s1") || nextOf(err) == "" {
		t.Errorf("not in force: %v, next %q", err, nextOf(err))
	}
}

func TestTargetText(t *testing.T) {
	for _, c := range []struct {
		target planner.Target
		want   string
	}{
		{planner.Target{Code: "TARGET_MET", Actual: 200_000, Min: 200_000, Max: -1}, "Met: 20 % (20 of 100 GPUs), and the target is at least 20 %."},
		{planner.Target{Code: "TARGET_UNATTAINABLE", Actual: 50_000, Min: 200_000, Max: 600_000}, "Missed: 5 % (5 of 100 GPUs) instead of at least 20 % and at most 60 %."},
		{planner.Target{Code: "TARGET_NOT_BINDING", Actual: 0, Min: -1, Max: 600_000}, "Met at no cost: 0 % (0 of 100 GPUs), and the target is at most 60 %."},
		{planner.Target{Code: "TARGET_CONFLICT", Actual: 50_000, Min: 200_000, Max: -1, Best: 60_000, Limits: []string{"Target/mine", "power of north"}},
			"Missed for a stronger rule: 5 % (5 of 100 GPUs) instead of at least 20 %. The best possible now is 6 %. It is limited by Target/mine, power of north."},
		{planner.Target{Code: "TARGET_MET_COST", Actual: 200_000, Min: 200_000, Max: -1, Cost: planner.Cost{Rate: 1_460_000, Known: true}},
			"Met: 20 % (20 of 100 GPUs), and the target is at least 20 %. It costs 1.46 USD/h now."},
		{planner.Target{Code: "TARGET_MET", Actual: 200_000, Min: 200_000, Max: -1, Cost: planner.Cost{Unpriced: []workload.SiteName{"north"}}},
			"Met: 20 % (20 of 100 GPUs), and the target is at least 20 %. It has an unknown cost, as energy has no price at north."},
	} {
		bound := func(share workload.PPM) *config.Bound {
			if share < 0 {
				return nil
			}
			return &config.Bound{Value: int64(share)}
		}
		c.target.Amount, c.target.Total = int64(c.target.Actual/10_000), 100
		c.target.Terms.Measure, c.target.Terms.Whole = config.MeasureDevices, "GPUs"
		c.target.Terms.Bounds = config.Bounds{Min: bound(c.target.Min), Max: bound(c.target.Max)}
		if got := targetText(c.target, "USD"); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestAnOlderClientGetsNoDefaultTotal(t *testing.T) {
	f, op := withUsers(t)
	f.apply("{kind: Target, name: t, use: mining, measure: devices, max: 60%, total: miners}")
	for agent, want := range map[string]bool{"sluice/preview-8": false, "curl": true} {
		ctx := metadata.NewIncomingContext(as(t, "ada", identity.Admin), metadata.Pairs("user-agent", agent))
		m, err := op.ListPolicies(ctx, &sluicev1.ListPoliciesRequest{Kind: "Target", Name: "t"})
		expect.NoError(t, err)
		expect.Equal(t, agent+" gets the total", strings.Contains(m.GetPolicies()[0].GetYaml(), "total: miners"), want)
	}
}
