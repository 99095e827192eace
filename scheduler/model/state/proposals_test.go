package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// A change waits for a second person until somebody decides on it or it expires.
func TestProposals(t *testing.T) {
	s, wall := New(), workload.Instant(1_790_000_000_000)
	do := func(by string, c Command) workload.Kind {
		t.Helper()
		c.At, c.Wall, c.Actor = wall, wall, by
		return s.Apply(s.Index+1, c).Kind
	}
	propose := func(by, digest string) workload.Kind {
		return do(by, Command{Proposed: &ChangeProposed{Document: "x", Digest: digest, Life: 1000}})
	}
	judge := func(by string, j ProposalDecided) workload.Kind { return do(by, Command{Judged: &j}) }
	if propose("ann", "d") != 0 || propose("bob", "d") != workload.Conflict || propose("", "e") != workload.Invalid {
		t.Fatalf("%+v", s.Proposals)
	}
	id := s.Proposals[0].ID
	if judge("ann", ProposalDecided{ID: id, Approve: true}) != workload.Conflict || judge("bob", ProposalDecided{ID: id, Stored: true}) != workload.Conflict {
		t.Error("one person did")
	}
	if judge("bob", ProposalDecided{ID: id, Approve: true}) != 0 || s.Proposals[0].Approved != "bob" {
		t.Errorf("%+v", s.Proposals)
	}
	if judge("ann", ProposalDecided{ID: id}) != workload.Conflict {
		t.Error("taken back while it is being stored")
	}
	if judge("bob", ProposalDecided{ID: id, Stored: true}) != 0 || s.Proposals != nil {
		t.Errorf("%+v", s.Proposals)
	}
	if judge("bob", ProposalDecided{ID: id, Approve: true}) != workload.NotFound {
		t.Error("approved twice")
	}
	if propose("ann", "d") != 0 || judge("ann", ProposalDecided{ID: s.Proposals[0].ID}) != 0 || s.Proposals != nil {
		t.Error("not taken back")
	}
	propose("ann", "old")
	id, wall = s.Proposals[0].ID, wall+1000
	if judge("bob", ProposalDecided{ID: id, Approve: true}) != workload.NotFound || propose("ann", "new") != 0 || len(s.Proposals) != 1 {
		t.Errorf("a change outlives its time: %+v", s.Proposals)
	}
	for range maxProposals {
		propose("ann", workload.JobID(s.Index).String())
	}
	if len(s.Proposals) != maxProposals || propose("ann", "one more") != workload.Exhausted {
		t.Errorf("%d wait", len(s.Proposals))
	}
}

func TestAnApprovedChangeThatWasNeverStoredCanBeRejectedAfterAMinute(t *testing.T) {
	c := newCluster(t)
	for _, digest := range []string{"first", "second"} {
		c.do(Command{Actor: "ann", Proposed: &ChangeProposed{Digest: digest, Life: oneHour}})
	}
	for _, bad := range []ChangeProposed{{Digest: "d"}, {Life: 1}} {
		c.refuses("a proposal needs", Command{Actor: "ann", Proposed: &bad})
	}
	c.do(Command{Actor: "bob", Judged: &ProposalDecided{ID: 2, Approve: true}})
	c.pass(oneMinute)
	reject := Command{Actor: "bob", Judged: &ProposalDecided{ID: 2}}
	c.do(reject)
	c.refuses("not awaiting approval", reject)
	expect.Equal(t, "proposals left", len(c.s.Proposals), 1)
}
