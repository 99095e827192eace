package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// hallOfAccounts returns a cluster with one ASIC for each user. All but the last are acme's.
func hallOfAccounts(t *testing.T, users ...string) (*fake, sluicev1.OperatorServer) {
	f := newFake(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion, New: true}})
	op := NewOperator(f.core(), quiet())
	var macs []string
	for i := range len(users) - 1 {
		macs = append(macs, fmt.Sprintf(`"02:00:00:00:00:%02x"`, i))
	}
	contract := "{kind: Tenant, name: acme, machines: [{macs: [" + strings.Join(macs, ", ") + "]}]}"
	_, err := op.ApplyPolicy(as(t, "ann", identity.Admin), &sluicev1.ApplyPolicyRequest{Document: contract})
	expect.NoError(t, err)
	f.setUsers(users...)
	return f, op
}

func (f *fake) setUsers(users ...string) {
	node := state.NodeRegistered{Node: "hall", Site: f.View().Nodes.At(f.View().NodeIDs()[0]).Site, Boot: "1"}
	for i, user := range users {
		node.Devices = append(node.Devices, workload.Device{ID: workload.NewDeviceID("hall", i), UUID: fmt.Sprint(i), Kind: workload.ASIC,
			Driver: workload.DriverNetMiner, Health: workload.Healthy, Seat: workload.Seat{MAC: fmt.Sprintf("02:00:00:00:00:%02x", i)},
			Slots: workload.JoinSlots([]workload.PoolSlot{{Pool: "p.example:1", User: user}})})
	}
	f.must(state.Command{Node: &node})
}

func standings(m *sluicev1.AllowAccountsResponse) (found []string) {
	for _, a := range m.GetFound() {
		found = append(found, fmt.Sprint(a.GetAccount(), " ", a.GetMachines(), " ", a.GetStanding()))
	}
	return found
}

func TestAListIsFilledFromTheOwnersMachines(t *testing.T) {
	f, op := hallOfAccounts(t, "acme.1", "ACME.2", "factory.1", "mine.1", "factory.2")
	allow := func(req *sluicev1.AllowAccountsRequest) *sluicev1.AllowAccountsResponse {
		m, err := op.AllowAccounts(as(t, "olga", identity.Operator), req)
		expect.NoError(t, err)
		return m
	}
	allow(&sluicev1.AllowAccountsRequest{Accounts: []string{" mine "}})
	expect.Equal(t, "the host's list", f.View().Policy.AllowedAccounts(""), []string{"mine"})

	m := allow(&sluicev1.AllowAccountsRequest{Tenant: "acme", DryRun: true})
	expect.Equal(t, "found", standings(m), []string{"acme 2 suggested", "factory 1 doubtful", "mine 1 foreign"})
	expect.Equal(t, "the list after a dry run", f.View().Policy.AllowedAccounts("acme"), nil)
	allow(&sluicev1.AllowAccountsRequest{Tenant: "acme"})
	expect.Equal(t, "the list", f.View().Policy.AllowedAccounts("acme"), []string{"acme"})

	f.setUsers("acme.1", "thief.2", "acme.3", "acme.4", "mine.1")
	m = allow(&sluicev1.AllowAccountsRequest{Tenant: "acme"})
	expect.Equal(t, "found and added after a theft", []any{standings(m), len(m.GetAdded())}, []any{[]string{"acme 3 allowed", "thief 1 doubtful"}, 0})
}

