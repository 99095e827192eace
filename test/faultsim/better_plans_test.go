package faultsim

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

// betterPlans set up each kind of cluster in which Sluice still misses a clearly better plan. No campaign excuses them.
var betterPlans = map[string]func(s scenario, north *site){
	"a node counts with the higher own draw of a like node": func(s scenario, north *site) {
		s.setPower("cap: 990W")
		s.addLimit(capLimit, 990)
		for _, m := range s.addNode("n1", north, "", g1.times(3)...).machines {
			m.device.NodeDraw = workload.NodeDraw{Idle: 20, Busy: 20}
		}
		for _, m := range s.addNode("n2", north, "", g1.times(3)...).machines {
			m.device.NodeDraw = workload.NodeDraw{Idle: 20, Busy: 150}
		}
	},
	"an elastic job does not start narrower beside a guarantee": func(s scenario, north *site) {
		s.addNode("n1", north, "", g1.times(2)...)
		s.write("{kind: Tenant, name: lab, guarantee: 1 GPU, borrow: 1 GPU}")
		s.guarantees["lab"] = 1
		s.addElastic("lab", payingBid)
		s.playFor(time.Minute)
		s.addElastic("default", 5*payingBid)
	},
	"a ceiling keeps a model of ASIC from its first measurement": func(s scenario, north *site) {
		north.price = constant(0.02)
		s.write("{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.02 USD/kWh}]}")
		s.writeTarget(&target{targetSort: targetSorts[4], use: "mining", ceiling: true, bound: 20}, "")
		s.playFor(10 * time.Second)
		s.addNode("n1", north, "", g2.times(5)...)
		s.playFor(time.Minute)
		s.addNode("n2", north, "", a2)
	},
	"a share of revenue preempts no guaranteed job if jobs fill all GPUs": func(s scenario, north *site) {
		s.addNode("n1", north, "", g1.times(2)...)
		s.addNode("n2", north, "", a1)
		s.write("{kind: Tenant, name: lab, guarantee: 1 GPU, borrow: 1 GPU}")
		s.guarantees["lab"], s.quotas["lab"] = 1, 2
		s.writeTarget(&target{targetSort: targetSorts[3], use: "training", bound: 40}, "")
		s.addEndless("lab", 1, 2_000)
		s.addEndless("lab", 1, 2_000)
		s.addEndless("lab", 2, payingBid)
	},
	"a target stops no job for the memory of a wider one": func(s scenario, north *site) {
		s.requests = newRequestDraw(1)
		s.addNode("n1", north, "", g1.times(5)...).capacity = usualCapacity
		s.writeTarget(&target{targetSort: targetSorts[6], use: "training", bound: 4}, "")
		for _, gpus := range []int{1, 4} {
			s.playFor(10 * time.Second)
			spec := trainingJob(gpus, payingBid/workload.Rate(gpus))
			spec.Name, spec.Value.Currency, spec.Run.Memory.Amount = endlessPrefix+spec.Name, "USD", 40<<30
			s.submit(spec)
		}
	},
	"no ASIC starts at a high loss to let own work under a ceiling": func(s scenario, north *site) {
		north.price = constant(0.3)
		s.write("{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.3 USD/kWh}]}")
		s.writeTarget(&target{targetSort: targetSorts[2], use: "training", ceiling: true, bound: 60}, "")
		s.addNode("n1", north, "", g1.times(3)...)
		s.addNode("n2", north, "", a1)
		s.addEndless("default", 1, payingBid)
		s.addEndless("default", 1, 0)
	},
}

// addElastic submits an endless job for one or two GPUs.
func (s scenario) addElastic(tenant workload.TenantName, bid workload.Rate) {
	s.playFor(10 * time.Second)
	spec := trainingJob(1, bid)
	spec.Name, spec.Tenant, spec.Value.Currency = endlessPrefix+spec.Name, tenant, "USD"
	spec.Gang.Elastic = &workload.Elastic{Min: 1, Max: 2}
	s.submit(spec)
}

func TestBetterPlansAreStillMissed(t *testing.T) {
	for _, name := range testenv.Sample(sorted(betterPlans), 1) {
		t.Run(name, func(t *testing.T) {
			if playUntilItStands(t, true, betterPlans[name]).betterPlan() == "" {
				t.Error("got no better plan; if Sluice is repaired, move the scenario to conflicts")
			}
		})
	}
}
