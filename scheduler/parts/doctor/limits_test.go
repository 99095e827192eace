package doctor

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

func TestDoctorTellsOfLimitsThatAreOff(t *testing.T) {
	team := []*sluicev1.Policy{{Kind: "Tenant", Name: "default"}, {Kind: "Tenant", Name: "red"}}
	shared := []*sluicev1.Policy{{Kind: "Tenant", Name: "blue"}, {Kind: "Tenant", Name: "red"}}
	for _, c := range []struct {
		policies []*sluicev1.Policy
		preview  *sluicev1.LimitsPreview
		want     string // It is the end of the only finding, or empty for none.
	}{
		{shared, nil, ""},
		{team, &sluicev1.LimitsPreview{}, ""},
		{shared, &sluicev1.LimitsPreview{}, "no present job"},
		{shared, &sluicev1.LimitsPreview{Jobs: 3, Effects: []string{"job 7: x"}}, "job 7: x; and 2 more"},
	} {
		got := Checkup{&sluicev1.Checkup{}}
		got.checkLimits(&sluicev1.ListPoliciesResponse{Policies: c.policies, LimitsPreview: c.preview})
		if (len(got.Findings) == 0) != (c.want == "") || (c.want != "" && !strings.HasSuffix(got.Findings[0].GetText(), c.want)) {
			t.Errorf("doctor says %v, want %q", got.Findings, c.want)
		}
	}
}
