package faultsim

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/explain"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

// conflicts set two rules against each other, as seeds seldom do. The cluster has the site north, and no node yet.
var conflicts = map[string]func(s scenario, north *site){
	"a gang in two capped racks": func(s scenario, north *site) {
		s.addNode("n1", north, "east", g1).rack = "r1"
		s.addNode("n2", north, "east", g1).rack = "r2"
		s.playFor(10 * time.Second)
		s.setPower("halls: [{name: east, racks: [{name: r1, cap: 9kW}, {name: r2, cap: 9kW}]}]")
		s.addEndless("default", 2, payingBid)
		s.playFor(time.Minute)
		if got := s.gpusOf("default"); got != 2 {
			s.t.Errorf("got %d GPUs in jobs, want 2", got)
		}
	},
	"a guaranteed job in the watts that a second ASIC cannot use": func(s scenario, north *site) {
		north.price = constant(0.3)
		s.write("{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.3 USD/kWh}]}")
		s.setPower("cap: 5100W")
		s.addLimit(capLimit, 5100)
		s.addNode("n1", north, "", g1.times(7)...)
		s.addNode("n2", north, "", a2, a2)
		s.write("{kind: Tenant, name: lab, guarantee: 1 GPU}")
		s.guarantees["lab"] = 1
		s.addEndless("lab", 1, 2000)
	},
	"a guaranteed job under a ceiling that only an ASIC beyond a demand charge offsets": func(s scenario, north *site) {
		s.coins["BTC"].price = constant(0.012)
		s.publish("btc", s.coins["BTC"].unit, time.Hour, s.coins["BTC"].price)
		s.setPower("cap: 458W")
		s.addLimit(capLimit, 458)
		s.write("{kind: Tariff, name: south, currency: USD, bands: [{price: 0.02 USD/kWh}], charges: [{price: 400 USD/kW, peak: 5m}]}")
		s.write("{kind: Site, name: south, zone: UTC, tariff: south, power: {cap: 1MW}}")
		south := s.addSite("south")
		south.price, south.peakPrice = constant(0.02), 400
		s.writeTarget(&target{targetSort: targetSorts[3], use: "training", ceiling: true, bound: 60}, "")
		s.addNode("n1", north, "", g1.times(2)...)
		s.addNode("n2", south, "", a1)
		s.write("{kind: Tenant, name: lab, guarantee: 1 GPU}")
		s.guarantees["lab"] = 1
		s.addEndless("lab", 1, 2000)
		s.playFor(time.Minute)
		if got := s.gpusOf("lab"); got != 1 {
			s.t.Errorf("got %d GPUs in jobs, want 1", got)
		}
	},
	"a missed floor at one site, and energy that becomes cheap at another": func(s scenario, north *site) {
		s.setPower("cap: 1500W")
		s.addLimit(capLimit, 1500)
		s.write("{kind: Calendar, name: heat, site: north, floor: {power: 1500W}}")
		s.addLimit(floorLimit, 1500)
		s.write("{kind: Tariff, name: south, currency: USD, feed: south}")
		s.write("{kind: Site, name: south, zone: UTC, tariff: south, power: {cap: 1MW}}")
		south := s.addSite("south")
		south.price = func(at time.Duration) float64 { return valueIf(at < 5*time.Minute, 0.9, 0.02) }
		s.publish("south", "USD/kWh", 5*time.Minute, south.price)
		s.addNode("n1", north, "", g1.times(4)...)
		s.addNode("n2", north, "", g2.times(4)...)
		s.addNode("n3", south, "", g1.times(2)...)
		s.playFor(6 * time.Minute)
	},
	"a cheap job between an ASIC and own work of low priority": func(s scenario, north *site) {
		s.coins["BTC"].price = constant(0.096)
		s.publish("btc", s.coins["BTC"].unit, time.Hour, s.coins["BTC"].price)
		s.setPower("cap: 3150W")
		s.addLimit(capLimit, 3150)
		s.requests = newRequestDraw(1)
		s.addNode("n1", north, "", g1.times(2)...).capacity = usualCapacity
		s.addNode("n2", north, "", a1)
		s.playFor(10 * time.Second)
		spec := trainingJob(1, 0)
		spec.Name = endlessPrefix + spec.Name
		spec.Run.Memory.Amount = 40 << 30 // The node has memory for one job.
		spec.Value.Priority = workload.Low
		s.do(state.Command{Submit: &state.JobSubmitted{Spec: spec}})
		s.playFor(2 * time.Minute)
		spec.Value = workload.Value{Bid: 100_000, Priority: workload.High}
		s.do(state.Command{Submit: &state.JobSubmitted{Spec: spec}})
	},
	"a cheap job between GPU miners and own work of low priority": func(s scenario, north *site) {
		s.setPower("cap: 800W")
		s.addLimit(capLimit, 800)
		s.requests = newRequestDraw(1)
		s.addNode("n1", north, "", g1.times(4)...).capacity = usualCapacity
		s.playFor(5 * time.Minute)
		spec := trainingJob(2, 0)
		spec.Name = endlessPrefix + spec.Name
		spec.Run.Memory.Amount = 40 << 30 // The node has memory for one job.
		spec.Value.Priority = workload.Low
		s.do(state.Command{Submit: &state.JobSubmitted{Spec: spec}})
		s.playFor(2 * time.Minute)
		spec.Gang.GPUs, spec.Value = 1, workload.Value{Bid: 35_000, Priority: workload.High}
		s.do(state.Command{Submit: &state.JobSubmitted{Spec: spec}})
	},
	"a floor on mining revenue while the grid pays for rest": func(s scenario, north *site) {
		s.coins["RVN"].price = constant(0.018)
		s.publish("rvn", s.coins["RVN"].unit, time.Hour, s.coins["RVN"].price)
		s.addNode("n1", north, "", g1.times(6)...)
		s.addNode("n2", north, "", g3.times(2)...)
		s.write("{kind: Tenant, name: lab, guarantee: 2 GPU}")
		s.guarantees["lab"] = 2
		s.playFor(10 * time.Minute)
		s.write("{kind: Calendar, name: offer, site: north, offer: {baseline: 2400W, pay: 0.5 USD/kWh}}")
		s.addLimit(offerLimit, 0)
		s.limits[len(s.limits)-1].baseline = 2400
		s.writeTarget(&target{targetSort: targetSorts[3], use: "mining", bound: 20}, "")
		s.addEndless("lab", 1, 20_000)
		s.addEndless("lab", 1, 20_000)
	},
	"an ASIC whose start would not repay before a ban": func(s scenario, north *site) {
		ban := &limit{name: "law", kind: banLimit, site: north, span: span{8 * time.Minute, time.Hour}, founding: true}
		s.limits = append(s.limits, ban)
		s.write(fmt.Sprintf("{kind: Calendar, name: law, site: north, forbids: [mine], window: {hours: %q}}", s.hoursOf(ban.span)))
		s.addNode("n1", north, "", a1)
	},
	"a crashed replica keeps its GPU while a promise to the grid bars its restart": func(s scenario, north *site) {
		s.requests = newRequestDraw(1)
		n := s.addNode("n1", north, "", g1.times(2)...)
		n.capacity = usualCapacity
		submit := func(gpus int, bid workload.Rate) {
			spec := endlessJobOf("", gpus, bid)
			spec.Run.Memory.Amount = 40 << 30
			spec.Checkpoint.Grace = time.Second
			s.submit(spec)
		}
		s.playFor(10 * time.Second)
		s.services = append(s.services, &service{name: "chat", gpus: 1, min: 1, max: 1, memory: 8})
		s.client.apply(s.services[0])
		s.playFor(time.Minute)
		submit(1, payingBid/4)
		s.playFor(10 * time.Second)
		small := s.addNode("n2", north, "", g2.times(2)...) // Beside it, the gang's reason does not name the replica.
		small.capacity = usualCapacity
		small.capacity.Memory /= 2
		s.playFor(2 * time.Minute)
		s.write(fmt.Sprintf(`{kind: Calendar, name: call, site: north, reduce: {to: 200W}, window: {hours: "20:00-21:00", notice: %s}}`, gridNotice))
		s.addLimit(noticeLimit, 200)
		s.playFor(10 * time.Second)
		crashOnce(s.world, n)
		submit(2, payingBid)
	},
	"a ceiling on a coin that only a job's GPU can offset": func(s scenario, north *site) {
		s.addNode("n1", north, "", g1)
		s.addEndless("default", 1, payingBid)
		s.playFor(time.Minute)
		s.addNode("n2", north, "", g2)
		s.writeTarget(&target{targetSort: targetSorts[1], use: "coin/KAS", ceiling: true, bound: 60}, "")
	},
	"a ceiling that a resting ASIC can offset": func(s scenario, north *site) {
		s.coins["BTC"].price = constant(0.012)
		s.publish("btc", s.coins["BTC"].unit, time.Hour, s.coins["BTC"].price)
		s.writeTarget(&target{targetSort: targetSorts[2], use: "training", ceiling: true, bound: 60}, "")
		s.playFor(time.Minute)
		s.addNode("n1", north, "", g1.times(3)...)
		s.addNode("n2", north, "", a1)
		s.addEndless("default", 1, 3*payingBid)
		s.addEndless("default", 1, payingBid)
	},
	"a guaranteed job in the way of a target of revenue": func(s scenario, north *site) {
		s.addNode("n1", north, "", g1.times(2)...)
		s.addNode("n2", north, "", a1)
		s.write("{kind: Tenant, name: lab, guarantee: 1 GPU, borrow: 1 GPU}")
		s.guarantees["lab"], s.quotas["lab"] = 1, 2
		s.writeTarget(&target{targetSort: targetSorts[3], use: "training", bound: 40}, "")
		s.addEndless("lab", 1, 2_000)
		s.addEndless("lab", 2, payingBid)
	},
	"a target against a running guarantee": func(s scenario, north *site) {
		s.addGuaranteedJob(north)
		s.playFor(time.Minute)
		s.writeTarget(&target{targetSort: targetSorts[0], use: "mining", bound: 100}, "")
	},
	"a ceiling on mining against a GPU that joins": func(s scenario, north *site) {
		s.addNode("n1", north, "", a1.times(4)...)
		s.writeTarget(&target{targetSort: targetSorts[0], use: "mining", ceiling: true, bound: 60, isNew: true}, "")
		s.playFor(2 * time.Minute)
		s.addNode("n2", north, "", g1)
	},
	"a target against a waiting guarantee": targetBeforeGuarantee,
	"a floor against a job": func(s scenario, north *site) {
		s.addNode("n1", north, "", g1)
		s.addNode("n2", north, "", g2)
		s.setPower("cap: 380W")
		s.write("{kind: Calendar, name: heat, site: north, floor: {power: 380W}}")
		s.addLimit(capLimit, 380)
		s.addLimit(floorLimit, 380)
		s.addEndless("default", 1, payingBid)
	},
	"a promise against a node's own draw": func(s scenario, north *site) {
		s.addNode("n1", north, "", g1).machines[0].device.NodeDraw = workload.NodeDraw{Idle: 200, Busy: 200}
		s.write(fmt.Sprintf(`{kind: Calendar, name: call, site: north, reduce: {to: 400W}, window: {hours: "20:00-21:00", notice: %s}}`, gridNotice))
		s.addLimit(noticeLimit, 400)
		s.addEndless("default", 1, payingBid)
	},
	"two preempted jobs, of which the stronger saves longer": func(s scenario, north *site) {
		n := s.addNode("n1", north, "", g1.times(2)...)
		s.addEndless("default", 1, payingBid)
		s.playFor(10 * time.Second)
		for _, m := range n.machines {
			m.proc.deaf = m.trains() // The stronger job takes its whole grace.
		}
		s.addEndless("default", 1, payingBid/4)
		s.playFor(10 * time.Second)
		s.addNode("n2", north, "", g1)
		s.addEndless("default", 2, 3*payingBid)
	},
	"a node that joins during a ramp": func(s scenario, north *site) {
		s.setPower("cap: 1MW, ramp: 3300W/min")
		north.ramp = 3300
		s.addNode("n1", north, "", g1.times(6)...)
		s.playFor(35 * time.Second)
		s.addNode("n2", north, "", a1)
	},
	"a target under a cap, on eleven devices": func(s scenario, north *site) {
		s.setPower("cap: 890W")
		s.addLimit(capLimit, 890)
		s.addNode("n1", north, "west", g2.times(2)...)
		s.addNode("n2", north, "east", g1.times(4)...)
		s.addNode("n3", north, "east", g1.times(3)...)
		s.addNode("n4", north, "east", g1.times(2)...)
		s.addEndless("default", 1, bids[0])
		s.playFor(time.Minute)
		s.writeTarget(&target{targetSort: targetSorts[4], use: "mining", bound: 60}, "")
	},
	"an advised bid against growing unsaved work": func(s scenario, north *site) {
		s.addNode("n1", north, "", g1.simulated())
		s.playUntil(20 * time.Second)
		for range 2 {
			s.do(state.Command{Submit: &state.JobSubmitted{Spec: trainingJob(1, 2_000)}})
		}
		s.do(state.Command{Submit: &state.JobSubmitted{Spec: trainingJob(1, payingBid)}}) // Every third job never saves.
		s.playUntil(4 * time.Minute)
		advised := int64(explain.Job(s.leader.lastRound, 1).BreakEvenBid)
		s.playFor(30 * time.Second) // Its unsaved work grows, and with it the bid that displaces it.
		s.checkAdvisedBid(1, advised)
	},
	"a cap over nodes with different own draws": func(s scenario, north *site) {
		s.setPower("cap: 990W")
		s.addLimit(capLimit, 990)
		for _, m := range s.addNode("n1", north, "", g1.times(3)...).machines {
			m.device.NodeDraw = workload.NodeDraw{Idle: 20, Busy: 20}
		}
		for _, m := range s.addNode("n2", north, "", g1.times(3)...).machines {
			m.device.NodeDraw = workload.NodeDraw{Idle: 20, Busy: 150}
		}
	},
	"an elastic job against one that has outgrown its guarantee": func(s scenario, north *site) {
		s.addNode("n1", north, "", g1.times(2)...)
		s.write("{kind: Tenant, name: lab, guarantee: 1 GPU, borrow: 1 GPU}")
		s.guarantees["lab"] = 1
		s.addElastic("lab", payingBid)
		s.playFor(time.Minute)
		s.addElastic("default", 5*payingBid)
	},
	"a ceiling against the first measurement of an ASIC": func(s scenario, north *site) {
		north.price = constant(0.02)
		s.write("{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.02 USD/kWh}]}")
		s.writeTarget(&target{targetSort: targetSorts[4], use: "mining", ceiling: true, bound: 20}, "")
		s.playFor(10 * time.Second)
		s.addNode("n1", north, "", g2.times(5)...)
		s.playFor(time.Minute)
		s.addNode("n2", north, "", a2)
	},
	"a share of revenue against guaranteed jobs on all GPUs": func(s scenario, north *site) {
		s.addNode("n1", north, "", g1.times(2)...)
		s.addNode("n2", north, "", a1)
		s.write("{kind: Tenant, name: lab, guarantee: 1 GPU, borrow: 1 GPU}")
		s.guarantees["lab"], s.quotas["lab"] = 1, 2
		s.writeTarget(&target{targetSort: targetSorts[3], use: "training", bound: 40}, "")
		s.addEndless("lab", 1, 2_000)
		s.addEndless("lab", 1, 2_000)
		s.addEndless("lab", 2, payingBid)
	},
	"a cap against the first measurement of a GPU's better coin": func(s scenario, north *site) {
		s.coins["RVN"].price = constant(0.1)
		s.publish("rvn", s.coins["RVN"].unit, time.Hour, s.coins["RVN"].price)
		s.setPower("cap: 980W")
		s.addLimit(capLimit, 980)
		s.playFor(time.Minute)
		s.addNode("n1", north, "", g3)
		s.playFor(10 * time.Second)
		s.addNode("n2", north, "", g2.times(2)...)
	},
	"replicas against a target": replicasAgainstATarget,
	"replicas against a loan": func(s scenario, north *site) {
		n := s.addNode("n1", north, "", g1.times(2)...)
		s.addNode("n2", north, "", g3)
		n.guest = &service{name: "slurm", gpus: 2, max: 2, lends: true, demand: 1, members: []*node{n}}
		s.services = append(s.services, &service{name: "chat", gpus: 1, min: 2, max: 2}, n.guest)
		for _, each := range s.services {
			s.playFor(30 * time.Second)
			s.client.apply(each)
		}
	},
}

