package api

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestALoanIsAppliedWithAWarningThatPointsToFilling(t *testing.T) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	const loan = "{kind: Service, name: guest, job: {gang: {gpus: 4}}, lend: {to: slurm}}"
	m, err := op.ApplyService(as(t, "ann", identity.Admin), &sluicev1.ApplyServiceRequest{Document: loan})
	expect.NoError(t, err)
	expect.Equal(t, "the outcome", m.GetOutcome(), "added")
	points := func(text string) bool {
		return strings.Contains(text, "deprecated") && strings.Contains(text, "--fill slurm")
	}
	if !slices.ContainsFunc(m.GetWarnings(), points) {
		t.Errorf("got the warnings %q, want one that names the deprecation and --fill slurm", m.GetWarnings())
	}
}
