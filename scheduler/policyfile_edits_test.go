package scheduler

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
	"github.com/sluice-project/sluice/scheduler/parts/policy/policyfile"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

const overwrite = "# sluice: overwrite\n"

// beginWith stores a first policy, as --first-policy and `cluster init` do.
func (w *fileWorld) beginWith(admin, text string) {
	expect.NoError(w.t, w.s.TakeFirst(w.t.Context(), First{Admin: admin, Policy: text}))
	wait.Until(w.t, "the first policy is in force", func() bool { return w.s.View().Policy.Len() > 0 })
}

func (w *fileWorld) export() string {
	all, err := w.s.operator.ListPolicies(w.asAnn(), &sluicev1.ListPoliciesRequest{})
	expect.NoError(w.t, err)
	var documents []string
	for _, p := range all.GetPolicies() {
		documents = append(documents, p.GetYaml())
	}
	return strings.Join(documents, "---\n")
}

func (w *fileWorld) wantState(when, want string) {
	w.t.Helper()
	if got := w.services["s1"].Status(); got.GetState() != want {
		w.t.Fatalf("%s: got %v, want the state %s", when, got, want)
	}
}

// warnings returns the text of a server's incident about an applied file, or "".
func (w *fileWorld) warnings(id string) string {
	var d sluicev1.DescribeResponse
	w.services[id].AddStatus(w.t.Context(), nil, &d)
	for _, f := range d.Faults {
		if f.Verdict == "warn" {
			return f.Text
		}
	}
	return ""
}

func TestAFirstPolicyFileReplacesChangesOnlyOnRequest(t *testing.T) {
	t.Parallel()
	firstDay, changed := versions{"Tenant/a": 1, "Tenant/b": 1, "Tenant/c": 1}, versions{"Tenant/a": 2, "Tenant/c": 1}
	for origin, begin := range map[string]func(*fileWorld){
		"--first-policy": func(w *fileWorld) { w.beginWith(policyfile.FirstActor, firstDay.text()) },
		"cluster init":   func(w *fileWorld) { w.beginWith("ann", firstDay.text()) },
		"by hand":        func(w *fileWorld) { w.byHand(firstDay.text()) },
	} {
		t.Run(origin, func(t *testing.T) {
			w := newFileWorld(t)
			begin(w)
			w.byHand(versions{"Tenant/a": 2}.text(), "Tenant/b")
			for _, text := range []string{firstDay.text(), "# another comment\n" + firstDay.text()} {
				w.write(text, fileServers...)
				w.restart()
				w.wantPolicy("the file is stale", changed)
				w.wantState("the file is stale", wire.PolicyFileRefused)
				w.wantFault("s1", "Tenant/a  transferPrice 2 USD/GPU-h -> 1 USD/GPU-h (changed by ann)", "Tenant/b comes back (deleted by ann)",
					"sluice policy export", strings.TrimSpace(overwrite))
			}
			w.write(overwrite+firstDay.text(), fileServers...)
			w.wantPolicy("the file may overwrite", firstDay)
			expect.Equal(t, "the incidents", w.fault("s1")+w.warnings("s1"), "")
			expect.Equal(t, "the number of warnings", len(w.services["s1"].Status().GetWarnings()), 2)
		})
	}
}

func TestAPolicyFileThatComesIntoForceLateReportsWhatItReplaces(t *testing.T) {
	t.Parallel()
	w := newFileWorld(t)
	w.write(versions{"Tenant/a": 1}.text(), fileServers...)
	w.byHand(versions{"Tenant/a": 2}.text())
	isLate := true
	apply := func(ctx context.Context, r *sluicev1.ApplyPolicyRequest) (*sluicev1.ApplyPolicyResponse, change.Change, error) {
		m, c, err := w.s.operator.ApplyFile(ctx, r)
		if err != nil || !isLate {
			return m, c, err
		}
		isLate = false
		return nil, change.Change{}, &workload.Error{Kind: workload.Unavailable, Kept: true}
	}
	w.services["s1"] = policyfile.New(w.s.env, leadsAs{w.s.cluster, w, "s1"}, w.s.PolicySource(), apply, w.path("s1"))
	w.write(versions{"Tenant/a": 3}.text(), "s1")
	w.wantPolicy("the file has changed", versions{"Tenant/a": 3})
	if got, want := w.warnings("s1"), "it replaces a user's change"; !strings.Contains(got, want) {
		t.Errorf("got the warnings %q, want %q in them", got, want)
	}
}

func TestAFirstPolicyFileChangesWhatNobodyHasEdited(t *testing.T) {
	t.Parallel()
	w := newFileWorld(t)
	site := func(zone, powerCap string) string {
		return fmt.Sprintf("{kind: Site, name: main, zone: %s, power: {cap: %s}}", zone, powerCap)
	}
	w.beginWith("ann", site("UTC", "20kW"))
	w.byHand(site("UTC", "4kW"))
	w.write(site("Europe/Oslo", "4kW")+"\n---\n"+versions{"Tenant/a": 1}.text(), "s1")
	w.wantState("the file has the user's cap", wire.PolicyFileApplied)
	expect.Equal(t, "the warnings", w.warnings("s1"), "")
}

