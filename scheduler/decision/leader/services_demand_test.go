package leader

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/scaling"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

type replicaLoads map[workload.JobID]int64

func (r replicaLoads) GuestDemand(workload.ServiceSpec) (GuestNeeds, error) { return GuestNeeds{}, nil }

func (r replicaLoads) Replica(at workload.AttemptID) (workload.ReplicaStatus, bool) {
	load, heard := r[at.Job]
	return workload.ReplicaStatus{Ready: true, Load: load}, heard
}

// fiveReplicas is a service whose jobs 1 and 2 are ready, 3 starts, 4 has crashed and 5 stops.
func fiveReplicas(t *testing.T) (*state.View, state.Service) {
	v, svc := currentView(t), state.Service{}
	for i, phase := range []workload.AttemptPhase{workload.Running, workload.Running, workload.Running, workload.Exited, workload.Stopping} {
		id, device := workload.JobID(i+1), workload.NewDeviceID("n", i%3)
		j := state.Job{ID: id, Phase: workload.Active, Spec: workload.Spec{Replica: &workload.Replica{}}}
		j.Attempts = []state.Attempt{{Phase: phase, Devices: []workload.DeviceID{device}, Readiness: state.Readiness{Ready: i < 2}}}
		switch phase {
		case workload.Exited:
			j.Phase = workload.Queued
		case workload.Running:
			v.Devices.Put(device, state.Device{Use: workload.Use{Kind: workload.Training, Job: id}, Work: state.Work{Rate: 10}})
		}
		v.Jobs.Put(id, j)
		svc.Replicas = append(svc.Replicas, id)
	}
	return v, svc
}

func TestOnlyReadyReplicasCarryDemand(t *testing.T) {
	v, svc := fiveReplicas(t)
	all := replicaLoads{1: 4, 2: 0, 3: 50, 5: 50}
	expect.Equal(t, "all report", DemandOf(v, svc, all), ServiceDemand{Demand: scaling.Demand{Load: 4}})
	for _, loads := range []replicaLoads{{1: 4}, {1: 4, 2: -1}} {
		expect.Equal(t, "one does not", DemandOf(v, svc, loads), ServiceDemand{Demand: scaling.Demand{Load: 4, Partial: true}, Unknown: "job 2: its node has reported no load"})
	}
	expect.Equal(t, "no replica", DemandOf(v, state.Service{}, all).Unknown, "no replica is ready")
	expect.Equal(t, "sums", SumsOf(v, svc), ServiceSums{Ready: 2, Earns: 30})
	expect.Equal(t, "readiness", changedReadiness(v, svc, replicaLoads{1: 0, 3: 0, 5: 0}), []state.ReplicaReadiness{{AttemptID: workload.AttemptID{Job: 3}, Ready: true}})
	expect.Equal(t, "stopping", stopping(v, svc), true)
}

func TestTheStagesOfReplicas(t *testing.T) {
	v, svc := fiveReplicas(t)
	edit := func(id workload.JobID, change func(*state.Job)) {
		j := v.Jobs.At(id)
		change(&j)
		v.Jobs.Put(id, j)
	}
	edit(3, func(j *state.Job) { j.Spec.Replica.Serve = &workload.Serve{} })
	edit(4, func(j *state.Job) { j.NotBefore, j.Reason = 1, workload.Why(workload.CodeNoFit) })
	clock := stageClock{}
	describe := func(now Now) []scaling.Replica { return clock.describe(v, svc, replicaLoads{1: 0, 2: -1}, now) }
	for i, want := range []scaling.Replica{
		{ID: 1, Stage: scaling.Ready}, {ID: 2, Stage: scaling.Ready, Load: workload.MaxLoad}, {ID: 3, Stage: scaling.Starting, Load: workload.MaxLoad},
		{ID: 4, Stage: scaling.Failing}, {ID: 5, Stage: scaling.Waiting},
	} {
		expect.Equal(t, "replica", describe(Now{})[i], want)
	}
	stageAt := func(id int, at time.Duration) scaling.Stage { return describe(Now{Real: 1, Steady: at})[id-1].Stage }
	expect.Equal(t, "queued", stageAt(4, 0), scaling.Waiting)
	expect.Equal(t, "queued while another stops", stageAt(4, time.Minute), scaling.Waiting)
	svc.Replicas = svc.Replicas[:4]
	expect.Equal(t, "queued since that stop", stageAt(4, 2*time.Minute), scaling.Waiting)
	expect.Equal(t, "queued for long", stageAt(4, 2*time.Minute+blockedAfter), scaling.Blocked)
	edit(4, func(j *state.Job) { j.Reason = workload.Why(workload.CodeNoModel) })
	expect.Equal(t, "queued for another reason", stageAt(4, 3*time.Minute), scaling.Waiting)
	expect.Equal(t, "loading", stageAt(3, workload.DefaultStartTimeout-1), scaling.Starting)
	expect.Equal(t, "loading for too long", stageAt(3, workload.DefaultStartTimeout), scaling.Hung)
}

