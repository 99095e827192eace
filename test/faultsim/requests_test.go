package faultsim

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

var usualCapacity = workload.Machine{Memory: usualMemory << 30, Processors: usualCPUs}

// hallWithCapacity has usual nodes of four GPUs, and a flat price. The caller starts it.
func hallWithCapacity(t *testing.T, seed uint64, nodes int) scenario {
	s := newScenario(t, seed)
	s.requests = newRequestDraw(seed)
	north := s.north("cap: 1MW")
	for i := range nodes {
		s.addNode(workload.NodeID(fmt.Sprint("n", i+1)), north, "", g1.simulated().times(4)...).capacity = usualCapacity
	}
	return s
}

func (s scenario) submitWithMemory(gibibytes int64, bid workload.Rate) workload.JobID {
	spec := trainingJob(1, bid)
	spec.Name = endlessPrefix + "job"
	spec.Run.Memory.Amount = gibibytes << 30
	spec.Checkpoint.Every = time.Minute
	spec.Checkpoint.Grace = 8 * time.Second
	return s.do(state.Command{Actor: "ann", Submit: &state.JobSubmitted{Spec: spec}}).Job
}

// The queues of TestSeeds are short. Here memory is scarce all the time.
func TestQueuesWithRequests(t *testing.T) {
	waits := 0
	for n := range uint64(cmp.Or(*seeds, testenv.Size(2, 20))) {
		seed := *first + n
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := hallWithCapacity(t, seed, 2+int(seed%2))
			s.leaping = true
			s.only = []string{"prices", "ramps"}
			s.o.Quiet = true
			s.nodes[0].capacity.Memory *= 2
			s.write("{kind: Cluster, name: default, currency: USD, minDwell: 1s}") // A longer dwell would be a true reason too.
			s.start()
			for range 30 {
				s.leapFor(dayStep)
				s.leapToRest()
				s.checkWaits()
				s.submit(s.drawQueuedJob())
			}
			waits += s.cover[waitedForResources]
		})
	}
	if waits == 0 && *seeds == 0 {
		t.Error("got no job that waited for memory or CPUs, want some")
	}
}

func (s scenario) drawQueuedJob() workload.Spec {
	spec := trainingJob(oneOf(s.world, 1, 1, 1, 2, 2, 4), oneOf[workload.Rate](s.world, 1e6, 2e6, 4e6))
	spec.Name = endlessPrefix + "job"
	spec.Value.Currency = "USD"
	spec.Gang.PerNode = oneOf(s.world, 0, min(spec.Gang.GPUs, 2))
	spec.Limits.Time = oneOf(s.world, time.Hour, 2*time.Hour, 5*time.Hour)
	spec.Checkpoint.Every = time.Minute
	spec.Checkpoint.Dir = "/shared/{job}"
	s.addRequest(&spec)
	return spec
}

// leapToRest plays on until a minute has changed nothing. A leap may end between a job's end and the next start.
func (s scenario) leapToRest() {
	for before := -1; before != s.seen.changes; {
		before = s.seen.changes
		s.leapTo(s.wall().Add(time.Minute))
	}
}

// checkWaits judges each job that is said to lack GPUs, memory or CPUs in a hall at rest.
func (s scenario) checkWaits() {
	s.t.Helper()
	for _, id := range s.waitingJobs() {
		j := s.state.Jobs.Ref(id)
		room := s.roomFor(j.Spec)
		deniesRoom := j.Reason.Code == workload.CodeNodeResources || j.Reason.Code == workload.CodeNoFit
		blamesRequest := j.Reason.Code == workload.CodeNodeResources
		if (deniesRoom && len(room) > 0 && !s.mayWait(j, room)) || (blamesRequest && !s.someNodeLacks(&j.Spec)) {
			s.fail(ruleStarts, "job %d has what it is said to lack, want a start or a true reason:\n%s", id, s.describeOpenJobs())
		}
	}
	s.checkResourceReasons()
	s.checkReasons()
	s.check()
}

