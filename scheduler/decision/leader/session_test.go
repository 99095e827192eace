package leader

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhoIsDueANewPlan(t *testing.T) {
	view := func(revision int64, touched uint64) *state.View {
		return &state.View{Revision: revision, Nodes: tableOf(map[workload.NodeID]state.Node{"n1": {ID: "n1", Touched: touched}})}
	}
	for name, tt := range map[string]struct {
		first bool // none was sent yet
		v     *state.View
		after time.Duration
		speed int64
		want  bool
	}{
		"nothing has changed":                          {v: view(3, 40), after: time.Minute},
		"the node's orders have":                       {v: view(3, 41), want: true},
		"the policy has, with its bans":                {v: view(4, 40), want: true},
		"the last is getting old":                      {v: view(3, 40), after: planRenewal + 1, want: true},
		"it is, by a market that runs faster":          {v: view(3, 40), after: planRenewal/60 + 1, speed: 60, want: true},
		"its node has not registered: it gets a first": {first: true, v: view(4, 41), after: 2 * planRenewal},
	} {
		var s Session
		if !tt.first {
			s.MarkSent(view(3, 40), "n1", at(0))
		}
		now := at(tt.after)
		now.Speed = max(tt.speed, 1)
		if got := s.Due(tt.v, "n1", now); got != tt.want {
			t.Errorf("%s: due %v", name, got)
		}
	}
}

// Events that arrive during a commit go into the next entry, and only one caller commits at a time.
func TestReportsShareAnEntry(t *testing.T) {
	var s Session
	if !s.Report(state.WorkloadEvent{Seq: 1}) || s.Report(state.WorkloadEvent{Seq: 2}) {
		t.Error("the first event has them committed, the second does not")
	}
	if got := s.Uncommitted(); len(got) != 2 || got[0].Seq != 1 || got[1].Seq != 2 {
		t.Errorf("first entry: %+v", got)
	}
	if s.Report(state.WorkloadEvent{Seq: 3}) {
		t.Error("two commit at the same time")
	}
	if got := s.Uncommitted(); len(got) != 1 || got[0].Seq != 3 {
		t.Errorf("second entry: %+v", got)
	}
	if got := s.Uncommitted(); got != nil || !s.Report(state.WorkloadEvent{Seq: 4}) {
		t.Errorf("once nothing was left, %+v, the next event has to be committed by who brings it", got)
	}
}

func TestOnlyChangedDevicesAreTold(t *testing.T) {
	known := workload.Device{ID: "n1/0", Health: workload.Healthy}
	v := &state.View{Devices: tableOf(map[workload.DeviceID]state.Device{"n1/0": {Device: known}})}
	failing, unknown := known, workload.Device{ID: "n1/1"}
	failing.Health = workload.Failing
	if got := ChangedDevices(v, []workload.Device{known}); got != nil {
		t.Errorf("told again: %+v", got)
	}
	if got := ChangedDevices(v, []workload.Device{failing, unknown}); len(got) != 2 {
		t.Errorf("told: %+v", got)
	}
}

// The sites' outlook is computed once a second, and at once after a policy change.
func TestPlansFollowThePolicy(t *testing.T) {
	c := ready(t, 1)
	var p Plans
	first := p.Plan(c.s.View(), "c", "n1", at(0))
	if len(first.Bans) != 0 || first.Cluster != "c" || len(first.Assignments) != 1 {
		t.Fatalf("%+v", first)
	}
	kept := p.outlook
	p.Plan(c.s.View(), "c", "n1", at(outlookTTL))
	if p.outlook != kept {
		t.Error("the calendars are asked for each node")
	}
	p.Plan(c.s.View(), "c", "n1", at(outlookTTL+1))
	if p.outlook == kept {
		t.Error("the calendars are not asked again")
	}
	c.write(2, policy+"---\nkind: Calendar\nname: noon\nsite: north\nforbids: [mine]\nwindow: {hours: \"13:00-14:00\"}\n")
	if got := p.Plan(c.s.View(), "c", "n1", at(outlookTTL+2)); len(got.Bans) == 0 {
		t.Errorf("a ban of the new policy is not in the plan: %+v", got)
	}
}

func TestAMeteredOrOutdatedPlanIsSentAgainEarly(t *testing.T) {
	v := miningView(t, 0, `{kind: Signal, name: m, site: north, meter: {broker: "mqtt://b.example", topic: t, unit: W, measures: import}}`)
	var s Session
	s.MarkSent(v, "n", at(0))
	s.MarkOutdated()
	expect.Equal(t, "outdated", s.Due(v, "n", at(0)), true)
	s.MarkSent(v, "n", at(0))
	expect.Equal(t, "within the renewal", s.Due(v, "n", at(meteredRenewal)), false)
	expect.Equal(t, "after it", s.Due(v, "n", at(meteredRenewal+1)), true)
}
