package state

import (
	"bytes"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// What a restored cluster orders is newer than all that the old one can have
// ordered, and what it cannot know of does not count as free.
func TestRevive(t *testing.T) {
	c := newCluster(t)
	c.do(Command{Policy: &PolicyChanged{Revision: 7, Documents: policy()}})
	c.do(Command{Server: &ServerAnnounced{ID: "s1", GRPC: "old:1"}})
	c.register("n1", 2)
	job := c.submit("a", 1)
	c.run(job, "n1/0")
	other := c.submit("b", 1)
	c.start(other, "n1/1")

	s, err := Load(bytes.NewReader(save(t, c.s)))
	if err != nil {
		t.Fatal(err)
	}
	before, ids := s.Index, s.NextJob
	s.Revive(epochOfTests, 0)
	if s.Index != before+ReviveLeap || s.NextJob < ids+reviveJobs || s.Revision != 0 || len(s.Servers) != 0 {
		t.Errorf("index %d, next job %d, revision %d, servers %v", s.Index, s.NextJob, s.Revision, s.Servers)
	}
	for id, d := range s.Devices.All() {
		if d.Usable() || uint64(d.Epoch) <= before || d.Assigned.Kind != workload.Parked {
			t.Errorf("%s counts as %s, is ordered to %s under epoch %d", id, d.Use, d.Assigned, d.Epoch)
		}
	}
	if a, _ := s.Jobs.At(job).Current(); a.Phase != workload.Stopping {
		t.Errorf("an attempt whose node is not heard is %s", a.Phase)
	}
	if a, _ := s.Jobs.At(other).Current(); a.Phase != workload.Lost {
		t.Errorf("a gang that was being assembled is %s", a.Phase)
	}
	if err := invariants(s); err != nil {
		t.Error(err)
	}
	// The node comes back with a rank that the backup knows nothing of.
	reg := registration("n1", 2)
	reg.Running = []Running{{Devices: []workload.DeviceID{"n1/0"}, Epoch: workload.Epoch(before + 50), Pid: 9}}
	s.Apply(s.Index+1, Command{Version: SchemaVersion, Node: reg})
	if d := s.Devices.At("n1/0"); d.Use.Kind != workload.Draining || !d.Busy {
		t.Errorf("what was started after the backup counts as %s", d.Use)
	}
	freed := WorkloadEvent{Seq: 99, Kind: EventFreed, Device: "n1/0", Epoch: s.Devices.At("n1/0").Epoch}
	s.Apply(s.Index+1, Command{Version: SchemaVersion, Events: &WorkloadsReported{Node: "n1", Events: []WorkloadEvent{freed}}})
	if j := s.Jobs.At(job); j.Phase != workload.Queued || !s.Devices.At("n1/0").Usable() {
		t.Errorf("job %d is %s, its device %s", job, j.Phase, s.Devices.At("n1/0").Use)
	}
	if err := invariants(s); err != nil {
		t.Error(err)
	}
}

func TestARestoresFreezeOutlastsTheNextPolicy(t *testing.T) {
	c := founded(t)
	job := c.running(onA)
	c.stop(job)
	c.submit("j", 1)
	c.do(Command{Orders: &OrdersGiven{Orders: []GivenOrder{{Name: "o", Override: &config.Override{Reason: "r"}}}}})
	expect.Equal(t, "jobs of the backup", c.s.Census().Jobs, map[workload.Phase]int{workload.Active: 1, workload.Queued: 1})
	view := c.s.View()
	c.s.Revive(c.at, 0)
	c.applyUnchecked(Command{Policy: &PolicyChanged{Revision: 1, Documents: policy()}})
	_, frozen := c.s.Policy.Get(config.Key{Kind: config.KindOverride, Name: RestoreFreeze})
	expect.Equal(t, "frozen", frozen, true)
	expect.Equal(t, "an earlier stop's reason", c.newest(job).Reason.Code, workload.CodePreempted)
	expect.Equal(t, "an earlier view's order", view.Orders[0].Basis, 1)
}

func TestEachRestoreOfOneBackupGetsNewJobIDs(t *testing.T) {
	c := newCluster(t)
	c.do(Command{Raise: &SchemaRaised{To: SchemaVersion}})
	var last State
	for restore := range 3 {
		s := c.s.Clone()
		s.Revive(epochOfTests, last.Index+50)
		if want := last.NextJob + reviveJobs; s.NextJob < want {
			t.Errorf("restore %d: got the next job %d, want at least %d", restore, s.NextJob, want)
		}
		last.Index, last.NextJob = s.Index, s.NextJob
	}
}