func targetBeforeGuarantee(s scenario, north *site) {
	s.writeTarget(&target{targetSort: targetSorts[0], use: "mining", bound: 100}, "")
	s.addGuaranteedJob(north)
}

func replicasAgainstATarget(s scenario, north *site) {
	s.addNode("n1", north, "", g1.times(3)...)
	s.writeTarget(&target{targetSort: targetSorts[7], use: "training", bound: 800, mean: true}, ", per: day")
	s.services = append(s.services, &service{name: "chat", gpus: 1, min: 2, max: 2})
	s.playFor(10 * time.Second)
	s.client.apply(s.services[0])
	s.addEndless("default", 3, payingBid)
}

func (s scenario) setPower(keys string) {
	s.write("{kind: Site, name: north, zone: UTC, tariff: flat, power: {" + keys + "}}")
	s.playFor(10 * time.Second)
}

func (s scenario) addLimit(kind limitKind, watts int64) {
	s.limits = append(s.limits, &limit{name: string(kind), kind: kind, site: s.sites[0], span: span{0, forever}, watts: watts, founding: true})
}

func (s scenario) addGuaranteedJob(north *site) {
	s.addNode("n1", north, "", g1.times(2)...)
	s.write("{kind: Tenant, name: lab, guarantee: 1 GPU}")
	s.guarantees["lab"] = 1
	s.addEndless("lab", 1, payingBid)
}