func TestStandingsAreLoggedOnce(t *testing.T) {
	v, _ := fiveReplicas(t)
	replicas := []scaling.Replica{{ID: 1, Stage: scaling.Ready}, {ID: 2, Stage: scaling.Ready, Busy: true}, {ID: 3, Stage: scaling.Hung}}
	changed := changedStandings(v, 1, replicas, replicaLoads{}, Now{Market: 7})
	expect.Equal(t, "standings", changed, []state.ReplicaStanding{
		{Job: 1, Standing: state.Standing{Spare: true}}, {Job: 2, Standing: state.Standing{BusySince: 7}}, {Job: 3, Standing: state.Standing{Spare: true}},
	})
	for _, c := range changed {
		j := v.Jobs.At(c.Job)
		j.Standing = c.Standing
		v.Jobs.Put(c.Job, j)
	}
	expect.Equal(t, "later changes", len(changedStandings(v, 1, replicas, replicaLoads{}, Now{Market: 9})), 0)
}

func TestWhyAServiceHasItsSize(t *testing.T) {
	for _, c := range []struct {
		wanted  int
		load    int64
		code    workload.Code
		figures int
	}{
		{4, 41, workload.CodeReplicaLimit, 3}, {4, 40, workload.CodeDemand, 2}, {4, 30, workload.CodeDemand, 3}, {2, 10, workload.CodeReplicaLimit, 3}, {2, 11, workload.CodeDemand, 2},
	} {
		svc := state.Service{Wanted: c.wanted, Spec: workload.ServiceSpec{Replicas: workload.Scaling{Min: 2, Max: 4, Each: 10}}}
		why := ServiceDemand{Demand: scaling.Demand{Load: c.load}}.Reason(svc)
		expect.Equal(t, fmt.Sprint(c), why.Code, c.code)
		expect.Equal(t, fmt.Sprint(c, ": figures"), len(why.Figures), c.figures)
	}
}

func TestALentNodeIsNeededWhileItsGuestMayUseIt(t *testing.T) {
	spec := workload.ServiceSpec{Job: workload.Spec{Name: "g", Tenant: "default", Gang: workload.Gang{GPUs: 1, Site: "s"}}, Replicas: workload.Scaling{Max: 2}, Lend: &workload.Lend{To: workload.GuestSlurm}}
	v := currentView(t)
	v.Jobs.Put(1, state.Job{ID: 1, Spec: workload.Spec{Tenant: "default", Replica: &workload.Replica{Service: "g", Lend: spec.Lend}}})
	for _, node := range []workload.NodeID{"lent", "free", "far", "plain"} {
		id := workload.NewDeviceID(node, 0)
		v.Nodes.Put(node, state.Node{ID: node, Devices: []workload.DeviceID{id}, Drivers: []workload.DriverStatus{{Driver: "slurm", Devices: 1}}})
		v.Devices.Put(id, state.Device{Device: workload.Device{Kind: workload.GPU}, Site: "s"})
	}
	v.Devices.Ref("lent/0").Assigned.Job, v.Devices.Ref("far/0").Site, v.Nodes.Ref("plain").Drivers = 1, "other", nil
	asks := func(nodes int) workload.GuestReport {
		return workload.GuestReport{Waiting: []workload.GuestRequest{{ID: "w", GPUs: 1, Nodes: nodes}}}
	}
	type reports = map[workload.NodeID]workload.GuestReport
	for name, c := range map[string]struct {
		reports reports
		want    string
	}{
		"empty":               {reports{"lent": {}, "far": asks(1), "plain": asks(1)}, "0 <nil>"},
		"busy":                {reports{"lent": {Running: []string{"r"}}}, "1 <nil>"},
		"silent":              {reports{"free": {}}, "1 <nil>"},
		"a job for all nodes": {reports{"lent": asks(2), "free": asks(2)}, "2 <nil>"},
		"a job for more":      {reports{"lent": asks(3)}, "0 <nil>"},
		"unreadable":          {reports{"lent": {Error: "down"}}, "0 node lent cannot read slurm: down"},
	} {
		needs, err := GuestDemand(v, spec, func(id workload.NodeID) (workload.GuestReport, bool) {
			report, heard := c.reports[id]
			return report, heard
		})
		expect.Equal(t, name, fmt.Sprint(needs.GPUs, err), c.want)
	}
}

func TestASpareReplicaStaysSpareUntilALoadNeedsIt(t *testing.T) {
	v, svc := fiveReplicas(t)
	svc.Replicas, svc.Wanted, svc.Revision = svc.Replicas[:2], 2, 1
	svc.Spec = workload.ServiceSpec{Serve: &workload.Serve{}, Replicas: workload.Scaling{Min: 1, Max: 2, Each: 10, Linger: time.Hour}}
	v.Services = map[workload.ServiceID]state.Service{svc.Spec.ID(): svc}
	v.Jobs.Ref(1).Spec.Replica.Revision, v.Jobs.Ref(2).Spec.Replica.Revision = 1, 1
	v.Jobs.Ref(2).Standing.Spare = true
	var newLeader Services
	standingsAt := func(loads replicaLoads) (changed []state.ReplicaStanding) {
		for _, c := range newLeader.Due(v, loads, Now{}) {
			if c.Readiness != nil {
				changed = c.Readiness.Standings
			}
		}
		return changed
	}
	expect.Equal(t, "changes at a low load", standingsAt(replicaLoads{1: 4, 2: 0}), nil)
	expect.Equal(t, "changes at an unknown load", standingsAt(replicaLoads{1: -1, 2: 0}), nil)
	expect.Equal(t, "changes at a high load that is known in part", standingsAt(replicaLoads{1: 11, 2: -1}), []state.ReplicaStanding{{Job: 2}})
}
