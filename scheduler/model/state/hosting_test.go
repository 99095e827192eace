package state

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const hostingSite = `{kind: Site, name: north, zone: UTC, power: {cap: 1MW}}`

func hostedBy(prices string) string {
	return `{kind: Tenant, name: acme, machines: [{node: n1}], prices: [{` + prices + `}]}`
}

func hostedNode() *NodeRegistered {
	asic := workload.Device{ID: "n1/0", UUID: "u", Kind: workload.ASIC, Model: "s19", Driver: workload.DriverNetMiner, Health: workload.Healthy}
	return &NodeRegistered{Node: "n1", Site: "north", Boot: "b", Devices: []workload.Device{asic}}
}

func acmesTotal(s *State) (sum workload.Money) {
	for _, month := range s.Statements {
		sum += month["acme"].Total()
	}
	return sum
}

func TestAHostedMachineKeepsItsPoolsUntilItsOwnerHasOne(t *testing.T) {
	c := founded(t, hostingSite, hostedBy("energy: 0.1 USD/kWh"))
	c.do(Command{Node: hostedNode()})
	keeps := func() bool { return c.s.Devices.Ref("n1/0").KeepsPools(c.s.Policy) }
	expect.Equal(t, "without a pool", keeps(), true)
	c.setPolicy(hostingSite, hostedBy("energy: 0.1 USD/kWh"),
		`{kind: Pool, name: p, coin: BTC, endpoints: ["stratum+tcp://127.0.0.1:1"], scheme: FPPS, wallet: w, scope: {tenant: acme}}`)
	expect.Equal(t, "with a pool", keeps(), false)
	c.setPolicy(hostingSite, `{kind: Tenant, name: acme, billing: internal, machines: [{node: n1}]}`)
	expect.Equal(t, "the owner of a team's machine", c.s.Devices.Ref("n1/0").Owner(), "")
}

func TestAMarginFollowsTheSitesLatePrice(t *testing.T) {
	c := founded(t, hostingSite, hostedBy("margin: 0.01 USD/kWh"))
	c.at = market.HourOf(c.at) + workload.HourMillis
	hour := c.at
	c.do(Command{Node: hostedNode()})
	c.do(Command{Drew: &DevicesDrew{Devices: []DeviceDrew{{Device: "n1/0", Since: hour, Watts: 3000}}}})
	c.at += workload.HourMillis
	c.do(Command{Noted: &DeedNoted{}})
	expect.Equal(t, "without the site's price", acmesTotal(c.s), 30_000)
	c.do(Command{Priced: &EnergyPriced{Site: "north", Hours: []PricedHour{{At: hour, MicroPerKWh: 50_000}}}})
	expect.Equal(t, "with a late price", acmesTotal(c.s), 180_000)
	c.do(Command{Priced: &EnergyPriced{Site: "north", Anew: true, Hours: []PricedHour{{At: hour, MicroPerKWh: 40_000}}}})
	expect.Equal(t, "with a corrected price", acmesTotal(c.s), 150_000)
	expect.Equal(t, "the books", ledger.Total(c.s.Book.Hours...).Hosting(), 150_000)
}

func TestAFeeRunsUntilTheMachineIsForgotten(t *testing.T) {
	c := founded(t, hostingSite, hostedBy("machine: 5 USD/month"))
	_, c.at = c.s.Policy.Month(c.at)
	c.do(Command{Node: hostedNode()})
	c.do(Command{Node: &NodeRegistered{Node: "n1", Site: "north", Boot: "b2"}})
	_, c.at = c.s.Policy.Month(c.at)
	c.do(Command{Forget: &DevicesForgotten{Devices: []workload.DeviceID{"n1/0"}}})
	c.at += 48 * workload.HourMillis
	c.refuses("no completed hour", Command{Credit: &CreditGiven{Tenant: "other", Month: 202301, Amount: 1, Because: "x"}})
	expect.Equal(t, "a month's fee", acmesTotal(c.s), 5_000_000)
}

func TestARaiseBillsTheEarlierHours(t *testing.T) {
	s, at := New(), workload.InstantOf(time.Date(2026, 1, 15, 0, 0, 0, 0, time.UTC))
	s.Apply(1, Command{At: at, Raise: &SchemaRaised{To: Version14, New: true}})
	s.Book.Set("n1/0", ledger.Doing{Use: workload.Use{Kind: workload.Training}, Tenant: "acme", Rate: 2e6})
	s.Apply(2, Command{At: at.Add(150 * time.Minute), Raise: &SchemaRaised{To: Version15, Keep: true}})
	expect.Equal(t, "at the raise", acmesTotal(s), 4e6)
	s.Apply(3, Command{At: at.Add(3 * time.Hour), Noted: &DeedNoted{}})
	expect.Equal(t, "after its hour", acmesTotal(s), 6e6)
}