func TestLikelyMistakesInAContractGetANote(t *testing.T) {
	const machines = `machines: [{macs: ["02:00:00:00:00:00", "02:00:00:00:00:01"]}]`
	for keys, want := range map[string]string{
		machines:                                "to keep them, add accounts: [acme]",
		machines + ", accounts: [acmee]":        `it withdraws "acme", which is still set in 2 machines`,
		machines + ", accounts: [acme, acmee]":  `it allows "acmee", but no machine of this owner has it`,
		machines + ", accounts: [acme, acme.1]": `it allows "acme.1", but no machine of this owner has it`,
		machines + ", accounts: [acme, mine]":   `it allows "mine", but it is the host's`,
		`accounts: [acme], machines: [{macs: ["02:00:00:00:00:00", "02:00:00:00:00:10"]}]`: "leave the contract, and count as yours: hall/1",
	} {
		_, op := hallOfAccounts(t, "acme.1", "acme.2", "mine.1")
		for _, tenant := range []string{"", "acme"} {
			m, err := op.AllowAccounts(as(t, "olga", identity.Operator), &sluicev1.AllowAccountsRequest{Tenant: tenant})
			expect.NoError(t, err)
			expect.Equal(t, "notes of a right list", strings.Contains(strings.Join(m.GetApplied().GetNotes(), ""), "it allows"), false)
		}
		m, err := op.ApplyPolicy(as(t, "olga", identity.Operator), &sluicev1.ApplyPolicyRequest{Document: "{kind: Tenant, name: acme, " + keys + "}"})
		expect.NoError(t, err)
		if notes := strings.Join(m.GetNotes(), "\n"); !strings.Contains(notes, want) {
			t.Errorf("%s: got the notes %q, want %q", keys, notes, want)
		}
	}
}

func TestABadAccountChangesNoList(t *testing.T) {
	f, op := hallOfAccounts(t, "acme.1", "me.1")
	revision := f.View().Revision
	for _, bad := range []string{"stratum+tcp://p.example:1", "a b", "acme.*", "a,b", "acme.", ""} {
		_, err := op.AllowAccounts(as(t, "olga", identity.Operator), &sluicev1.AllowAccountsRequest{Tenant: "acme", Accounts: []string{"good", bad}})
		expect.Equal(t, bad+": the error", kindOf(err), workload.Invalid)
		_, err = op.ApplyPolicy(as(t, "olga", identity.Operator), &sluicev1.ApplyPolicyRequest{Document: `{kind: Tenant, name: b, accounts: ["` + bad + `"]}`})
		expect.Equal(t, bad+": the error of a document", kindOf(err), workload.Invalid)
	}
	_, err := op.AllowAccounts(as(t, "olga", identity.Operator), &sluicev1.AllowAccountsRequest{Tenant: "nobody"})
	expect.Equal(t, "the error for an unknown tenant, and the revision", []any{kindOf(err), f.View().Revision}, []any{workload.NotFound, revision})
}

func TestAListIsGuardedLikeAWallet(t *testing.T) {
	f, op := hallOfAccounts(t, "acme.1", "me.1")
	_, err := op.ApplyPolicy(as(t, "ann", identity.Admin), &sluicev1.ApplyPolicyRequest{Document: "{kind: Cluster, name: default, secondApprover: [Wallet]}"})
	expect.NoError(t, err)
	for _, tenant := range []workload.TenantName{"", "acme"} {
		m, err := op.AllowAccounts(as(t, "olga", identity.Operator), &sluicev1.AllowAccountsRequest{Tenant: string(tenant)})
		expect.NoError(t, err)
		expect.Equal(t, "it is proposed, and the list", []any{m.GetApplied().GetProposal() != nil, f.View().Policy.AllowedAccounts(tenant)},
			[]any{true, []string(nil)})
	}
}

func TestNamedAccountsAreAddedAloneAndOnlyOnce(t *testing.T) {
	_, op := hallOfAccounts(t, "acme.1", "acme.2", "mine.1")
	for _, want := range [][]string{{"acme"}, nil} {
		m, err := op.AllowAccounts(as(t, "olga", identity.Operator), &sluicev1.AllowAccountsRequest{Tenant: "acme", Accounts: []string{"acme"}})
		expect.NoError(t, err)
		expect.Equal(t, "added, and applied", fmt.Sprint(m.GetAdded(), m.GetApplied() != nil), fmt.Sprint(want, want != nil))
	}
}
