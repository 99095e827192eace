package scheduler

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// A node whose answer was lost asks again, also after a restart, and is not turned
// away with a spent token; nobody else can use it, and a request that cannot be
// answered spends none.
func TestJoinTokenSurvivesALostAnswer(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	ctx := t.Context()
	s := g.start("s1")
	wait.Until(g.t, "s1 leads and reads all", func() bool { return s.leads() && s.machine.View().Agreed() == state.SchemaVersion })
	token, err := s.IssueToken(ctx, "node", "n1", nil, time.Hour, "test")
	if err != nil {
		t.Fatal(err)
	}
	ask := func(csr []byte) error {
		_, err := s.enroll(ctx, &sluicev1.EnrollRequest{Token: token, Csr: csr, Name: "n1"})
		return err
	}
	if err := ask([]byte("no request")); workload.KindOf(err) != workload.Invalid {
		t.Errorf("no request: %v", err)
	}
	dir := t.TempDir()
	for range 2 { // the agent's two lives
		req, err := identity.ResumeRequest(dir)
		if err != nil {
			t.Fatal(err)
		}
		if err := ask(req.CSR); err != nil {
			t.Errorf("the same node: %v", err)
		}
	}
	other, err := identity.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	if err := ask(other.CSR); workload.KindOf(err) != workload.Denied {
		t.Errorf("another key: %v", err)
	}
}
