package scheduler

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/wait"
)

func TestACertificateFromTheFutureIsReplaced(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	s := g.start("s1")
	wait.Until(g.t, "s1 leads", s.leads)
	if err := s.authority.Renew(t.Context(), time.Now().AddDate(1, 0, 0)); err != nil {
		t.Fatal(err)
	}
	wait.Until(g.t, "the certificate and the plan key are of today", func() bool {
		return s.keys.Credential().Valid(time.Now()) && !s.keys.PlanKey().Due(time.Now())
	})
}
