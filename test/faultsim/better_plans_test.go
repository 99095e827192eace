package faultsim

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

// betterPlans set up each kind of cluster in which Sluice still misses a clearly better plan. No campaign excuses them.
var betterPlans = map[string]func(s scenario, north *site){
	"a target stops no job for the memory of a wider one": func(s scenario, north *site) {
		s.requests = newRequestDraw(1)
		s.addNode("n1", north, "", g1.times(5)...).capacity = usualCapacity
		s.writeTarget(&target{targetSort: targetSorts[6], use: "training", bound: 4}, "")
		s.addWithMemory("default", 1, payingBid, 40)
		s.addWithMemory("default", 4, payingBid/4, 40)
	},
	"a higher bid waits if it needs one job's memory and another job's power": func(s scenario, north *site) {
		north.price = constant(0.3)
		s.write("{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.3 USD/kWh}]}")
		s.setPower("cap: 900W")
		s.addLimit(capLimit, 900)
		s.requests = newRequestDraw(1)
		s.addNode("n1", north, "", g1.times(4)...).capacity = usualCapacity
		s.addWithMemory("default", 1, payingBid/3, 56)
		s.addWithMemory("default", 1, payingBid/5, 1)
		s.addWithMemory("default", 2, 2*payingBid, 12)
	},
	"a guaranteed job waits if a borrowing one holds both its memory and its tenant's limit": func(s scenario, north *site) {
		s.requests = newRequestDraw(1)
		s.addNode("n1", north, "", g1.times(6)...).capacity = usualCapacity
		s.write("{kind: Tenant, name: lab, guarantee: 1 GPU, borrow: 3 GPU}")
		s.guarantees["lab"], s.quotas["lab"] = 1, 4
		s.addWithMemory("lab", 4, 320_000, 40)
		s.addWithMemory("lab", 1, 20_000, 40)
	},
	"a higher bid waits if a lower one holds both its memory and its tenant's limit": func(s scenario, north *site) {
		s.requests = newRequestDraw(1)
		s.addNode("n1", north, "", g1.times(3)...).capacity = usualCapacity
		s.write("{kind: Tenant, name: lab, guarantee: 0 GPU, borrow: 1 GPU}")
		s.quotas["lab"] = 1
		s.addWithMemory("lab", 1, 40_000, 40)
		s.playFor(10 * time.Second)
		s.addWithMemory("lab", 1, 300_000, 33)
	},
	"a gang that meets a target keeps a guarantee from an elastic job": func(s scenario, north *site) {
		s.addNode("n1", north, "", g1.times(4)...)
		s.writeTarget(&target{targetSort: targetSorts[7], use: "training", bound: 400}, "")
		s.write("{kind: Tenant, name: lab, guarantee: 1 GPU, borrow: 3 GPU}")
		s.guarantees["lab"], s.quotas["lab"] = 1, 4
		s.addEndless("lab", 4, 300_000)
		s.playFor(10 * time.Second)
		s.addElastic("lab", 300_000)
		s.addEndless("lab", 1, 2000)
	},
	"a coin's share of revenue leaves out an ASIC that is still on trial": func(s scenario, north *site) {
		north.price = constant(0.3)
		s.write("{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.3 USD/kWh}]}")
		s.writeTarget(&target{targetSort: targetSorts[3], use: "coin/KAS", bound: 20}, "")
		s.addNode("n1", north, "", g1.times(4)...)
		s.addNode("n2", north, "", a2)
	},
	"a gang that cannot start keeps the rest of a guarantee from a job of lower priority": func(s scenario, north *site) {
		s.addNode("n1", north, "", g1.times(2)...)
		s.write("{kind: Tenant, name: lab, guarantee: 3 GPU, borrow: 2 GPU}")
		s.guarantees["lab"] = 3
		s.addEndless("lab", 1, 0)
		spec := endlessJobOf("lab", 1, 0)
		spec.Value.Priority = workload.Low
		s.submit(spec)
		s.addEndless("lab", 2, 0)
	},
	"no job stops for a target whose miner its overdraw has displaced": func(s scenario, north *site) {
		s.setPower("cap: 850W")
		s.addLimit(capLimit, 850)
		for _, m := range s.addNode("n1", north, "", g1.times(4)...).machines {
			m.train = 330
		}
		s.writeTarget(&target{targetSort: targetSorts[0], use: "mining", bound: 20}, "")
		s.addEndless("default", 2, payingBid)
	},
	"an ASIC with a thin margin rests after its coin's price has swung": func(s scenario, north *site) {
		north.price = constant(0.11)
		s.publish("spot", "USD/kWh", 5*time.Minute, north.price)
		s.write("{kind: Tariff, name: flat, currency: USD, feed: spot}")
		prices := []float64{0.012, 0.048, 0.048, 0.096}
		s.coins["BTC"].price = func(at time.Duration) float64 { return prices[min(int(at/(5*time.Minute)), len(prices)-1)] }
		s.publish("btc", s.coins["BTC"].unit, 5*time.Minute, s.coins["BTC"].price)
		s.addNode("n1", north, "", a1)
		s.playFor(16 * time.Minute)
	},
	"no miner starts at a loss for a ceiling that stays out of reach": func(s scenario, north *site) {
		north.price = constant(0.3)
		s.write("{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.3 USD/kWh}]}")
		s.write("{kind: Site, name: south, zone: UTC, tariff: flat, power: {cap: 1MW}}")
		south := s.addSite("south")
		south.price = north.price
		s.write("{kind: Calendar, name: heat, site: south, floor: {power: 290W}}")
		s.addLimit(floorLimit, 290)
		s.limits[len(s.limits)-1].site = south
		s.writeTarget(&target{targetSort: targetSorts[3], use: "training", ceiling: true, bound: 40}, "")
		s.addNode("n1", south, "", g1)
		s.addNode("n2", north, "", a1)
		s.addEndless("default", 1, payingBid/3)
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
	"a target stops no guaranteed job while a lower rank backs off": func(s scenario, north *site) {
		s.addNode("n1", north, "", g1.times(4)...)
		s.write("{kind: Tenant, name: default}")
		s.write("{kind: Tenant, name: lab, guarantee: 3 GPU}")
		s.guarantees["lab"] = 3
		s.writeTarget(&target{targetSort: targetSorts[4], use: "tenant/default", bound: 60}, "")
		s.addEndless("lab", 2, 2000)
		s.addEndless("lab", 1, 2000)
		s.playFor(time.Minute)
		s.addNode("n2", north, "", g2.times(2)...)
		s.playFor(time.Minute)
		s.addEndless("default", 1, payingBid/3)
		s.addOnModel("g2", 2, 6*payingBid) // It preempts the job before it, which resumes on n1.
		s.addEndless("default", 3, payingBid/3)
	},
	"a guaranteed job waits while a borrowing one fills its tenant's limit and keeps a floor": func(s scenario, north *site) {
		north.price = constant(0.3)
		s.write("{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.3 USD/kWh}]}")
		s.addNode("n1", north, "", g2.times(4)...)
		s.addNode("n2", north, "", g2.times(3)...)
		s.write("{kind: Calendar, name: heat, site: north, floor: {power: 2870W}}")
		s.addLimit(floorLimit, 2870)
		s.write("{kind: Tenant, name: lab, guarantee: 3 GPU, borrow: 2 GPU}")
		s.guarantees["lab"], s.quotas["lab"] = 3, 5
		s.addEndless("lab", 1, 2000)
		s.addEndless("lab", 4, 40_000)
		s.addNode("n3", north, "", a1)
		s.playFor(10 * time.Minute)
		s.addEndless("lab", 1, 2000)
	},
	"under a target, an elastic job takes its tenant's whole limit and leaves the guarantee unused": func(s scenario, north *site) {
		s.addNode("n1", north, "", g2.times(2)...)
		s.addNode("n2", north, "", g3.times(2)...)
		s.writeTarget(&target{targetSort: targetSorts[2], use: "training", bound: 60}, "")
		s.write("{kind: Tenant, name: lab, guarantee: 1 GPU, borrow: 1 GPU}")
		s.guarantees["lab"], s.quotas["lab"] = 1, 2
		s.playFor(5 * time.Minute)
		spec := endlessJobOf("lab", 1, payingBid/3)
		spec.Gang.Elastic = &workload.Elastic{Min: 1, Max: 2}
		s.submit(spec)
		s.submit(spec) // Both arrive before the same round.
		s.addEndless("lab", 1, 2000)
	},
	"a ceiling keeps a job out by filling its GPUs with miners that lose money": func(s scenario, north *site) {
		s.addNode("n1", north, "", g3.times(2)...)
		s.addNode("n2", north, "", a1)
		s.writeTarget(&target{targetSort: targetSorts[2], use: "training", ceiling: true, bound: 20}, "")
		s.write("{kind: Tenant, name: lab, guarantee: 2 GPU}")
		s.guarantees["lab"] = 2
		s.playFor(10 * time.Minute)
		s.write("{kind: Calendar, name: offer, site: north, offer: {baseline: 5kW, pay: 0.5 USD/kWh}}")
		s.addLimit(offerLimit, 0)
		s.limits[len(s.limits)-1].baseline = 5000
		s.playFor(time.Minute)
		s.addEndless("lab", 1, 2000)
	},
	"a gang that a target keeps out holds its GPUs against an equal bid, and a low bid runs on them": func(s scenario, north *site) {
		s.setPower("cap: 1350W")
		s.addLimit(capLimit, 1350)
		s.addNode("n1", north, "", g3.times(3)...)
		s.addNode("n2", north, "", g1.times(2)...)
		s.writeTarget(&target{targetSort: targetSorts[0], use: "coin/KAS", bound: 20}, "")
		s.playFor(5 * time.Minute)
		s.addOnModel("g1", 1, 3*payingBid)
		s.playFor(time.Minute)
		s.submit(endlessJobOf("", 3, 300_000))
		s.submit(endlessJobOf("", 2, 40_000))
		s.addEndless("default", 2, 300_000)
	},
	"a coin's share leaves out the miners that still avoid its pool, and then stops no job": func(s scenario, north *site) {
		s.addNode("n1", north, "", g1.times(2)...)
		s.addNode("n2", north, "", g2)
		s.addOnModel("g2", 1, payingBid)
		s.playFor(3 * time.Minute)
		s.pools["kas"].mute = true
		for range 5 {
			s.note(poolFault)
			s.playFor(time.Minute)
		}
		s.pools["kas"].mute = false
		s.writeTarget(&target{targetSort: targetSorts[1], use: "coin/KAS", bound: 60}, "")
	},
	"behind a high bid that a cap keeps out, lower bids do not get the miners' power": func(s scenario, north *site) {
		s.setPower("cap: 1820W")
		s.addLimit(capLimit, 1820)
		s.addNode("n1", north, "", g3.times(3)...)
		s.addNode("n2", north, "", g3.times(3)...)
		s.addNode("n3", north, "", g1)
		s.addNode("n4", north, "", g3.times(3)...)
		s.playFor(5 * time.Minute)
		s.addOnModel("g3", 3, 3*payingBid)
		s.addOnModel("g3", 3, 3*payingBid)
		s.playFor(time.Minute)
		spec := endlessJobOf("", 1, 300_000)
		spec.Gang.Elastic = &workload.Elastic{Min: 1, Max: 4}
		s.submit(spec)
		s.addEndless("default", 1, 300_000)
	},
	"a target stops no guaranteed job for a gang that needs unequal cards of one node": func(s scenario, north *site) {
		s.addNode("n1", north, "", g1.times(4)...).machines[3].weak = true
		s.addNode("n2", north, "", a1)
		s.playFor(20 * time.Minute)
		s.writeTarget(&target{targetSort: targetSorts[2], use: "training", bound: 40}, "")
		s.write("{kind: Tenant, name: lab, guarantee: 2 GPU, borrow: 2 GPU}")
		s.guarantees["lab"], s.quotas["lab"] = 2, 4
		s.submitLater(endlessJobOf("lab", 1, 0))
		for _, spec := range []workload.Spec{endlessJobOf("lab", 2, 40_000), endlessJobOf("default", 2, 0)} {
			spec.Gang.PerNode = 2
			s.submitLater(spec)
		}
	},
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

// A node has one turn in each round of a ramp, and a device that needs a minute of its own makes the round long.
func TestALargeNodeStillStartsSlowlyUnderANarrowRamp(t *testing.T) {
	s := newScenario(t, 1)
	north := s.north("cap: 1MW, ramp: 783W/min")
	s.addNode("n1", north, "", g2)
	s.addNode("n2", north, "", g1.times(4)...)
	for _, name := range []workload.NodeID{"n3", "n4", "n5", "n6"} {
		s.addNode(name, north, "", g1)
	}
	s.write(realMiners)
	s.start()
	s.playFor(10 * time.Minute) // The ramp allows four times the site's draw by then.
	if got, all := s.miners(), len(s.machines()); got == all || got == 0 {
		t.Errorf("got %d of %d miners, want only some; if all mine, Sluice is repaired and this test must expect that", got, all)
	}
}

// The margin for estimated watts counts every ASIC without a sensor, also one that its hall's cap keeps asleep.
func TestAnASICThatCannotStartStillKeepsAMarginUnderACurtailment(t *testing.T) {
	for asleep, want := range []int{5, 4} {
		s := newScenario(t, 1)
		s.write(realMiners)
		north := s.north("halls: [{name: east, cap: 1kW}, {name: west}]")
		s.write("{kind: Calendar, name: call, site: north, reduce: {to: 3960W}}")
		s.addNode("n1", north, "west", g1.times(4)...)
		s.addNode("n2", north, "west", a1)
		if asleep > 0 {
			s.addNode("n3", north, "east", a2)
		}
		s.start()
		s.playFor(15 * time.Minute)
		if got := s.miners(); got != want {
			t.Errorf("with %d sleeping ASICs: got %d miners, want %d; if Sluice is repaired, move the scenario to conflicts", asleep, got, want)
		}
	}
}

// A missed floor takes any job that brings it closer, however little.
func TestAJobThatPaysNextToNothingStillTakesAMinersGPUForAFloorOnRevenue(t *testing.T) {
	s := playUntilItStands(t, true, func(s scenario, north *site) {
		s.writeTarget(&target{targetSort: targetSorts[3], use: "training", bound: 20}, "")
		s.addNode("n1", north, "", g1.times(2)...)
		s.addEndless("default", 1, 1)
	})
	if got := s.miners(); got != 1 {
		t.Errorf("got %d miners, want 1; if both GPUs mine, Sluice is repaired and this test must expect that", got)
	}
}

// The search for a share adds miners until the job no longer fits, and then keeps them.
func TestAFloorForMiningStillKeepsAJobOutWithMinersThatLoseMoney(t *testing.T) {
	s := playUntilItStands(t, true, func(s scenario, north *site) {
		north.price = constant(0.3)
		s.write("{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.3 USD/kWh}]}")
		s.addNode("n1", north, "", g1.times(3)...)
		s.addNode("n2", north, "", g2.times(3)...)
		s.writeTarget(&target{targetSort: targetSorts[1], use: "mining", bound: 60}, "")
		s.addOnModel("g1", 3, payingBid)
	})
	if gpus, miners := s.gpusOf("default"), s.miners(); gpus != 0 || miners != 4 {
		t.Errorf("got %d GPUs in jobs and %d miners, want 0 and 4; if none mines, Sluice is repaired", gpus, miners)
	}
	s.do(state.Command{Steer: &state.JobSteered{Job: 1, Hold: true}})
	s.playFor(time.Minute)
	if got := s.miners(); got != 0 {
		t.Errorf("got %d miners while the job is held, want 0", got)
	}
}

// A share of revenue parks no miner, so the job waits. A demand charge parks one, and that plan then wins by the job's pay.
func TestOnlyADemandChargeStillParksAnASICToLetAJobPastACoinsShare(t *testing.T) {
	for _, test := range []struct {
		name, charges        string
		wantGPUs, wantMiners int
	}{
		{"no charge", "", 0, 7},
		{"a demand charge", ", charges: [{price: 40 USD/kW, peak: 5m}]", 2, 4},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newScenario(t, 1)
			s.write("{kind: Cluster, name: default, currency: USD, minDwell: 5s, maxGrace: 10s}")
			s.write(realMiners)
			north := s.north("cap: 1MW")
			s.addNode("n1", north, "", g1.times(5)...)
			s.addNode("n2", north, "", a1.times(2)...)
			s.start()
			s.writeTarget(&target{targetSort: targetSorts[3], use: "coin/KAS", bound: 20}, "")
			s.playFor(10 * time.Minute)
			s.write("{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.04 USD/kWh}]" + test.charges + "}")
			s.playFor(6 * time.Minute)
			s.addEndless("default", 2, payingBid)
			s.playFor(5 * time.Minute)
			if gpus, miners := s.gpusOf("default"), s.miners(); gpus != test.wantGPUs || miners != test.wantMiners {
				t.Errorf("got %d GPUs in jobs and %d miners, want %d and %d; if the job always runs, Sluice is repaired",
					gpus, miners, test.wantGPUs, test.wantMiners)
			}
		})
	}
}
