package state

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// november is the month of epochOfTests.
const november = 202311

// wait lets some hours pass, with a command at their end.
func (c *cluster) wait(hours workload.Instant) {
	c.at += hours * workload.HourMillis
	c.do(Command{Noted: &DeedNoted{}})
}

func (c *cluster) awaitFullHour() {
	c.at = market.HourOf(c.at)
	c.wait(1)
}

// The fleet has six GPUs, and acme is guaranteed five.
func TestGuaranteesDuringAnOutage(t *testing.T) {
	const acme = `{kind: Tenant, name: acme, guarantee: 5 GPU, prices: [{gpu: 2 USD/GPU-h, guaranteed: 1.5 USD/GPU-h}]}`
	override := func(use string) func(*cluster) {
		return func(c *cluster) {
			c.setPolicy(acme, `{kind: Override, name: o, scope: {site: north}, devices: [a/0, a/1, b/0], use: `+use+`, reason: work}`)
		}
	}
	waitFor := func(code workload.Code) func(*cluster) {
		return func(c *cluster) {
			j := c.job(c.submit("j", 4, func(s *workload.Spec) { s.Tenant = "acme" }))
			j.Reason = workload.Why(code)
			c.s.Jobs.Put(j.ID, j)
		}
	}
	for name, tt := range map[string]struct {
		then     func(*cluster)
		wantGPUs int64
	}{
		"idle GPUs":           {func(*cluster) {}, 0},
		"a spare GPU fails":   {func(c *cluster) { c.describe("a/0", func(d *Device) { d.Health = workload.Failing }) }, 0},
		"a silent node":       {func(c *cluster) { c.do(Command{Silent: &NodesSilent{Nodes: []workload.NodeID{"a"}}}) }, 1},
		"a repair":            {override("park"), 2},
		"an order to train":   {override("train"), 0},
		"a job under a cap":   {waitFor(workload.CodeCap), 4},
		"a job beyond budget": {waitFor(workload.CodeBudget), 0},
	} {
		c := founded(t, acme)
		c.awaitFullHour()
		tt.then(c)
		for range 10 {
			c.wait(1)
		}
		got := c.s.OutagesIn(c.s.Book, november)["acme"]
		expect.Equal(t, name, [2]int64{got.Millis, int64(got.Amount)}, [2]int64{tt.wantGPUs * 10 * workload.HourMillis, tt.wantGPUs * 15e6})
		expect.Equal(t, name+": stored entries", int64(len(c.s.Shortfalls["acme"])), min(tt.wantGPUs, 1))
	}
}

func TestAMachineThatPaysTheHostIsRecorded(t *testing.T) {
	c := clusterWithASIC(t, payeePolicy{owner: "acme"}, "acme", "me")
	c.do(Command{Drew: &DevicesDrew{Devices: []DeviceDrew{{Device: "n1/0", Since: c.device("n1/0").Since, Hashing: &Hashing{Hashrate: 1e15}}}}})
	c.awaitFullHour()
	expect.Equal(t, "with a wrong backup pool", len(c.s.Shortfalls), 0)
	from := c.at
	c.setUsers("me")
	c.wait(3)
	c.setUsers("acme")
	c.wait(3)
	expect.Equal(t, "the record", c.s.Shortfalls["acme"], []Shortfall{{From: from, Until: from + 3*workload.HourMillis,
		Millis: 3 * workload.HourMillis, Paid: workload.PartyHost, Devices: []workload.DeviceID{"n1/0"}}})
}

func TestAChangingShortfallKeepsFewEntriesAndItsSum(t *testing.T) {
	var list []Shortfall
	var want, got int64
	for n := range workload.Instant(120) {
		millis := int64(1+n%3) * shortfallStep
		list, want = withShortfall(list, Shortfall{From: n * shortfallStep, Until: (n + 1) * shortfallStep, Millis: millis}), want+millis
	}
	for _, f := range list {
		got += f.Millis
	}
	expect.Equal(t, "entries for ten hours, and their sum", [2]int64{int64(len(list)), got}, [2]int64{10, want})
}

// Servers of the last release apply the same log, so their state must stay the same.
func TestNothingIsRecordedForAReviewBeforeTheRaise(t *testing.T) {
	c := upgraded(t, Version15, `{kind: Tenant, name: acme, guarantee: 9 GPU, machines: [{node: a}], prices: [{guaranteed: 1 USD/GPU-h}]}`)
	c.wait(2)
	c.do(Command{Credit: &CreditGiven{Tenant: "acme", Month: november, Amount: 1, Because: "x"}})
	st := c.s.Statements[november]["acme"]
	expect.Equal(t, "shortfalls", len(c.s.Shortfalls), 0)
	expect.Equal(t, "the PUE", st.PUE, PUERange{})
	expect.Equal(t, "the credit's use", st.Charges[len(st.Charges)-1].Use, "")
}

func TestAnUnpluggedASICCanBeForgotten(t *testing.T) {
	for name, unplug := range map[string]func(*workload.Device){
		"it hashed": func(d *workload.Device) { d.Defies = workload.Defiance{Cause: workload.NoAnswer, Watts: 3000} },
		"it slept":  func(d *workload.Device) { d.Health = workload.Failing },
	} {
		c, node := founded(t, hostingSite, hostedBy("machine: 5 USD/month")), hostedNode()
		c.do(Command{Node: node})
		forget := Command{Forget: &DevicesForgotten{Devices: []workload.DeviceID{"n1/0"}}}
		c.refuses("still lists", forget)
		unplug(&node.Devices[0])
		expect.Equal(t, name+": hidden in a new cluster", New().Forgotten(node.Devices[0]), false)
		c.do(Command{Devices: &DevicesChanged{Node: "n1", Devices: node.Devices}})
		c.do(forget)
		c.wait(3)
		expect.Equal(t, name+": its fee", acmesTotal(c.s), 0)
		expect.Equal(t, name+": listed at the next registration", len(c.s.CompleteDevices(node)), 0)
		expect.Equal(t, name+": listed once it answers", len(c.s.CompleteDevices(hostedNode())), 1)
	}
}

func TestAnOutageIsCountedOnceForAGuaranteeOfSeveralPlaces(t *testing.T) {
	c := founded(t, trainingProfile, `{kind: Tenant, name: acme, guarantee: 5 GPU, prices: [{guaranteed: 1.5 USD/GPU-h}]}`)
	moved := registration("c", 2)
	moved.Devices[0].Seat.Hall = "other"
	c.do(Command{Node: moved})
	c.awaitFullHour()
	c.silence("a") // Four of six GPUs remain.
	c.wait(1)
	expect.Equal(t, "missed time", c.s.OutagesIn(c.s.Book, november)["acme"].Millis, oneHour)
}