// A restore loses the authors and the deletions, so any difference may be a user's.
func TestAFirstPolicyFileAfterARestore(t *testing.T) {
	t.Parallel()
	w := newFileWorld(t)
	docs, err := config.Parse("backup", []byte(versions{"Tenant/a": 2}.text()))
	expect.NoError(t, err)
	_, err = w.s.PolicySource().Apply(t.Context(), config.Batch{Edits: []config.Edit{{Put: &docs[0]}}, Actor: "restore"}, config.AnyRevision)
	expect.NoError(t, err)
	wait.Until(t, "the policy is in force", func() bool { return w.s.View().Policy.Len() > 0 })
	w.write(versions{"Tenant/a": 1, "Tenant/b": 1}.text(), "s1")
	w.wantFault("s1", "Tenant/a  transferPrice 2", "Tenant/b is added")
	w.write(w.export(), "s1")
	w.wantState("the file is an export", wire.PolicyFileApplied)
}

func TestAnExportAppliesWithoutAChange(t *testing.T) {
	t.Parallel()
	w := newFileWorld(t)
	wait.Until(t, "the cluster knows payees", func() bool { return w.s.View().Has(state.FeaturePayees) })
	policy, err := os.ReadFile("testdata/export.yaml")
	expect.NoError(t, err)
	w.beginWith(policyfile.FirstActor, string(policy))
	w.byHand("{kind: Tariff, name: flat, currency: USD, from: 2099-01-01, bands: [{price: 0.08 USD/kWh}]}")
	w.byHand("{kind: Wallet, name: main, coin: RVN, address: treasury}")
	before := w.export()
	w.write(before, "s1")
	w.wantState("the file is an export", wire.PolicyFileApplied)
	expect.Equal(t, "the policy", w.export(), before)
	expect.Equal(t, "the warnings", w.warnings("s1"), "")
}

func TestALaterPolicyFileReportsWhatItReplaces(t *testing.T) {
	t.Parallel()
	w := newFileWorld(t)
	tariff := func(price string) string {
		return "---\n{kind: Tariff, name: flat, currency: USD, bands: [{price: " + price + " USD/kWh}]}\n"
	}
	w.write(versions{"Tenant/a": 1, "Tenant/b": 1, "Tenant/c": 1}.text()+tariff("0.09"), fileServers...)
	w.byHand(versions{"Tenant/a": 2, "Tenant/c": 2}.text())
	file := versions{"Tenant/a": 1, "Tenant/b": 2}.text() + tariff("9")
	w.write(file, fileServers...)
	w.wantState("the file has changed", wire.PolicyFileApplied)
	w.leader = "s2"
	w.restart()
	got := w.warnings("s2")
	for _, want := range []string{"Tenant/a  transferPrice 2 USD/GPU-h -> 1 USD/GPU-h (changed by ann)", "Tenant/c has left the file", "9 USD/kWh"} {
		if !strings.Contains(got, want) || strings.Contains(got, "Tenant/b") {
			t.Errorf("got the warnings %q, want %q and nothing of Tenant/b", got, want)
		}
	}
	expect.Equal(t, "a follower's incident", w.warnings("s1"), "")
	w.write("# It is intended.\n"+file, fileServers...)
	expect.Equal(t, "the warnings after the next change", w.warnings("s2"), "")
}

func TestAPolicyFileShowsNoSecretOfAUsersChange(t *testing.T) {
	t.Parallel()
	w := newFileWorld(t)
	policy, err := os.ReadFile("testdata/export.yaml")
	expect.NoError(t, err)
	w.byHand(strings.ReplaceAll(string(policy), "hunter1", "hunter2"))
	w.write(string(policy), "s1")
	w.wantFault("s1", "Pool/main", "password", "Miner/own")
	if got := w.fault("s1"); strings.Contains(got, "hunter") {
		t.Errorf("got %q, want no password", got)
	}
}

func TestThePolicyFilesStatusNamesItsContent(t *testing.T) {
	t.Parallel()
	w := newFileWorld(t)
	w.wantState("there is no file", wire.PolicyFileEmpty)
	w.byHand("{kind: Cluster, name: default, currency: USD, secondApprover: [Feed]}")
	file := versions{"Feed/f": 1}.text()
	w.write(file, "s1")
	w.wantState("the change needs approval", wire.PolicyFileProposed)
	expect.Equal(t, "the checksum", w.services["s1"].Status().GetSha256(), wire.PolicyFileSum(file))
	_, err := w.s.operator.JudgeProposal(w.asAnn(), &sluicev1.JudgeProposalRequest{Id: fmt.Sprint(w.s.View().Proposals[0].ID)})
	expect.NoError(t, err)
	w.wantState("the server has not looked since the approval", wire.PolicyFilePending)
	w.settle()
	w.wantState("the change is approved", wire.PolicyFileApplied)
	w.leader = "s2"
	w.write(versions{"Feed/f": 2}.text(), "s1")
	w.wantState("a follower has new content", wire.PolicyFilePending)
}

func TestAPolicyFileJudgesATariffByTodaysContract(t *testing.T) {
	t.Parallel()
	w := newFileWorld(t)
	tariff := func(keys, price string) string {
		return "{kind: Tariff, name: flat, currency: USD, " + keys + "bands: [{price: " + price + " USD/kWh}]}"
	}
	w.write(tariff("", "0.06"), "s1")
	w.byHand(tariff("from: 2099-01-01, ", "0.07"))
	w.write(tariff("", "0.08"), "s1")
	w.wantState("the user's future contract stays", wire.PolicyFileApplied)
	expect.Equal(t, "the warnings", w.warnings("s1"), "")
}