// endlessJobOf returns a tenant's job that runs until it is stopped.
func endlessJobOf(tenant workload.TenantName, gpus int, bid workload.Rate) workload.Spec {
	spec := trainingJob(gpus, bid)
	spec.Name, spec.Tenant, spec.Value.Currency = endlessPrefix+spec.Name, tenant, "USD"
	return spec
}

// submitLater submits a job some rounds after the previous one.
func (s scenario) submitLater(spec workload.Spec) {
	s.playFor(10 * time.Second)
	s.submit(spec)
}

func (s scenario) addEndless(tenant workload.TenantName, gpus int, bid workload.Rate) {
	spec := endlessJobOf(tenant, gpus, bid)
	spec.Checkpoint.Grace = 2 * gridNotice
	s.submitLater(spec)
}

// addWithMemory submits an endless job that requests memory.
func (s scenario) addWithMemory(tenant workload.TenantName, gpus int, bid workload.Rate, gibibytes int64) {
	spec := endlessJobOf(tenant, gpus, bid)
	spec.Run.Memory.Amount = gibibytes << 30
	s.submitLater(spec)
}

// addOnModel submits an endless job that runs on one model only.
func (s scenario) addOnModel(model workload.ModelName, gpus int, bid workload.Rate) {
	spec := endlessJobOf("", gpus, bid)
	spec.Gang.Models = []workload.ModelName{model}
	s.submitLater(spec)
}

