package api

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	guardedText = "kind: Cluster\nname: default\ncurrency: USD\nsecondApprover: [Wallet, Pool]\n"
	walletText  = "kind: Wallet\nname: kas\ncoin: KAS\naddress: kaspa-new\n"
)

// Where policy names a kind, one person alone changes nothing of it, and what the second
// one approves is what the first one previewed.
func TestASecondPersonApproves(t *testing.T) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	ann, bob, fin := as(t, "ann", identity.Operator), as(t, "bob", identity.Admin), as(t, "fin", identity.Finance)
	apply := func(document string) *sluicev1.ApplyPolicyResponse {
		t.Helper()
		m, err := op.ApplyPolicy(ann, &sluicev1.ApplyPolicyRequest{Document: document, Comment: "cold wallet"})
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	if apply(guardedText).GetProposal() != nil || apply(target("5%")).GetProposal() != nil {
		t.Fatal("it waits though nobody asked for that")
	}
	address := func() string { return f.View().Policy.Wallet("kas").Address }
	p := apply(walletText).GetProposal()
	if p.GetBy() != "ann" || address() != "kaspa-example" || len(p.GetChanges()) != 1 || p.GetMayApprove() {
		t.Fatalf("%v, and the address is %s", p, address())
	}
	judge := func(who string, req *sluicev1.JudgeProposalRequest) error {
		callers := map[string]identity.Role{"ann": identity.Operator, "bob": identity.Admin, "fin": identity.Finance, "vic": identity.Viewer}
		_, err := op.JudgeProposal(as(t, who, callers[who]), req)
		return err
	}
	for who, want := range map[string]workload.Kind{"ann": workload.Denied, "vic": workload.Denied} {
		if err := judge(who, &sluicev1.JudgeProposalRequest{Id: p.GetId()}); kindOf(err) != want {
			t.Errorf("%s approves: %v", who, err)
		}
	}
	if err := judge("fin", &sluicev1.JudgeProposalRequest{Id: p.GetId(), Digest: "other"}); kindOf(err) != workload.Conflict {
		t.Errorf("another digest: %v", err)
	}
	if m, err := op.ListProposals(fin, &sluicev1.ListProposalsRequest{Id: p.GetId()}); err != nil || !m.GetProposals()[0].GetMayApprove() || m.GetProposals()[0].GetPlan() == nil || m.GetProposals()[0].GetDocument() != walletText {
		t.Errorf("%v, %v", m, err)
	}
	// Another document may change meanwhile, this one may not.
	apply(target("6%"))
	if err := judge("fin", &sluicev1.JudgeProposalRequest{Id: p.GetId(), Digest: p.GetDigest()}); err != nil || address() != "kaspa-new" || !strings.HasPrefix(f.source.comment, "ann: cold wallet (approved by fin)") {
		t.Errorf("%v, %s, %s", err, address(), f.source.comment)
	}
	if len(f.View().Proposals) != 0 {
		t.Errorf("%+v", f.View().Proposals)
	}
	stale, first := apply(strings.Replace(walletText, "-new", "-2", 1)).GetProposal(), apply(strings.Replace(walletText, "-new", "-3", 1)).GetProposal()
	if err := judge("bob", &sluicev1.JudgeProposalRequest{Id: first.GetId()}); err != nil {
		t.Fatal(err)
	}
	if err := judge("bob", &sluicev1.JudgeProposalRequest{Id: stale.GetId()}); kindOf(err) != workload.Conflict || !strings.Contains(err.Error(), "Wallet/kas changed since it was proposed") {
		t.Errorf("a stale change: %v", err)
	}
	if m, err := op.ListProposals(bob, &sluicev1.ListProposalsRequest{}); err != nil || len(m.GetProposals()) != 1 || m.GetProposals()[0].GetOutdated() == "" || m.GetProposals()[0].GetMayApprove() {
		t.Errorf("%v, %v", m, err)
	}
	if err := judge("ann", &sluicev1.JudgeProposalRequest{Id: stale.GetId(), Reject: true}); err != nil || len(f.View().Proposals) != 0 {
		t.Errorf("taken back: %v", err)
	}
	// What guards wallets does not go by the word of one either.
	if apply("kind: Cluster\nname: default\ncurrency: USD\n").GetProposal() == nil || len(f.View().Policy.Cluster().SecondApprover) != 2 {
		t.Error("one person has taken the guard away")
	}
	if m, err := op.ApplyPolicy(bob, &sluicev1.ApplyPolicyRequest{Delete: []string{"Cluster/default"}}); err != nil || m.GetProposal() == nil {
		t.Errorf("or deleted it: %v", err)
	}
}

// A store that does not take what was approved loses nothing: it is approved again.
func TestApprovedButNotStored(t *testing.T) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	f.apply(guardedText)
	m, err := op.ApplyPolicy(as(t, "ann", identity.Operator), &sluicev1.ApplyPolicyRequest{Document: walletText})
	if err != nil {
		t.Fatal(err)
	}
	f.source.down = true
	req := &sluicev1.JudgeProposalRequest{Id: m.GetProposal().GetId()}
	if _, err := op.JudgeProposal(as(t, "bob", identity.Admin), req); kindOf(err) != workload.Unavailable || !strings.Contains(err.Error(), "is approved, and not in force") {
		t.Fatalf("%v", err)
	}
	f.source.down = false
	if _, err := op.JudgeProposal(as(t, "bob", identity.Admin), req); err != nil || f.View().Policy.Wallet("kas").Address != "kaspa-new" || len(f.View().Proposals) != 0 {
		t.Errorf("%v, %+v", err, f.View().Proposals)
	}
}

// What a change was to do stands with it, and what came of it is the mean of whole hours on
// both sides.
func TestWhatCameOfAChange(t *testing.T) {
	const hour = workload.Instant(workload.HourMillis)
	net := map[workload.Instant]int64{}
	for h := range workload.Instant(10) { // the change is made in the fifth, and in the ninth
		net[h*hour] = int64(100 - 10*h/4)
	}
	if before, after, hours := meansAround(net, 4*hour+7); before != (100+98+95+93)/4 || after != (88+85+83+80)/4 || hours != 4 {
		t.Errorf("%d -> %d in %d hours", before, after, hours)
	}
	if _, _, hours := meansAround(net, 9*hour); hours != 0 {
		t.Error("the hour after is not over")
	}
	f, op := working(t)
	const dear = "kind: Tariff\nname: flat\ncurrency: USD\nbands: [{price: 0.9 USD/kWh}]"
	if _, err := op.PlanPolicy(t.Context(), &sluicev1.PlanPolicyRequest{Document: dear}); err != nil {
		t.Fatal(err)
	}
	if _, err := op.ApplyPolicy(as(t, "ann", identity.Admin), &sluicev1.ApplyPolicyRequest{Document: dear}); err != nil || f.source.foreseen == nil || f.source.foreseen.Devices == 0 || f.source.foreseen.Currency != "USD" {
		t.Errorf("%+v, %v", f.source.foreseen, err)
	}
}
