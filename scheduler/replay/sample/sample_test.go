package sample

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func policyOf(t *testing.T, text string) *config.Set {
	t.Helper()
	docs, err := config.Parse("policy", []byte(text))
	expect.NoError(t, err)
	return config.NewSet(docs...)
}

func TestOnlyTheAmountsOfTheWholeHallShrink(t *testing.T) {
	const form = `{kind: Site, name: s, zone: UTC, power: {cap: #MW, halls: [{name: h, cap: #kW, racks: [{name: r, cap: 1kW}]}]}, energyQuota: {amount: #MWh, per: month}}
---
{kind: Tariff, name: t, currency: USD, charges: [{price: # USD/day}, {price: 9 USD/kW, minimum: #kW}, {price: 0.1 USD/kWh}, {price: 0.1 USD/kWh, above: #kWh}]}
---
{kind: Tenant, name: t, guarantee: # GPU, budget: # USD/month, transferPrice: 2 USD/GPU-h}
---
{kind: Target, name: amount, measure: devices, of: owned, use: training, min: # GPUs}
---
{kind: Target, name: share, measure: devices, of: owned, use: training, min: 20%}
---
{kind: Override, name: node, scope: {node: n1}, power: {to: 1kW}, reason: r}`
	sized := func(n string) *config.Set { return policyOf(t, strings.ReplaceAll(form, "#", n)) }
	whole, tenth := sized("50"), Sample{Share: workload.One / 10}
	if diff := config.Diff(tenth.Policy(whole), sized("5")); len(diff) > 0 {
		t.Errorf("got the old values, want the new: %+v", diff)
	}
	expect.Equal(t, "the whole policy is untouched", whole.Equal(sized("50")), true)
}

func TestASampleKeepsCappedRacksWholeAndHidesNoSmallChange(t *testing.T) {
	var nodes []state.NodeRegistered
	var racks []string
	for i := range 100 {
		name := fmt.Sprint("r", i)
		n := state.NodeRegistered{Node: workload.NodeID(name), Site: "s", Hall: "h", Rack: workload.RackName(name)}
		for slot := range 30 {
			n.Devices = append(n.Devices, workload.Device{ID: workload.NewDeviceID(n.Node, slot), Kind: workload.ASIC, Model: "S21", Driver: "sim", Health: workload.Healthy})
		}
		nodes, racks = append(nodes, n), append(racks, "{name: "+name+", cap: 90kW}")
	}
	v, err := replay.Fleet(nodes, 1)
	expect.NoError(t, err)
	site := "{kind: Site, name: s, zone: UTC, power: {cap: 9MW, halls: [{name: h, racks: [" + strings.Join(racks, ", ") + "]}]}}"
	fleet := Draw(v, 300, policyOf(t, site)).Fleet
	expect.Equal(t, "racks and devices", []int{fleet.Nodes.Len(), fleet.Devices.Len()}, []int{10, 300})
	for name, changed := range map[string]string{
		"one rack's cap": strings.Replace(site, "90kW", "50kW", 1),
		"one device":     site + "\n---\n{kind: Override, name: o, scope: {device: r1/0}, use: park, reason: r}",
	} {
		if s := Draw(v, 300, policyOf(t, site), policyOf(t, changed)); s != nil {
			t.Errorf("%s: got a sample of %d ppm, want none", name, s.Share)
		}
	}
}

func TestASampleKeepsEachCustomersShare(t *testing.T) {
	var nodes []state.NodeRegistered
	for i := range 3000 {
		n := state.NodeRegistered{Node: workload.NodeID(fmt.Sprintf("n%04d", i)), Site: "s", Hall: "h", Rack: workload.RackName(fmt.Sprint("r", i%10))}
		n.Devices = []workload.Device{{ID: workload.NewDeviceID(n.Node, 0), Kind: workload.ASIC, Model: "S21", Driver: "sim", Health: workload.Healthy}}
		nodes = append(nodes, n)
	}
	v, err := replay.Fleet(nodes, 1)
	expect.NoError(t, err)
	policy := policyOf(t, "{kind: Tenant, name: acme, machines: [{site: s, hall: h, rack: r0}], guarantee: 13 GPU, prices: [{guaranteed: 2 USD/GPU-h}]}")
	s, hosted := Draw(v, 300, policy), 0
	for _, d := range s.Fleet.WithOwners(policy).Devices.Refs() {
		if d.Hosting != nil {
			hosted++
		}
	}
	expect.Equal(t, "the hosted machines", hosted, 30)
	small := s.Policy(policy).Tenant("acme")
	expect.Equal(t, "a tenth of the guarantee's pay", int64(small.Guarantee)*small.Prices[0].Guaranteed.Micro, 2_600_000)
}

func TestAnEmptyHallHasNoSample(t *testing.T) {
	v, err := replay.Fleet(nil, 1)
	expect.NoError(t, err)
	expect.Equal(t, "the sample", Draw(v, 300, config.NewSet()), nil)
}

func TestJobsKeepTheirShareOfTheGPUs(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 50 {
		s, got, all := Sample{Share: workload.PPM(1 + random.IntN(int(maxShare)))}, 0, 0
		jobs := make([]replay.Job, 300)
		for i := range jobs {
			perNode := 8 * random.IntN(2)
			jobs[i].Spec.Gang = workload.Gang{GPUs: max(perNode, 1) << random.IntN(7), PerNode: perNode}
			all += jobs[i].Spec.Gang.GPUs
		}
		for _, job := range s.Jobs(jobs) {
			got += job.Spec.Gang.GPUs
			expect.Equal(t, "GPUs beyond whole nodes", job.Spec.Gang.GPUs%max(job.Spec.Gang.PerNode, 1), 0)
		}
		if want := float64(all) * float64(s.Share) / 1e6; math.Abs(float64(got)-want) > 4 {
			t.Errorf("got %d GPUs, want %.1f within half a node", got, want)
		}
	}
}

func TestADifferenceCountsTheGPUsOfLaterSteps(t *testing.T) {
	before := policyOf(t, "{kind: Tenant, name: lab}")
	after := policyOf(t, "{kind: Tenant, name: lab, schedule: [{from: 2031-01-01, guarantee: 3 GPU}]}")
	expect.Equal(t, "it counts three GPUs", slices.Contains(differenceOf([]*config.Set{before, after}).counts, 3), true)
}

// A tenth of 15 GPUs is 1.5, so two GPUs stand for them at three quarters of the price.
func TestASmallGuaranteeKeepsItsShareOfThePay(t *testing.T) {
	for gpus, want := range map[int]int64{2: 750_000, 0: 1_000_000} {
		tenant := func(gpus int) *config.Tenant {
			return &config.Tenant{Guarantee: gpus, Prices: []config.TenantPrices{{}, {Guaranteed: &config.Amount{Micro: 1_000_000}}}}
		}
		small := tenant(gpus)
		(&Sample{Share: workload.One / 10}).keepGuaranteedPay(small, tenant(15))
		expect.Equal(t, fmt.Sprint("the price of ", gpus, " GPUs"), small.Prices[1].Guaranteed.Micro, want)
	}
}
