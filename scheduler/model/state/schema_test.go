package state

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// What an encoded command says it needs is what a leader reads, whichever way it is
// written, and a raised version does not fall.
func TestCommandsSayWhatTheyNeed(t *testing.T) {
	for name, c := range map[string]struct {
		command Command
		needs   int
	}{
		"a first kind":         {Command{Cancel: &JobCancelled{Job: 1}}, Version4},
		"a later kind":         {Command{Fence: &NodeFenced{Node: "n"}}, Version4},
		"a later field":        {Command{Submit: &JobSubmitted{YAML: "x"}}, Version4},
		"a still later field":  {Command{Submit: &JobSubmitted{YAML: "x", Spec: workload.Spec{NotBefore: 1}}}, Version4},
		"a policy's batch":     {Command{Policy: &PolicyChanged{Batch: 1}}, Version10},
		"a cancel with a name": {Command{Cancel: &JobCancelled{Job: 1, By: "ann"}}, Version10},
		"a field of policy": {Command{Policy: &PolicyChanged{Documents: config.NewSet(config.Document{Kind: config.KindRoleBinding, Name: "b",
			RoleBinding: &config.RoleBinding{Role: "user", Subjects: []string{"ann"}, Users: []string{"al"}}})}}, Version10},
		"a wait for failure":  {Command{Submit: &JobSubmitted{Spec: workload.Spec{After: []workload.After{{Job: "1", On: workload.OnEnd}, {Job: "2", On: workload.OnFailure}}}}}, Version10},
		"a policy's place":    {Command{Policy: &PolicyChanged{Over: new(int64)}}, Version10},
		"a later inner field": {Command{Events: &WorkloadsReported{Events: []WorkloadEvent{{}, {Cause: "lease"}}}}, Version4},
	} {
		c.command.Version = c.command.Needs()
		data, err := Encode(c.command)
		if err != nil || c.command.Version != c.needs || VersionOf(data) != c.needs {
			t.Errorf("%s: needs %d, encoded %d (%v), want %d", name, c.command.Version, VersionOf(data), err, c.needs)
		}
	}
	if v := VersionOf([]byte("{\n \"req\": \"x\", \"v\": 7 }")); v != 7 {
		t.Errorf("version %d read from another writing", v)
	}
	s := New()
	if s.Agreed() != Version4 {
		t.Errorf("a new cluster is at version %d", s.Agreed())
	}
	s.Apply(1, Command{Version: 2, Raise: &SchemaRaised{To: Version10}})
	s.Apply(2, Command{Version: 2, Raise: &SchemaRaised{To: Version4}})
	if s.Apply(3, Command{Version: 2, Raise: &SchemaRaised{To: SchemaVersion + 1}}).Err() == nil || s.Agreed() != Version10 {
		t.Errorf("the cluster is at version %d", s.Agreed())
	}
}

// What a cluster with older servers cannot read about a device is left out for it, and
// the rest of what its node says is taken.
func TestDefianceWaitsForTheOldestServer(t *testing.T) {
	s := New()
	devices := []workload.Device{{ID: "n1/0", Model: "a", Defies: workload.Defiance{Cause: workload.NoLogin, Watts: 3000}}}
	for _, c := range []Command{{Node: &NodeRegistered{Devices: devices}}, {Devices: &DevicesChanged{Devices: devices}}} {
		if c.Needs() != Version10 {
			t.Errorf("it needs version %d", c.Needs())
		}
	}
	if got := s.LoggableDevices(devices); got[0].Defies.Cause != "" || got[0].Model != "a" || devices[0].Defies.Cause == "" {
		t.Errorf("told is %+v", got)
	}
	s.Apply(1, Command{Version: 2, Raise: &SchemaRaised{To: Version10}})
	if got := s.LoggableDevices(devices); got[0] != devices[0] {
		t.Errorf("told is %+v", got)
	}
}
