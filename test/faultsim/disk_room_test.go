package faultsim

import (
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAFullNodeGetsNoJobOfItsTenant(t *testing.T) {
	s := newScenario(t, 1)
	s.write("{kind: Cluster, name: default, currency: USD, minDwell: 5s}")
	s.write("{kind: Tenant, name: blue}")
	north := s.north("cap: 1MW")
	s.addNode("n1", north, "air", g1.simulated().times(2)...)
	s.addNode("n2", north, "air", g1.simulated())
	s.start()
	s.playFor(time.Minute)
	setFull := func(node workload.NodeID, full bool) {
		s.do(state.Command{Files: &state.FilesCounted{Node: node, Shares: []workload.DiskShare{{Tenant: "default", Full: full}}}})
	}
	check := func(when string, incidents int, want ...string) {
		t.Helper()
		s.playFor(time.Minute)
		var got []string
		for _, id := range s.state.JobIDs() {
			if a, started := s.state.Jobs.At(id).Current(); started {
				got = append(got, string(a.Devices[0].Node()))
			} else {
				got = append(got, string(s.state.Jobs.At(id).Reason.Code))
			}
		}
		expect.Equal(t, "jobs "+when, got, want)
		open := slices.DeleteFunc(slices.Clone(s.leader.operator.Incidents(asAdmin)), func(i incident.Incident) bool { return i.Kind != incident.NoDiskRoom })
		expect.Equal(t, "incidents "+when, len(open), incidents)
	}
	setFull("n1", true)
	for _, tenant := range []workload.TenantName{"default", "default", "blue"} {
		s.addEndless(tenant, 1, payingBid)
	}
	check("with one full node", 1, "n2", "NO_DISK_ROOM", "n1")
	setFull("n2", true)
	check("with two full nodes", 2, "n2", "NO_DISK_ROOM", "n1")
	setFull("n1", false)
	check("after thinning", 1, "n2", "n1", "n1")
}

func TestAFullStoreHarmsNoJobAndAFullerDiskRaisesAnIncident(t *testing.T) {
	s := newScenario(t, 1)
	s.drawFileCluster()
	s.setDiskLimit("default", 100_000)
	s.start()
	s.every(judgeEvery, func() bool {
		s.checkIncidents()
		return true
	})
	s.playFor(time.Minute)
	s.do(state.Command{Submit: &state.JobSubmitted{Spec: trainingJob(1, payingBid)}})
	s.playFor(2 * time.Minute)
	leaveFree := func(level func(workload.Disk) int64) {
		t.Helper()
		for _, n := range s.nodes {
			n.data.foreign = 0
			disk := n.data.runner.Disk()
			n.data.foreign = uint64(disk.Free-level(disk)) >> 20
		}
		clear(s.doubts)
		s.playFor(alarmTimeout + 3*judgeEvery)
		j := s.state.Jobs.At(1)
		if j.Phase != workload.Succeeded || len(j.Stored) != 1 || j.Stored[0].Bytes == 0 {
			t.Fatalf("got the phase %s and the files %+v, want a success with its files", j.Phase, j.Stored)
		}
	}
	leaveFree(workload.Disk.StoreFloor)
	leaveFree(workload.Disk.Reserve)
	leaveFree(workload.Disk.FetchFloor)
}

func TestNoJobQueuesForADeletedVersion(t *testing.T) {
	s := newScenario(t, 1)
	s.addNode("n1", s.north("cap: 1MW"), "", g1.simulated())
	s.bucket, s.onCommand = &bucket{objects: map[workload.Tree]object{}}, s.judgeVersions
	s.start()
	s.placeStore()
	s.client.uploadSet()
	s.playFor(time.Minute)
	spec := trainingJob(1, payingBid)
	spec.Run.Data = s.bucket.versions
	submit := state.Command{Submit: &state.JobSubmitted{Spec: spec}}
	expect.NoError(t, s.do(submit).Err())
	s.do(state.Command{Cancel: &state.JobCancelled{Job: 1}})
	s.do(state.Command{Data: &state.DataChanged{Delete: &state.SetDeleted{SetName: imageSet}}})
	requeue := state.Command{Steer: &state.JobSteered{Job: 1, Requeue: true, Ended: true}}
	expect.Equal(t, "a requeue", workload.KindOf(s.try(requeue).Err()), workload.Conflict)
	expect.Equal(t, "a submission that was on its way", workload.KindOf(s.try(submit).Err()), workload.Conflict)
}
