package state

import (
	"cmp"
	"strconv"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const (
	payeeMAC    = "02:00:00:00:00:01"
	hostsPool   = `{kind: Pool, name: p, coin: BTC, endpoints: ["stratum+tcp://p.example:1"], scheme: FPPS, wallet: w}`
	acmesPool   = `{kind: Pool, name: a, coin: BTC, endpoints: ["stratum+tcp://a.example:1"], scheme: FPPS, wallet: a, scope: {tenant: acme}}`
	payeeCoin   = `{kind: Coin, name: BTC, algorithm: sha256d, hashprice: {feed: btc}}`
	spareWallet = `{kind: Wallet, name: b, coin: BTC, address: b}`
	acmeWallet  = `{kind: Wallet, name: a, coin: BTC, address: acme}`
)

// payeePolicy describes a policy with one ASIC. contract has further keys of the owner's Tenant.
type payeePolicy struct{ site, account, owner, mac, contract, more string }

// otherMAC gives a contract a machine that is not the test's.
const otherMAC = "02:00:00:00:00:10"

func hostAllows(account string) string {
	return `{kind: Cluster, name: ` + config.ClusterName + `, accounts: [` + account + `]}`
}

func (p payeePolicy) documents() []string {
	docs := []string{`{kind: Site, name: north, zone: UTC, power: {cap: 1MW}` + p.site + `}`, payeeCoin, hostsPool, acmesPool, acmeWallet,
		`{kind: Wallet, name: w, coin: BTC, address: "` + cmp.Or(p.account, "me") + `"}`}
	for _, name := range []string{"acme", "bolt"} {
		machines := ""
		if name == p.owner {
			machines = `, machines: [{macs: ["` + cmp.Or(p.mac, payeeMAC) + `"]}]` + p.contract
		}
		docs = append(docs, `{kind: Tenant, name: `+name+machines+`}`)
	}
	if p.more != "" {
		docs = append(docs, p.more)
	}
	return docs
}

func asicWith(users ...string) workload.Device {
	d := hostedNode().Devices[0]
	d.Algorithm, d.Seat.MAC = "sha256d", payeeMAC
	var slots []workload.PoolSlot
	for i, user := range users {
		slots = append(slots, workload.PoolSlot{Pool: []string{"p.example:1", "b.example:1", "c.example:1"}[i], User: user})
	}
	d.Slots = cmp.Or(workload.JoinSlots(slots), workload.BlankSlots)
	return d
}

func clusterWithASIC(t *testing.T, p payeePolicy, users ...string) *cluster {
	return founded(t, p.documents()...).withASIC(asicWith(users...))
}

func (c *cluster) withASIC(d workload.Device) *cluster {
	node := hostedNode()
	node.Devices[0] = d
	c.do(Command{Node: node})
	return c
}

func (c *cluster) setUsers(users ...string) {
	c.do(Command{Devices: &DevicesChanged{Node: "n1", Devices: []workload.Device{asicWith(users...)}}})
}

func (c *cluster) parties() string {
	var parties []string
	for _, slot := range c.s.Devices.At("n1/0").Payees.Slots {
		parties = append(parties, string(slot.Party))
	}
	return strings.Join(parties, " ")
}

func (c *cluster) keepsPools() bool { return c.s.Devices.Ref("n1/0").KeepsPools(c.s.Policy) }

func TestWhomEachSlotPays(t *testing.T) {
	const steer = `{kind: Miner, name: m, program: sluice, algorithms: [sha256d], devices: [netminer], args: [agent, steer, --worker, `
	for name, tc := range map[string]struct {
		policy payeePolicy
		users  []string // Each entry is one report, with blanks between its slots.
		want   string
	}{
		"own accounts in any spelling":    {payeePolicy{}, []string{"me.r1 ME me/r1"}, "owner owner owner"},
		"a subaccount":                    {payeePolicy{}, []string{"me_acme.r1 meadow"}, "unlisted unlisted"},
		"an account with dots":            {payeePolicy{account: "jo.e@x.example"}, []string{"jo.e@x.example.r1 jo.r1"}, "owner unlisted"},
		"a hosted machine":                {payeePolicy{owner: "acme"}, []string{"acme.1 me.1 other.1"}, "owner host unlisted"},
		"another customer":                {payeePolicy{owner: "bolt"}, []string{"acme.1"}, "customer"},
		"a customer's new account":        {payeePolicy{owner: "acme"}, []string{"acme.1", "other.1"}, "stranger"},
		"an unchecked customer's":         {payeePolicy{owner: "bolt"}, []string{"bolt.1", "other.1 me.1"}, "unlisted host"},
		"a customer's list":               {payeePolicy{owner: "bolt", contract: ", accounts: [Bolt]"}, []string{"bolt.1 other.1"}, "owner stranger"},
		"a list beside a Pool":            {payeePolicy{owner: "acme", contract: ", accounts: [b]"}, []string{"acme.1", "b.1 acme.1"}, "owner owner"},
		"the host's list":                 {payeePolicy{more: hostAllows("b")}, []string{"me.1", "b.1"}, "owner"},
		"the same in a customer's":        {payeePolicy{owner: "bolt", more: hostAllows("b")}, []string{"b.1"}, "host"},
		"a customer's list in the host's": {payeePolicy{owner: "bolt", mac: otherMAC, contract: ", accounts: [b]"}, []string{"b.1"}, "customer"},
		"the host's share":                {payeePolicy{owner: "bolt", contract: ", sharesWithHost: true"}, []string{"bolt.1 me.1 acme.1"}, "unlisted share customer"},
		"more than its share":             {payeePolicy{owner: "acme", contract: ", sharesWithHost: true"}, []string{"me.1 acme.1"}, "host owner"},
		"an assigned Wallet":              {payeePolicy{owner: "bolt", mac: otherMAC, contract: ", accounts: [b]", more: spareWallet}, []string{"b.1"}, "customer"},
		"a thief":                         {payeePolicy{}, []string{"me.1 me.1", "thief.1 me.1"}, "stranger owner"},
		"a thief in a backup slot":        {payeePolicy{}, []string{"me.1 me.1", "me.1 thief.1"}, "owner stranger"},
		"a thief that moves":              {payeePolicy{}, []string{"me.1", "thief.1", "other.1 thief.1"}, "stranger stranger"},
		"a further backup pool":           {payeePolicy{}, []string{"me.1", "me.1 other.1"}, "owner stranger"},
		"a canary that goes back":         {payeePolicy{}, []string{"old.1", "me.1", "old.1"}, "unlisted"},
		"a Wallet without a Pool":         {payeePolicy{more: spareWallet}, []string{"me.1", "b.1"}, "owner"},
		"another form of worker":          {payeePolicy{more: steer + `"{wallet.address}_{rack}"]}`}, []string{"me.1", "me_r1"}, "owner"},
		"an account in the Miner":         {payeePolicy{more: steer + `"farm.{rack}"]}`}, []string{"me.1", "farm.r1"}, "owner"},
	} {
		c := clusterWithASIC(t, tc.policy, strings.Fields(tc.users[0])...)
		for _, report := range tc.users[1:] {
			c.setUsers(strings.Fields(report)...)
		}
		expect.Equal(t, name, c.parties(), tc.want)
	}
}

func TestAFormerAccountKeepsItsOwner(t *testing.T) {
	c := clusterWithASIC(t, payeePolicy{}, "me.1")
	c.setPolicy(payeePolicy{account: "new"}.documents()...)
	expect.Equal(t, "in the host's machine", c.parties(), "former")
	c.setPolicy(payeePolicy{account: "new", owner: "bolt"}.documents()...)
	expect.Equal(t, "in a customer's", c.parties(), "host")
	expect.Equal(t, "the account to remove", c.s.Devices.Ref("n1/0").RemovedAccount(c.s.Policy), "me")
}

func TestWhatAdoptsAMachine(t *testing.T) {
	hosting := payeePolicy{owner: "bolt", mac: otherMAC}
	watch, named := payeePolicy{site: ", control: watch"}, `, adoptedMacs: ["`+payeeMAC+`"]`
	for name, tc := range map[string]struct {
		users    string
		policies []payeePolicy
		adopted  bool
	}{
		"nothing":                         {"old.1", []payeePolicy{{}}, false},
		"an unknown backup pool":          {"me.1 old.1", []payeePolicy{{}}, false},
		"a customer's account":            {"acme.1", []payeePolicy{{}}, false},
		"another edit":                    {"old.1", []payeePolicy{{}, {account: "new"}}, false},
		"its own account":                 {"me.1", []payeePolicy{{}}, true},
		"the step to full":                {"old.1", []payeePolicy{watch, {}}, true},
		"a site that adopts all":          {"old.1", []payeePolicy{{}, {site: ", adopt: all"}}, true},
		"the set-up":                      {"old.1", []payeePolicy{{site: named}}, true},
		"a contract with a Pool":          {"old.1", []payeePolicy{{}, {owner: "acme"}}, true},
		"the host's account in a hosted":  {"me.1", []payeePolicy{{owner: "acme"}}, true},
		"a workshop's account in one":     {"old.1", []payeePolicy{{owner: "acme"}}, false},
		"a MAC that leaves its contract":  {"bolt.1", []payeePolicy{{owner: "bolt"}, {}}, false},
		"the same after the set-up":       {"bolt.1", []payeePolicy{{site: named}, {site: named, owner: "bolt"}, {site: named}}, false},
		"a mistyped MAC":                  {"acme.1", []payeePolicy{{owner: "acme"}, {owner: "acme", mac: otherMAC}}, false},
		"an unassigned Wallet":            {"b.1", []payeePolicy{{more: spareWallet}}, false},
		"allowing its account":            {"b.1", []payeePolicy{{}, {more: hostAllows("b")}}, false},
		"allowing its backup pool":        {"me.1 b.1", []payeePolicy{{}, {more: hostAllows("b")}}, false},
		"the sale of one that is allowed": {"b.1", []payeePolicy{{owner: "bolt", contract: ", accounts: [b]"}, {more: hostAllows("b")}}, false},
		"no pools, and no customers":      {"", []payeePolicy{{}}, true},
		"no pools, among customers":       {"", []payeePolicy{hosting}, false},
		"the same at the step to full":    {"", []payeePolicy{{site: watch.site, owner: "bolt", mac: otherMAC}, hosting}, false},
		"the same under adopt: all":       {"", []payeePolicy{{site: ", adopt: all", owner: "bolt", mac: otherMAC}}, true},
		"the same in adoptedMacs":         {"", []payeePolicy{{site: named, owner: "bolt", mac: otherMAC}}, true},
		"the same with a contract":        {"", []payeePolicy{hosting, {owner: "acme"}}, true},
		"what Sluice may have written":    {"me.1", []payeePolicy{{}, {owner: "bolt"}, hosting, hosting}, false},
		"the sale of a customer's listed": {"acme.1", []payeePolicy{{owner: "acme"}, {}}, true},
	} {
		c := clusterWithASIC(t, tc.policies[0], strings.Fields(tc.users)...)
		for _, p := range tc.policies[1:] {
			c.setPolicy(p.documents()...)
		}
		expect.Equal(t, name+": Sluice sets its pools", !c.keepsPools(), tc.adopted)
		c.do(Command{Adopt: &DevicesAdopted{Devices: []workload.DeviceID{"n1/0"}}})
		c.setUsers("thief.1")
		expect.Equal(t, name+": it does after an adoption, whatever others write", !c.keepsPools(), true)
	}
}

func TestAMachineThatHasNotShownItsPoolsIsLeftAlone(t *testing.T) {
	c, node := founded(t, payeePolicy{}.documents()...), hostedNode()
	node.Devices[0] = asicWith()
	node.Devices[0].Slots = workload.UnreadSlots
	c.do(Command{Node: node})
	expect.Equal(t, "before its pools are read", c.keepsPools(), true)
	c.setUsers()
	expect.Equal(t, "once it shows that it has none", c.keepsPools(), false)
}

func TestAChangeListsWhatItReplaces(t *testing.T) {
	c := clusterWithASIC(t, payeePolicy{site: ", control: watch"}, "old.1", "me.1", "other.1")
	lines := func(p payeePolicy) []string {
		return c.s.View().ReplacedByPolicy(policyOfTexts(t, p.documents()...)).Lines()
	}
	expect.Equal(t, "the step to power", lines(payeePolicy{site: ", control: power"}), nil)
	expect.Equal(t, "the step to full", lines(payeePolicy{}), []string{
		`Sluice will replace the account "old" with "me" on 1 machine`,
		`Sluice will drop the backup pool c.example:1 with the account "other" from 1 machine; ` +
			`to keep it, first allow that account with sluice device allow-accounts`})
	c.setPolicy(payeePolicy{}.documents()...)
	expect.Equal(t, "a later change", lines(payeePolicy{site: ", rebootAsics: true"}), nil)
}

// BenchmarkPayeesOfALargeHall times a change of the host's account in a hall of 10,000 ASICs: its list, and its command.
func BenchmarkPayeesOfALargeHall(b *testing.B) {
	s, node := New(), hostedNode()
	node.Devices = nil
	for slot := range 10_000 {
		d := asicWith("me.1", "me.1", "old.1")
		d.ID, d.UUID = workload.NewDeviceID("n1", slot), strconv.Itoa(slot)
		node.Devices = append(node.Devices, d)
	}
	sets := []*config.Set{policyOfTexts(b, payeePolicy{site: ", adopt: all"}.documents()...),
		policyOfTexts(b, payeePolicy{site: ", adopt: all", account: "new"}.documents()...)}
	apply := func(c Command) {
		c.At, c.Wall = epochOfTests, epochOfTests
		expect.Equal(b, "the command's error", s.Apply(s.Index+1, c).Error, "")
	}
	apply(Command{Raise: &SchemaRaised{To: SchemaVersion, New: true}})
	apply(Command{Policy: &PolicyChanged{Revision: 1, Documents: sets[0]}})
	apply(Command{Node: node})
	b.Run("list", func(b *testing.B) {
		for b.Loop() {
			expect.Equal(b, "lines", len(s.ReplacedByPolicy(sets[1]).Lines()), 2)
		}
	})
	b.Run("command", func(b *testing.B) {
		for b.Loop() {
			apply(Command{Policy: &PolicyChanged{Revision: s.Revision + 1, Documents: sets[s.Revision%2]}})
		}
	})
}
