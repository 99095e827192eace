package state

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func (c *cluster) payees() *Payees { return c.s.Devices.Ref("n1/0").Payees }

func TestAWithdrawnAccountIsAStrangersAtOnce(t *testing.T) {
	c := clusterWithASIC(t, payeePolicy{owner: "bolt", contract: ", accounts: [a, b]"}, "a.1", "b.1")
	c.setPolicy(payeePolicy{owner: "bolt", contract: ", accounts: [a]"}.documents()...)
	expect.Equal(t, "parties", c.parties(), "owner stranger")
	expect.Equal(t, "the account that Sluice removes", c.s.Devices.Ref("n1/0").RemovedAccount(c.s.Policy), "")
}

func TestAListLetsSluiceRestoreNothing(t *testing.T) {
	c := clusterWithASIC(t, payeePolicy{owner: "bolt", more: hostAllows("b")}, "b.1")
	expect.Equal(t, "parties, and the account that Sluice removes", []string{c.parties(), c.s.Devices.Ref("n1/0").RemovedAccount(c.s.Policy)},
		[]string{"host", ""})
}

func TestSluiceLeavesASplitAlone(t *testing.T) {
	c := clusterWithASIC(t, payeePolicy{owner: "acme", contract: ", sharesWithHost: true"}, "acme.1", "me.1")
	expect.Equal(t, "it keeps its pools", c.keepsPools(), true)
}

func TestAResetDoesNotEndTheWaitForAdoption(t *testing.T) {
	c := clusterWithASIC(t, payeePolicy{owner: "bolt", mac: otherMAC}, "old.1")
	c.setUsers()
	expect.Equal(t, "it keeps its pools", c.keepsPools(), true)
	c.setUsers("me.1")
	expect.Equal(t, "the same, once a person has entered the host's account", c.keepsPools(), false)
}

func TestAMachineWithoutItsMACIsNotTheHosts(t *testing.T) {
	for user, unpaid := range map[string]bool{"me.1": false, "bolt.1": true} {
		d := asicWith(user)
		d.Seat.MAC = ""
		c := founded(t, payeePolicy{owner: "bolt"}.documents()...).withASIC(d)
		got := c.s.Devices.Ref("n1/0")
		expect.Equal(t, user+": it awaits adoption, and its coins are no income", []bool{got.AwaitsAdoption(), got.PaysOthersAt("p.example:1")},
			[]bool{true, unpaid})
	}
}

func TestWhereCustomersHaveMachines(t *testing.T) {
	const south = `{kind: Site, name: south, zone: UTC, power: {cap: 1MW}}`
	for machines, want := range map[string][]bool{
		`{site: south}`:                {false, true},
		`{macs: ["` + payeeMAC + `"]}`: {true, false},
		`{macs: ["` + otherMAC + `"]}`: {true, true},
	} {
		docs := append(payeePolicy{more: south}.documents(), `{kind: Tenant, name: cato, machines: [`+machines+`]}`)
		sites := founded(t, docs...).withASIC(asicWith("me.1")).s
		found := sites.newHostingSites(sites.hosts())
		expect.Equal(t, machines+": north and south", []bool{found.has("north"), found.has("south")}, want)
	}
}

func clusterOfVersion(t *testing.T, version int, p payeePolicy) *cluster {
	c := newCluster(t)
	c.do(Command{Raise: &SchemaRaised{To: version, New: true}})
	c.setPolicy(p.documents()...)
	return c
}

func TestAnUpgradeExcusesTheSlotsThatItFinds(t *testing.T) {
	for name, p := range map[string]payeePolicy{"the host's": {}, "a customer's": {owner: "acme"}} {
		own := map[string]string{"": "me.1", "acme": "acme.1"}[p.owner]
		c := clusterOfVersion(t, Version16, p).withASIC(asicWith(own))
		c.setUsers(own, "old.1")
		before := *c.payees()
		c.do(Command{Raise: &SchemaRaised{To: SchemaVersion, Keep: true}})
		d := c.s.Devices.Ref("n1/0")
		expect.Equal(t, name+": parties, a question, a removal, and the accounts that stay",
			[]any{c.parties(), d.Payees.HasUnknown(), d.RemovedAccount(c.s.Policy), d.Payees.Own}, []any{"owner unlisted", false, "", before.Own})
		c.setUsers(own, "old.2", "new.1")
		expect.Equal(t, name+": after a change of another slot", c.parties(), "owner unlisted stranger")
		c.setUsers("old.1", own)
		expect.Equal(t, name+": the account in another slot raises an incident", c.payees().HasUnknown(), true)
	}
}

