package state

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func loanSpec() workload.Spec {
	spec := plainSpec().Default()
	spec.Replica = &workload.Replica{Service: "chat", Lend: &workload.Lend{To: workload.GuestSlurm}}
	return spec
}

func nodeOffering(gpus int) Node {
	return Node{Drivers: []workload.DriverStatus{{Driver: string(workload.GuestSlurm), Devices: gpus}}}
}

func TestAReplicasLeaseLastsADayFromVersion13(t *testing.T) {
	for version, want := range map[int]time.Duration{Version12: workload.DefaultLease, Version13: 24 * time.Hour} {
		s := State{Schema: version}
		expect.Equal(t, "lease", s.Lease(loanSpec()), want)
	}
}

func TestOnlyALoanAdoptsAGuestsWork(t *testing.T) {
	s := New()
	s.Schema = Version13
	s.Nodes.Put("a", nodeOffering(1))
	used := Device{Device: gpu("a", 0), Node: "a", Assigned: useParked}
	used.Foreign = "slurmstepd"
	expect.Equal(t, "a loan", s.UsableBy(loanSpec(), used), true)
	expect.Equal(t, "a job", s.UsableBy(plainSpec(), used), false)
	for name, edit := range map[string]func(*Device){
		"no process":  func(d *Device) { d.Foreign = "" },
		"an ASIC":     func(d *Device) { d.Kind = workload.ASIC },
		"not resting": func(d *Device) { d.Assigned = useMining },
		"no guest":    func(d *Device) { d.Node = "b" },
	} {
		d := used
		edit(&d)
		expect.Equal(t, name, s.UsedByGuest(&d), false)
	}
	s.Schema = Version12
	expect.Equal(t, "before version 13", s.UsableBy(loanSpec(), used), false)
}

func TestALoanTakesAWholeNodeToWhichItIsBound(t *testing.T) {
	s := New()
	for node, gpus := range map[workload.NodeID]int{"a": 1, "b": 1, "c": 2} {
		s.Nodes.Put(node, nodeOffering(gpus))
	}
	s.Services = map[workload.ServiceID]Service{chat: {Bindings: []Binding{{Jobs: []workload.JobID{1}, Nodes: []workload.NodeID{"a", "c"}}}}}
	for id, want := range map[workload.JobID][]bool{1: {true, false, false}, 2: {true, true, false}} {
		j := &Job{ID: id, Spec: loanSpec()}
		expect.Equal(t, "a, b and c for job "+id.String(), []bool{s.MayLend(j, "a"), s.MayLend(j, "b"), s.MayLend(j, "c")}, want)
	}
}

func TestBindingsNameTheReplicasThatTheirCommandStarts(t *testing.T) {
	c := raisedCluster(t)
	c.readyReplica()
	given := []Binding{{Jobs: []workload.JobID{1, 0, 0}}}
	expect.NoError(t, c.applyUnchecked(c.scaling(ServiceScaled{Wanted: 3, Start: 2, Bindings: given})).Err())
	expect.Equal(t, "bound", c.s.Services[chat].Bindings[0].Jobs, []workload.JobID{1, 2, 3})
	expect.Equal(t, "the command", given[0].Jobs, []workload.JobID{1, 0, 0})
}