// Servers of version 14 apply the same log, so not even retire may change a price before the raise.
func TestPricesStayScaledUntilTheRaise(t *testing.T) {
	c := founded(t, "{kind: Cluster, name: default, retire: [all]}")
	expect.Equal(t, "after the raise", c.s.Rules().ScalesPrices, false)
	c.s.Schema = Version14
	expect.Equal(t, "before it", c.s.Rules().ScalesPrices, true)
}

func TestASilentMachineIsDownAndPaysNoEnergy(t *testing.T) {
	c, node := founded(t, hostingSite, hostedBy("energy: 0.1 USD/kWh")), hostedNode()
	node.Devices[0].Defies = workload.Defiance{Cause: workload.NoAnswer, Watts: 3000}
	c.do(Command{Node: node})
	expect.Equal(t, "its status", c.s.Book.Open.Of("n1/0").Status, ledger.StatusDown)
	c.at += 2 * workload.HourMillis
	c.do(Command{Silent: &NodesSilent{Nodes: []workload.NodeID{"n1"}}})
	expect.Equal(t, "its bill", acmesTotal(c.s), 0)
	expect.Equal(t, "its status on a silent node", c.s.Book.Open.Of("n1/0").Status, ledger.StatusUnknown)
}

func TestTheWaitAfterACurtailmentCountsAsCurtailed(t *testing.T) {
	const id = "a/0"
	fail := func(c *cluster) { c.describe(id, func(d *Device) { d.Health = workload.Failing }) }
	start := func(c *cluster) {
		c.report(c.event(EventStarted, id))
		c.do(Command{Drew: &DevicesDrew{Devices: []DeviceDrew{{Device: id, Since: c.device(id).Since, Hashing: &Hashing{}}}}})
	}
	for name, tt := range map[string]struct {
		version   int
		parkedFor workload.Code
		then      func(*cluster)
		want      ledger.Status
	}{
		"a cap":            {SchemaVersion, workload.CodeCap, nil, ledger.StatusCurtailed},
		"before the raise": {Version15, workload.CodeCap, nil, ledger.StatusDown},
		"a repair":         {SchemaVersion, workload.CodeOverride, nil, ledger.StatusDown},
		"a fault":          {SchemaVersion, workload.CodeCap, fail, ledger.StatusDown},
		"its warm-up":      {SchemaVersion, workload.CodeCap, start, ledger.StatusDown},
	} {
		c := upgraded(t, tt.version, `{kind: Tenant, name: acme, machines: [{node: a}], prices: [{energy: 0.1 USD/kWh}]}`)
		c.describe(id, func(d *Device) { d.Sim = false })
		c.do(Command{Plan: &Plan{Reasons: []DeviceReason{{Device: id, Epoch: c.device(id).Epoch, Reason: workload.Why(tt.parkedFor)}}}})
		c.do(Command{Plan: &Plan{Moves: []Move{c.mine(id)}}})
		if tt.then != nil {
			tt.then(c)
		}
		expect.Equal(t, name, c.s.Book.Open.Of(id).Status, tt.want)
	}
}

func TestAPreviewSeesTheOwnersOfALaterDay(t *testing.T) {
	c := founded(t, hostingSite)
	c.do(Command{Node: hostedNode()})
	day, begins := c.dayAfter(1)
	planned := policyOfTexts(t, hostingSite, "{kind: Tenant, name: acme, schedule: [{from: "+string(day)+", machines: [{node: n1}]}]}")
	var owners []workload.TenantName
	for _, v := range []*View{c.s.WithOwners(planned), c.s.WithOwnersAt(planned, begins-1), c.s.WithOwnersAt(planned, begins), c.s} {
		owners = append(owners, v.Devices.Ref("n1/0").Owner())
	}
	expect.Equal(t, "now, just before the day, on it, and in the state", owners, []workload.TenantName{"", "", "acme", ""})
}

func TestACustomersGPUNeedsAPoolOfItsOwner(t *testing.T) {
	set := policyOfTexts(t, payeePolicy{}.documents()...)
	for name, tc := range map[string]struct {
		kind    workload.DeviceKind
		hosting *Hosting
		want    bool
	}{
		"the host's GPU":         {workload.GPU, nil, false},
		"a GPU with a Pool":      {workload.GPU, &Hosting{Owner: "acme"}, false},
		"a GPU without a Pool":   {workload.GPU, &Hosting{Owner: "bolt"}, true},
		"an ASIC without a Pool": {workload.ASIC, &Hosting{Owner: "bolt"}, false},
	} {
		d := Device{Device: workload.Device{Kind: tc.kind}, Hosting: tc.hosting}
		expect.Equal(t, name, d.LacksOwnersPool(set), tc.want)
	}
}