// addElastic submits an endless job for one or two GPUs.
func (s scenario) addElastic(tenant workload.TenantName, bid workload.Rate) {
	spec := endlessJobOf(tenant, 1, bid)
	spec.Gang.Elastic = &workload.Elastic{Min: 1, Max: 2}
	s.submitLater(spec)
}

// playJudged plays a set-up under all judges until its plan stands.
func playJudged(t *testing.T, strict bool, setUp func(scenario, *site)) scenario {
	s := playUntilItStands(t, strict, setUp)
	s.checkPlan()
	s.check()
	return s
}

// playUntilItStands is playJudged without the judge of the plan.
func playUntilItStands(t *testing.T, strict bool, setUp func(scenario, *site)) scenario {
	s := newScenario(t, 1)
	s.o.Strict, s.began = strict, midnightUTC.Add(-15*time.Minute)
	s.write("{kind: Cluster, name: default, currency: USD, minDwell: 5s, maxGrace: 10s}")
	s.write(realMiners)
	north := s.north("cap: 1MW")
	s.start()
	s.judgeThroughout()
	setUp(s, north)
	s.playFor(progressTimeout + time.Minute)
	return s
}

func TestConflictsBreakNoRule(t *testing.T) {
	for _, name := range testenv.Sample(sorted(conflicts), 2) {
		t.Run(name, func(t *testing.T) { playJudged(t, true, conflicts[name]) })
	}
}
