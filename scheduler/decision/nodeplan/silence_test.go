package nodeplan

import (
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// A node that this leader has heard is suspect after ten seconds; one that it has
// not may be on its way with a large fleet.
func TestSuspectGivesAFleetTimeToComeBack(t *testing.T) {
	fleet := func(n int) *state.View {
		v := state.New().View()
		for i := range n {
			id := workload.NodeID([]byte{'a' + byte(i/26), 'a' + byte(i%26)})
			v.Nodes.Put(id, state.Node{ID: id})
		}
		return v
	}
	silent := func(d time.Duration, heard ...workload.NodeID) Silence {
		return func(id workload.NodeID) (time.Duration, bool) { return d, slices.Contains(heard, id) }
	}
	if got := Suspect(fleet(2), silent(SuspectAfter, "aa")); len(got) != 0 {
		t.Errorf("suspect too early: %v", got)
	}
	if got := Suspect(fleet(500), silent(SuspectAfter+time.Millisecond, "aa")); !slices.Equal(got, []workload.NodeID{"aa"}) {
		t.Errorf("suspect: %d nodes", len(got))
	}
	if got := Suspect(fleet(500), silent(SuspectAfter+2*Spread(500)+time.Millisecond, "aa")); len(got) != 500 {
		t.Errorf("a fleet that does not come back: %d suspect", len(got))
	}
}

// An agent counts from 1 and gives a leader up after five heartbeats without a word.
func TestAnswersComeOften(t *testing.T) {
	if !Answers(1) {
		t.Error("a new session's first heartbeat gets no answer")
	}
	for beat := uint64(1); beat < 10; beat++ {
		if Answers(beat) == Answers(beat+1) {
			t.Errorf("heartbeats %d and %d: both answered %v", beat, beat+1, Answers(beat))
		}
	}
}

// A fleet whose leases have all run out unheard is given up little by little, and
// every attempt of it in the end; a few are at once.
func TestAFleetIsNotLostAtOnce(t *testing.T) {
	for _, tt := range []struct{ jobs, atOnce int }{{3, 3}, {40, 4}, {400, 8}} {
		s := state.New()
		s.Nodes.Put("n1", state.Node{ID: "n1", Silent: true})
		for i := range tt.jobs {
			id := workload.JobID(i + 1)
			s.Jobs.Put(id, state.Job{ID: id, Phase: workload.Active, Attempts: []state.Attempt{{Number: 1, Phase: workload.Running,
				Devices: []workload.DeviceID{workload.NewDeviceID("n1", i)}, Done: []bool{false}}}})
		}
		long := func(workload.NodeID) (time.Duration, bool) { return 24 * time.Hour, true }
		var given []workload.JobID
		for looks := 0; len(given) < tt.jobs && looks < 200; looks++ {
			lost := Expired(s.View(), long)
			if looks == 0 && len(lost) != tt.atOnce {
				t.Errorf("of %d attempts %d are given up at once, want %d", tt.jobs, len(lost), tt.atOnce)
			}
			for _, l := range lost {
				given = append(given, l.Job)
				j := s.Jobs.At(l.Job)
				j.Attempts = []state.Attempt{{Number: 1, Phase: workload.Lost}}
				s.Jobs.Put(l.Job, j)
			}
		}
		if len(given) != tt.jobs || !slices.IsSorted(given) {
			t.Errorf("of %d attempts %d were given up: %v", tt.jobs, len(given), given)
		}
	}
}

// A silent node's training is given up when lease, grace and margin have passed
// in full, and not an instant before: until then it may run there.
func TestNoAttemptIsGivenUpWithinItsLease(t *testing.T) {
	s := state.New()
	s.Nodes.Put("n1", state.Node{ID: "n1", Silent: true})
	j := state.Job{ID: 1, Phase: workload.Active, Attempts: []state.Attempt{{Number: 1, Phase: workload.Running,
		Devices: []workload.DeviceID{workload.NewDeviceID("n1", 0)}, Done: []bool{false}}}}
	for _, lease := range []time.Duration{3 * time.Second, 15 * time.Minute, 48 * time.Hour} {
		j.Spec.Limits.Lease = lease
		s.Jobs.Put(1, j)
		v := s.View()
		silent := lease + j.StopGrace(j.Attempts[0], v.Policy.Cluster().MaxGrace) + Margin(lease)
		after := func(d time.Duration) int {
			return len(Expired(v, func(workload.NodeID) (time.Duration, bool) { return d, true }))
		}
		if after(silent) != 0 || after(silent+1) != 1 {
			t.Errorf("lease %s: after %s of silence %d attempts are given up, an instant later %d; want 0 and 1", lease, silent, after(silent), after(silent+1))
		}
	}
}

func TestOnlyALargeFleetIsPaced(t *testing.T) {
	expect.Equal(t, "small", Pace(largeFleet-1), 0)
	expect.Equal(t, "large", Pace(largeFleet), 4*time.Second)
}

func TestSuspectsAreNamedOnceAndInOrder(t *testing.T) {
	v, ids := state.New(), []workload.NodeID{"a", "b", "c", "d", "e", "f", "g"}
	for _, id := range slices.Backward(ids) {
		v.Nodes.Put(id, state.Node{Silent: id == "a"})
	}
	expect.Equal(t, "suspects", Suspect(v, func(workload.NodeID) (time.Duration, bool) { return time.Hour, true }), ids[1:])
}

func TestOnlyAnOpenRankOnASilentNodeExpires(t *testing.T) {
	v := busyNodes(t)
	expired := func() int {
		return len(Expired(v, func(workload.NodeID) (time.Duration, bool) { return PlanLife, true }))
	}
	expect.Equal(t, "before the log knows of the silence", expired(), 0)
	v.Nodes.Ref("n2").Silent = true
	expect.Equal(t, "after that", expired(), 1)
	a := &v.Jobs.Ref(1).Attempts[0]
	a.Phase = workload.Lost
	expect.Equal(t, "once it is lost", expired(), 0)
	a.Phase, a.Done = workload.Stopping, []bool{true, true}
	expect.Equal(t, "ranks that have ended", expired(), 0)
}