func TestAnUpgradeExcusesNoThief(t *testing.T) {
	c := clusterOfVersion(t, Version16, payeePolicy{}).withASIC(asicWith("me.1"))
	c.setUsers("thief.1")
	c.do(Command{Raise: &SchemaRaised{To: SchemaVersion, Keep: true}})
	expect.Equal(t, "parties", c.parties(), "stranger")
}

func TestAnUpgradeFromBeforeSlotsExcusesTheFirstReading(t *testing.T) {
	d := asicWith()
	d.Slots = ""
	c := clusterOfVersion(t, Version15, payeePolicy{site: ", control: watch"}).withASIC(d)
	c.do(Command{Raise: &SchemaRaised{To: SchemaVersion, Keep: true}})
	d.Slots = workload.UnreadSlots
	c.withASIC(d)
	c.setUsers("old.1")
	expect.Equal(t, "a question at the first reading", c.payees().HasUnknown(), false)
	c.setUsers("new.1")
	expect.Equal(t, "parties after a change", c.parties(), "stranger")
}

func TestVersion16StillGuesses(t *testing.T) {
	for _, tc := range []struct {
		policy payeePolicy
		users  []string
		want   string
	}{
		{payeePolicy{}, []string{"me.1", "other.1"}, "owner unlisted"},
		{payeePolicy{}, []string{"thief.1"}, "stranger"},
		{payeePolicy{owner: "acme"}, []string{"other.1"}, "unlisted"},
	} {
		c := clusterOfVersion(t, Version16, tc.policy).withASIC(asicWith("me.1"))
		c.setUsers(tc.users...)
		expect.Equal(t, "parties", c.parties(), tc.want)
	}
}

func TestAPreviewNamesTheOwner(t *testing.T) {
	lines := func(c *cluster, p payeePolicy) []string {
		return c.s.View().ReplacedByPolicy(policyOfTexts(t, p.documents()...)).Lines()
	}
	expect.Equal(t, "a MAC that leaves its contract", lines(clusterWithASIC(t, payeePolicy{owner: "acme"}, "acme.1"), payeePolicy{}),
		[]string{`Sluice will replace the account "acme" with "me" on 1 machine of the customer acme`})
	expect.Equal(t, "a blank machine", lines(clusterWithASIC(t, payeePolicy{owner: "bolt", mac: otherMAC}), payeePolicy{owner: "acme"}),
		[]string{`Sluice will write the account "acme" into 1 machine of the customer acme without pools`})
}

func TestTheEndOfAContractAdoptsNothing(t *testing.T) {
	tomorrow := config.DateOf(epochOfTests+24*workload.HourMillis, time.UTC)
	c := clusterWithASIC(t, payeePolicy{owner: "acme", contract: ", schedule: [{from: " + string(tomorrow) + ", noMachines: true}]"}, "acme.1")
	c.at += 25 * workload.HourMillis
	c.do(Command{Noted: &DeedNoted{}})
	d := c.s.Devices.Ref("n1/0")
	expect.Equal(t, "its owner, and whether it awaits adoption", []any{d.Owner(), d.AwaitsAdoption()}, []any{workload.TenantName(""), true})
}

func TestUnseenWorkPaysOthersByTheUserThatItReports(t *testing.T) {
	c := clusterWithASIC(t, payeePolicy{}, "old.1")
	c.setUsers("old.1", "thief.1")
	for user, want := range map[string]bool{"": false, "me.1": false, "old.1": false, "THIEF.2": true, "gone.1": true, "acme.1": true} {
		expect.Equal(t, user, c.s.paysOthersAs(c.s.Devices.Ref("n1/0"), user), want)
	}
}

func TestAnUndoneChangeCountsOnlyIfItPaidSomebodyElse(t *testing.T) {
	for user, want := range map[string]*Payee{"thief.1": {Account: "thief", Party: workload.PartyStranger}, "me.2": nil, "": nil} {
		d := asicWith("me.1")
		undone := workload.NewCondition(workload.FaultUndone, "")
		undone.PoolUser = user
		d.AddConditions(undone)
		expect.Equal(t, user, founded(t, payeePolicy{}.documents()...).withASIC(d).payees().Undone, want)
	}
}