func (s scenario) describeOpenJobs() (text string) {
	for _, id := range s.state.JobIDs() {
		j := s.state.Jobs.Ref(id)
		if a, _ := j.Current(); !j.Phase.Final() {
			const format = "job %d, %d GPUs (%d per node) at %d, %s: %s, last on %v, %s %s\n"
			gang, why := j.Spec.Gang, j.Reason
			text += fmt.Sprintf(format, id, gang.GPUs, gang.PerNode, j.Spec.Value.Bid, j.Spec.Request(), j.Phase, a.Devices, why.Code, why.Sentence("USD"))
		}
	}
	return text
}

// The node has free GPUs, so only the memory delays the start.
func TestAJobStartsOnlyOnceItsVictimHasFreedItsMemory(t *testing.T) {
	s := hallWithCapacity(t, 1, 1)
	s.start()
	s.playFor(time.Minute)
	victim := s.submitWithMemory(40, 1e6)
	s.playFor(10 * time.Minute)
	s.machineOf(victim).proc.deaf = true // It takes its whole grace.
	urgent := s.submitWithMemory(40, 9e6)
	s.playFor(time.Minute)
	expect.Equal(t, "the urgent job", s.state.Jobs.At(urgent).Phase, workload.Active)
	expect.Equal(t, "the victim's reason", s.state.Jobs.At(victim).Reason.Code, workload.CodeNodeResources)
}

func (s scenario) machineOf(id workload.JobID) *machine {
	a, _ := s.state.Jobs.At(id).Current()
	return s.nodes[0].machines[a.Devices[0].Slot()]
}

func TestRetiringUnreservedRequestsStopsNoJob(t *testing.T) {
	s := hallWithCapacity(t, 1, 1)
	s.version = state.Version16
	s.dwell = time.Minute
	s.start()
	s.playFor(time.Minute)
	running := []workload.JobID{s.submitWithMemory(40, 1e6), s.submitWithMemory(40, 1e6)}
	s.playFor(time.Minute)
	s.do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion, Keep: true}})
	s.retireUnreservedRequests()
	s.playFor(time.Minute)
	asks, asksNothing := s.submitWithMemory(1, 1e6), s.submitWithMemory(0, 1e6)
	s.playFor(10 * time.Minute)
	for _, id := range append(running, asksNothing) {
		if j := s.state.Jobs.At(id); j.Phase != workload.Active || len(j.Attempts) != 1 {
			t.Errorf("got job %d %s in attempt %d, want it active in its first", id, j.Phase, len(j.Attempts))
		}
	}
	expect.Equal(t, "the reason of a new request", s.state.Jobs.At(asks).Reason.Code, workload.CodeNodeResources)
}

// On n2, the job would displace both miners under the hall's cap, and so lower the draw.
func TestAGuaranteedJobGetsItsMemoryIfAFloorClosesTheOnlyNodeWithRoom(t *testing.T) {
	s := playJudged(t, true, func(s scenario, north *site) {
		s.requests = newRequestDraw(1)
		s.setPower("halls: [{name: east}, {name: west, cap: 420W}]")
		s.addLimit(capLimit, 420)
		s.limits[len(s.limits)-1].hall = "west"
		s.write("{kind: Calendar, name: heat, site: north, floor: {power: 2kW}}")
		s.addLimit(floorLimit, 2000)
		s.write("{kind: Tenant, name: lab, guarantee: 1 GPU}")
		s.guarantees["lab"] = 1
		s.addNode("n1", north, "east", g2.times(2)...).capacity = usualCapacity
		s.addNode("n2", north, "west", g1.times(2)...).capacity = usualCapacity
		s.addWithMemory("default", 1, 40_000, 40)
		s.addWithMemory("lab", 1, 40_000, 40)
	})
	expect.Equal(t, "GPUs of the guaranteed job", s.gpusOf("lab"), 1)
}
